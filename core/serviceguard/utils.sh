# The functions that Serviceguard's external scripts and toolkits call. They read this file as $SG_UTILS.

# sg_log LEVEL TEXT...: writes a line to the package's log, if log_level is at least LEVEL.
sg_log() {
    [ "$1" -le "${SG_LOG_LEVEL:-0}" ] || return 0
    shift
    printf '%s %s@%s %s[%s]: %s\n' "$(date '+%b %e %T')" "$(id -un)" "${MAINSTAY_NODE:-$(uname -n)}" "${0##*/}" $$ "$*"
}

# Makes every line of the package's file a variable: SG_SERVICE_NAME[0], PEV_NAME, ORACLE_HOME.
sg_source_pkg_env() {
    sg_assignments=$("$SGSBIN/cmgetpkgenv") || return 1
    # A shell without arrays gets the first value of each list.
    if [ -z "${BASH_VERSION:-}${KSH_VERSION:-}" ]; then
        sg_assignments=$(printf '%s\n' "$sg_assignments" | grep -v '^[A-Za-z0-9_]*\[')
    fi
    eval "$sg_assignments"
    unset sg_assignments
}
