# shellcheck shell=sh disable=SC2154 # launch.sh sources this, and has `step` and `line`.
# The part of a rented host's setup that comes through the line, since it has the lasting secrets.

install -m 700 /dev/stdin "$line" <<'LINE'
@line@
LINE
step "changing the line's key" systemctl restart novacron-line

install -m 700 /dev/stdin /usr/local/sbin/novacron-programs <<'END'
#!/bin/sh
# Installs the programs that the site runs. With `restart`, it then restarts the services, if a program has changed.
set -eu
line=/var/lib/novacron/line
work=$(mktemp -d /usr/local/bin/.novacron-XXXXXX)
trap 'rm -rf "$work"' EXIT

fetch_from() {
    for program in @programs@; do
        curl -fsSk --connect-timeout 5 --speed-limit 1000 --speed-time 60 --interface "$($line device)" \
            -H '@header@: @programs_key@' -o "$work/$program" "https://$1@programs_path@?name=$program" || return
    done
}
fetch() {
    for attempt in $(seq 12); do
        for source in $($line sources); do fetch_from "$source" && return; done
        sleep "$attempt"
    done
    false
}
fetch

changed=
for program in @programs@; do cmp -s "$work/$program" "/usr/local/bin/$program" || changed=yes; done
[ -n "$changed" ] || exit 0
chmod 755 "$work"/*
sync "$work"/*
mv "$work"/* /usr/local/bin/
sync /usr/local/bin
[ "${1:-}" = restart ] || exit 0

# The driver outlives the node. The new node starts the new one.
systemctl stop novacron
kill $(pidof novacron-driver-libvirt) || true
systemctl try-restart novacron-net || true
systemctl start novacron
END
step "fetching the programs" /usr/local/sbin/novacron-programs

@files@
systemctl daemon-reload

# libvirt's helper leaves an image that it may not read out of a guest's profile.
profile=/etc/apparmor.d/usr.lib.libvirt.virt-aa-helper
if [ -f $profile ]; then
    mkdir -p /etc/apparmor.d/local
    echo '/**/images/[0-9a-f]* r,' >>/etc/apparmor.d/local/usr.lib.libvirt.virt-aa-helper
    if aa-enabled --quiet 2>/dev/null; then step "loading AppArmor's rules" apparmor_parser --replace $profile; fi
fi

step "joining the cluster" novacron join @token@ --far --node @name@ --address @address@ --driver libvirt
printf '\n[maintenance]\nprogram = ["/usr/local/sbin/novacron-upgrade-debian"]\n' >>/etc/novacron/cluster.toml
step "restarting the node" systemctl restart novacron
