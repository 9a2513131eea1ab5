//! A real VM is rebuilt, renamed and cloned, as in docs/vms/vms.md.
//!
//! The guest boots from its root disk, and commands are typed at its console. It marks a disk by writing a word at
//! `MARK_AT`, which is free space in the image's file system.

use eventually::Wait;
use novacron_lab::{Cluster, Hosts};

use crate::{
    compute::real::type_at_console,
    harness::{cluster_of, get, guest},
    ticking_guest::can_run,
};

/// The number of a sector of 512 bytes.
const MARK_AT: u32 = 96_000;

/// Runs a command in the guest, and returns its output.
fn shell(cluster: &Cluster, vm: &str, command: &str) -> String {
    // A booting guest drops some keys, so wait for its shell with a line that has no quotes.
    type_until(cluster, vm, "expr 4200 + 42\n", |output| output.contains("4242").then_some(()));
    // The guest computes the delimiters, so the echo of the command does not contain them.
    let n = fastrand::u32(..1_000_000);
    let keys = format!("echo \"<$(({n}))=$({command})=$(({n}))>\"\n");
    type_until(cluster, vm, &keys, |output| {
        let (_, rest) = output.rsplit_once(&format!("<{n}="))?;
        Some(rest.split_once(&format!("={n}>"))?.0.to_owned())
    })
}

fn type_until<T>(cluster: &Cluster, vm: &str, keys: &str, find: impl Fn(&str) -> Option<T>) -> T {
    let wait = Wait::start();
    loop {
        let output = type_at_console(cluster, vm, keys);
        if let Some(found) = find(&output) {
            return found;
        }
        wait.block(format!("{vm} does not respond:\n{output}"));
    }
}

/// Returns the marks of the guest's disks, in the order of their devices, each followed by a comma.
fn marks(cluster: &Cluster, vm: &str) -> String {
    let read = format!("dd if=$d skip={MARK_AT} count=1 2>/dev/null | tr -d '\\0\\n'");
    let disks = "$(cd /sys/block; for d in vd*; do grep -q 0 $d/ro && echo /dev/$d; done)";
    shell(cluster, vm, &format!("for d in {disks}; do {read}; printf ,; done"))
}

/// Marks the guest's disks with these words, in the order of their devices.
fn mark(cluster: &Cluster, vm: &str, words: &str) {
    let write = format!("echo $1 | dd of=/dev/$d seek={MARK_AT} conv=sync,fsync 2>/dev/null");
    let each = format!("for d in vd*; do grep -q 0 $d/ro && [ $1 ] && {write} && shift; done");
    shell(cluster, vm, &format!("set -- {words}; cd /sys/block; {each}"));
}

#[tokio::test(flavor = "multi_thread")]
async fn rebuild_rename_and_clone_keep_what_they_promise() {
    if !can_run("a rebuild, a rename and a clone") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let client = cluster.client().unwrap();
    let run = |words: &str| cluster.novacron(0, &words.split(' ').collect::<Vec<_>>()).unwrap();
    let mac = |vm| shell(&cluster, vm, "cat /sys/class/net/eth0/address");
    // The second image is larger, and has a mark of its own.
    let directory = tempfile::tempdir().unwrap();
    let (next, mut content) =
        (directory.path().join("next"), std::fs::read(&guest().disk).unwrap());
    content[MARK_AT as usize * 512..][..4].copy_from_slice(b"next");
    content.resize(56 << 20, 0);
    std::fs::write(&next, content).unwrap();
    for (image, file) in [("first", &guest().disk), ("next", &next)] {
        cluster.novacron(0, &["image", "create", image, "--raw", file.to_str().unwrap()]).unwrap();
    }
    run("vm create web --image first --memory 128 --nic nat --disk 64M --stopped");
    run("volume create data --size 64M");
    run("vm attach web data");
    run("vm start web");
    mark(&cluster, "web", "root disk volume");
    assert_eq!(marks(&cluster, "web"), "root,disk,volume,");
    let before = get(&client, "web").await.unwrap();

    let guests = cluster.guest_pids(0);
    run("vm rename web staging");
    assert_eq!(cluster.guest_pids(0), guests, "the guest was restarted");

    run("vm rebuild staging --image next");
    assert_eq!(marks(&cluster, "staging"), "next,disk,volume,");
    assert_eq!(shell(&cluster, "staging", "cat /sys/block/vda/size"), (56 << 11).to_string());
    assert_eq!([mac("staging")], *before.macs);
    assert_eq!(get(&client, "staging").await.unwrap().id, before.id);

    mark(&cluster, "staging", "rebuilt");
    run("vm clone staging copy");
    assert_eq!(marks(&cluster, "copy"), "rebuilt,disk,");
    assert_ne!([mac("copy")], *before.macs);
    run("vm delete copy --now");

    run("vm rollback staging replaced-1");
    assert_eq!(marks(&cluster, "staging"), "root,disk,volume,");
    assert_eq!(get(&client, "staging").await.unwrap().spec.unwrap().image, "first");
}

#[tokio::test(flavor = "multi_thread")]
async fn clones_do_not_lengthen_disks_without_end() {
    if !can_run("many clones") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let run = |words: &str| cluster.novacron(0, &words.split(' ').collect::<Vec<_>>()).unwrap();
    let layers = |vm: &str| {
        let id = run(&format!("vm get {vm} -o csv --no-headers --columns id"));
        let files = std::fs::read_dir(cluster.instance_directory(0, id.trim())).unwrap().flatten();
        files.filter(|it| it.path().extension().is_some_and(|it| it == "qcow2")).count()
    };
    run(&format!("image create disk --raw {}", guest().disk.display()));
    run("vm create golden --image disk --memory 128 --nic none --stopped");
    for number in 0..12 {
        run(&format!("vm clone golden same{number} --memory 16 --stopped"));
    }
    assert!(layers("same11") == 2 && layers("golden") <= 3);
    // The host has too little memory for all clones.
    (1..12).for_each(|number| drop(run(&format!("vm delete same{number} --now"))));

    run("vm start golden");
    let read = format!("dd if=/dev/vda skip={MARK_AT} count=1536 2>/dev/null | tr -d '\\0\\n'");
    for (number, letter) in (0..).zip("abcdefghijkl".chars()) {
        // Each letter is in a cluster of its own, and so only in one layer.
        let write = format!(
            "echo {letter} | dd of=/dev/vda seek={} conv=sync,fsync",
            MARK_AT + number * 128
        );
        shell(&cluster, "golden", &write);
        run(&format!("vm clone golden changed{number} --memory 16 --stopped"));
    }
    assert_eq!(layers("changed11"), 9);
    run("vm delete golden --now");
    run("vm update changed11 --memory 128");
    run("vm start changed11");
    assert_eq!(shell(&cluster, "changed11", &read), "abcdefghijkl");
}
