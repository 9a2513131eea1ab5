//! Migrations between simulated hosts: targets, queueing, cancellation and drains.
//!
//! A cordoned host takes no new VMs, a drain also moves its VMs away, and a restore brings them back. `Lab::start(3, 3,
//! 0)` is an in-process cluster of three nodes, each with one host of 1 TiB. `spec()` is a VM with 1 vCPU, 64 MiB and
//! the image `tiny`.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use client::{Client, Error, v1};
use domain::{limit, operation::Kind};
use drivers::{
    ErrorKind,
    simulator::{Call, Options, Simulator},
};
use eventually::{Wait, eventually};
use v1::{
    hosts_client::HostsClient, operations_client::OperationsClient,
    settings_client::SettingsClient, vms_client::VmsClient,
};

use crate::{
    compute::kinds::request_vm_action,
    harness::{Lab, create_vm, get_vm, spec, wait_done},
    shell::Shell,
};

/// Requests a migration. If `host` is empty, the cluster chooses. `priority` is 0 to 100; higher runs first.
pub async fn migrate(
    client: &Client,
    vm: &str,
    host: &str,
    priority: u32,
) -> Result<v1::Outcome, Error> {
    let request = v1::MigrateVmRequest {
        mutation: client.new_mutation().await?,
        vm: vm.to_owned(),
        host: host.to_owned(),
        priority,
        ..Default::default()
    };
    let call = client
        .call(request, async |channel, request| VmsClient::new(channel).migrate_vm(request).await);
    let outcome = call.await?;
    client.record_revision(outcome.revision);
    Ok(outcome)
}

/// Changes a cluster setting.
pub async fn set(client: &Client, setting: &str, value: u64) {
    let request = v1::SetSettingRequest {
        mutation: client.new_mutation().await.unwrap(),
        setting: setting.to_owned(),
        value: Some(value),
    };
    let set = client.call(request, async |channel, request| {
        SettingsClient::new(channel).set_setting(request).await
    });
    client.record_revision(set.await.unwrap().revision);
}

