#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <csignal>
#include <optional>

#include "common/processes.hpp"
#include "host_process.hpp"

using namespace mainstay;
using Catch::Matchers::Contains;
using plugin::outcome;
using plugin::verb;

namespace {

// The plugin host in a mount namespace of its own: nothing is mounted on the machine.
plugin::instance_config mounting(const std::string& device, const std::string& directory, const std::string& type,
                                 plugin::field_map more = {}) {
    more["device"] = device;
    more["directory"] = directory;
    more["type"] = type;
    return {.file = "filesystem", .instance = "web", .params = std::move(more)};
}

void own_mounts() {
    if (::unshare(CLONE_NEWNS) != 0 || ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) ::_exit(99);
}

// A process inside the mount namespace of the host.
std::vector<std::string> beside(test::host_process& host, const std::string& line) {
    return {"nsenter", "-m", "-t", std::to_string(host.process().pid()), "sh", "-c", line};
}

}  // namespace

TEST_CASE("filesystem: mounts and unmounts") {
    const test::scratch dir;
    const auto where = dir / "a b";
    REQUIRE(::mkdir(where.c_str(), 0755) == 0);
    test::host_process host(mounting("tmpfs", where, "tmpfs", {{"mount_options", "-o size=1m,mode=0700"}}), nullptr,
                            own_mounts);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    auto started = host.call(verb::start);
    INFO(started.text);
    CHECK(started.outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::ok);
    CHECK_THAT(host.call(verb::start).text, Contains("mounted already"));
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
}

TEST_CASE("filesystem: the directory may be a symbolic link, or lie below one") {
    const test::scratch dir;
    REQUIRE(::mkdir((dir / "real").c_str(), 0755) == 0);
    REQUIRE(::mkdir((dir / "real/below").c_str(), 0755) == 0);
    REQUIRE(::symlink((dir / "real").c_str(), (dir / "link").c_str()) == 0);
    for (const char* name : {"link", "link/below"}) {
        test::host_process host(mounting("tmpfs", dir / name, "tmpfs"), nullptr, own_mounts);
        CHECK(host.call(verb::status).outcome == outcome::not_running);
        CHECK(host.call(verb::start).outcome == outcome::ok);
        CHECK(host.call(verb::status).outcome == outcome::ok);
        CHECK_THAT(host.call(verb::start).text, Contains("mounted already"));
        CHECK(host.call(verb::stop).outcome == outcome::ok);
        CHECK(host.call(verb::status).outcome == outcome::not_running);
    }
}

