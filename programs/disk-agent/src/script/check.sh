# Checks that the guest can boot on other hardware.
for module in $disk_modules $network_modules; do
    modprobe --dry-run --quiet "$module" ||
        fail "its kernel lacks the driver $module, which the target needs; install a kernel that has it"
done
has update-initramfs || has dracut || fail "it has neither initramfs-tools nor dracut"
systemctl --quiet is-active NetworkManager || [ -x /lib/systemd/systemd-networkd ] ||
    fail "it has neither NetworkManager nor systemd-networkd to configure a new NIC"
if grep -Eq '(^[[:space:]]*|root=)/dev/(vd|sd|xvd|nvme)' /etc/fstab /proc/cmdline; then
    fail "/etc/fstab or the kernel's command line names a device such as /dev/vda1; use UUID= or LABEL="
fi
for device in $(findmnt -nvo SOURCE -O rw | grep '^/dev/' | grep -Ev '^/dev/(loop|zram|fuse)'); do
    [ "$(disks_under "$device")" = "$disk" ] || fail "$device is on another disk, which would stay behind; unmount it"
done
firmware=BIOS
if [ -d /sys/firmware/efi ]; then
    firmware=UEFI
    find /boot /efi -ipath '*/efi/boot/bootx64.efi' 2>/dev/null | grep -q . ||
        fail "it lacks the boot loader EFI/BOOT/BOOTX64.EFI; run grub-install --removable"
fi
echo "The guest can migrate: $(blockdev --getsize64 "$disk") bytes, $firmware"
