# Checks that the guest gets an address and name servers by DHCP on a new NIC.
nics=$(for it in /sys/class/net/*/device; do [ ! -e "$it" ] || basename "${it%/*}"; done)
manager=networkd
# NetworkManager may run, and leave all NICs to another program.
if systemctl --quiet is-active NetworkManager && nmcli -g TYPE,STATE device | grep -qx ethernet:connected; then
    manager=NetworkManager
elif [ ! -x /lib/systemd/systemd-networkd ] || systemctl is-enabled systemd-networkd 2>&1 | grep -q ^masked; then
    fail "neither NetworkManager nor systemd-networkd would configure a new NIC; install or unmask one of them"
fi

servers=$(awk '$1 == "nameserver" { print $2 }' /etc/resolv.conf 2>/dev/null || true)
resolves_at_target() {
    case "$(readlink -f /etc/resolv.conf) $servers" in
        /run/systemd/resolve/* | *" 127.0.0.53"*) ! systemctl --quiet is-active systemd-resolved || return 0 ;;
    esac
    if [ $manager = NetworkManager ] && [ -w /etc/resolv.conf ]; then
        NetworkManager --print-config | grep -Eq '^(dns=none|rc-manager=unmanaged)' || return 0
    fi
    # A name server in the guest goes along.
    [ ! -L /etc/resolv.conf ] && ! echo "$servers" | grep -Eqv '^(127\.|::1$|$)'
}
[ -z "$nics" ] || resolves_at_target ||
    fail "/etc/resolv.conf would keep the name servers of this place; install systemd-resolved, and link that file to /run/systemd/resolve/stub-resolv.conf"

# A new NIC can get the name of an old one, and with it the old address and gateway.
configured() { grep -rilswF "$1" /etc/network /etc/netplan /etc/systemd/network /etc/NetworkManager /etc/sysconfig/network*; }
for nic in $nics; do
    for fixed in $(ip -o -4 address show dev "$nic" permanent | awk '{ sub("/.*", "", $4); print $4 }'); do
        file=$(configured "$fixed" | head -n 1)
        [ -z "$file" ] || configured "$(cat "/sys/class/net/$nic/address")" | grep -q . ||
            fail "$file would give $fixed to a NIC named $nic at the target too; use DHCP, or match the NIC's MAC address"
    done
done
echo "The guest can migrate: $(blockdev --getsize64 "$disk") bytes, $loaders"
