//! A clone does not inherit settings that must be unique, or the user gets a warning.
//!
//! A clone is created from a snapshot: `--from a0/golden` is snapshot `golden` of VM `a0`. Volumes are separate disks
//! that are attached to a VM. `Lab::start(1, 1, 0)` is an in-process cluster with one node and one simulated host.
//! `Shell` runs the real CLI as an admin; `ok` asserts exit code 0.

use crate::{
    harness::{Lab, get_vm},
    shell::Shell,
};

const DHCP: &str =
    "version: 2\nethernets:\n  eth0: {dhcp4: true, nameservers: {addresses: [192.0.2.53]}}\n";
const FIXED: &str = "version: 2\nethernets:\n  eth0: {addresses: [192.0.2.10/24]}\n";

#[tokio::test(flavor = "multi_thread")]
async fn clone_does_not_take_the_addresses_of_its_origin() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let (shell, client) = (Shell::new(&lab), lab.client());
    let version_1 = "network:\n  version: 1\n  config:\n  - {type: nameserver, address: [192.0.2.53]}\n  \
                     - {type: physical, name: eth0, subnets: [{type: static, address: 192.0.2.11}]}\n";
    let with_options = "version: 2\nbonds:\n  b: {addresses: [{\"2001:db8::1/64\": {label: x}}]}\n";
    let by_mac = "version: 2\nethernets:\n  a: {match: {macaddress: \"52:54:00:AA:00:01\"}}\n";
    // The origin's network configuration, and the address that the clone must not get.
    let cases = [
        (FIXED, "192.0.2.10"),
        (version_1, "192.0.2.11"),
        (with_options, "2001:db8::1"),
        (by_mac, "52:54:00:aa:00:01"),
        (DHCP, ""),
    ];
    for (n, (config, address)) in cases.into_iter().enumerate() {
        shell.write("net.yaml", config);
        shell
            .ok(&format!("vm create a{n} --image tiny --nic bridge:br0 --network-config net.yaml"));
        shell.ok(&format!("snapshot create a{n} golden"));
        let output = shell.ok(&format!("vm create b{n} --from a{n}/golden")).err;
        let cloned = get_vm(&client, &format!("b{n}")).await.unwrap().spec.unwrap().network_config;
        // A configuration with a fixed address is dropped whole; one without is inherited.
        assert_eq!(cloned, if address.is_empty() { config } else { "" });
        let warning = format!("has {address}; give it addresses of its own with --network-config");
        assert_eq!(output.contains(&warning), !address.is_empty(), "{output}");
    }

    shell.write("fixed.yaml", FIXED);
    shell.write("user.yaml", "#cloud-config\nhostname: shop\n");
    shell.write("plain.yaml", "#cloud-config\npackages: [curl]\n");
    shell.ok(
        "vm create shop --image tiny --user-data user.yaml --label metrics-address=192.0.2.9:9100",
    );
    shell.ok("snapshot create shop golden");
    let manifest = shell.ok("vm get a0 -o manifest").out;
    shell.write("copy.yaml", &manifest.replace("name: a0", "name: copy"));
    shell.write("same.yaml", &manifest);
    let duplicate = "has 192.0.2.10, which VM a0 has on bridge:br0 too";
    // A command, and its warnings.
    let cases: [(&str, &[&str]); 6] = [
        ("vm create c1 --from shop/golden", &["label metrics-address", "`hostname`"]),
        (
            "vm create c2 --from shop/golden --user-data plain.yaml --label metrics-address=c2:1",
            &[],
        ),
        ("plan -f copy.yaml", &[duplicate]),
        ("apply -f same.yaml", &[]),
        ("vm create c3 --from a0/golden --network-config fixed.yaml --nic bridge:lab", &[]),
        ("vm create c4 --from a0/golden --network-config fixed.yaml", &[duplicate]),
    ];
    for (line, warnings) in cases {
        let output = shell.ok(line).err;
        assert_eq!(output.matches("warning:").count(), warnings.len(), "{line}: {output}");
        assert!(warnings.iter().all(|warning| output.contains(warning)), "{line}: {output}");
    }
    assert!(get_vm(&client, "c1").await.unwrap().spec.unwrap().labels.is_empty());
    assert_eq!(get_vm(&client, "c3").await.unwrap().spec.unwrap().network_config, FIXED);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn clone_rollback_and_move_warn_about_skipped_volumes() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    for line in [
        "vm create db --image tiny",
        "volume create data --size 8M",
        "volume create logs --size 8M",
        "vm attach db data",
        "snapshot create db golden",
    ] {
        shell.ok(line);
    }
    // A command, and a part of each of its warnings. The rows run in order; the snapshot has only the volume `data`.
    let cases: [(&str, &[&str]); 7] = [
        ("vm rollback db golden", &[]),
        ("vm attach db logs", &[]),
        ("vm create copy --from db/golden", &["volume data of VM db is not cloned"]),
        ("vm rollback db golden", &["logs is not rolled back: it was attached after"]),
        ("vm detach db data", &[]),
        (
            "vm rollback db golden",
            &["data is not rolled back: the VM does not have it", "logs is not"],
        ),
        ("vm move-disks db --to shared", &["volume logs is not moved"]),
    ];
    for (line, warnings) in cases {
        let output = shell.ok(line).err;
        assert_eq!(output.matches("warning:").count(), warnings.len(), "{line}: {output}");
        assert!(warnings.iter().all(|warning| output.contains(warning)), "{line}: {output}");
    }
    lab.cluster.stop().await;
}
