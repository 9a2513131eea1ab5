# Adds what the guest needs at the target. It removes nothing, so the disk still boots here.
if has update-initramfs; then
    initrd=$(lsinitramfs "/boot/initrd.img-$(uname -r)" | tr - _)
else
    initrd=$(lsinitrd | tr - _)
fi
missing=
for module in $disk_modules; do
    case "$(modinfo -F filename "$module") $initrd" in
        *"(builtin)"* | *" "*"/$module.ko"*) ;;
        *) missing="$missing $module" ;;
    esac
done
if [ -n "$missing" ] && has update-initramfs; then
    printf '\n%s' $missing '' >>/etc/initramfs-tools/modules
    update-initramfs -u -k all
elif [ -n "$missing" ]; then
    echo "add_drivers+=\"$missing \"" >>/etc/dracut.conf.d/novacron.conf
    dracut --force --regenerate-all
fi

# NetworkManager asks DHCP on a new NIC by itself.
network=/etc/systemd/network/zz-novacron.network
if ! systemctl --quiet is-active NetworkManager && [ ! -e $network ]; then
    mkdir -p "${network%/*}"
    {
        printf '# DHCP on the NICs that this guest gets by a migration.\n[Match]\nName=en* eth*\n'
        for nic in /sys/class/net/*/device; do
            [ ! -e "$nic" ] || echo "Property=!ID_NET_NAME_MAC=enx$(tr -d : <"${nic%/*}/address")"
        done
        printf '\n[Network]\nDHCP=yes\n\n[DHCPv4]\nUseMTU=yes\nClientIdentifier=mac\n'
    } >$network
    chmod 644 $network
    # Unlike `enable`, this does not make the boot wait for NICs that another program manages.
    systemctl --quiet add-wants multi-user.target systemd-networkd.service
fi

# cloud-init would take the guest for a new machine, and run the user data that starts the disk agent.
[ ! -d /etc/cloud ] || touch /etc/cloud/cloud-init.disabled
sync
