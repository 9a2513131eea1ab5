//! A real guest gets vCPUs, memory and a pool while it runs.

use novacron_lab::{Cluster, Hosts};
use tokio::sync::watch;

use super::guest_access::{User, import_image};
use crate::{harness::cluster_of, sites::remote::add_peer, ticking_guest::can_run};

const CREATE: &str =
    "novacron vm create db --image access --nic none --cmdline 'g.tick=0 g.noshell=1'";

/// The guest's boot id, its vCPUs, and its memory in MiB. `None` while its agent does not respond.
fn read_guest(user: &User) -> Option<(String, u32, u32)> {
    let script = "cat /proc/sys/kernel/random/boot_id; nproc; grep MemTotal /proc/meminfo";
    let (_, text) = user.run(&format!("novacron vm exec db -- sh -c '{script}'"));
    let [boot, vcpus, _, kib, _] = text.split_whitespace().collect::<Vec<_>>()[..] else {
        return None;
    };

    Some((boot.to_owned(), vcpus.parse().ok()?, kib.parse::<u32>().ok()? / 1_024))
}

#[track_caller]
fn await_guest(user: &User, expected: &(String, u32, u32)) {
    eventually::blocking::eventually(|| {
        let found = read_guest(user);
        (found.as_ref() == Some(expected))
            .then_some(())
            .ok_or(format!("{found:?}, not {expected:?}"))
    });
}

fn dimms(cluster: &Cluster, node: usize, user: &User) -> usize {
    let (_, id) = user.run("novacron vm get db -o csv --no-headers --columns id");
    cluster.virsh(node, &["dumpxml", id.trim()]).unwrap().matches("model='dimm'").count()
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_grows_and_migrates_without_a_reboot() {
    if !can_run("a guest that grows") {
        return;
    }
    let (here, there) = (cluster_of(2, Hosts::Real).await, cluster_of(1, Hosts::Real).await);
    let link = watch::Sender::new(true);
    add_peer(&here, "other", &there, link.subscribe());
    add_peer(&there, "other", &here, link.subscribe());
    import_image(&here);

    let (user, far_user) = (User::new(&here), User::new(&there));
    far_user.check("novacron setting set live-from-clusters 1", 0, &[]);
    user.check(
        &format!("novacron host cordon h2; {CREATE} --memory 1G; novacron host uncordon h2"),
        0,
        &[],
    );
    let (boot, _, mib) =
        eventually::blocking::eventually(|| read_guest(&user).ok_or("no agent".to_owned()));

    user.check("novacron vm update db --vcpus 2 --memory 1280", 0, &["updated"]);
    await_guest(&user, &(boot.clone(), 2, mib + 256));

    user.check("novacron vm update db --memory 1408 --async", 0, &[]);
    here.kill_real_driver(0).unwrap();
    await_guest(&user, &(boot.clone(), 2, mib + 384));
    assert_eq!(dimms(&here, 0, &user), 2);

    user.until("novacron vm migrate db --to h2", "migrated");
    user.check("novacron vm update db --vcpus 3", 0, &[]);
    let grown = (boot, 3, mib + 384);
    await_guest(&user, &grown);

    user.check("novacron vm suspend db; sleep 5; novacron vm start db", 0, &[]);
    await_guest(&user, &grown);
    super::saved_memory::await_right_clock(&user);

    user.until("novacron vm migrate db --to other --live", "migrated");
    await_guest(&far_user, &grown);
    far_user.check("novacron vm update db --vcpus 2", 0, &["cannot give vCPUs back"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_moves_to_a_new_pool_and_its_full_file_system_raises_an_alert() {
    if !can_run("a new pool") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let user = User::new(&cluster);
    import_image(&cluster);
    user.check(&format!("{CREATE} --memory 160 --disk 16"), 0, &[]);
    let guest = eventually::blocking::eventually(|| read_guest(&user).ok_or("no agent".to_owned()));

    let pool = cluster.pool().with_file_name("fast");
    std::fs::create_dir(&pool).unwrap();
    let location = pool.display();
    user.check(
        &format!("novacron node make-pool {location}; novacron pool create fast {location}"),
        0,
        &["created"],
    );
    user.check("novacron vm move-disks db --to fast", 0, &[]);
    await_guest(&user, &guest);

    let fill = "mke2fs /dev/vda && mount -t ext4 /dev/vda /mnt && dd if=/dev/zero of=/mnt/a bs=1M count=12 conv=fsync";
    user.check(&format!("novacron vm exec db -- sh -c '{fill}'"), 0, &[]);
    user.check("novacron alert-rule set full vm-file-system-percent --above 70", 0, &[]);
    user.until("novacron alert list -o csv", "full");
}
