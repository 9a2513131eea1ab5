//! The hardware that a real guest sees: CPU, MAC addresses, firmware, TPM and screen. Also its IP addresses.
//!
//! `g.*` on the kernel command line configures the test guest (`lab/guest/build`). With `g.cpu=1` it prints its CPU
//! flags, `g.agent=1` starts a guest agent, and `g.ip` sets a static address. It prints `GUEST-UP` once it has booted.

use std::{io::Read, os::unix::net::UnixStream};

use client::{Client, v1};
use eventually::{LIMIT, eventually};
use novacron_lab::{Cluster, Fencing, Guest, Hosts, InjectedBug};

use crate::{
    harness::{await_phase, cluster_of, console_log, create, get, guest, spec},
    ticking_guest::{can_run, migrate, real_cluster},
};

/// Distributions do not boot without these CPU features, so they must exist even without KVM.
#[tokio::test(flavor = "multi_thread")]
async fn guest_sees_its_cpu_model_and_mac_address() {
    if !can_run("a guest's hardware") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let client = cluster.client().unwrap();
    guest().import(&cluster, "tiny").unwrap();
    let bridge = ["link", "add", "lan0", "up", "type", "bridge"];
    assert!(cluster.host_command(0, "ip").args(bridge).status().unwrap().success());
    let nics = vec![v1::Nic { network: "bridge:lan0".to_owned(), ..Default::default() }];
    // CPU flags of the levels x86-64-v2 and x86-64-v3.
    let v2: &[&str] = &["ssse3", "sse4_1", "sse4_2", "popcnt", "cx16", "lahf_lm"];
    let v3: &[&str] = &["avx2", "bmi2", "fma", "movbe"];
    let no: &[&str] = &[];
    // Columns: VM name, CPU model (empty: the default), flags that the guest must have, flags that it must lack.
    let cases = [("plain", "", v2, v3), ("newer", "x86-64-v3", v3, no), ("own", "host", v2, no)];
    for (number, (name, cpu, has, lacks)) in (1..).zip(cases) {
        let wanted = v1::VmSpec {
            cpu: cpu.to_owned(),
            cmdline: format!("g.noshell=1 g.tick=0 g.cpu=1 g.agent=1 g.ip=10.9.8.{number}/24"),
            nics: nics.clone(),
            ..spec("tiny")
        };
        create(&client, name, wanted).await.unwrap();
        // The address comes from the guest agent: no DHCP server has assigned it.
        let vm = eventually(async || {
            let vm = get(&client, name).await.unwrap();
            if !vm.addresses.is_empty() {
                return Ok(vm);
            }
            let output = console_log(&client, name).await;
            Err(format!("{name}: {} {}\n{output}", vm.phase, vm.message))
        })
        .await;
        assert_eq!(vm.addresses, [format!("10.9.8.{number}")]);
        let output = console_log(&client, name).await;
        let flags = output.lines().find_map(|line| line.split_once("guest-cpu ")).unwrap().1;
        let flags: Vec<&str> = flags.split_whitespace().collect();
        assert!(has.iter().all(|flag| flags.contains(flag)), "{name}: {flags:?}");
        assert!(!lacks.iter().any(|flag| flags.contains(flag)), "{name}: {flags:?}");
        assert!(output.contains(&format!("guest-card {}", vm.macs[0])), "{:?}: {output}", vm.macs);
    }
    let shown = cluster.novacron(0, &["host", "get", "h1", "-o", "json"]).unwrap();
    assert!(shown.contains("x86-64-v3") && shown.contains("\"cpu\""), "{shown}");
}

/// Waits until a guest has booted. Returns false if its host lacks ovmf or swtpm.
async fn await_boot(client: &Client, name: &str) -> bool {
    eventually(async || {
        let (vm, output) = (get(client, name).await.unwrap(), console_log(client, name).await);
        if output.contains("GUEST-UP") {
            return Ok(true);
        }
        if vm.message.contains("ovmf") || vm.message.contains("swtpm") {
            assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{}", vm.message);
            println!("SKIPPED UEFI and TPMs: {}", vm.message);
            return Ok(false);
        }
        Err(format!("{name}: {} {}\n{output}", vm.phase, vm.message))
    })
    .await
}

/// Returns the first bytes that a guest's VNC socket sends.
fn vnc_greeting(cluster: &Cluster, vm: &v1::Vm) -> String {
    let screen = cluster.console_file(&vm.host, &vm.id).with_file_name("qemu").join("screen");
    let mut vnc_greeting = [0; 4];
    UnixStream::connect(screen).unwrap().read_exact(&mut vnc_greeting).unwrap();
    String::from_utf8_lossy(&vnc_greeting).into_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn firmware_tpm_and_screen_survive_a_migration() {
    if !can_run("a guest's firmware, TPM and screen") {
        return;
    }
    let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let client = cluster.client().unwrap();
    // UEFI cannot boot an ELF file.
    let kernel = guest().kernel.with_file_name("vmlinuz");
    Guest { kernel, ..guest().clone() }.import(&cluster, "compressed").unwrap();
    let wanted = v1::VmSpec {
        firmware: "uefi".to_owned(),
        tpm: true,
        memory_mib: 256,
        cmdline: "g.noshell=1 g.tick=0".to_owned(),
        ..spec("compressed")
    };
    create(&client, "efi", wanted).await.unwrap();
    if !await_boot(&client, "efi").await {
        return;
    }
    let output = console_log(&client, "efi").await;
    assert!(output.contains("efi: EFI v") && output.contains("ACPI: TPM2"), "{output}");
    let before = get(&client, "efi").await.unwrap();
    // Every VNC server begins with `RFB `.
    assert_eq!(vnc_greeting(&cluster, &before), "RFB ");

    let operation = migrate(&client, "efi", "", 0).await;
    let ended = client.wait(&operation, LIMIT, |_| ()).await.unwrap();
    assert_eq!(ended.status, "done", "{}", ended.message);
    let after = get(&client, "efi").await.unwrap();
    assert_ne!(after.host, before.host);
    assert_eq!(vnc_greeting(&cluster, &after), "RFB ");

    // It must also restart on the new host, with the migrated state.
    cluster.novacron(0, &["vm", "stop", "efi", "--force"]).unwrap();
    cluster.novacron(0, &["vm", "start", "efi"]).unwrap();
    await_phase(&client, "efi", "running").await;
    assert!(await_boot(&client, "efi").await);
    cluster.novacron(0, &["vm", "delete", "efi", "--now"]).unwrap();
    for node in 0..3 {
        assert_eq!(cluster.instance_count(node), 0, "node {node} still has an instance's files");
    }
}
