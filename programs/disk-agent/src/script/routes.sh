# routes.sh NODE: prints the arguments of the `ip` commands that lead to the node after a shutdown, which removes what
# came by DHCP. Each line is a command of its own, since some name devices that are gone by then.
set -eu
case $1 in *:*) family=-6 flag=nodad ;; *) family=-4 flag= ;; esac
route=$(ip -o route get "$1")
part() { echo "$route" | grep -Eo " $1 (inet6 )?[^ ]+" || true; }
nic=$(part dev | cut -d ' ' -f 3)
if [ ! -e "/sys/class/net/$nic/device" ]; then
    echo "the guest reaches $1 through $nic, which its shutdown may remove; give --via an address that it reaches through a NIC" >&2
    exit 1
fi
ip -o $family address show scope global | while read -r _ device _ prefix _; do
    echo "link set dev $device up mtu $(cat "/sys/class/net/$device/mtu")"
    echo "address replace $prefix dev $device $flag"
done
# A gateway needs the route that leads to it. `ip` prints states that it does not accept.
routes=$(ip -o $family route show | tr -d '\134' | sed -E 's/ (linkdown|dead|(rt_)?(offload|trap)|(nhid|expires) [^ ]+)\b//g')
for option in -v -e; do echo "$routes" | grep $option ' via ' | sed "s/^/$family route replace /"; done
# This route may have come from another table.
echo "route replace $1$(part via)$(part dev)$(part src)$(part via | sed 's/.*/ onlink/')"