TEST_CASE("filesystem: what keeps it busy is named, and ended when it may be") {
    const test::scratch dir;
    const auto where = dir / "data";
    REQUIRE(::mkdir(where.c_str(), 0755) == 0);
    test::host_process host(mounting("tmpfs", where, "tmpfs"), nullptr, own_mounts);
    REQUIRE(host.call(verb::start).outcome == outcome::ok);
    // One that ends on SIGTERM, one that does not care.
    test::child polite(beside(host, "cd " + where + " && echo > polite && exec sleep 1000"));
    test::child stubborn(
        beside(host, "trap '' TERM; exec 3>" + where + "/stubborn; echo >&3; while :; do sleep 1000; done"));
    const auto files = "/proc/" + std::to_string(host.process().pid()) + "/root" + where;
    REQUIRE(test::eventually(
        [&] { return test::read_file(files + "/polite") == "\n" && test::read_file(files + "/stubborn") == "\n"; }));
    auto stopped = host.call(verb::stop);
    INFO(stopped.text);
    CHECK(stopped.outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
}

TEST_CASE("filesystem: a shell of root in the empty mount point fails no start") {
    const test::scratch dir;
    const auto where = dir / "data";
    REQUIRE(::mkdir(where.c_str(), 0755) == 0);
    test::host_process host(mounting("tmpfs", where, "tmpfs"), nullptr, own_mounts);
    test::child shell(beside(host, "cd " + where + " && echo > ../there && exec sleep 1000"));
    REQUIRE(test::eventually([&] { return test::read_file(dir / "there") == "\n"; }));
    CHECK(host.call(verb::start).outcome == outcome::ok);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("filesystem: a process that has got the pid of a holder is not ended") {
    test::child other({"sleep", "1000"});
    auto listed =
        kit::processes_that([&](const auto& place) { return place == "/proc/" + std::to_string(other.pid()); });
    REQUIRE(listed.size() == 1);
    listed.front().start = "1";  // the holder was older
    kit::end_processes([&] { return listed; }, std::chrono::milliseconds(0));
    other.kill(SIGUSR1);
    CHECK(other.wait() == 128 + SIGUSR1);
}

TEST_CASE("filesystem: what can't be mounted says why") {
    const test::scratch dir;
    const auto where = dir / "data";
    CHECK_THAT(test::host_process(mounting("tmpfs", where, "tmpfs"), nullptr, own_mounts).call(verb::start).text,
               Contains("is no directory"));
    REQUIRE(::mkdir(where.c_str(), 0755) == 0);
    auto missing = test::host_process(mounting(dir / "nothing", where, "ext4"), nullptr, own_mounts).call(verb::start);
    CHECK(missing.outcome == outcome::failed);
    CHECK_THAT(missing.text, Contains("fsck of"));
    auto unknown =
        test::host_process(mounting(dir / "nothing", where, "nosuchtype"), nullptr, own_mounts).call(verb::start);
    CHECK(unknown.outcome == outcome::failed);
    CHECK_THAT(unknown.text, Contains("mount of"));
    // The last line of mount only asks to read its help.
    auto misused =
        test::host_process(mounting("tmpfs", where, "tmpfs", {{"mount_options", "noatime"}}), nullptr, own_mounts)
            .call(verb::start);
    CHECK(misused.outcome == outcome::failed);
    CHECK_THAT(misused.text, Contains("bad usage"));
    CHECK_THAT(test::host_process(mounting("x", "/", "ext4")).refusal(), Contains("can't mount something on /"));
}

TEST_CASE("filesystem: prepare checks what is there, and leaves the rest to the mount") {
    const test::scratch dir;
    const auto where = dir / "data";
    const auto image = dir / "image";
    REQUIRE(::mkdir(where.c_str(), 0755) == 0);
    test::host_process host(mounting(image, where, "ext4"), nullptr, own_mounts);
    // An image that lies in a file system which is still to be mounted.
    CHECK(host.call(verb::prepare).outcome == outcome::ok);
    CHECK_THAT(host.call(verb::start).text, Contains("fsck of"));
    test::write_file(image, std::string(65536, '\0'));
    auto broken = host.call(verb::prepare);
    CHECK(broken.outcome == outcome::failed);
    CHECK_THAT(broken.text, Contains("fsck of"));
    CHECK(test::host_process(mounting("tmpfs", where, "tmpfs"), nullptr, own_mounts).call(verb::prepare).outcome ==
          outcome::ok);
}

TEST_CASE("filesystem: after a boot the start waits for a disk that comes late") {
    const test::scratch dir;
    const auto disk = "/dev/mainstay-test-" + std::to_string(::getpid());
    test::shell("mkdir " + (dir / "data") + " && mke2fs -q -t ext4 " + (dir / "image") + " 8M");
    auto since_boot = [&](const char* time) {
        return mounting(disk, dir / "data", "ext4", {{"wait_after_boot", time}});
    };
    test::host_process old(since_boot("1s"), nullptr, own_mounts);
    old.on_log([](const std::string& line) { FAIL(line); });
    CHECK(old.call(verb::prepare).outcome == outcome::ok);
    test::host_process young(since_boot("80000h"), nullptr, own_mounts);
    young.on_log([&](const std::string&) { CHECK(::symlink((dir / "image").c_str(), disk.c_str()) == 0); });
    CHECK(young.call(verb::prepare).outcome == outcome::ok);
    CHECK(young.call(verb::start).text.empty());
    CHECK(young.call(verb::stop).outcome == outcome::ok);
    ::unlink(disk.c_str());
}

TEST_CASE("filesystem: what somebody else mounted there stays, and so does whoever works in it") {
    const test::scratch dir;
    const auto where = dir / "data";
    REQUIRE(::mkdir(where.c_str(), 0755) == 0);
    test::host_process host(mounting("mine", where, "tmpfs"), nullptr, own_mounts);
    test::child other(beside(host, "mount -t tmpfs theirs " + where + " && echo > " + where + "/there"));
    const auto files = "/proc/" + std::to_string(host.process().pid()) + "/root" + where;
    REQUIRE(test::eventually([&] { return test::read_file(files + "/there") == "\n"; }));
    CHECK_THAT(host.call(verb::start).text, Catch::StartsWith("the file system theirs is mounted on"));
    auto stopped = host.call(verb::stop);
    CHECK(stopped.outcome == outcome::not_running);
    CHECK_THAT(stopped.text, Contains("and stays"));
    CHECK(test::read_file(files + "/there") == "\n");
}

TEST_CASE("filesystem: a directory bound elsewhere is known again, though the kernel names its device") {
    const test::scratch dir;
    for (const char* name : {"from", "to", "other"}) REQUIRE(::mkdir((dir / name).c_str(), 0755) == 0);
    test::host_process host(mounting(dir / "from", dir / "to", "none", {{"mount_options", "-o bind"}}), nullptr,
                            own_mounts);
    auto started = host.call(verb::start);
    INFO(started.text);
    CHECK(started.outcome == outcome::ok);
    CHECK_THAT(host.call(verb::start).text, Contains("mounted already"));
    CHECK(host.call(verb::status).outcome == outcome::ok);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
}

namespace {

// A disk: an ext4 in an image, which the kernel has as a loop device while it is mounted.
struct disk {
    test::scratch dir;
    std::string where = dir / "data";
    std::string image = dir / "image";

    // False where there are no loop devices.
    [[nodiscard]] bool make() const {
        REQUIRE(::mkdir(where.c_str(), 0755) == 0);
        test::write_file(image, std::string(4U << 20U, '\0'));
        const auto tried =
            "mke2fs -q -t ext4 " + image + " && loop=$(losetup -f --show " + image + ") && losetup -d $loop";
        test::child possible({"/usr/bin/env", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "sh", "-c", tried});
        if (possible.wait() == 0) return true;
        WARN("no loop devices here");
        return false;
    }
    [[nodiscard]] plugin::instance_config mounted(plugin::field_map more = {}) const {
        more.insert({"mount_options", "-o loop"});
        return mounting(image, where, "ext4", std::move(more));
    }
};

void in_sight_of(test::host_process& host, const std::string& line) {
    INFO(line);
    REQUIRE(test::child(beside(host, line)).wait() == 0);
}

}  // namespace

TEST_CASE("filesystem: an image is known again by the file behind its loop device") {
    const disk shared;
    if (!shared.make()) return;
    test::host_process host(shared.mounted(), nullptr, own_mounts);
    CHECK(host.call(verb::prepare).outcome == outcome::ok);
    auto started = host.call(verb::start);
    INFO(started.text);
    CHECK(started.outcome == outcome::ok);
    CHECK_THAT(host.call(verb::start).text, Contains("mounted already"));
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
}

TEST_CASE("filesystem: a disk that somebody still has is not halted") {
    const disk shared;
    if (!shared.make()) return;
    test::host_process host(shared.mounted({{"umount_options", "-l"}}), nullptr, own_mounts);
    REQUIRE(host.call(verb::start).outcome == outcome::ok);
    const auto elsewhere = shared.dir / "elsewhere";
    REQUIRE(::mkdir(elsewhere.c_str(), 0755) == 0);
    std::string by;
    std::string free_again;
    std::optional<test::child> holder;
    SECTION("it is bound to another directory") {
        in_sight_of(host, "mount --bind " + shared.where + " " + elsewhere);
        by = "mounted on " + elsewhere;
        free_again = "umount " + elsewhere;
    }
    SECTION("something is mounted over it") {
        in_sight_of(host, "mount -t tmpfs over " + shared.where);
        by = "mounted on " + shared.where;
        free_again = "umount " + shared.where + " && umount " + shared.where;
    }
    SECTION("a container has it as a volume") {
        holder.emplace(beside(host, "exec unshare -m --propagation private sh -c '" + std::string("echo > ") +
                                        elsewhere + "/there; exec sleep 1000'"));
        REQUIRE(test::eventually([&] { return test::read_file(elsewhere + "/there") == "\n"; }));
        by = "by sleep";
    }
    SECTION("it was unmounted lazily, and somebody works in it") {
        holder.emplace(beside(host, "cd " + shared.where + " && echo > " + elsewhere + "/there && exec sleep 1000"));
        REQUIRE(test::eventually([&] { return test::read_file(elsewhere + "/there") == "\n"; }));
        by = "nobody says by whom";
    }
    auto stopped = host.call(verb::stop);
    CHECK(stopped.outcome == outcome::failed);
    CHECK_THAT(stopped.text, Contains("still in use on this node: ") && Contains(by));
    if (!free_again.empty()) in_sight_of(host, free_again);
    holder.reset();
    CHECK(host.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("filesystem: what this machine has mounted by itself may be old, and is not taken over") {
    const disk shared;
    if (!shared.make()) return;
    test::host_process host(shared.mounted(), nullptr, own_mounts);
    in_sight_of(host, "mount -o loop " + shared.image + " " + shared.where);
    auto checked = host.call(verb::prepare);
    CHECK(checked.outcome == outcome::failed);
    CHECK_THAT(checked.text, Contains("take it out of /etc/fstab"));
    in_sight_of(host, "umount " + shared.where);
    CHECK(host.call(verb::prepare).outcome == outcome::ok);
}

TEST_CASE("filesystem: one that the kernel has turned read-only is gone") {
    const disk shared;
    if (!shared.make()) return;
    bool meant = GENERATE(false, true);
    test::host_process host(shared.mounted({{"mount_options", meant ? "-o loop,ro" : "-o loop"}}), nullptr, own_mounts);
    REQUIRE(host.call(verb::start).outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::ok);
    in_sight_of(host, "mount -o remount,ro " + shared.where);
    auto seen = host.call(verb::status);
    CHECK(seen.outcome == (meant ? outcome::ok : outcome::not_running));
    if (!meant) CHECK_THAT(seen.text, Contains("can only be read any more"));
    CHECK(host.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("filesystem: a halt unmounts nothing in the source of a bind mount") {
    const test::scratch dir;
    test::host_process host(mounting(dir / "source", dir / "data", "none", {{"mount_options", "-o bind"}}), nullptr,
                            own_mounts);
    in_sight_of(host, "cd " + dir / "." + " && mkdir source data && mount --make-shared -t tmpfs -o mode=755 s source");
    REQUIRE(host.call(verb::start).outcome == outcome::ok);
    in_sight_of(host,
                "cd " + dir / "." + " && mkdir source/more && mount -t tmpfs m source/more && mountpoint data/more");
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    in_sight_of(host, "mountpoint " + dir / "source/more");
}

TEST_CASE("filesystem: a halt does not unmount the file system of another package") {
    const test::scratch dir;
    REQUIRE(::mkdir((dir / "data").c_str(), 0755) == 0);
    test::host_process outer(mounting("tmpfs", dir / "data", "tmpfs", {{"mount_options", "-o mode=755"}}), nullptr,
                             own_mounts);
    REQUIRE(outer.call(verb::start).outcome == outcome::ok);
    in_sight_of(outer, "mount -t tmpfs run /run && mkdir /run/mainstay " + dir / "data/inner");
    const auto space = "/proc/" + std::to_string(outer.process().pid()) + "/ns/mnt";
    test::host_process inner(mounting("tmpfs", dir / "data/inner", "tmpfs"), nullptr, [&space] {
        if (::setns(::open(space.c_str(), O_RDONLY | O_CLOEXEC), CLONE_NEWNS) != 0) ::_exit(99);
    });
    REQUIRE(inner.call(verb::start).outcome == outcome::ok);
    CHECK(outer.call(verb::stop).outcome == outcome::failed);
    CHECK(inner.call(verb::status).outcome == outcome::ok);
    CHECK(inner.call(verb::stop).outcome == outcome::ok);
    CHECK(outer.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("filesystem: mounts inside of its directory are neither hidden nor forgotten") {
    const test::scratch dir;
    const auto where = dir / "data";
    REQUIRE(::mkdir(where.c_str(), 0755) == 0);
    REQUIRE(::mkdir((where + "/below").c_str(), 0755) == 0);
    test::host_process host(mounting("tmpfs", where, "tmpfs"), nullptr, own_mounts);
    in_sight_of(host, "mount -t tmpfs inner " + where + "/below");
    auto refused = host.call(verb::start);
    CHECK(refused.outcome == outcome::failed);
    CHECK_THAT(refused.text, Contains("would hide what is mounted there: " + where + "/below"));
    in_sight_of(host, "umount " + where + "/below");
    REQUIRE(host.call(verb::start).outcome == outcome::ok);
    in_sight_of(host, "mkdir " + where + "/more && mount -t tmpfs inner " + where + "/more");
    in_sight_of(host, "mkdir " + where + "/more/pts && mount -t tmpfs inner " + where + "/more/pts");
    CHECK_THAT(host.call(verb::stop).text, Contains("mounted inside of it: " + where + "/more"));
    in_sight_of(host, "umount " + where + "/more/pts");
    CHECK(host.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("filesystem: the owner of the directory above can't lead a mount or an unmount elsewhere") {
    const test::scratch dir;
    test::shell("cd " + dir.path() +
                "; mkdir etc; install -d -o 4711 his; ln -s ../etc his/data; chown -h 4711 his/data");
    test::host_process host(mounting("tmpfs", dir / "his/data", "tmpfs"), nullptr, own_mounts);
    const auto inside = "nsenter -m -t " + std::to_string(host.process().pid());
    REQUIRE_THAT(host.call(verb::start).text, Contains("symbolic link of another user"));
    test::shell(inside + " mount -t tmpfs tmpfs " + dir / "etc");
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK_THAT(test::shell(inside + " cat /proc/mounts"), Contains(dir / "etc"));
    test::shell("cd " + dir.path() + "; rm his/data; mkdir his/data");
    CHECK(host.call(verb::start).text.empty());
    CHECK(host.call(verb::status).outcome == outcome::ok);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
}

TEST_CASE("filesystem: somebody else's tmpfs is not taken for the package's") {
    const test::scratch dir;
    test::host_process host(mounting("tmpfs", dir.path(), "tmpfs"), nullptr, own_mounts);
    in_sight_of(host, "mount -t tmpfs tmpfs " + dir.path());
    CHECK_THAT(host.call(verb::prepare).text, Contains("not by this package"));
}

TEST_CASE("filesystem: what a user has mounted under the name of the package's source is not taken for it") {
    const test::scratch dir;
    test::host_process host(mounting("server:/export", dir.path(), "nfs"), nullptr, own_mounts);
    // As fusermount does it. The device is closed at once, so nothing can wait for this file system.
    in_sight_of(host, "mount -i -n -t fuse -o fd=3,rootmode=40000,user_id=1234,group_id=1234 server:/export " +
                          dir.path() + " 3<>/dev/fuse");
    CHECK(host.call(verb::start).outcome == outcome::failed);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
}

TEST_CASE("filesystem: an image that a user may write is not mounted") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; mkdir data; install -o 4711 /dev/null image");
    test::host_process host(mounting(dir / "image", dir / "data", "ext4"), nullptr, own_mounts);
    CHECK_THAT(host.call(verb::start).text, Contains("uid 4711 may replace it"));
}

TEST_CASE(
    "filesystem: a user in the directory holds up neither the start nor the halt, whatever he calls his program") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; chmod 755 .; mkdir data; cp /bin/sleep mainstayd");
    test::host_process host(mounting("tmpfs", dir / "data", "tmpfs"), nullptr, own_mounts);
    for (auto what : {verb::start, verb::stop}) {
        test::child user(beside(host, "cd " + dir / "data" + "; exec setpriv --reuid 4711 ../mainstayd 1000"));
        REQUIRE(test::eventually(
            [&] { return test::read_file("/proc/" + std::to_string(user.pid()) + "/comm") == "mainstayd\n"; }));
        CHECK(host.call(what).outcome == outcome::ok);
    }
}

TEST_CASE("filesystem: a mount is found after a user has renamed a directory above it") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; install -d -o 4711 his his/x his/x/data");
    test::shell("mkdir " + dir / "source");
    auto config = mounting(dir / "source", dir / "his/x/data", "none", {{"mount_options", "-o bind,ro,nosuid"}});
    test::host_process host(config, nullptr, own_mounts);
    REQUIRE(host.call(verb::start).text.empty());
    CHECK(host.call(verb::status).outcome == outcome::ok);
    test::shell("cd " + dir.path() + "; mv his/x 'his/y\ry'; ln -s x his/x");
    auto mounts = "/proc/" + std::to_string(host.process().pid()) + "/ns/mnt";
    test::host_process next(config, nullptr, [&mounts] { ::setns(::open(mounts.c_str(), O_RDONLY | O_CLOEXEC), 0); });
    CHECK(next.call(verb::stop).outcome == outcome::ok);
    CHECK_THAT(test::read_file("/proc/" + std::to_string(host.process().pid()) + "/mounts"), !Contains(dir.path()));
}

TEST_CASE("filesystem: nobody is ended for a path that a user has given to the mount") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; install -d -o 4711 his his/x his/x/data");
    test::host_process host(mounting("tmpfs", dir / "his/x/data", "tmpfs"), nullptr, own_mounts);
    REQUIRE(host.call(verb::start).text.empty());
    test::child holder(beside(host, "cd " + dir / "his/x/data" + "; mv ../../x ../../y; exec sleep 1000"));
    REQUIRE(test::eventually([&] { return ::access((dir / "his/y").c_str(), F_OK) == 0; }));
    CHECK(host.call(verb::stop).outcome == outcome::failed);
    holder.kill(SIGUSR1);
    CHECK(holder.wait() == 128 + SIGUSR1);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("filesystem: root's link into a user's directory is no source of a bind mount") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; install -d -o 4711 his his/x; mkdir data; ln -s his/x link");
    test::host_process host(mounting(dir / "link", dir / "data", "none", {{"mount_options", "-o bind"}}), nullptr,
                            own_mounts);
    CHECK_THAT(host.call(verb::start).text, Contains("uid 4711 may replace it"));
}

TEST_CASE("filesystem: an overlay is not mounted if a user may replace one of its layers") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; install -d -o 4711 his his/x own; mkdir data low work");
    auto start = [&dir](const std::string& layers) {
        test::host_process host(mounting("overlay", dir / "data", "overlay", {{"mount_options", "-o " + layers}}),
                                nullptr, own_mounts);
        return host.call(verb::start);
    };
    const auto low = "lowerdir=" + dir / "low";
    CHECK_THAT(start(low + ':' + dir / "his/x").text, Contains("uid 4711 may replace it"));
    CHECK_THAT(start(low + ",upperdir=" + dir / "his/x" + ",workdir=" + dir / "work").text,
               Contains("uid 4711 may replace it"));
    CHECK(start(low + ':' + dir / "own").outcome == outcome::ok);
}

TEST_CASE("filesystem: a source whose path is too long for the kernel to tell is not taken for root's") {
    const test::scratch dir;
    const auto ten = std::string("$n/$n/$n/$n/$n/$n/$n/$n/$n/$n");
    test::shell("cd " + dir.path() + "; n=" + std::string(250, 'a') + "; mkdir -p data " + ten + "; ln -s " + ten +
                " one; cd one; mkdir -p " + ten + "; ln -s " + ten + " two; install -d -o 4711 two/his two/his/x");
    test::host_process host(mounting(dir / "one/two/his/x", dir / "data", "none", {{"mount_options", "-o bind"}}),
                            nullptr, own_mounts);
    CHECK_THAT(host.call(verb::start).text, Contains("too long"));
    test::shell("rm -rf " + dir / "a*");
}

TEST_CASE("filesystem: a source that has become a user's since the preparation is not mounted") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; mkdir -p first/share data private");
    test::host_process host(mounting(dir / "first/share", dir / "data", "none", {{"mount_options", "-o bind"}}),
                            nullptr, own_mounts);
    REQUIRE(host.call(verb::prepare).outcome == outcome::ok);
    in_sight_of(host, "mount -t tmpfs -o uid=4711,mode=755 his " + dir / "first" + " && mkdir " + dir / "first/share");
    CHECK_THAT(host.call(verb::start).text, Contains("uid 4711 may replace it"));
}

TEST_CASE("filesystem: a user's copy of the mount does not keep the disk") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; mkdir data; truncate -s 8M image; mkfs.ext4 -q image");
    test::host_process host(mounting(dir / "image", dir / "data", "ext4"), nullptr, own_mounts);
    REQUIRE(host.call(verb::start).outcome == outcome::ok);
    test::child user(beside(host, "exec setpriv --reuid 4711 unshare -Urm sleep 1000"));
    REQUIRE(test::eventually(
        [&] { return test::read_file("/proc/" + std::to_string(user.pid()) + "/comm") == "sleep\n"; }));
    CHECK(host.call(verb::stop).text.empty());
}

TEST_CASE("filesystem: a mount that a user has swapped with another is not taken for it") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; install -d -o 4711 his his/a his/a/d his/b his/b/d");
    test::host_process host(mounting("tmpfs", dir / "his/a/d", "tmpfs"), nullptr, own_mounts);
    REQUIRE(host.call(verb::start).outcome == outcome::ok);
    in_sight_of(host, "cd " + dir / "his" + "; mount -t tmpfs tmpfs b/d; mv a t; mv b a");
    test::shell("cd " + dir.path() + "; mv his/t/d his/t/kept");  // no mount point in this namespace
    CHECK(host.call(verb::status).outcome == outcome::not_running);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK_THAT(test::read_file("/proc/" + std::to_string(host.process().pid()) + "/mounts"),
               Contains("his/a/d") && !Contains("his/t"));
}

TEST_CASE("filesystem: a process with endless maps does not hold up a start") {
    const test::scratch dir;
    test::shell("mkdir " + dir / "data" + ' ' + dir / "deep");
    test::host_process host(mounting("tmpfs", dir / "data", "tmpfs"), nullptr, own_mounts);
    test::child slow(beside(
        host, "cd " + dir.path() +
                  "; mount -t tmpfs deep deep; exec perl -e '$| = 1; chdir q(deep); $d = q(d) x 255; "
                  "for (1..8000) { mkdir $d; chdir $d } open F, q(+>f); syscall(" +
                  std::to_string(SYS_mmap) + ", 0, 4096, 1, 1, fileno(F), 0) for 1..60000; print 1; sleep' >ready"));
    REQUIRE(test::eventually([&] { return test::read_file(dir / "ready") == "1"; }));
    CHECK(host.call(verb::start).outcome == outcome::ok);
}

TEST_CASE("filesystem: the halt finds the mount after root has changed the way to it") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; mkdir -p source r1/data r2/data; ln -s r1 now");
    auto config = mounting(dir / "source", dir / "now/data", "none", {{"mount_options", "-o bind"}});
    test::host_process host(config, nullptr, own_mounts);
    REQUIRE(host.call(verb::start).text.empty());
    test::shell("cd " + dir.path() + GENERATE(as<std::string>(), "; ln -sfn r2 now", "; mv r1 r3"));
    CHECK_THAT(host.call(verb::status).text, Contains("/data now"));
    CHECK(host.call(verb::stop).outcome == outcome::ok);
    CHECK_THAT(test::read_file("/proc/" + std::to_string(host.process().pid()) + "/mounts"), !Contains(dir.path()));
}

TEST_CASE("filesystem: another package does not take the mount under another spelling, or for another source") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; mkdir source second place; ln -s place link");
    auto on = [&dir](const char* name, const char* source = "source") {
        return mounting(dir / source, dir / name, "none", {{"mount_options", "-o bind"}});
    };
    test::host_process host(on("place"), nullptr, own_mounts);
    REQUIRE(host.call(verb::start).text.empty());
    auto mounts = "/proc/" + std::to_string(host.process().pid()) + "/ns/mnt";
    const bool by_link = GENERATE(true, false);
    test::host_process other(by_link ? on("link") : on("place", "second"), nullptr,
                             [&mounts] { ::setns(::open(mounts.c_str(), O_RDONLY | O_CLOEXEC), 0); });
    CHECK(other.call(verb::start).outcome == outcome::failed);
    (void)other.call(verb::stop);
    CHECK(host.call(verb::status).outcome == outcome::ok);
    CHECK(host.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("filesystem: read-only can be asked for in many spellings") {
    const test::scratch dir;
    for (const char* options : {"-oro", "--options=ro", "-vr", "-o\tro", "-orelatime"}) {
        CAPTURE(options);
        test::host_process host(mounting("tmpfs", dir.path(), "tmpfs", {{"mount_options", options}}), nullptr,
                                own_mounts);
        REQUIRE(host.call(verb::start).outcome == outcome::ok);
        in_sight_of(host, "mount -o remount,ro " + dir.path());
        CHECK((host.call(verb::status).outcome == outcome::ok) == (std::string(options) != "-orelatime"));
        CHECK(host.call(verb::stop).outcome == outcome::ok);
    }
}

// The kernel gives the path "/" for such a directory. This test only asks for the status: a stop would have ended all
// processes of the machine.
TEST_CASE("filesystem: a directory that is moved out of its bind mount is not taken for the root") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; mkdir app; install -d -o 4711 his his/var his/var/logs away away/logs");
    test::host_process host(mounting("tmpfs", dir / "app/var/logs", "tmpfs"), nullptr, own_mounts);
    REQUIRE(host.call(verb::status).outcome == outcome::not_running);  // so it has its own mounts by now
    in_sight_of(host, "mount --bind " + dir / "his " + dir / "app");
    test::child swapper({"/usr/bin/python3", "-c", R"(
import ctypes, sys
swap = ctypes.CDLL(None).renameat2
while True: swap(-100, sys.argv[1].encode(), -100, sys.argv[2].encode(), 2)
)",
                         dir / "his/var", dir / "away"});
    for (int look = 0; look < 3000; ++look) REQUIRE_THAT(host.call(verb::status).text, Contains("is no mount point"));
}

