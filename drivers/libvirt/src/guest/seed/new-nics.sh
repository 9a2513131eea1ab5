#cloud-boothook
#!/bin/sh
# cloud-init writes a network configuration only if the instance id differs from the one of the last boot. It records
# its other work by instance, so changing that last id renews the network configuration and nothing else.
done=/var/lib/cloud/instance/novacron-@VM@
[ -e "$done" ] && exit 0
: >"$done" || exit 0
for mac in @MACS@; do
    if ! grep -rqis "$mac" /etc/netplan /etc/network /etc/systemd/network /etc/NetworkManager /etc/sysconfig /etc/udev/rules.d; then
        echo "NovaCron: the NIC $mac is new; rebooting to configure it" >/dev/console
        echo restored >/var/lib/cloud/data/instance-id
        sync
        exec reboot
    fi
done
