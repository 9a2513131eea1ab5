//! Real VMs under libvirt and QEMU.
//!
//! `g.*` on the kernel command line configures the test guest (`lab/guest/build`). It prints `GUEST-UP` at each boot,
//! so the count of that text is the number of boots. `g.tick=N` prints a counter every N seconds; `g.crash=N` panics
//! and `g.exit=N` powers off after N seconds. Node index 0 is `n1`, with host `h1`.

use std::{
    io::Write,
    path::Path,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use client::{Client, v1, v1::vms_client::VmsClient};
use eventually::{LIMIT, Wait, eventually};
use novacron_lab::{Cluster, Hosts};

use crate::harness::{
    await_phase, cluster, cluster_of, console_log, create, get, guest, programs, spec,
};
use crate::ticking_guest::can_run;

/// Waits until a guest's console has a text `count` times. Returns how long that took.
async fn await_console(client: &Client, name: &str, text: &str, count: usize) -> Duration {
    let begun = Instant::now();
    eventually(async || {
        let seen = console_log(client, name).await;
        if seen.matches(text).count() >= count {
            return Ok(begun.elapsed());
        }
        Err(format!("{name} never printed {text:?} {count} times:\n{seen}"))
    })
    .await
}

/// Waits until a VM's message contains this word.
async fn await_message(client: &Client, name: &str, word: &str) {
    eventually(async || {
        let vm = get(client, name).await.unwrap();
        if vm.message.contains(word) {
            return Ok(());
        }
        Err(format!("{name} is {} and says {:?}", vm.phase, vm.message))
    })
    .await;
}

// Calls a method of the VM API, waits for its operation to end, and returns the operation.
macro_rules! act {
    ($client:expr, $method:ident, $message:expr) => {{
        let client: &Client = $client;
        let outcome = client
            .call($message, async |channel, request| VmsClient::new(channel).$method(request).await)
            .await
            .unwrap();
        client.record_revision(outcome.revision);
        client.wait(&outcome.operation, LIMIT, |_| ()).await.unwrap()
    }};
}

async fn action(client: &Client, vm: &str) -> v1::VmActionRequest {
    let mutation = client.new_mutation().await.unwrap();
    v1::VmActionRequest { mutation, project: String::new(), vm: vm.to_owned() }
}

/// The whole lifecycle of a real guest, with kills of the guest, its QEMU, its driver and its node.
#[tokio::test(flavor = "multi_thread")]
async fn real_guest_goes_through_its_whole_lifecycle() {
    if !can_run("real VMs") {
        return;
    }
    let guest = guest();
    let mut cluster = cluster(Hosts::Real).await;
    let client = cluster.client().unwrap();
    guest.import(&cluster, "tiny").unwrap();

    // It is created through the API, boots, and prints its own id.
    let begun = Instant::now();
    let spec_of = |cmdline: &str| v1::VmSpec { cmdline: cmdline.to_owned(), ..spec("tiny") };
    // Text that looks like XML must be escaped.
    const NOTE: &str = "g.note=</cmdline>&amp;'";
    let cmdline = format!("g.tick=1 g.noshell=1 {NOTE}");
    let outcome = create(&client, "web", spec_of(&cmdline)).await.unwrap();
    let ended = client.wait(&outcome.operation, LIMIT, |_| ()).await.unwrap();
    assert_eq!(ended.status, "done", "{}", ended.message);
    let running = begun.elapsed();
    let vm = get(&client, "web").await.unwrap();
    await_console(&client, "web", &format!("GUEST-UP id={}", vm.id), 1).await;
    println!("create -> running {running:.1?}, -> guest up {:.1?}", begun.elapsed());
    let output = console_log(&client, "web").await;
    let cmdline_line = output.lines().find(|line| line.contains("Kernel command line"));
    assert!(cmdline_line.is_some_and(|line| line.trim_end().ends_with(NOTE)), "{output}");
    let vm_node: usize = vm.host.trim_start_matches('h').parse::<usize>().unwrap() - 1;
    let pid = cluster.guest_pids(vm_node);
    assert_eq!(pid.len(), 1);

    // Kill node and driver: the guest keeps running, and the restarted node takes it over.
    cluster.kill(vm_node).unwrap();
    cluster.kill_driver(vm_node).unwrap();
    assert_eq!(cluster.guest_pids(vm_node), pid);
    cluster.start_node(vm_node).unwrap();
    cluster.await_ready(vm_node).await.unwrap();
    await_phase(&client, "web", "running").await;
    assert_eq!(cluster.guest_pids(vm_node), pid, "the guest was started again");
    let ticks = console_log(&client, "web").await.matches("tick ").count();
    await_console(&client, "web", "tick ", ticks + 2).await;
    let output = console_log(&client, "web").await;
    assert_eq!(output.matches("GUEST-UP").count(), 1, "{output}");

    // A paused guest prints nothing.
    act!(&client, pause_vm, action(&client, "web").await);
    let before = console_log(&client, "web").await;
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!(console_log(&client, "web").await, before, "a paused guest kept running");
    act!(&client, resume_vm, action(&client, "web").await);
    await_console(&client, "web", "tick ", before.matches("tick ").count() + 1).await;

    // A reset keeps the QEMU process. A reboot shuts the guest down and starts a new one.
    let reboot = async |force| v1::RebootVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        vm: "web".to_owned(),
        force,
        ..Default::default()
    };
    act!(&client, reboot_vm, reboot(true).await);
    await_console(&client, "web", "GUEST-UP", 2).await;
    assert_eq!(cluster.guest_pids(vm_node), pid);
    act!(&client, reboot_vm, reboot(false).await);
    await_phase(&client, "web", "running").await;
    assert_ne!(cluster.guest_pids(vm_node), pid, "it was not shut down");
    await_console(&client, "web", "GUEST-UP", 3).await;
    let stop = async |force| v1::StopVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        project: String::new(),
        vm: "web".to_owned(),
        force,
    };
    let stopped = act!(&client, stop_vm, stop(false).await);
    assert_eq!(stopped.message, "clean shutdown");
    assert!(cluster.guest_pids(vm_node).is_empty());
    act!(&client, start_vm, action(&client, "web").await);
    await_console(&client, "web", "GUEST-UP", 4).await;

    // Killing QEMU counts as a crash, after which the run policy restarts the guest.
    let pid = cluster.guest_pids(vm_node)[0];
    let pid = rustix::process::Pid::from_raw(pid).unwrap();
    rustix::process::kill_process(pid, rustix::process::Signal::KILL).unwrap();
    let crashed = Instant::now();
    await_console(&client, "web", "GUEST-UP", 5).await;
    println!("QEMU killed -> guest up again {:.1?}", crashed.elapsed());
    assert_eq!(get(&client, "web").await.unwrap().restarts, 1);

    // A guest that panics is restarted, unless its policy is `manual`. One that powers itself off stays off.
    let panic = |policy: &str| v1::VmSpec {
        run_policy: policy.to_owned(),
        ..spec_of("g.crash=2 g.noshell=1")
    };
    create(&client, "panics", panic("on_failure")).await.unwrap();
    create(&client, "panics-once", panic("manual")).await.unwrap();
    create(&client, "leaves", spec_of("g.exit=1 g.noshell=1")).await.unwrap();
    await_console(&client, "panics", "GUEST-UP", 2).await;
    await_phase(&client, "panics-once", "stopped").await;
    await_phase(&client, "leaves", "stopped").await;
    assert_eq!(console_log(&client, "panics-once").await.matches("GUEST-UP").count(), 1);

    // A failed start reports libvirt's error, and does not count as a guest that has ended.
    let change_links = |change: &[&str]| {
        for node in 0..3 {
            assert!(
                cluster
                    .host_command(node, "ip")
                    .arg("link")
                    .args(change)
                    .status()
                    .unwrap()
                    .success()
            );
        }
    };
    change_links(&["add", "nowhere", "up", "type", "bridge"]);
    let run = |line: &str| cluster.novacron(0, &line.split(' ').collect::<Vec<_>>()).unwrap();
    let nics = vec![v1::Nic { network: "bridge:nowhere".to_owned(), ..Default::default() }];
    let unplugged = v1::VmSpec { nics, run_policy: "manual".to_owned(), ..spec_of("") };
    // It is placed once a host has reported the bridge, and then stays there with its disks.
    create(&client, "unplugged", unplugged).await.unwrap();
    await_phase(&client, "unplugged", "running").await;
    run("vm stop unplugged --force");
    change_links(&["delete", "nowhere"]);
    run("vm start unplugged --async");
    await_message(&client, "unplugged", "nowhere").await;

    // Deleting leaves no process, definition or file.
    for name in ["web", "panics", "panics-once", "leaves", "unplugged"] {
        let delete = v1::DeleteVmRequest {
            mutation: client.new_mutation().await.unwrap(),
            vm: name.to_owned(),
            now: true,
            ..Default::default()
        };
        act!(&client, delete_vm, delete);
    }
    for node in 0..3 {
        assert!(cluster.guest_pids(node).is_empty(), "node {node} still runs a guest");
        assert_eq!(cluster.instance_count(node), 0, "node {node} still has an instance's files");
    }
}

