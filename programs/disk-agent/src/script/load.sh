# Puts the agent into memory, with all that it needs after the shutdown.
has curl && has ip || fail "the guest needs the programs curl and ip"
# A name resolves only to the kinds of address that the guest has.
host=$({ getent ahostsv4 "${address%:*}" || getent ahostsv6 "${address%:*}"; } | awk '!/^::ffff:/ { print $1; exit }')
case $host in
    "") fail "${address%:*} has no address that the guest can reach; see the option --via" ;;
    *:*) address="[$host]:${address##*:}" ;;
    *) address=$host:${address##*:} ;;
esac
systemctl stop novacron-disk-agent 2>/dev/null || true
root=/run/novacron-disk-agent
mkdir -p $root /run/initramfs
mountpoint -q $root || mount -t tmpfs -o mode=700 novacron $root
cd $root
printf '%s' "$routes" >routes.sh
[ -z "$halts" ] || sh routes.sh "$host" >network
echo "$ca" >ca.pem
echo "$key" >key
echo "$header: $key" >header
curl -fsS --noproxy '*' --connect-timeout 10 --max-time 600 --retry 6 --retry-connrefused --cacert ca.pem -H @header \
    --connect-to "$name:443:$address" -o agent "https://$name$path" ||
    fail "cannot download the disk agent from $address; see the option --via"
chmod 700 agent

# dracut and finalrd leave a root alone that has /bin/sh.
mkdir -p bin etc oldroot
for program in sh ip umount; do cp -L "$(command -v $program)" bin/; done
ldd agent bin/* 2>/dev/null | grep -o ' /[^ :]* \|^.\?/lib[^ ]*' | sort -u | xargs cp -L --parents -t .
cp /etc/ld.so.cache etc/
: >etc/initrd-release
chroot . /bin/sh -c '/bin/ip -V && /agent' 2>&1 | grep -q 'only a migration starts' ||
    fail "the disk agent does not run here; it needs the C library of Debian 12 or later"
