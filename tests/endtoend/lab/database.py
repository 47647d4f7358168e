"""A PostgreSQL data directory with the table that prober.py writes to. All of this runs outside of the nodes."""
import os
import shutil
import subprocess

from lab import LabError

POSTGRES = "/usr/lib/postgresql/15/bin"


def as_postgres(*command, text=None):
    """One of PostgreSQL's own programs, here and not in a node; its output."""
    run = subprocess.run(["setpriv", "--reuid", "postgres", "--regid", "postgres", "--init-groups",
                          f"{POSTGRES}/{command[0]}", *command[1:]],
                         input=text, capture_output=True, text=True, cwd="/")
    if run.returncode:
        raise LabError(f"{' '.join(command)}: exit code {run.returncode} {run.stderr}")
    return run.stdout


def make_database(data):
    os.makedirs(data)
    shutil.chown(data, "postgres", "postgres")
    as_postgres("initdb", "--no-sync", "--auth=trust", "-D", data)
    with open(f"{data}/pg_hba.conf", "a") as f:
        f.write("host all all 10.77.0.0/24 trust\n")
    as_postgres("postgres", "--single", "-D", data, "postgres", text="create table kept (n bigint primary key)\n")
