"""Work that only computes, done while the tests with real daemons wait. It gets the time that they leave."""
import contextlib
import multiprocessing
import os

# Such work stands still while the other tests use all cores. So its time limit is that of the whole run.
LIMIT_S = 4500


def _give_way():
    os.setsid()
    # Where the kernel shares time out by sessions, the priority of a process counts only inside its own.
    with contextlib.suppress(OSError), open("/proc/self/autogroup", "w") as group:
        group.write("19")
    os.nice(19)
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))


def workers():
    """A pool of two processes, so that no core is idle while one suite waits for its last program."""
    return multiprocessing.get_context("spawn").Pool(2, _give_way)