/// A guest that boots from its disk, with a cloud-init seed, a second disk and two networks. Also a foreign domain, and
/// input at the console.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_has_disks_networks_and_a_seed() {
    if !can_run("a guest with disks and networks") {
        return;
    }
    let disk = &guest().disk;
    let cluster = cluster_of(1, Hosts::Real).await;
    let client = cluster.client().unwrap();
    let run = |arguments: &[&str]| cluster.novacron(0, arguments).unwrap();
    run(&["image", "create", "disk", "--raw", disk.to_str().unwrap()]);
    let bridge = ["link", "add", "lan0", "up", "type", "bridge"];
    assert!(cluster.host_command(0, "ip").args(bridge).status().unwrap().success());

    // A foreign domain.
    let foreign = std::env::temp_dir().join(format!("theirs-{}.xml", std::process::id()));
    let xml = "<domain type='qemu'><name>theirs</name><memory unit='MiB'>16</memory>\
               <os><type>hvm</type></os></domain>";
    std::fs::write(&foreign, xml).unwrap();
    let virsh = |arguments: &[&str]| cluster.virsh(0, arguments).unwrap();
    virsh(&["define", foreign.to_str().unwrap()]);
    virsh(&["start", "theirs"]);
    std::fs::remove_file(&foreign).unwrap();

    let nic = |network: &str| v1::Nic { network: network.to_owned(), ..Default::default() };
    let full_spec = v1::VmSpec {
        nics: vec![nic("nat"), nic("bridge:lan0")],
        disks: vec![v1::Disk { size_mib: 64 }],
        root_disk_mib: 100,
        user_data: "#cloud-config\nhostname: web\n".to_owned(),
        memory_mib: 128,
        ..spec("disk")
    };
    let begun = Instant::now();
    create(&client, "web", full_spec).await.unwrap();
    await_console(&client, "web", "GUEST-UP", 1).await;
    println!("create -> guest up from its disk {:.1?}", begun.elapsed());
    await_console(&client, "web", "guest-ip 192.168.222.", 1).await;
    let output = console_log(&client, "web").await;
    // The host's DHCP server knows the guest's address.
    eventually(async || {
        let addresses = get(&client, "web").await.unwrap().addresses;
        if addresses.first().is_some_and(|it| output.contains(&format!("guest-ip {it}"))) {
            return Ok(());
        }
        Err(format!("{addresses:?}: {output}"))
    })
    .await;
    let id = virsh(&["list", "--uuid"]);
    let id = id.lines().find(|id| output.contains(&format!("instance-id: {id}")));
    assert!(id.is_some(), "no seed of this instance: {output}");
    // The guest prints the seed's files, its three disks (root, second disk, seed) and its NICs.
    assert!(output.contains("meta-data network-config user-data"), "{output}");
    assert!(output.contains("blk=vda,vdb,vdc, net=eth0,eth1,lo,"), "{output}");
    // Exactly one NIC is attached to the bridge.
    let members =
        cluster.host_command(0, "ip").args(["-o", "link", "show", "master", "lan0"]).output();
    assert_eq!(members.unwrap().stdout.iter().filter(|byte| **byte == b'\n').count(), 1);
    // The overlay has the requested size, not that of the image.
    let size = virsh(&["domblkinfo", id.unwrap(), "vda"]);
    assert!(size.contains(&(100 << 20).to_string()), "{size}");

    let usage: serde_json::Value =
        serde_json::from_str(&run(&["vm", "usage", "web", "-o", "json"])).unwrap();
    for count in ["cpuNs", "memoryMib", "diskReadBytes", "networkReceivedBytes"] {
        let count_of = |text: &str| text.parse::<u64>().unwrap();
        assert!(usage[count].as_str().map(count_of) > Some(0), "{count}: {usage}");
    }
    assert_eq!(run(&["host", "foreign", "h1", "-o", "name"]).trim(), "theirs");

    // Console input reaches the guest, and its output comes back.
    eventually(async || {
        // The shell computes 42, so the echo of the input alone does not match.
        let typed = type_at_console(&cluster, "web", "echo typed-$((40 + 2))\n");
        if typed.contains("typed-42") {
            return Ok(());
        }
        Err(typed.to_string())
    })
    .await;

    run(&["vm", "delete", "web"]);
    assert_eq!(virsh(&["list", "--name"]).trim(), "theirs", "the foreign VM was changed");

    // Dropping a lab stops all its processes, including a running guest.
    let root = cluster.access_file().parent().unwrap().to_owned();
    assert!(processes_of(&root) > 0);
    drop(cluster);
    let wait = Wait::start();
    while processes_of(&root) > 0 {
        wait.pause(format!("processes of {} are left", root.display())).await;
    }
    assert!(!root.exists());
}

/// Counts the processes with a path of the lab in their arguments.
fn processes_of(lab: &Path) -> usize {
    let name = lab.to_str().unwrap();
    let processes = std::fs::read_dir("/proc").unwrap().flatten();
    let lines = processes.filter_map(|process| std::fs::read(process.path().join("cmdline")).ok());
    lines.filter(|line| String::from_utf8_lossy(line).contains(name)).count()
}

/// Returns the output of `vm console` for this input.
pub fn type_at_console(cluster: &Cluster, vm: &str, keys: &str) -> String {
    let mut child = Command::new(programs().join("novacron"))
        .args(["vm", "console", vm])
        .env("NOVACRON_ACCESS", cluster.access_file())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(keys.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success());
    String::from_utf8_lossy(&output.stdout).into_owned()
}
