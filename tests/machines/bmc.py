"""A simulated BMC: ipmi_sim speaks IPMI on UDP port 623, and calls `chassis` to switch its machine."""
import os
import pathlib
import uuid

USER, PASSWORD = "admin", "secret"

# A command for stonith-exec. Each machine has it as /usr/local/sbin/power.
POWER = f"""#!/bin/sh
# usage: power NODE off|on|status
said=$(IPMI_PASSWORD={PASSWORD} ipmitool -I lanplus -C 3 -H "10.77.0.1${{1#node}}" -U {USER} -E power "$2") || exit 1
[ "$said" != "Chassis Power is off" ] || exit 2
"""


def prepare(place, address):
    """Writes the files of the BMC of the machine in `place`. Returns the command that runs it."""
    os.mkdir(f"{place}/bmc")
    levels = "\n".join(f"  allowed_auths_{level} md5" for level in ("callback", "user", "operator", "admin"))
    pathlib.Path(f"{place}/bmc/lan.conf").write_text(f"""name "bmc"
set_working_mc 0x20
startlan 1
  addr {address} 623
  priv_limit admin
{levels}
  guid {uuid.uuid4().hex}
endlan
chassis_control "{place}/chassis {place}"
user 2 true "{USER}" "{PASSWORD}" admin 10 md5
""")
    pathlib.Path(f"{place}/bmc/commands").write_text(
        "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr\nmc_enable 0x20\n")
    return ["ipmi_sim", "-n", "-c", f"{place}/bmc/lan.conf", "-f", f"{place}/bmc/commands", "-s", f"{place}/bmc"]
