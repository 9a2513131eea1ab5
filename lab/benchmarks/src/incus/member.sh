# Executes incusd in the root $1, with its data in $2. Run it in a private mount namespace.
set -eu
root=$1 kept=$2
for directory in proc sys dev; do mount --rbind "/$directory" "$root/$directory"; done
mount -t tmpfs none "$root/run"
mkdir -p "$root/run/incus"
for directory in lib log cache; do
    mkdir -p "$kept/$directory" "$root/var/$directory/incus"
    mount --bind "$kept/$directory" "$root/var/$directory/incus"
done
exec chroot "$root" /usr/bin/env -i HOME=/root PATH=/usr/libexec/incus:/usr/sbin:/usr/bin:/sbin:/bin \
    INCUS_SOCKET=/var/lib/incus/unix.socket /usr/libexec/incus/incusd --group root --logfile /var/log/incus/incus.log