pub async fn cancel(client: &Client, operation: &str) -> Result<v1::Outcome, Error> {
    let request = v1::CancelOperationRequest {
        mutation: client.new_mutation().await?,
        operation: operation.to_owned(),
    };
    client
        .call(request, async |channel, request| {
            OperationsClient::new(channel).cancel_operation(request).await
        })
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn migrations_run_queue_and_can_be_cancelled() {
    let lab = Lab::start(3, 3, 0).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    for n in 0..4 {
        let outcome = create_vm(&client, &format!("vm{n}"), spec()).await.unwrap();
        wait_done(&client, &outcome).await;
    }

    // Migrates to a named host, then to any other.
    let from = get_vm(&client, "vm0").await.unwrap();
    let to = ["host-0001", "host-0002"].into_iter().find(|host| *host != from.host).unwrap();
    let outcome = migrate(&client, "vm0", to, 0).await.unwrap();
    let ended = wait_done(&client, &outcome).await;
    assert_eq!((ended.status.as_str(), ended.message.as_str()), ("done", ""));
    let steps: Vec<&str> = ended.steps.iter().map(|step| step.name.as_str()).collect();
    assert_eq!(steps, ["reserve", "prepare", "copy", "validate", "retire"]);
    let moved = get_vm(&client, "vm0").await.unwrap();
    assert_eq!((moved.host.as_str(), moved.phase.as_str()), (to, "running"));
    assert_ne!(moved.instance, from.instance);
    let outcome = migrate(&client, "vm0", "", 0).await.unwrap();
    assert_eq!(wait_done(&client, &outcome).await.status, "done");
    assert_ne!(get_vm(&client, "vm0").await.unwrap().host, to);

    // Invalid requests.
    let current_host = get_vm(&client, "vm0").await.unwrap().host;
    let refused = migrate(&client, "vm0", &current_host, 0).await.unwrap_err();
    assert_eq!(refused.reason(), "HOST_UNFIT", "{refused}");
    let other = ["host-0001", "host-0002"].into_iter().find(|host| *host != current_host).unwrap();
    schedule_host(&client, other, "cordon").await;
    let refused = migrate(&client, "vm0", other, 0).await.unwrap_err();
    let expected = format!("host {other} cannot run VM vm0: cordoned");
    assert_eq!((refused.reason(), refused.to_string()), ("HOST_UNFIT".to_owned(), expected));
    schedule_host(&client, other, "uncordon").await;
    let refused = migrate(&client, "vm0", "nowhere", 0).await.unwrap_err();
    assert_eq!(refused.reason(), "NOT_FOUND", "{refused}");
    let refused = migrate(&client, "vm0", "", 101).await.unwrap_err();
    assert_eq!(refused.violations()[0].0, "priority", "{refused}");

    // Without workers, migrations queue. They run by priority, then by age.
    set(&client, "migrations-workers", 0).await;
    let mut waiting = Vec::new();
    for (vm, priority) in [("vm0", 0), ("vm1", 5), ("vm2", 9), ("vm3", 5)] {
        waiting.push(migrate(&client, vm, "", priority).await.unwrap());
    }
    let refused = migrate(&client, "vm0", "", 0).await.unwrap_err();
    assert_eq!(refused.reason(), "VM_BUSY", "{refused}");
    set(&client, "migrations-queued-max", 4).await;
    let outcome = create_vm(&client, "vm4", spec()).await.unwrap();
    wait_done(&client, &outcome).await;
    let refused = migrate(&client, "vm4", "", 0).await.unwrap_err();
    assert_eq!(refused.reason(), "QUEUE_FULL", "{refused}");
    cancel(&client, &waiting[0].operation).await.unwrap();
    set(&client, "migrations-workers", 1).await;
    let mut ended = Vec::new();
    for outcome in &waiting {
        ended.push(wait_done(&client, outcome).await);
    }
    assert_eq!((ended[0].status.as_str(), ended[0].message.as_str()), ("rolled_back", "cancelled"));
    let mut order: Vec<&v1::Operation> = ended[1..].iter().collect();
    // Step 1, `prepare`, begins when the migration has a worker.
    order.sort_by_key(|operation| operation.steps[1].begun_at.clone());
    let order: Vec<&str> = order.iter().map(|operation| operation.vm.as_str()).collect();
    assert_eq!(order, ["vm2", "vm1", "vm3"]);

    // If no host fits, the operation says why and can be cancelled.
    // A host fits only one such VM, so three of them leave no target.
    let big = v1::VmSpec { memory_mib: 700_000, ..spec() };
    let outcome = create_vm(&client, "big", big.clone()).await.unwrap();
    wait_done(&client, &outcome).await;
    for n in 0..2 {
        let outcome = create_vm(&client, &format!("big{n}"), big.clone()).await.unwrap();
        wait_done(&client, &outcome).await;
    }
    let outcome = migrate(&client, "big", "", 0).await.unwrap();
    eventually(async || {
        let request =
            v1::GetOperationRequest { operation: outcome.operation.clone(), ..Default::default() };
        let seen = client.call(request, async |channel, request| {
            OperationsClient::new(channel).get_operation(request).await
        });
        let seen = seen.await.unwrap();
        if seen.message.contains("without enough memory") {
            return Ok(());
        }
        Err(format!("{seen:?}"))
    })
    .await;
    cancel(&client, &outcome.operation).await.unwrap();
    assert_eq!(wait_done(&client, &outcome).await.status, "rolled_back");
    assert_eq!(get_vm(&client, "big").await.unwrap().phase, "running");
    lab.cluster.stop().await;
}

/// Cordons, drains, restores or uncordons a host.
pub async fn schedule_host(client: &Client, host: &str, verb: &str) -> v1::Outcome {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::ScheduleHostRequest { mutation, host: host.to_owned() };
    let call = client.call(request, async |channel, request| {
        let mut hosts = HostsClient::new(channel);
        match verb {
            "cordon" => hosts.cordon_host(request).await,
            "drain" => hosts.drain_host(request).await,
            "restore" => hosts.restore_host(request).await,
            _ => hosts.uncordon_host(request).await,
        }
    });
    let outcome = call.await.unwrap();
    client.record_revision(outcome.revision);
    outcome
}

pub async fn host(client: &Client, name: &str) -> v1::Host {
    let request = v1::GetHostRequest { host: name.to_owned(), ..Default::default() };
    let seen = client
        .call(request, async |channel, request| HostsClient::new(channel).get_host(request).await);
    seen.await.unwrap()
}

/// Each VM on the host, and what a drain would do with it, such as `leaves` or `stays`.
async fn drain_preview(client: &Client, name: &str) -> Vec<(String, String)> {
    let request = v1::PreviewDrainRequest { host: name.to_owned() };
    let seen = client.call(request, async |channel, request| {
        HostsClient::new(channel).preview_drain(request).await
    });
    seen.await.unwrap().vms.into_iter().map(|row| (row.vm, row.fate)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn drain_moves_every_vm_that_can_migrate() {
    let lab = Lab::start(3, 3, 0).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    for n in 0..12 {
        let outcome = create_vm(&client, &format!("vm{n}"), spec()).await.unwrap();
        wait_done(&client, &outcome).await;
    }
    let name = "host-0001";
    let before = host(&client, name).await.vms;
    assert!(before >= 3, "only {before} VMs were placed on the host");
    let mut original_vms = Vec::new();
    for n in 0..12 {
        let vm = get_vm(&client, &format!("vm{n}")).await.unwrap();
        original_vms.extend((vm.host == name).then_some(vm.name));
    }
    let pinned = v1::VmSpec { host: name.to_owned(), ..spec() };
    let outcome = create_vm(&client, "pinned", pinned).await.unwrap();
    wait_done(&client, &outcome).await;
    let previewed = drain_preview(&client, name).await;
    let leaving_count = previewed.iter().filter(|(_, fate)| fate == "leaves").count();
    assert_eq!(leaving_count, usize::try_from(before).unwrap(), "{previewed:?}");

    let drain = schedule_host(&client, name, "drain").await;
    let started = std::time::Instant::now();
    let wait = Wait::start();
    while drain_preview(&client, name).await != [("pinned".to_owned(), "stays".to_owned())] {
        wait.pause(format!("{:?}", drain_preview(&client, name).await)).await;
    }
    assert_eq!(host(&client, name).await.schedule, "draining");
    println!("{before} guests left in {:.1?}", started.elapsed());
    for n in 0..12 {
        let vm = eventually(async || {
            let vm = get_vm(&client, &format!("vm{n}")).await.unwrap();
            if vm.phase == "running" {
                return Ok(vm);
            }
            Err(format!("{vm:?}"))
        })
        .await;
        assert_ne!(vm.host, name);
    }

    // A pinned VM cannot migrate, so the drain ends only when it is deleted.
    let refused = migrate(&client, "pinned", "", 0).await.unwrap_err();
    assert_eq!(refused.reason(), "VM_STATE", "{refused}");
    let delete = v1::DeleteVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        vm: "pinned".to_owned(),
        ..Default::default()
    };
    let deleted = client
        .call(delete, async |channel, request| VmsClient::new(channel).delete_vm(request).await);
    wait_done(&client, &deleted.await.unwrap()).await;
    assert_eq!(host(&client, name).await.schedule, "drained");
    assert_eq!(wait_done(&client, &drain).await.status, "done");
    let outcome = create_vm(&client, "late", spec()).await.unwrap();
    wait_done(&client, &outcome).await;
    assert_ne!(get_vm(&client, "late").await.unwrap().host, name);

    // Restoring the host brings back the VMs that the drain moved away, except one that was migrated manually since.
    let moved = original_vms.pop().unwrap();
    let outcome = migrate(&client, &moved, "", 0).await.unwrap();
    assert_eq!(wait_done(&client, &outcome).await.status, "done");
    let restored = std::time::Instant::now();
    let restore = schedule_host(&client, name, "restore").await;
    let ended = wait_done(&client, &restore).await;
    assert_eq!((ended.kind.as_str(), ended.status.as_str()), ("restore", "done"), "{ended:?}");
    for n in 0..12 {
        let vm = get_vm(&client, &format!("vm{n}")).await.unwrap();
        assert_eq!(vm.host == name, original_vms.contains(&vm.name), "{vm:?}");
    }
    let again = schedule_host(&client, name, "restore").await;
    assert_eq!(wait_done(&client, &again).await.message, "no VM is to come back to it");

    // A VM that has just returned leaves again at once, even if stopped. Only a failed evacuation causes a delay.
    let stopped = request_vm_action(&client, Kind::Stop, &original_vms[0], "").await.unwrap();
    assert_eq!(wait_done(&client, &stopped).await.status, "done");
    let retry_delay = Duration::from_millis(limit::EVACUATION_RETRY_MS);
    let drain = schedule_host(&client, name, "drain").await;
    // If the delay applied after a return, the drain would miss this timeout.
    let timeout = retry_delay.saturating_sub(restored.elapsed()).max(retry_delay / 2);
    let drained = client.wait(&drain.operation, timeout, |_| ()).await.unwrap();
    assert_eq!(drained.status, "done");
    let left = get_vm(&client, &original_vms[0]).await.unwrap();
    assert_eq!(left.phase, "stopped");
    assert_ne!(left.host, name);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn migration_back_waits_until_the_old_copy_of_a_volume_is_removed() {
    let drivers: Arc<Mutex<Vec<Arc<Simulator>>>> = Arc::default();
    let captured = drivers.clone();
    let hook = move |host: &mut actors::LocalHost| {
        let driver = Arc::new(Simulator::new(Options::default(), host.boot));
        (0..1_000).for_each(|_| driver.faults().plan(Call::RemoveVolume, ErrorKind::Transient));
        host.driver = driver.clone();
        host.guard = Some(driver.clone());
        captured.lock().unwrap().push(driver);
    };
    let lab = Lab::start_with_hook(1, 2, Arc::new(hook)).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    let shell = Shell::new(&lab);

    shell.ok("vm create web --image tiny --memory 64M");
    shell.ok("vm update web --add-disk 16M");
    let home = get_vm(&client, "web").await.unwrap().host;
    shell.ok("vm migrate web");

    let back = migrate(&client, "web", &home, 0).await.unwrap();
    eventually(async || {
        let shown = shell.ok(&format!("operation get {}", back.operation)).out;
        if shown.contains("waiting until an old copy") { Ok(()) } else { Err(shown) }
    })
    .await;

    for driver in drivers.lock().unwrap().iter() {
        std::mem::take(&mut *driver.faults());
    }
    assert_eq!(wait_done(&client, &back).await.status, "done");
    assert_eq!(get_vm(&client, "web").await.unwrap().host, home);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn migration_to_a_host_with_a_late_lease_is_accepted() {
    let mut lab = Lab::start(3, 3, 0).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    let shell = Shell::new(&lab);

    schedule_host(&client, "host-0003", "cordon").await;
    shell.ok("vm create web --image tiny --memory 64M");
    schedule_host(&client, "host-0003", "uncordon").await;

    // The planner calls a host unreachable as soon as its lease is late, well before the host is lost.
    lab.cluster.stop_node(2).await;
    eventually(async || {
        let shown = shell.ok("vm why web").out;
        if shown.contains("unreachable") { Ok(()) } else { Err(shown) }
    })
    .await;
    let outcome = migrate(&client, "web", "host-0003", 0).await.unwrap();

    lab.cluster.start_node(2).await.unwrap();
    assert_eq!(wait_done(&client, &outcome).await.status, "done");
    assert_eq!(get_vm(&client, "web").await.unwrap().host, "host-0003");
    lab.cluster.stop().await;
}
