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
    for (name, mac) in [("db", "bc:24:11:00:00:01"), ("web", "bc:24:11:00:00:02")] {
        let configuration = format!(
            "name: {name}\nboot: order=scsi0\nscsi0: local:100/root.raw\nscsi1: local:100/logs.raw\n\
             scsi2: local:100/data.raw\nnet0: virtio={mac},bridge=vmbr0,tag=5\n"
        );
        shell.write("100.conf", &configuration);
        shell.check(&[
            ("vm import 100.conf --dry-run", 0, "a copy as further disk 2"),
            ("vm import 100.conf --keep-macs --keep-vlans", 0, ""),
        ]);
        let vm: Value =
            serde_json::from_str(&shell.ok(&format!("vm get {name} -o json")).out).unwrap();
        assert_eq!(vm["spec"]["disks"], json!([{"sizeMib": 2}, {"sizeMib": 3}]));
        assert_eq!(vm["spec"]["nics"], json!([{"network": "vmbr0-vlan-5", "mac": mac}]));
    }
}
