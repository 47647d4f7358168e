# It has the traits of a control script that HP-UX generates: no #! line, functions of ksh88, the HP-UX form of mount.
. ${SGCONFFILE:=/etc/cmcluster.conf}
PATH=$SGSBIN:/usr/bin:/usr/sbin:/etc:/bin

LV[0]=/dev/vgledger/lvol1; FS[0]=/var/ledger; FS_TYPE[0]=tmpfs; FS_MOUNT_OPT[0]="-o rw,largefiles,delaylog"
#VXVM_DG[0]=""
IP[0]=10.77.0.110; SUBNET[0]=10.77.0.0
SERVICE_NAME[0]=ledger_monitor; SERVICE_CMD[0]="/etc/cmcluster/ledger/monitor.sh 1001"; SERVICE_RESTART[0]=""

function customer_defined_run_cmds
{
    print "run commands of $PACKAGE on $NODE"
    # This node is to take no second package. The command goes on only when the start is over.
    (until cmviewcl -f line -p ledger | grep -qx state=running; do sleep 0.2; done; cmmodpkg -d -n $NODE spare) &
    [[ ! -e /etc/cmcluster/ledger/broken ]] || cat /var/ledger/settings
}

function customer_defined_halt_cmds
{
    print "halt commands: $SG_HALT_REASON"
}

# It sets a variable of its caller. That works in ksh88, and not in ksh93.
function count_file_systems
{
    (( total = ${#FS[*]} ))
}

function mount_all
{
    integer total=0 i=0
    count_file_systems
    while (( i < total )); do
        mkdir -p ${FS[i]}
        mount -F ${FS_TYPE[i]} ${FS_MOUNT_OPT[i]} ${LV[i]} ${FS[i]} || return 1
        (( i = i + 1 ))
    done
}

function halt_all
{
    cmhaltserv ${SERVICE_NAME[0]}
    customer_defined_halt_cmds
    cmmodnet -r -i ${IP[0]} ${SUBNET[0]}
    [[ $(mount -p | awk '$1 == "'${LV[0]}'"') = "" ]] || umount ${FS[0]}
    cmsleep 0
}

[[ $($SGSBIN/cmversion | cut -f2 -d.) = 11 ]] || exit 1
if [[ $1 = stop ]]; then
    halt_all
    exit
fi
mount_all && cmmodnet -a -i ${IP[0]} ${SUBNET[0]} || exit 1
if ! customer_defined_run_cmds; then
    print "\tERROR:  Function customer_defined_run_cmds"
    halt_all
    print "\t########### Node \"$(hostname)\": Package start failed at $(date) ###########"
    exit 1
fi
cmrunserv ${SERVICE_NAME[0]} ">> $SG_SCRIPT_LOG_FILE 2>&1 ${SERVICE_CMD[0]}"
