//! `vm import` against a cluster with simulated hosts.

use serde_json::{Value, json};

use crate::{harness::Lab, shell::Shell};

#[tokio::test(flavor = "multi_thread")]
async fn servers_keep_their_disks_mac_addresses_and_vlan() {
    let lab = Lab::start_with_networks(1, 1).await;
    let shell = Shell::new(&lab);
    for (file, mib) in [("root.raw", 1), ("logs.raw", 2), ("data.raw", 3)] {
        let mut disk = vec![0; mib << 20];
        // The signature of a partition table.
        disk[510..512].copy_from_slice(&[0x55, 0xaa]);
        std::fs::write(shell.path(file), disk).unwrap();
    }
    for (name, mac, way) in
        [("db", "bc:24:11:00:00:01", ""), ("web", "bc:24:11:00:00:02", " --direct=false")]
    {
        let configuration = format!(
            "name: {name}\nboot: order=scsi0\nscsi0: local:100/root.raw\nscsi1: local:100/logs.raw\n\
             scsi2: local:100/data.raw\nnet0: virtio={mac},bridge=vmbr0,tag=5\n"
        );
        shell.write("100.conf", &configuration);
        shell.check(&[
            (&format!("vm import 100.conf --dry-run{way}"), 0, "a copy as further disk 2"),
            (&format!("vm import 100.conf --keep-macs --keep-vlans{way}"), 0, ""),
        ]);
        let vm: Value =
            serde_json::from_str(&shell.ok(&format!("vm get {name} -o json")).out).unwrap();
        assert_eq!(vm["spec"]["disks"], json!([{"sizeMib": 2}, {"sizeMib": 3}]));
        assert_eq!(vm["spec"]["nics"], json!([{"network": "vmbr0-vlan-5", "mac": mac}]));
    }

    // Only `--direct=false` leaves an image, also without a terminal.
    shell.check(&[("image get db -p default", 4, ""), ("image get web -p default", 0, "")]);
}

#[tokio::test(flavor = "multi_thread")]
async fn folder_is_reported_imported_and_repeated() {
    let lab = Lab::start_with_networks(1, 1).await;
    let shell = Shell::new(&lab);
    std::fs::create_dir(shell.path("estate")).unwrap();

    for (id, name, more) in [
        (100, "web", ""),
        (101, "db", "cores: 2"),
        (102, "huge", "memory: 4000000"),
        (103, "lost", "scsi1: nas:gone"),
    ] {
        let configuration = format!(
            "name: {name}\nscsi0: local:vm-{id}-disk-0,size=1M\nnet0: virtio=BC:24:11:00:01:{:02},bridge=vmbr0\n{more}",
            id - 100
        );
        shell.write(&format!("estate/{id}.conf"), &configuration);
        std::fs::write(shell.path(&format!("estate/vm-{id}-disk-0")), vec![7; 1 << 20]).unwrap();
    }
    shell.write("estate/storage.conf", "dir: local");

    let import = "vm import estate --map-network vmbr0=nat --keep-macs";
    let results = |options: &str| {
        let ran = shell.run(&format!("{import}{options} -o csv --no-headers --columns vm,result"));
        assert_eq!(ran.code, Some(1), "{}", ran.err);
        ran.out.lines().collect::<Vec<_>>().join(" ")
    };
    assert_eq!(results(" --dry-run"), "web,ready db,ready huge,refused lost,no disks");
    assert_eq!(results(""), "web,imported db,imported huge,refused lost,no disks");

    shell.check(&[
        ("vm rename web shop", 0, ""),
        ("vm start shop", 0, ""),
        ("vm import estate --map-network vmbr1=nat", 2, "no NIC is on vmbr1"),
        ("vm import estate/101.conf --dry-run", 2, "VM db exists already"),
        ("vm import estate/101.conf --name trial --nic missing --dry-run", 2, "missing"),
        ("vm import estate/101.conf --name trial --nic none --direct", 0, "VM trial imported"),
    ]);
    assert_eq!(results(""), "web,exists db,exists huge,refused lost,no disks");

    // One original is renamed, and the other has run again.
    shell.write("estate/100.conf", "name: web-migrated\nscsi0: local:vm-100-disk-0,size=1M");
    std::fs::write(shell.path("estate/vm-101-disk-0"), vec![8; 1 << 20]).unwrap();
    assert_eq!(results(""), "web-migrated,exists db,refused huge,refused lost,no disks");

    shell.write("estate/104.conf", "name: script\nscsi0: local:vm-104-disk-0,size=1M");
    std::fs::write(shell.path("estate/vm-104-disk-0"), vec![9; 1 << 20]).unwrap();
    shell.check(&[
        ("vm import estate/104.conf --dry-run --pool none-such", 2, "no host can take it"),
        (
            "vm import estate/104.conf --dry-run --pool none-such --direct=false",
            0,
            "no host can take the VM now",
        ),
        ("vm import estate/104.conf --dry-run --access none.json", 1, "none.json"),
        ("vm import estate/104.conf --name other", 0, ""),
        ("vm import estate/104.conf --dry-run", 0, "VM other has come from this configuration too"),
        (
            "vm import estate/101.conf --name x --keep-vlans --map-network vmbr1=none",
            2,
            "no NIC is on vmbr1",
        ),
    ]);
    assert!(results("").ends_with("script,exists"));
}

#[tokio::test(flavor = "multi_thread")]
async fn windows_has_the_same_rules_at_each_entrance() {
    let lab = Lab::start_with_networks(1, 1).await;
    let shell = Shell::new(&lab);
    let create = "vm create ad --image empty --root-disk 64M --os windows --stopped";

    shell.write("other.xml", "<!-- <unattend> --><Envelope/>");
    shell.write("bond.yaml", "version: 2\nbonds: {}\n");
    shell.write("ad.yaml", "kind: vm\nname: ad\nspec: {image: empty, root_disk: 64M, vcpus: 2, memory: 1G, os: windows, unattend: autounattend.xml}\n");
    shell.check(&[
        (&format!("{create} --unattend other.xml"), 2, "is not the content of an answer file"),
        ("apply -f ad.yaml", 2, "is not the content of an answer file"),
        (&format!("{create} --network-config bond.yaml"), 2, "cannot follow `bonds`"),
        (
            &format!("{create} --disk-bus sata --cdrom none {}", ["--disk 1M"; 16].join(" ")),
            0,
            "created",
        ),
    ]);

    let vm: Value = serde_json::from_str(&shell.ok("vm get ad -o json").out).unwrap();
    assert_eq!([&vm["spec"]["vcpus"], &vm["spec"]["memoryMib"]], [2, 4_096]);
}

#[test]
fn configuration_above_the_limit_is_refused_and_not_cut() {
    let shell = Shell::without_cluster();
    let comments = format!("#{}\n", "x".repeat(99)).repeat(42_000);

    shell.write("100.conf", &format!("name: web\nmemory: 1024\n{comments}bios: ovmf\n"));
    shell.check(&[("vm import 100.conf --dry-run", 1, "larger than 4 MiB")]);
}
