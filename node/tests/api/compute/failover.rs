//! Lost hosts: failover of their VMs, and the messages that users see.
//!
//! A host is lost when its lease expires; its guard then kills its guests. A VM with the policy `rebuild` is recreated
//! on another host; with `stay`, the default, it waits. A host's `ended` says how its guests are known to have ended.
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. Node
//! index 2 drives `host-0003`.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use client::{Client, Error, v1};
use domain::id::HostId;
use eventually::eventually;
use newtype_uuid::GenericUuid;
use uuid::Uuid;
use v1::{
    clusters_client::ClustersClient, hosts_client::HostsClient,
    operations_client::OperationsClient, vms_client::VmsClient,
};

use crate::{
    compute::migration::{host, schedule_host},
    harness::{Lab, create_vm, get_vm, spec, wait_done},
    shell::Shell,
};

pub async fn await_host(
    client: &Client,
    name: &str,
    condition: impl Fn(&v1::Host) -> bool,
) -> v1::Host {
    eventually(async || {
        let host = host(client, name).await;
        if condition(&host) {
            return Ok(host);
        }
        Err(format!("{host:?}"))
    })
    .await
}

pub async fn await_vm(client: &Client, name: &str, condition: impl Fn(&v1::Vm) -> bool) -> v1::Vm {
    eventually(async || {
        let vm = get_vm(client, name).await.unwrap();
        if condition(&vm) {
            return Ok(vm);
        }
        Err(format!("{vm:?}"))
    })
    .await
}

async fn confirm_dead(client: &Client, name: &str) -> Result<v1::Outcome, Error> {
    let mutation = client.new_mutation().await?;
    let request = v1::ConfirmHostDeadRequest { mutation, host: name.to_owned() };
    let call = client.call(request, async |channel, request| {
        HostsClient::new(channel).confirm_host_dead(request).await
    });
    call.await
}

pub async fn failover_of(client: &Client, vm: &str) -> Option<v1::Operation> {
    let filter = format!("vm={vm} AND kind=failover");
    let page = Some(v1::Page { filter, ..Default::default() });
    let request = v1::ListOperationsRequest { page, ..Default::default() };
    let call = client.call(request, async |channel, request| {
        OperationsClient::new(channel).list_operations(request).await
    });
    call.await.unwrap().operations.pop()
}

