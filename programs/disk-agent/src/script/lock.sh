# A script that was given up may still be writing the initrd.
exec 9>/run/novacron-migration.lock
flock -w 600 9 || fail "another script of a migration is running"
