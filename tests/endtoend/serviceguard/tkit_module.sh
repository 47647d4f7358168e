# A stand-in for the module script of a toolkit. It makes the same calls, and says what it finds.
if [[ -z $SG_UTILS ]]; then
    . /etc/cmcluster.conf
    SG_UTILS=$SGCONF/scripts/mscripts/utils.sh
fi
. "$SG_UTILS" || exit 1
sg_source_pkg_env "$@"

function report
{
    typeset address=absent mounted=unmounted
    ip -o addr | grep -qw "${SG_IP_ADDRESS[0]}" && address=present
    grep -qw "${SG_FS_DIRECTORY[0]:-/nowhere}" /proc/self/mounts && mounted=mounted
    sg_log 0 "$1 $SG_HALT_REASON: address $address, $mounted"
    sg_log 0 "$1 has ${#XFS[*]} exports [${XFS[1]}] [${MONITOR_PROCESSES[*]}] [$SG_SAP_INSTANCE] [$TKIT_DIR]"
    sg_log 5 "this line is for log_level 5"
}

case $1 in
validate) [[ ${SG_SERVICE_CMD[0]} = *tkit_module.sh* && ${SG_SERVICE_HALT_TIMEOUT[0]} = 5 ]] ;;
monitor) exec sleep "$2" ;;
*) report "$1" ;;
esac