#[tokio::test(flavor = "multi_thread")]
async fn vms_of_a_lost_host_follow_their_failover_policy() {
    let mut lab = Lab::start(3, 3, 0).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    let lost = "host-0003";
    await_host(&client, lost, |host| host.fencing == "watchdog").await;
    for name in ["host-0001", "host-0002"] {
        schedule_host(&client, name, "cordon").await;
    }
    // All VMs go to the only uncordoned host: `web` (rebuild), `db` and `doomed` (stay), and `off` (rebuild, but stopped).
    let rebuilt = v1::VmSpec { failover: "rebuild".to_owned(), ..spec() };
    for (name, spec) in [("web", &rebuilt), ("db", &spec()), ("off", &rebuilt), ("doomed", &spec())]
    {
        let outcome = create_vm(&client, name, spec.clone()).await.unwrap();
        assert_eq!(wait_done(&client, &outcome).await.status, "done");
        assert_eq!(get_vm(&client, name).await.unwrap().host, lost);
    }
    let request = v1::StopVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        vm: "off".to_owned(),
        force: true,
        ..Default::default()
    };
    let stopped = client
        .call(request, async |channel, request| VmsClient::new(channel).stop_vm(request).await);
    wait_done(&client, &stopped.await.unwrap()).await;
    // A host that is not lost cannot be confirmed dead.
    let refused = confirm_dead(&client, lost).await.unwrap_err();
    assert_eq!(refused.reason(), "HOST_UNFIT", "{refused}");

    // The host's node stops. All other hosts are cordoned, so its VMs stay.
    lab.cluster.stop_node(2).await;
    let host = await_host(&client, lost, |host| host.status == "lost").await;
    assert_eq!(host.ended, "guard");
    let web = await_vm(&client, "web", |vm| vm.message.contains("cordoned")).await;
    assert_eq!((&*web.phase, &*web.host), ("unknown", lost), "{web:?}");
    assert!(web.message.contains("its guard has ended the guest"), "{}", web.message);
    let db = get_vm(&client, "db").await.unwrap();
    assert!(db.message.contains("failover is stay"), "{}", db.message);
    assert!(db.message.contains("novacron host confirm-dead host-0003"), "{}", db.message);

    for name in ["host-0001", "host-0002"] {
        schedule_host(&client, name, "uncordon").await;
    }
    let web = await_vm(&client, "web", |vm| vm.phase == "running").await;
    assert_ne!(web.host, lost);
    let failover = failover_of(&client, "web").await.unwrap();
    assert_eq!(failover.status, "done");
    assert!(failover.message.contains("its disks are recreated"), "{}", failover.message);

    // The lost host still has the old instance of `web`, which counts only once.
    let cluster = client.call(v1::GetClusterRequest::default(), async |channel, request| {
        ClustersClient::new(channel).get_cluster(request).await
    });
    let capacity = cluster.await.unwrap().capacity.unwrap();
    assert_eq!(
        (capacity.allocated.unwrap().memory_mib, capacity.closed_hosts),
        (4 * u64::from(spec().memory_mib), 1)
    );

    // Neither the VM that stays nor the stopped one fails over.
    for (name, phase) in [("db", "unknown"), ("off", "unknown")] {
        let vm = get_vm(&client, name).await.unwrap();
        assert_eq!((&*vm.phase, &*vm.host), (phase, lost));
    }
    // An admin confirms that the host is off. A VM with the failover policy `stay` still waits for the host.
    Shell::new(&lab).ok("vm delete doomed --async");
    let losses = confirm_dead(&client, lost).await.unwrap().losses;
    assert!(losses.iter().any(|it| it.name == "doomed" && it.what == "undelete"), "{losses:?}");
    assert_eq!(await_host(&client, lost, |_| true).await.ended, "person");
    let db = get_vm(&client, "db").await.unwrap();
    assert!(db.message.contains("an operator has confirmed that it is off"), "{}", db.message);
    assert!(db.message.contains("novacron vm update db --failover rebuild"), "{}", db.message);

    Shell::new(&lab).check(&[(
        "vm delete db --dry-run",
        0,
        "cannot be undeleted, since its host host-0003 is off",
    )]);

    // The host reboots, and the VMs that waited continue on it.
    lab.cluster.start_node(2).await.unwrap();
    let host = await_host(&client, lost, |host| host.status == "ready").await;
    assert_eq!(host.ended, "");
    await_vm(&client, "db", |vm| vm.phase == "running" && vm.host == lost).await;
    await_vm(&client, "off", |vm| vm.phase == "stopped" && vm.host == lost).await;
    lab.cluster.stop().await;
}

/// A node backs off after its host is refused, because each refusal is a log entry and wakes all readers of the state.
#[tokio::test(flavor = "multi_thread")]
async fn refused_host_is_retried_with_a_backoff() {
    const WINDOW: Duration = Duration::from_secs(5);
    let changes_id = Arc::new(AtomicBool::new(false));
    let has_new_id = changes_id.clone();
    let mut lab = Lab::start_with_hook(
        1,
        1,
        Arc::new(move |host| {
            if has_new_id.load(Ordering::Relaxed) {
                // The same name with an id that the cluster does not know.
                host.id = HostId::from_untyped_uuid(Uuid::now_v7());
            }
        }),
    )
    .await;
    let current_revision = async |lab: &Lab| {
        let call = lab.client();
        let call = call.call(v1::GetClusterRequest::default(), async |channel, request| {
            ClustersClient::new(channel).get_cluster(request).await
        });
        call.await.unwrap().revision
    };
    let original_id = host(&lab.client(), "host-0001").await.id;
    lab.cluster.stop_node(0).await;
    changes_id.store(true, Ordering::Relaxed);
    lab.cluster.start_node(0).await.unwrap();
    let before = current_revision(&lab).await;
    tokio::time::sleep(WINDOW).await;
    let count = current_revision(&lab).await - before;
    // The leader writes one entry per second. Without the backoff there were a hundred per second.
    assert!(count < 25, "{count} entries in {WINDOW:?}");
    assert_eq!(
        host(&lab.client(), "host-0001").await.id,
        original_id,
        "the host's id was replaced"
    );
    // The cluster's status gives the reason.
    let client = lab.client();
    eventually(async || {
        let call = client.call(v1::GetClusterRequest::default(), async |channel, request| {
            ClustersClient::new(channel).get_cluster(request).await
        });
        let reason = call.await.unwrap().nodes.remove(0).hosts_not_taken_up.remove("host-0001");
        if let Some(reason) = reason {
            assert!(
                reason.contains("exists already") && reason.contains("node n1 drives"),
                "{reason}"
            );
            return Ok(());
        }
        Err("the status does not list the refused host")
    })
    .await;
    lab.cluster.stop().await;
}
