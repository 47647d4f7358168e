# The commands of HP-UX that a control script calls, in their Linux form. hpux-sh reads this file before the script.
# A command that is written for Linux passes through unchanged.

# Prints /proc/self/mounts with each device under the name that the script has for it. Linux says /dev/mapper/vg01-lvol1
# where the script says /dev/vg01/lvol1. A script that does not find its name takes the file system for unmounted.
function hpux_mounts {
    typeset device rest volume
    while read -r device rest; do
        for volume in "${LV[@]}"; do
            [[ $device = /* && $device -ef $volume ]] && device=$volume
        done
        if [[ $device = /dev/mapper/* ]]; then
            volume=${device#/dev/mapper/}
            volume=${volume//--/:}
            volume=${volume/-/\/}
            [[ $volume = */* && " ${LV[*]} " != *" $device "* ]] && device=/dev/${volume//:/-}
        fi
        print -r -- "$device $rest"
    done </proc/self/mounts
}

# Prints the options without those that only VxFS knows.
function hpux_options {
    typeset IFS=, option kept=
    for option in $1; do
        case $option in
        ?(no)largefiles | ?(delay|tmp|no)log | ?(no)datainlog | blkclear | ?(no)qio | ?(no)cio) ;;
        @(mincache|convosync|ioerror|logiosize)=* | ?(no)tranflush) ;;
        *) kept=${kept:+$kept,}$option ;;
        esac
    done
    print -r -- "${kept:-defaults}"
}

# A volume that was vxfs or hfs has another type on Linux. mount and fsck find out which.
function hpux_is_linux_type {
    [[ $1 != @(vxfs|hfs) ]] || grep -qw vxfs /proc/filesystems
}

function mount {
    typeset words device directory type options rest
    set -A words
    case $#:$1 in
    1:-p)
        hpux_mounts
        return
        ;;
    0: | 1:-v)
        hpux_mounts | while read -r device directory type options rest; do
            print -r -- "$directory on $device $options"
        done
        return
        ;;
    esac
    while (($# > 0)); do
        case $1 in
        -F) hpux_is_linux_type "$2" && words+=(-t "$2"); shift ;;
        -o) words+=(-o "$(hpux_options "$2")"); shift ;;
        -e | -Q | -s) ;;
        *) words+=("$1") ;;
        esac
        shift
    done
    # -n: without it mount waits for a lock that any user can hold.
    command mount -n "${words[@]}"
}

function umount {
    [[ $1 = -s ]] && shift
    command umount -n "$@"
}

# Linux has no raw device /dev/vg01/rlvol1. Its fsck exits with 1 after a repair that went well.
function fsck {
    typeset words mode=-p status
    set -A words
    while (($# > 0)); do
        case $1 in
        -F) hpux_is_linux_type "$2" && words+=(-t "$2"); shift ;;
        -o) shift ;;
        -P | -p | -s | -m) ;;
        -y | -n) mode=$1 ;;
        */r*) if [[ -e $1 ]]; then words+=("$1"); else words+=("${1%/r*}/${1##*/r}"); fi ;;
        *) words+=("$1") ;;
        esac
        shift
    done
    command fsck "${words[@]}" $mode
    status=$?
    return $((status == 1 ? 0 : status))
}

# The cluster's proof keeps a volume group on one node, so `-a e` needs no more than `-a y`.
function vgchange {
    typeset words
    set -A words
    while (($# > 0)); do
        case $1:$2 in
        -a:e) words+=(-a y); shift ;;
        -q:[yn]) shift ;;
        -s:* | -T:*) ;;
        *) words+=("$1") ;;
        esac
        shift
    done
    command vgchange "${words[@]}"
}

# On HP-UX the users of a device are the users of the file system on it.
function fuser {
    typeset word last=
    for word; do last=$word; done
    if [[ -b $last ]]; then
        command fuser -m "$@"
    else
        command fuser "$@"
    fi
}
