# Starts the agent. At the end of a shutdown, systemd makes /run/initramfs the root and runs its /shutdown.
echo "${loaders:-}" >loaders
agent="agent $side $disk $address $name"
cat >shutdown <<END
#!/bin/sh
export PATH=/bin
set -f
cd /
# The kernel panics if the agent dies. The machine must then reboot, and not hang.
echo 5 >/proc/sys/kernel/panic
umount -R /oldroot
while read -r words; do ip \$words; done <network
exec /$agent
END
chmod 700 shutdown
# The network may have changed by then. If systemd refuses, a later shutdown must not start the agent.
cat >shut-down <<END
set -e
sh routes.sh $host >network
mount --bind $root /run/initramfs
systemctl --no-block poweroff || umount /run/initramfs
END

if [ "$side" = target ]; then
    sh shut-down
else
    echo "set -f; cd $root; ./$agent; [ \$? != 3 ] || sh shut-down" >start
    systemd-run --quiet --collect --unit novacron-disk-agent /bin/sh $root/start
    echo "The disk agent is running. The migration continues by itself."
fi
