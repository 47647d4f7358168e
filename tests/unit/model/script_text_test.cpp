#include "base/script_text.hpp"

#include <catch2/catch.hpp>

#include "model/secrets.hpp"
#include "model/toolkit.hpp"

using namespace mainstay;

TEST_CASE("a script gets the shell that it was written for") {
    CHECK(shell_for("function halt\n{\n umount /a\n}\n") == script_shell::hpux);
    CHECK(shell_for("#!/usr/bin/sh\nLV[0]=/dev/vg/lv\n") == script_shell::hpux);
    CHECK(shell_for("#!/sbin/sh\necho\n") == script_shell::hpux);
    CHECK(shell_for("#! /bin/sh\n  integer i=0\n") == script_shell::hpux);
    CHECK(shell_for("#!/bin/sh\nfunction halt {\n:\n}\n") == script_shell::bash);
    CHECK(shell_for("#!/usr/bin/ksh\nfunction customer_defined_run_cmds\n") == script_shell::hpux);
}

TEST_CASE("the options of a first line are kept for the other shell") {
    CHECK(shell_options_of("#!/bin/sh -eu\nfunction f\n") == "-eu");
    CHECK(shell_options_of("#!/bin/sh\nls -l\n").empty());
}

TEST_CASE("the password of a toolkit is a secret") {
    CHECK(secrets_in("ecmt/oracle/oracle/LISTENER_PASS hunter2\n") == std::set<std::string>{"hunter2"});
}

TEST_CASE("a password inside a value or a command is a secret") {
    for (const char* line :
         {"pev_conninfo \"host=db password=hunter2\"", "pev_url postgres://app:hunter2@db/shop",
          "service_check_cmd \"/opt/ask --token=hunter2; exit 75\"", "fs_mount_opt \"-o password=hunter2,vers=3\""}) {
        CAPTURE(line);
        CHECK(secrets_in(line).contains("hunter2"));
    }
}

TEST_CASE("a secret is found also in the form in which a plugin quotes it") {
    auto secrets = secrets_in("resource_param arguments --password=Gr\xc3\xbc-2\n");
    CHECK_THAT(without_values(R"(failed: --password=Gr\xc3\xbc-2)", secrets), !Catch::Contains("Gr"));
}

TEST_CASE("other scripts keep their shell") {
    for (const char* text :
         {"", "echo\n", "#!/bin/sh\nhalt() { :; }\n", "#!/bin/bash\ninteger i\n", "#!/usr/bin/ksh\nprint\n",
          "#!/usr/bin/python3\ninteger = 1\n", "#!/bin/sh\nawk '\nfunction f(a) {\nprint \"x\"\n}'\n"}) {
        CAPTURE(text);
        CHECK(shell_for(text) == script_shell::as_named);
    }
}

TEST_CASE("a line of a control script that Linux can't do is found by its number") {
    const std::string end = "function customer_defined_run_cmds\n";
    CHECK(!first_foreign_line("#VXVM_DG[0]=dg\nCVM_DG[0]=\"\"\nDTC_NAME[0]=\nVGCHANGE=\"vgchange -a e\"\n" + end));
    CHECK(first_foreign_line("\nCVM_DG[1]=dg\n" + end).value_or(foreign_line{}).number == 2);
    CHECK(first_foreign_line("VGCHANGE=\"vgchange -a s\"\n" + end).value_or(foreign_line{}).number == 1);
    CHECK(!first_foreign_line("CVM_DG[1]=dg\n"));
}

TEST_CASE("attributes have the index of their section") {
    package_config package;
    package.name = "db";
    package.filesystems = {{.name = "/dev/a", .directory = "/a"}, {.name = "/dev/b", .mount_options = "-o ro"}};
    package.halt_script_timeout = duration{300'000'000};
    package.resources = {{.name = "r", .plugin = "p", .params = {{"password", "hush", {}}}}};
    auto lines = attributes_of(package);
    CHECK_THAT(lines, Catch::Contains("SG_FS_NAME=/dev/a\n") && Catch::Contains("SG_FS_MOUNT_OPT[1]=-o ro\n"));
    CHECK_THAT(lines, Catch::Contains("SG_HALT_SCRIPT_TIMEOUT=300\n") && !Catch::Contains("hush"));
}

TEST_CASE("an attribute can't make a shell run something") {
    CHECK(as_assignments("A=$(reboot)\nB[1]=it's\nC=plain\n") == "A='$(reboot)'\nB[1]='it'\\''s'\nC=plain\n");
    CHECK(as_assignments("PATH=/tmp\nLD_PRELOAD=x\nA[$(reboot)]=1\nreboot;A=1\n=1\n1A=1\nno value\n").empty());
    CHECK(as_assignments("OPTIND=a[$(reboot)]\nRANDOM[0]=a[$(reboot)]\n").empty());
}
