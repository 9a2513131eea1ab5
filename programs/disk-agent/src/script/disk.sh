# Finds the disk that has the root file system.
export PATH="$PATH:/usr/sbin:/sbin" LC_ALL=C
fail() {
    echo "$*" >&2
    exit 1
}
has() { command -v "$1" >/dev/null; }
disks_under() { lsblk -nrspo NAME,TYPE "$@" | awk '$2 == "disk" { print $1 }' | sort -u; }

[ "$(id -u)" = 0 ] || fail "run the script as root"
[ -d /run/systemd/system ] || fail "the guest does not run systemd"
systemd-detect-virt --quiet --vm || fail "this is no virtual machine; run the script in the guest"
disk=$(disks_under "$(findmnt -nvo SOURCE /)")
[ -e "$disk" ] || fail "the root file system is not on exactly one disk"
[ "$(blockdev --getss "$disk")" = 512 ] || fail "the sectors of $disk do not have 512 bytes"
