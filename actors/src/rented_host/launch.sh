#!/bin/sh
# The user data of a rented host. It runs as root: once through cloud-init, or at each boot at Google. It installs the
# hypervisor, opens the line, and runs the setup that a node sends. rented_host.rs fills in the values between at signs.
set -eu
export PATH="$PATH:/usr/sbin:/sbin:/usr/local/bin" DEBIAN_FRONTEND=noninteractive HOME=/root
[ ! -e /etc/novacron/cluster.toml ] || exit 0
readonly line=/var/lib/novacron/line log=/var/log/novacron-setup.log

say() { echo "@mark@ $*" | tee /dev/console >&2 || true; }

# The cluster sees that the machine is off, and reads the reason from the console.
fail() {
    trap - EXIT
    say "$*"
    systemctl poweroff
    exit 1
}
trap '[ $? = 0 ] || fail "a command has failed after ${text:-the boot}"' EXIT

# step TEXT COMMAND…
step() {
    text=$1
    shift
    say "$text"
    "$@" >$log 2>&1 || fail "$text has failed: $(tail -n 2 $log | tr '\n' ' ')"
}

# The package manager may be locked by the image's own first update.
install_packages() {
    ! dpkg -s "$@" >/dev/null 2>&1 || return 0
    for attempt in 1 2 3 4 5 6; do
        apt-get -qq update && apt-get -qq --no-install-recommends install "$@" && return
        sleep $((attempt * 3))
    done
    false
}

# The line proves who the node is, so its certificate does not matter. The cluster's deadline ends the wait.
fetch_setup() {
    while :; do
        for source in $($line sources); do
            curl -fsSk --connect-timeout 5 --max-time 60 --interface "$($line device)" -H '@header@: @setup_key@' \
                -o /run/novacron-setup "https://$source@setup_path@" && return
        done
        sleep 2
    done
}

grep -qsx ID=debian /etc/os-release || fail "the image is not Debian; name another with --image"
if @needs_kvm@ && [ ! -c /dev/kvm ]; then
    modprobe -a kvm_intel kvm_amd 2>/dev/null || true
    [ -c /dev/kvm ] || fail "the machine has no /dev/kvm; choose a type with nested virtualization"
fi
systemctl disable --now ssh.socket 2>/dev/null || true
systemctl disable --now ssh.service 2>/dev/null || true

step "installing packages" install_packages ca-certificates conntrack curl dnsmasq-base iproute2 iptables libvirt-clients \
    libvirt-daemon-driver-qemu libvirt-daemon-system nftables openssh-client ovmf qemu-system-x86 qemu-utils swtpm-tools \
    wireguard-tools

install -d -m 710 -g libvirt-qemu /var/lib/novacron
install -m 700 /dev/stdin $line <<'LINE'
@line@
LINE

install -D -m 755 /dev/stdin /usr/local/sbin/novacron-firewall <<'END'
#!/bin/sh
# Only the line, DHCP and ICMP come in through the cloud's NICs. The devices that are named here are NovaCron's.
nft -f - <<RULES
table inet novacron_rented
flush table inet novacron_rented
table inet novacron_rented {
    chain input {
        type filter hook input priority filter
        iifname lo accept
        iifname "nv*" accept
        iifname "novacron-*" accept
        ct state established,related accept
        udp dport { @port@, 68, 546 } accept
        meta l4proto { icmp, ipv6-icmp } accept
        drop
    }
}
RULES
END

cat >/etc/systemd/system/novacron-line.service <<END
[Unit]
Description=NovaCron line to the site
Wants=network-online.target
After=network-online.target
Before=novacron.service libvirtd.service
[Service]
Type=oneshot
RemainAfterExit=yes
KillMode=process
Restart=on-failure
RestartSec=5
ExecStart=/usr/local/sbin/novacron-firewall
ExecStart=$line up
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload
step "opening the line" systemctl enable --now novacron-line

step "waiting for the site to dial UDP port @port@, which the cloud's firewall must let in" fetch_setup
# shellcheck source=/dev/null
. /run/novacron-setup
rm /run/novacron-setup
say "done"
