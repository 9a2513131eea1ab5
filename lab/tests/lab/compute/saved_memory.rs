//! Real guests continue from saved memory.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use eventually::blocking::eventually;
use novacron_lab::Hosts;

use super::{
    ceph::{self, Lab},
    guest_access::{User, import_image},
};
use crate::{harness::cluster_of, ticking_guest::can_run};

/// Runs a script in the guest, once its agent responds.
fn in_guest(user: &User, script: &str) -> String {
    eventually(|| match user.run(&format!("novacron vm exec db -- sh -c '{script}'")) {
        (0, text) => Ok(text.trim().to_owned()),
        (_, text) => Err(text),
    })
}

fn boot_id(user: &User) -> String {
    in_guest(user, "cat /proc/sys/kernel/random/boot_id")
}

/// Waits until the guest's clock is within 2 s of this machine's.
pub(super) fn await_right_clock(user: &User) {
    let now = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();

    eventually(|| {
        let before = now();
        let guest: u64 = in_guest(user, "date +%s").parse().unwrap();
        (before - 2..=now() + 2)
            .contains(&guest)
            .then_some(())
            .ok_or(format!("{guest}, not {before}"))
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn rollback_continues_a_counter_and_a_killed_guest_boots_afresh() {
    if !can_run("a snapshot with memory") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let user = User::new(&cluster);
    import_image(&cluster);

    let create = "novacron vm create db --image access --nic none --memory 160 --disk 16 --cmdline 'g.tick=0 g.noshell=1'";
    user.check(create, 0, &[]);
    let boot = boot_id(&user);

    // The root file system is in memory.
    let count = |to: u32| {
        in_guest(&user, &format!("echo {to} >/counter; echo {to} | dd of=/dev/vda conv=fsync"))
    };
    let counters =
        || in_guest(&user, "cat /counter; echo 3 >/proc/sys/vm/drop_caches; head -n 1 /dev/vda");
    count(1);
    user.check("novacron snapshot create db one --memory", 0, &[]);
    count(2);

    for _ in 0..2 {
        user.check("novacron vm rollback db one", 0, &[]);
        assert_eq!((boot_id(&user), counters()), (boot.clone(), "1\n1".to_owned()));
        count(3);
    }

    user.check("novacron vm suspend db; novacron vm get db", 0, &["suspended"]);
    cluster.kill_real_driver(0).unwrap();
    std::thread::sleep(Duration::from_secs(5));
    user.check("novacron vm start db", 0, &[]);
    assert_eq!((boot_id(&user), counters()), (boot.clone(), "3\n3".to_owned()));
    await_right_clock(&user);

    // The guest has written since, so its memory no longer fits its disk.
    user.check("novacron vm rollback db one", 0, &[]);
    count(4);
    assert_eq!(cluster.kill_guests(0).unwrap(), 1);
    eventually(|| (boot_id(&user) != boot).then_some(()).ok_or("it has its old memory".to_owned()));
    assert_eq!(in_guest(&user, "head -n 1 /dev/vda"), "4");
}

#[tokio::test(flavor = "multi_thread")]
async fn memory_is_saved_in_each_pool_and_encrypted() {
    if !ceph::can_run("memory in pools") {
        return;
    }
    let lab = Lab::start(2).await;
    lab.run("secret init");

    for options in ["--encrypt", "--pool ceph --encrypt", "--pool ceph", "--pool shared"] {
        lab.create_db(options);
        let before = lab.await_writes();
        lab.run("vm suspend db");
        assert_eq!(lab.plain_text().is_empty(), options.contains("--encrypt"), "{options}");

        if options.contains("--pool") {
            lab.run("vm migrate db");
        }
        let boots = lab.printed("db", "numbers found ").len();
        lab.run("vm start db");
        assert!(lab.await_writes() > before, "{options}");
        assert_eq!(lab.printed("db", "numbers found ").len(), boots, "{options}");

        lab.check_nothing_is_lost();
        lab.run("vm delete db --now; image delete tiny");
        lab.await_images(0);
    }
}