TEST_CASE("filesystem: a mount that somebody has covered is not halted") {
    const test::scratch dir;
    test::shell("mkdir " + dir / "place");
    test::host_process host(mounting("ours", dir / "place", "tmpfs"), nullptr, own_mounts);
    REQUIRE(host.call(verb::start).text.empty());
    in_sight_of(host, "mount -t tmpfs cover " + dir / "place");
    CHECK(host.call(verb::stop).outcome == outcome::failed);
    in_sight_of(host, "umount " + dir / "place");
    CHECK(host.call(verb::stop).outcome == outcome::ok);
}

TEST_CASE("filesystem: a source is not reached by going up from a user's directory") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; mkdir source place; install -d -o 4711 his his/x");
    auto config = mounting(dir / "his/x/../../source", dir / "place", "none", {{"mount_options", "-o bind"}});
    CHECK_THAT(test::host_process(config, nullptr, own_mounts).call(verb::start).text, Contains("others may replace"));
}

TEST_CASE("filesystem: no spelling of a user's source avoids its check") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; mkdir place; install -d -o 4711 his his/x");
    for (const auto& source : {(dir / "his/x").substr(1), "/dev/.." + dir / "his/x"}) {
        auto config = mounting(source, dir / "place", "none", {{"mount_options", "-o bind"}});
        CHECK_THAT(test::host_process(config, nullptr, own_mounts).call(verb::start).text, Contains("may replace it"));
    }
}

