# Puts the agent into memory. At the end of a shutdown, systemd makes /run/initramfs the root and runs its /shutdown.
has curl && has ip || fail "the guest needs the programs curl and ip"
host=$(getent ahostsv4 "${address%:*}" | awk '{ print $1; exit }')
[ -n "$host" ] || fail "${address%:*} has no IPv4 address"
address=$host:${address##*:}
systemctl stop novacron-disk-agent 2>/dev/null || true
root=/run/novacron-disk-agent
mkdir -p $root /run/initramfs
mountpoint -q $root || mount -t tmpfs -o mode=700 novacron $root
cd $root
echo "$ca" >ca.pem
echo "$key" >key
echo "$header: $key" >header
curl -fsS --noproxy '*' --connect-timeout 10 --max-time 600 --retry 6 --retry-connrefused --cacert ca.pem -H @header \
    --connect-to "$name:443:$address" -o agent "https://$name$path" ||
    fail "cannot download the disk agent from $address; see the option --via"
chmod 700 agent
if ldd agent 2>&1 | grep 'not found' >&2; then fail "the guest's C library is too old for the disk agent"; fi

# dracut and finalrd leave a root alone that has /bin/sh.
mkdir -p bin etc oldroot
for program in sh ip umount; do cp -L "$(command -v $program)" bin/; done
ldd agent bin/* | grep -o ' /[^ ]*\|^.\?/lib[^ ]*' | sort -u | xargs cp -L --parents -t .
cp /etc/ld.so.cache etc/
: >etc/initrd-release
ip -4 route save >routes
{
    printf '#!/bin/sh\nexport PATH=/bin\ncd /\numount -R /oldroot\n'
    # The shutdown removes the addresses that came by DHCP.
    ip -o -4 address show scope global | while read -r _ nic _ prefix _; do
        echo "ip link set $nic up mtu $(cat "/sys/class/net/$nic/mtu"); ip address replace $prefix dev $nic"
    done
    echo "ip -4 route restore <routes"
    echo "exec /agent $side $disk $address $name"
} >shutdown
chmod 700 shutdown

shut_down="mount --bind $root /run/initramfs && systemctl --no-block poweroff"
if [ "$side" = target ]; then
    sh -c "$shut_down"
else
    echo "cd $root; ./agent $side $disk $address $name; [ \$? != 3 ] || { $shut_down; }" >start
    systemd-run --quiet --collect --unit novacron-disk-agent /bin/sh $root/start
    echo "The disk agent is running. The migration continues by itself."
fi
