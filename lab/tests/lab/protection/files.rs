//! Single files from backups, and exports. guestfish makes a disk as a power failure leaves it, and reads it again.

use std::{path::Path, process::Command};

use eventually::blocking::eventually;
use novacron_lab::{Hosts, guestfish_environment};

use crate::{compute::guest_access::User, harness::cluster_of, ticking_guest::can_run};

/// NTFS, ext4, and XFS on LVM. The last files are only in the journals.
const DISK: &str = r#"
sparse disk 2G
run
part-init /dev/sda mbr
part-add /dev/sda p 2048 206847
part-add /dev/sda p 206848 2303999
part-add /dev/sda p 2304000 -1
mkfs ntfs /dev/sda1
mkfs ext4 /dev/sda2
pvcreate /dev/sda3
vgcreate vg /dev/sda3
lvcreate srv vg 512
mkfs xfs /dev/vg/srv
mount /dev/sda1 /
write /Übersicht.txt windows
umount /
mount /dev/sda2 /
mkdir /etc
mkdir /bin
mkdir /srv
mount /dev/vg/srv /srv
write /etc/fstab "/dev/vda2 / ext4 defaults 0 1\n/dev/mapper/vg-srv /srv xfs defaults 0 2\n"
upload large /large
sync
write /etc/synced "in ext4"
write /srv/synced "in xfs"
write "/srv/a\n!touch ran" odd
write "/srv/b | touch ran" odd
write "/srv/c\"'d" odd
ln-s synced /srv/link
sync
kill-subprocess
"#;

const STORE: &str = "novacron secret init; echo secret >password; novacron store create nas $PWD/repository --password-file password";

/// The dashboard's request for a path that does not exist.
const BROWSE_MISSING: &str = r#"curl -sSk -H "Authorization: Bearer $(jq -r .bearer $NOVACRON_ACCESS)" -H 'Accept: text/event-stream' \
    "https://$(jq -r '.endpoints[0]' $NOVACRON_ACCESS)/v1/projects/default/backups/db:browse?path=/none""#;

fn guestfish_is_running() -> bool {
    Command::new("pgrep").args(["-f", "novacron-files-"]).output().unwrap().status.success()
}

