# Checks that the guest can boot on other hardware. It may boot its newest kernel there.
newest=$(printf '%s\n' /boot/vmlinuz-* | sed -n '/rescue/!s|^/boot/vmlinuz-\([0-9]\)|\1|p' | sort -V | tail -n 1)
kernels=$(printf '%s\n' "$(uname -r)" "$newest" | uniq)
for kernel in $kernels; do
    for module in $disk_modules $network_modules; do
        modprobe --dry-run --quiet --set-version "$kernel" "$module" ||
            fail "its kernel $kernel lacks the driver $module, which the target needs; install a kernel that has it"
    done
done
has mkinitramfs || has dracut || fail "it has neither initramfs-tools nor dracut"

for device in $(findmnt -nvo SOURCE -t noiso9660,udf | grep '^/dev/' | grep -Ev '^/dev/(loop|zram|fuse)'); do
    [ "$(disks_under "$device")" = "$disk" ] || fail "$device is on another disk, which would stay behind; unmount it"
done
# A file system or a volume group can span disks, and its mount names only one.
for other in $(disks_under | grep -vxF "$disk"); do
    ! lsblk -nro FSTYPE "$other" | grep -Eq '_member$|^btrfs|^bcache' ||
        fail "$other has a part of a file system, volume group or RAID, which would stay behind; move its data, and detach it"
done

hardware='/dev/((x?v|s)d[a-z]+[0-9]*([[:space:]]|$)|nvme[0-9]|disk/(by-path|by-id/(ata|google|nvme|scsi|virtio|wwn)))'
renamed="names a device such as /dev/vda1, which the target lacks; use UUID= or LABEL="
! grep -Eq "root=$hardware" /proc/cmdline || fail "the kernel's command line $renamed"
! grep -Eqs "^[^#]*[[:space:]]$hardware" /etc/crypttab || fail "/etc/crypttab $renamed"
grep -Es '^[[:space:]]*((PART)?(UUID|LABEL)=|/dev/)' /etc/fstab | while read -r source _ _ options _; do
    case "$source ,$options," in /dev/zram* | /dev/shm* | "/dev/root "* | *,noauto,*) continue ;; esac
    if [ "$(disks_under "$(findfs "$source")")" = "$disk" ]; then
        ! echo "$source" | grep -Eq "^$hardware" || fail "/etc/fstab $renamed"
    else
        echo ",$options," | grep -q ,nofail, ||
            fail "/etc/fstab needs $source, which is not on $disk; remove that line, or add the option nofail"
    fi
done
! grep -Eqs '^IDTYPE=(sys_|wwid_)' /etc/lvm/devices/system.devices ||
    fail "LVM uses only the disk with this serial number; remove /etc/lvm/devices/system.devices"

# The firmware's boot entries stay behind, so UEFI needs the loader at its default path.
has_uefi_loader() {
    for esp in /boot/efi /efi /boot; do
        [ -e $esp/EFI/BOOT/BOOTX64.EFI ] && findmnt -t vfat $esp >/dev/null && return
    done
    return 1
}
# Partitioning tools write boot code too, and GRUB's can outlive its modules.
has_bios_loader() { head -c 440 "$disk" | grep -aq GRUB && ls /boot/grub*/i386-pc/normal.mod >/dev/null 2>&1; }
if [ -d /sys/firmware/efi ]; then
    has_uefi_loader || fail "it lacks the boot loader EFI/BOOT/BOOTX64.EFI; run grub-install --removable"
    loaders=UEFI
    ! has_bios_loader || loaders="UEFI or BIOS"
else
    loaders=BIOS
    ! has_uefi_loader || loaders="BIOS or UEFI"
fi
case $loaders in
    *"$firmware"*) ;;
    *) fail "it boots only by $loaders, and the rented machine by $firmware; choose another --image or --machine, or install a boot loader for $firmware (on an own host, \`vm update --firmware $(echo "$firmware" | tr '[:upper:]' '[:lower:]')\` tries it)" ;;
esac
