#!/bin/sh
# This machine's end of the line to rented hosts. NovaCron writes this file again whenever the nodes change.
# Arguments: up, down, check, device or sources.
set -eu
PATH=$PATH:/usr/sbin:/sbin
device=@device@
port=@port@
exists() { ip link show dev $device >/dev/null 2>&1; }

case $1 in
    device) echo $device && exit ;;
    sources) echo @sources@ && exit ;;
    check) ip -o link show dev $device | grep -q '[<,]UP[,>]'; exit ;;
    down) if exists; then ip link delete $device; fi; exit ;;
esac

exists || ip link add $device type wireguard 2>/dev/null || setsid -w wireguard-go $device >/dev/null 2>&1 </dev/null

# A node that dials keeps the port that it has.
[ $port != 0 ] || port=$(wg show $device listen-port)
wg syncconf $device /dev/stdin <<END
[Interface]
PrivateKey=@key@
ListenPort=$port
@peers@
END
ip link set $device mtu @mtu@ up

# The address comes first, since the routes name it.
for address in @own@; do ip address replace "$address/32" dev $device; done
for old in $(ip -o -4 address show dev $device | awk '{ print $4 }'); do
    [ "$old" = @address@/32 ] || ip address delete "$old" dev $device
done
for address in @routes@; do ip route replace "$address" dev $device src @address@; done
for old in $(ip -4 route show dev $device | cut -d ' ' -f 1); do
    case " @routes@ " in *" $old "*) ;; *) ip route delete "$old" dev $device ;; esac
done
