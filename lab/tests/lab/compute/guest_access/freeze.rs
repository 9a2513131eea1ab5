//! No guest stays frozen, whichever process dies during a snapshot.
//!
//! The VM `db` has a file system at `/mnt`, a shell on its console, and no NIC, so `vm exec` always uses the agent.

use std::{fs, path::Path};

use client::v1;
use eventually::blocking::until;
use novacron_lab::{Cluster, Hosts};

use super::{User, import_image};
use crate::{
    compute::real::type_at_console,
    harness::{cluster_of, spec},
    ticking_guest::{TickingGuest, can_run},
};

const EXEC: &str = "novacron vm exec db --timeout 20 --";

#[derive(Clone, Copy, Debug)]
enum Victim {
    Driver,
    Libvirtd,
    Node,
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshots_freeze_a_guest_and_never_leave_it_frozen() {
    if !can_run("freezes of a guest") {
        return;
    }
    let mut cluster = cluster_of(1, Hosts::Real).await;
    import_image(&cluster);
    let user = User::new(&cluster);
    let (cmdline, disks) = ("g.tick=0".to_owned(), vec![v1::Disk { size_mib: 8 }]);
    let wanted = v1::VmSpec { cmdline, disks, memory_mib: 160, ..spec("access") };
    let id = TickingGuest::create_from(&cluster.client().unwrap(), "db", wanted).await.id;
    let (files, console) = (cluster.instance_directory(0, &id), cluster.console_file("h1", &id));
    user.until(&format!("{EXEC} sh -c 'echo $((40 + 2))up'"), "42up");
    user.check(&format!("{EXEC} sh -c 'mke2fs /dev/vda && mount -t ext4 /dev/vda /mnt'"), 0, &[]);

    layers_are_merged_if_the_agent_may_not_freeze(&cluster, &user, &files);
    snapshot_has_unsynced_data(&user, &files);
    // A database needs longer to flush than a guest may stay frozen.
    before_freeze(&user, "sleep 12");
    snapshot(&user, "slow", "yes");
    late_freeze_is_thawed_by_the_next_driver(&cluster, &user);
    agent_that_died_is_asked_to_thaw_when_it_returns(&cluster, &user);

    for victim in [Victim::Driver, Victim::Libvirtd, Victim::Node] {
        let (user, marker) = (User::new(&cluster), format!("freezing for {victim:?}"));
        before_freeze(&user, &format!("echo {marker}; sleep 2"));
        let (code, operation) = user.run("novacron snapshot create db --async 2>/dev/null");
        assert_eq!(code, 0, "{operation}");
        until(&marker, || has_text(&console, &marker));
        match victim {
            Victim::Driver => cluster.kill_real_driver(0).unwrap(),
            Victim::Libvirtd => cluster.kill_libvirtd(0).unwrap(),
            Victim::Node => {
                cluster.kill(0).unwrap();
                cluster.start_node(0).unwrap();
                cluster.await_ready(0).await.unwrap();
            }
        }
        let user = User::new(&cluster);
        user.check(&format!("novacron operation wait {operation}"), 0, &[]);
        await_thaw(&user);
    }
}

fn layers_are_merged_if_the_agent_may_not_freeze(cluster: &Cluster, user: &User, files: &Path) {
    restart_agent(cluster, "--block-rpcs=guest-fsfreeze-freeze,guest-fsfreeze-thaw");
    await_thaw(user);
    snapshot(user, "blocked", "no");
    assert_eq!(layers(files).len(), 2);
    user.check("novacron snapshot delete db blocked", 0, &[]);
    until("the merge", || layers(files).len() == 1);
    restart_agent(cluster, "");
    await_thaw(user);
}

fn snapshot_has_unsynced_data(user: &User, files: &Path) {
    let base = files.join(layers(files).remove(0));
    user.check(&format!("{EXEC} sh -c 'echo only in the cache >/mnt/unsynced'"), 0, &[]);
    snapshot(user, "plain", "yes");
    assert!(has_text(&base, "only in the cache"));
    user.check(&format!("{EXEC} sh -c 'echo after the snapshot >/mnt/later && sync'"), 0, &[]);
    assert!(!has_text(&base, "after the snapshot"));
}

/// The snapshot is complete before the guest freezes, so only the driver's record shows that a thaw is due.
fn late_freeze_is_thawed_by_the_next_driver(cluster: &Cluster, user: &User) {
    before_freeze(user, "until [ -e /run/continue ]; do sleep 0.2; done");
    snapshot(user, "late", "no");
    cluster.kill_real_driver(0).unwrap();
    user.until("novacron vm logs db", "GUEST-UP");
    shell(cluster, "touch /run/continue");
    await_thaw(user);
}

fn agent_that_died_is_asked_to_thaw_when_it_returns(cluster: &Cluster, user: &User) {
    before_freeze(user, "fsfreeze --freeze /mnt; killall -9 qemu-ga");
    snapshot(user, "dying", "no");
    snapshot(user, "without-agent", "no");
    restart_agent(cluster, "");
    await_thaw(user);
}

#[track_caller]
fn snapshot(user: &User, name: &str, frozen: &str) {
    let list = "novacron snapshot list db --columns NAME,FROZEN -o csv";
    let script = format!("novacron snapshot create db {name}; {list}");
    user.check(&script, 0, &[&format!("{name},{frozen}")]);
}

#[track_caller]
fn before_freeze(user: &User, script: &str) {
    user.check(&format!("{EXEC} sh -c 'echo \"$0\" >/run/before-freeze' '{script}'"), 0, &[]);
}

/// The agent handles one request at a time, so this write comes after any freeze that has begun.
#[track_caller]
fn await_thaw(user: &User) {
    user.until(&format!("{EXEC} sh -c 'date >/mnt/now && sync && echo $((40 + 2))ok'"), "42ok");
}

fn restart_agent(cluster: &Cluster, options: &str) {
    let stop = "while killall -q qemu-ga; do sleep 0.5; done";
    shell(cluster, &format!("{stop}; (start-agent {options} >/dev/null 2>&1 &)"));
}

/// Types a command once, and waits until it has ended.
fn shell(cluster: &Cluster, command: &str) {
    type_at_console(cluster, "db", &format!("rm -f /run/ended; {command}; touch /run/ended\n"));
    let ask = "test -e /run/ended && echo ended-$((40 + 2))\n";
    until(command, || type_at_console(cluster, "db", ask).contains("ended-42"));
}

/// The file names of the disk's layers.
fn layers(files: &Path) -> Vec<String> {
    let names = fs::read_dir(files).unwrap().map(|it| it.unwrap().file_name());
    let names = names.map(|name| name.into_string().unwrap());
    names.filter(|name| name.ends_with(".qcow2")).collect()
}

fn has_text(file: &Path, text: &str) -> bool {
    String::from_utf8_lossy(&fs::read(file).unwrap()).contains(text)
}
