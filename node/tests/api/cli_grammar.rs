//! The spellings that all nouns share, and the commands for one part of a VM or for many VMs.

use serde_json::Value;

use crate::{harness::Lab, shell::Shell};

#[tokio::test(flavor = "multi_thread")]
async fn nouns_share_their_verbs_switches_and_options() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;

    Shell::new(&lab).check(&[
        ("project add shop", 0, "shop"),
        ("vm add web --image tiny -p shop --deletion-protection --tpm false", 0, "web"),
        ("vm remove web -p shop", 1, "protect"),
        ("vm update --deletion-protection false web -p shop", 0, "updated"),
        ("snapshot add web one -p shop", 0, "taken"),
        ("snapshot ls -A --columns project,name -o csv", 0, "shop,one"),
        ("operation list -p shop", 0, "web"),
        ("operation list -p default", 0, "nothing found"),
        ("event list -p shop", 0, "web"),
        ("image ls -p shop", 0, "tiny"),
        ("volume add data --size 1G -p shop", 0, "data"),
        ("vm attach web data -p shop", 0, "attached"),
        ("vm detach web data -p shop", 0, "detached"),
        ("vm detach web data -p shop", 0, "detached already"),
        ("host delete nowhere", 4, "nowhere"),
        ("cluster delete 1", 2, "unrecognized subcommand"),
        ("backup-policy create daily", 2, "use 'novacron backup-policy set'"),
        ("snapshot rollback web one", 2, "use 'novacron vm rollback VM SNAPSHOT'"),
        ("project get shop --columns committed", 0, "COMMITTED"),
        ("project get shop --columns taken", 0, "COMMITTED"),
        ("project get shop --columns committed -o csv", 0, "TAKEN\n"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn one_command_changes_one_part_or_many_vms() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    let nics = || {
        let vm: Value = serde_json::from_str(&shell.ok("vm get a -o json").out).unwrap();
        vm["macs"].as_array().unwrap().clone()
    };

    shell.ok("vm create a --image tiny --label prod");
    shell.ok("vm create b --image tiny --label prod");
    shell.ok("vm create c --image tiny");
    shell.ok("vm update a --add-nic nat --add-nic nat");
    let before = nics();

    shell.check(&[
        ("vm update a --remove-nic nat", 2, "names several NICs; the VM has 1: nat"),
        ("vm update a --remove-nic 4", 2, "names no NIC"),
        ("vm update a --remove-nic 2", 0, "updated"),
        ("vm update a --add-disk 1G", 0, "a-disk-1"),
        ("vm update b --remove-disk a-disk-1", 2, "not attached to VM b"),
        ("vm update a --remove-disk a-disk-1", 0, "removed disk"),
        ("volume list --deleted", 0, "a-disk-1"),
        ("vm update -l prod=true --label owner=qa -o json", 0, "["),
        ("vm update gone c --label owner=ops", 4, "VM c updated"),
        (
            "vm list --columns labels -o csv --no-headers",
            0,
            "\"owner=qa,prod=true\"\n\"owner=qa,prod=true\"\nowner=ops\n",
        ),
        ("snapshot create -l prod=true before", 0, "snapshot before of VM b taken"),
        ("snapshot list --columns vm,name -o csv --no-headers", 0, "a,before\nb,before\n"),
    ]);
    assert_eq!(nics(), [before[0].clone(), before[2].clone()]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn nic_never_gets_the_mac_address_of_its_neighbour() {
    let lab = Lab::start_with_networks(1, 1).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.ok("network create lan --prefix 10.200.0.0/24");
    let macs = || {
        let vm: Value = serde_json::from_str(&shell.ok("vm get a -o json").out).unwrap();
        vm["macs"].as_array().unwrap().clone()
    };

    // The NICs before and after, and the old position of each that stays. None stays if the change is refused.
    let table: [(&str, &str, &[usize]); _] = [
        ("lan,address=10.200.0.5 lan,address=10.200.0.6", "lan,address=10.200.0.6", &[1]),
        ("lan,address=10.200.0.5 lan,address=10.200.0.6", "lan,address=10.200.0.6 lan", &[1, 0]),
        ("lan,bandwidth=10mbit lan", "lan", &[]),
        ("lan lan lan", "lan lan", &[0, 1]),
        ("lan lan", "lan,bandwidth=10mbit lan", &[0, 1]),
        ("lan lan", "lan,bandwidth=10mbit", &[]),
        ("lan nat lan", "lan nat", &[0, 1]),
        ("nat lan lan", "lan", &[]),
    ];
    for (before, after, kept) in table {
        let options = |nics: &str| format!("--nic {}", nics.replace(' ', " --nic "));
        shell.ok(&format!("vm create a --image tiny --stopped {}", options(before)));
        let old = macs();

        let update = format!("vm update a {}", options(after));
        if kept.is_empty() {
            shell.check(&[(&update, 2, "could be one of several NICs")]);
            shell.ok(&format!("vm update a --nic lan,mac={}", old[1].as_str().unwrap()));
        } else {
            let removed = (0..old.len()).find(|at| !kept.contains(at));
            let loss = removed.map(|at| format!("loses its NIC number {}", at + 1));
            shell.check(&[(&update, 0, &loss.unwrap_or_default())]);
            assert_eq!(macs(), Vec::from_iter(kept.iter().map(|at| old[*at].clone())), "{update}");
        }
        shell.ok("vm delete a --now");
    }
    lab.cluster.stop().await;
}
