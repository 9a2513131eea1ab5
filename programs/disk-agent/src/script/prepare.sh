# Adds what the guest needs at the target. It removes nothing, so the disk still boots here.
missing=$(for kernel in $kernels; do
    initrd=$(if has mkinitramfs; then lsinitramfs "/boot/initrd.img-$kernel"; else lsinitrd -k "$kernel"; fi | tr - _)
    for module in $disk_modules; do
        case "$(modinfo -k "$kernel" -F filename "$module") $initrd" in
            *"(builtin)"* | *" "*"/$module.ko"*) ;;
            *) echo "$module" ;;
        esac
    done
done | sort -u | xargs)
if [ -n "$missing" ]; then
    # An initrd that is written only in part would not boot here either.
    largest=$(stat -Lc %s /boot/initr* 2>/dev/null | sort -n | tail -n 1)
    [ "$(df -B1 --output=avail /boot | tail -n 1)" -gt "${largest:-0}" ] ||
        fail "/boot has no space for a new initrd; remove an old kernel"
    if has mkinitramfs; then
        printf '\n%s' $missing '' >>/etc/initramfs-tools/modules
        update-initramfs -u -k all
    else
        echo "add_drivers+=\" $missing \"" >>/etc/dracut.conf.d/novacron.conf
        dracut --force --regenerate-all
    fi
fi

# add_file MODE PATH: writes its input completely or not at all. The file of an earlier migration stays, because it
# configures the present NIC.
add_file() {
    [ ! -e "$2" ] || return 0
    install -D -m "$1" /dev/stdin "$2~"
    sync "$2~"
    mv "$2~" "$2"
}

# The guest's configuration may need a NIC's name, which cloud-init no longer sets, and which depends on the slot. Azure
# adds devices with the same address.
for nic in $nics; do
    mac=$(cat "/sys/class/net/$nic/address")
    [ -e "/sys/class/net/$nic/master" ] || add_file 644 "/etc/systemd/network/70-novacron-$(echo "$mac" | tr -d :).link" <<END
# Keeps the name of this NIC after a migration.
[Match]
PermanentMACAddress=$mac
Driver=!mlx* mana

[Link]
Name=$nic
END
done

macs=$(for nic in $nics; do cat "/sys/class/net/$nic/address"; done)
title='# DHCP on the NICs that this guest gets by a migration.'
if [ $manager = NetworkManager ]; then
    # With no-auto-default, as on servers, NetworkManager creates no profile by itself.
    add_file 600 /etc/NetworkManager/system-connections/novacron.nmconnection <<END
$title
[connection]
id=novacron
type=ethernet
autoconnect-priority=-999
multi-connect=3

[match]
interface-name=en*;eth*;

[ethernet]
mac-address-blacklist=$(echo "$macs" | tr '\n' ';')

[ipv4]
method=auto

[ipv6]
method=auto
END
else
    add_file 644 /etc/systemd/network/zz-novacron.network <<END
$title
[Match]
Name=en* eth*
$(for mac in $macs; do echo "Property=!ID_NET_NAME_MAC=enx$mac" | tr -d :; done)

[Network]
DHCP=yes

[DHCPv4]
UseMTU=yes
UseDomains=yes
ClientIdentifier=mac
END
    # Unlike `enable`, this does not make the boot wait for NICs that another program manages.
    systemctl --quiet add-wants multi-user.target systemd-networkd.service
fi

# cloud-init would take the guest for a new machine, and run the user data that starts the disk agent.
[ ! -d /etc/cloud ] || touch /etc/cloud/cloud-init.disabled
sync