TEST_CASE("filesystem: a user's directory is no source below /dev either, or for an overlay") {
    const test::scratch dir;
    using line = std::array<const char*, 3>;
    for (auto [source, type, options] :
         {line{"/dev/pts/x", "none", "-o bind"}, line{"/dev/pts/x", "overlay", "-o bind"},
          line{"overlay", "overlay", "--options=lowerdir=/dev/pts/x:/usr"}}) {
        test::host_process host(mounting(source, dir.path(), type, {{"mount_options", options}}), nullptr, own_mounts);
        REQUIRE(host.call(verb::status).outcome == outcome::not_running);  // so it has its own mounts by now
        in_sight_of(host, "mount -t tmpfs -o uid=4711,mode=755 his /dev/pts && mkdir /dev/pts/x");
        CHECK_THAT(host.call(verb::start).text, Contains("uid 4711 may replace it"));
    }
}

TEST_CASE("filesystem: a disk may belong to a group, but the way to it is root's") {
    const test::scratch dir;
    const bool is_his = GENERATE(false, true);
    test::host_process host(mounting("/dev/pts/by-id/link", dir.path(), "xfs"), nullptr, own_mounts);
    REQUIRE(host.call(verb::status).outcome == outcome::not_running);  // so it has its own mounts by now
    in_sight_of(host,
                "mount -t tmpfs -o mode=755,nodev dev /dev/pts && cd /dev/pts && mkdir by-id d && "
                "mknod -m 660 d/disk b 240 0 && chgrp 6 d/disk && ln -s ../d/disk by-id/link");
    if (is_his) in_sight_of(host, "chown 4711 /dev/pts/d");
    CHECK(host.call(verb::prepare).outcome == (is_his ? outcome::failed : outcome::ok));
}