#[tokio::test(flavor = "multi_thread")]
async fn files_come_from_a_backup_without_a_restore() {
    if !can_run("files in a backup") {
        return;
    }
    let settings: Vec<_> =
        guestfish_environment().iter().map(|(name, value)| format!("{name}={value}")).collect();
    assert!(Path::new(&guestfish_environment()[0].1).is_dir(), "run lab/guestfish");

    let mut cluster = cluster_of(1, Hosts::Real).await;
    let user = User::new(&cluster);
    user.check(
        &format!(
            "head -c 200M /dev/urandom >large; {} guestfish <<'END'{DISK}END",
            settings.join(" ")
        ),
        0,
        &[],
    );
    user.check("printf 'name: db\\nmemory: 128\\nscsi0: disk' >100.conf; novacron vm import 100.conf --direct --stopped", 0, &[]);
    user.check(&format!("{STORE}; novacron backup create db"), 0, &[]);

    let mounts =
        || cluster.host_command(0, "cat").arg("/proc/self/mountinfo").output().unwrap().stdout;
    let before = mounts();
    for (script, code, words) in [
        ("novacron backup ls db:/", 0, &["etc/", "/dev/vg/srv", "see --filesystem /dev/sda1"][..]),
        ("novacron backup ls db:/srv", 0, &["link -> synced", "a !touch ran"]),
        ("novacron backup cp db:/etc/synced .; cat synced", 0, &["in ext4"]),
        ("novacron backup cp db:/srv/link -", 0, &["in xfs"]),
        ("novacron backup cp db:/Übersicht.txt - --filesystem /dev/sda1", 0, &["windows"]),
        ("novacron backup cp 'db:/srv/a\n!touch ran' -", 0, &["odd"]),
        ("novacron backup cp 'db:/srv/b | touch ran' -", 0, &["odd"]),
        (r#"novacron backup cp "db:/srv/c\"'d" -"#, 0, &["odd"]),
        ("novacron backup cp db:/srv .; tar -xOf srv.tar ./synced", 0, &["in xfs"]),
        ("novacron backup cp db:/etc/none .", 4, &["/etc/none"]),
        ("novacron backup ls db:/ --filesystem /dev/sdz", 1, &["/dev/sda2"]),
        (BROWSE_MISSING, 0, &["event: error", r#""status":"NOT_FOUND""#]),
        ("novacron audit list -o wide", 0, &["read /etc/synced"]),
        (
            "novacron credential create eye --cluster --access-out eye.json; novacron backup ls db:/ --access eye.json",
            6,
            &[],
        ),
    ] {
        user.check(script, code, words);
    }
    assert_eq!(mounts(), before);

    let (_, read) = user.run("awk '/^rchar/ { print $2 }' /proc/$(pgrep -o -x novacron-backup)/io");
    assert!(read.trim().parse::<u64>().unwrap() < 100 << 20, "{read}");

    // The node dies once the download has begun.
    std::thread::scope(|scope| {
        let download =
            scope.spawn(|| user.run("mkdir target; novacron backup cp db:/large target"));
        user.until("find target -size +1M", "novacron-");
        cluster.kill(0).unwrap();
        assert_ne!(download.join().unwrap().0, 0);
    });
    assert_eq!(user.run("ls -A target"), (0, String::new()));
    eventually(|| (!guestfish_is_running()).then_some(()).ok_or("guestfish runs".to_owned()));
}

#[tokio::test(flavor = "multi_thread")]
async fn exports_and_templates_have_equal_disks() {
    if !can_run("an export") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let user = User::new(&cluster);

    // The volume gets its data from the backup of the second disk.
    let create = "for disk in a b; do head -c 3M /dev/urandom >$disk; truncate -s 8M $disk; done
        printf 'name: db\\nmemory: 128\\nscsi0: a\\nscsi1: b' >100.conf
        novacron vm import 100.conf --direct --stopped --ignore-sizes --label tier=gold";
    user.check(create, 0, &[]);
    user.check(&format!("{STORE}; novacron backup create db; novacron backup restore db --attach-to db --disk disk-0"), 0, &[]);

    user.check("novacron vm export db one", 0, &["with 3 disks", "left out: snapshots"]);
    user.check("novacron vm export db one", 2, &["exists already"]);
    user.check("novacron snapshot create db friday; novacron vm export db db.ova --snapshot friday; tar -tf db.ova | head -n 1", 0, &["db.ovf"]);
    user.check("novacron snapshot list db -o csv | grep -c export-", 1, &["0"]);

    for (name, file) in [("two", "one/db.ovf"), ("three", "db.ova")] {
        user.check(&format!("novacron vm import {file} --name {name} --direct --stopped --ignore-sizes; novacron vm export {name} {name}"), 0, &[]);
        for (number, original) in [(1, "a"), (2, "b"), (3, "b")] {
            user.check(
                &format!("qemu-img compare -F raw {name}/{name}-disk{number}.qcow2 {original}"),
                0,
                &["identical"],
            );
        }
    }
    user.check("sed 's/^name: db/name: two/' one/db.yaml | novacron apply -f -; novacron vm list -l tier=gold", 0, &["two"]);

    // The dashboard's way to a template, and that of the CLI.
    let capture =
        r#"novacron api /v1/projects/default/vms/db:captureImage --json '{"name": "four"}'"#;
    user.check(capture, 0, &["\"image\""]);
    user.check("novacron image create five --from-vm db", 0, &[]);
    for name in ["four", "five"] {
        user.check(&format!("novacron vm create {name} --image {name} --memory 128 --stopped; novacron vm export {name} {name}"), 0, &[]);
        user.check(
            &format!("qemu-img compare -F raw {name}/{name}-disk1.qcow2 a"),
            0,
            &["identical"],
        );
    }
    user.check("ls -A . one | grep novacron-", 1, &[]);
}