TEST_CASE("filesystem: nothing is mounted below a user's directory while /run is full") {
    const test::scratch dir;
    test::shell("cd " + dir.path() + "; install -d -o 4711 his his/data");
    test::host_process host(mounting("tmpfs", dir / "his/data", "tmpfs"), nullptr, own_mounts);
    CHECK(host.call(verb::status).outcome == outcome::not_running);
    in_sight_of(host, "mount -t tmpfs -o size=4k full /run && echo >/run/all");
    CHECK_THAT(host.call(verb::start).text, Contains("is /run full?"));
    CHECK(host.call(verb::status).outcome == outcome::not_running);
}

TEST_CASE("filesystem: a holder is found after its first thread has ended") {
    const test::scratch dir;
    test::shell("mkdir " + dir / "data");
    test::host_process host(mounting("tmpfs", dir / "data", "tmpfs"), nullptr, own_mounts);
    REQUIRE(host.call(verb::start).outcome == outcome::ok);
    test::write_file(dir / "holder.py",
                     "import ctypes, threading, time\nthreading.Thread(target=time.sleep, args=[1000]).start()\n"
                     "ctypes.CDLL(None).pthread_exit(0)\n");
    test::child holder(beside(host, "exec /usr/bin/python3 " + dir / "holder.py" + " 3<" + dir / "data"));
    const auto status = "/proc/" + std::to_string(holder.pid()) + "/status";
    REQUIRE(test::eventually([&] { return test::read_file(status).find("zombie") != std::string::npos; }));
    CHECK(host.call(verb::stop).text.empty());
}
