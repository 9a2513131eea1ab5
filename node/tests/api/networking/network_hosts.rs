//! Hosts and their `novacron-net`: the order of plans and actions, and a process that is down or missing.

use std::{
    io,
    net::IpAddr,
    sync::{Arc, Condvar, Mutex, MutexGuard, atomic::Ordering},
    time::Duration,
};

use actors::{LocalHost, LocalNetwork, NetworkHandle, NetworkProcess};
use client::{Client, v1};
use domain::{
    id::VmId,
    instance::ObservedState,
    network::{HostNetwork, LinkReport, Prefix, SHARED, Via},
    vm::Mac,
};
use eventually::until;
use net_protocol::{Error, Link, Status};
use serde_json::json;

use crate::{
    call::ok,
    compute::{
        failover::{await_host, await_vm},
        migration::{migrate, schedule_host},
    },
    harness::{Lab, create_vm, get_vm, spec, wait_done},
    scripted::{Fault, Script},
};

type Condition = Box<dyn Fn(&HostNetwork) -> bool + Send>;

/// Stands in for one host's `novacron-net`.
struct Process {
    link: LinkReport,
    inner: Mutex<Inner>,
    released: Condvar,
}

#[derive(Default)]
struct Inner {
    is_down: bool,
    plan: Option<HostNetwork>,
    status: Status,
    /// `apply` blocks for the plans that meet this condition.
    holds: Option<Condition>,
    is_holding: bool,
}

impl Process {
    fn new(number: u16) -> Arc<Process> {
        let link = novacron::hosts::simulated_link(number);
        Arc::new(Process { link, inner: Mutex::default(), released: Condvar::new() })
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap()
    }

    fn connect(&self) -> Result<MutexGuard<'_, Inner>, Error> {
        let inner = self.lock();
        match inner.is_down {
            true => Err(Error::Unreachable("net.sock".into(), io::ErrorKind::NotFound.into())),
            false => Ok(inner),
        }
    }

    fn hold(&self, condition: impl Fn(&HostNetwork) -> bool + Send + 'static) {
        self.lock().holds = Some(Box::new(condition));
    }

    async fn await_holding(&self) {
        until("a plan is held", async || self.lock().is_holding).await;
    }

    fn release(&self) {
        self.lock().holds = None;
        self.released.notify_all();
    }

    async fn await_route(&self, address: &str, is_wanted: impl Fn(Via) -> bool) {
        let has_route = async || {
            self.lock().plan.as_ref().and_then(|plan| route(plan, address)).is_some_and(&is_wanted)
        };
        until(address, has_route).await;
    }
}

impl NetworkProcess for Process {
    fn link(&self, _: IpAddr) -> Result<Link, Error> {
        let LinkReport { key, mtu, addresses, prefixes, ports, .. } = self.link.clone();
        self.connect().map(|_| Link {
            key,
            port: 4_790,
            mtu,
            addresses,
            prefixes,
            ports,
            dials: false,
        })
    }

    fn dial(&self, _: &net_protocol::tunnel::Dialling) -> Result<(), Error> {
        unreachable!("it has not offered to dial")
    }

    fn connect(&self, _: VmId, _: Mac, _: u16) -> Result<std::net::TcpStream, Error> {
        Err(Error::NotPlanned)
    }

    fn connect_agent(&self, _: Mac) -> Result<std::net::TcpStream, Error> {
        Err(Error::NotPlanned)
    }

    fn apply(&self, plan: &HostNetwork) -> Result<Vec<String>, Error> {
        let is_held = |inner: &mut Inner| {
            inner.is_holding = inner.holds.as_ref().is_some_and(|holds| holds(plan));
            inner.is_holding
        };
        // The timeout lets a failed test end.
        let timeout = std::time::Duration::from_secs(100);
        let waited = self.released.wait_timeout_while(self.connect()?, timeout, is_held);
        waited.unwrap().0.plan = Some(plan.clone());
        Ok(Vec::new())
    }

    fn status(&self) -> Result<Status, Error> {
        self.connect()
            .map(|inner| Status { has_plan: inner.plan.is_some(), ..inner.status.clone() })
    }

    fn clear(&self) -> Result<(), Error> {
        self.connect().map(|mut inner| inner.plan = None)
    }
}

fn route(plan: &HostNetwork, address: &str) -> Option<Via> {
    plan.namespaces[&SHARED].routes.get(&address.parse::<Prefix>().unwrap()).copied()
}

fn is_local(via: Via) -> bool {
    matches!(via, Via::Nic(_))
}

/// Starts one node with two hosts, each with its process.
async fn start() -> (Lab, [Arc<Process>; 2]) {
    let processes = [1, 2].map(Process::new);
    let shared = processes.clone();
    let hook = move |host: &mut LocalHost| {
        let process = shared[usize::from(host.name.as_str() == "host-0002")].clone();
        host.network = Some(LocalNetwork::Process(NetworkHandle::new(process)));
    };
    let lab = Lab::launch(1, 2, |options| {
        options.has_networks = true;
        options.host_hook = Some(Arc::new(hook));
    });
    let lab = lab.await;
    lab.create_image("tiny").await;
    (lab, processes)
}

fn routed() -> v1::VmSpec {
    v1::VmSpec { nics: vec![v1::Nic { network: "nat".to_owned(), ..Default::default() }], ..spec() }
}

fn on(host: &str, spec: v1::VmSpec) -> v1::VmSpec {
    v1::VmSpec { host: host.to_owned(), ..spec }
}

async fn run(client: &Client, name: &str, spec: v1::VmSpec) -> v1::Vm {
    let outcome = create_vm(client, name, spec).await.unwrap();
    assert_eq!(wait_done(client, &outcome).await.status, "done");
    get_vm(client, name).await.unwrap()
}

async fn stop(client: &Client, name: &str) {
    ok(client, "StopVm", json!({ "vm": name })).await;
    await_vm(client, name, |vm| vm.phase == "stopped" && vm.operation.is_empty()).await;
}

/// Checks the state in which a VM waits on the host with this index. A VM without NICs runs there meanwhile, so the
/// host has had its turn.
async fn check_waits(lab: &Lab, host: usize, name: &str, expected: ObservedState) {
    let (client, host) = (lab.client(), lab.cluster.hosts()[host].clone());
    let other = format!("beside-{name}-{expected:?}").to_lowercase().replace(['(', ')'], "");
    run(&client, &other, on(host.name.as_str(), spec())).await;
    let vm = get_vm(&client, name).await.unwrap().id.parse().unwrap();
    assert_eq!(host.driver.observe(vm).await.unwrap().observed, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn plan_is_applied_before_the_action() {
    let (lab, [first, second]) = start().await;
    let client = lab.client();
    schedule_host(&client, "host-0002", "cordon").await;

    first.hold(|plan| !plan.namespaces[&SHARED].nics.is_empty());
    create_vm(&client, "web", routed()).await.unwrap();
    first.await_holding().await;
    check_waits(&lab, 0, "web", ObservedState::Absent).await;
    first.release();
    let web = await_vm(&client, "web", |vm| vm.phase == "running").await;
    let address = web.nic_addresses[0].ipv4.clone();
    second.await_route(&address, |via| !is_local(via)).await;

    // Stopping does not wait for a new firewall. Starting does.
    first.hold(|_| true);
    ok(&client, "CreateFirewall", json!({ "name": "ssh", "spec": { "ports": ["22"] } })).await;
    first.await_holding().await;
    stop(&client, "web").await;
    ok(&client, "StartVm", json!({ "vm": "web" })).await;
    let stopped = ObservedState::Stopped(domain::instance::EndReason::Shutdown);
    check_waits(&lab, 0, "web", stopped).await;
    first.release();
    await_vm(&client, "web", |vm| vm.phase == "running" && vm.operation.is_empty()).await;

    // The target resumes the guest only once its route leads to the NIC.
    schedule_host(&client, "host-0002", "uncordon").await;
    let arrived = address.clone();
    second.hold(move |plan| route(plan, &arrived).is_some_and(is_local));
    let migration = migrate(&client, "web", "host-0002", 0).await.unwrap();
    second.await_holding().await;
    check_waits(&lab, 1, "web", ObservedState::Arrived).await;
    second.release();
    assert_eq!(wait_done(&client, &migration).await.status, "done");
    first.await_route(&address, |via| !is_local(via)).await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_waits_while_the_process_is_down() {
    let (lab, [first, _]) = start().await;
    let client = lab.client();
    let web = run(&client, "web", on("host-0001", routed())).await;
    first.lock().is_down = true;
    let host = await_host(&client, "host-0001", |host| !host.network_problem.is_empty()).await;
    assert!(host.network_problem.starts_with("novacron-net does not respond"), "{host:?}");

    stop(&client, "web").await;
    let start = ok(&client, "StartVm", json!({ "vm": "web" })).await;
    await_vm(&client, "web", |vm| vm.message.contains("novacron-net is down on the VM's host"))
        .await;
    create_vm(&client, "pinned", on("host-0001", routed())).await.unwrap();
    await_vm(&client, "pinned", |vm| vm.message.contains("with novacron-net down")).await;
    assert_eq!(run(&client, "free", routed()).await.host, "host-0002");
    run(&client, "plain", on("host-0001", spec())).await;

    first.lock().is_down = false;
    let operation = start["operation"].as_str().unwrap().to_owned();
    let start = v1::Outcome { operation, ..Default::default() };
    assert_eq!(wait_done(&client, &start).await.status, "done");
    for name in ["web", "pinned"] {
        await_vm(&client, name, |vm| vm.phase == "running" && vm.message.is_empty()).await;
    }
    await_host(&client, "host-0001", |host| host.network_problem.is_empty()).await;

    // A process that has lost its plan gets it again, although nothing has changed.
    first.lock().plan = None;
    first.await_route(&web.nic_addresses[0].ipv4, is_local).await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn claims_and_problems_of_the_process_reach_the_cluster() {
    const FLOATING: &str = "10.77.0.200";
    let (lab, [first, second]) = start().await;
    let client = lab.client();
    let network = json!({ "name": "lab", "prefix": "10.77.0.0/24" });
    ok(&client, "CreateNetwork", network).await;
    let allowed = vec![FLOATING.to_owned()];
    let nic = v1::Nic { network: "lab".to_owned(), allowed, ..Default::default() };
    let spec = v1::VmSpec { nics: vec![nic], ..spec() };
    run(&client, "primary", on("host-0001", spec.clone())).await;
    let standby = run(&client, "standby", on("host-0002", spec)).await;
    first.await_route(FLOATING, is_local).await;

    let claims = [(standby.macs[0].parse().unwrap(), FLOATING.parse().unwrap())].into();
    let problems = vec!["nft is missing".to_owned()];
    second.lock().status = Status { claims, problems, ..Status::default() };
    second.await_route(FLOATING, is_local).await;
    first.await_route(FLOATING, |via| !is_local(via)).await;
    await_host(&client, "host-0002", |host| host.network_problem == "nft is missing").await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn address_follows_the_vm_among_the_hosts_with_networks() {
    // A scripted driver lacks the capability.
    let hook = |host: &mut LocalHost| {
        if host.name.as_str() == "host-0003" {
            host.network = None;
            Script::new().wrap(host);
        }
    };
    let lab = Lab::launch(1, 3, |options| {
        options.has_networks = true;
        options.host_hook = Some(Arc::new(hook));
    });
    let lab = lab.await;
    lab.create_image("tiny").await;
    let client = lab.client();
    for host in ["host-0001", "host-0002"] {
        schedule_host(&client, host, "cordon").await;
    }
    let spec = v1::VmSpec { failover: "rebuild".to_owned(), ..routed() };
    create_vm(&client, "web", spec).await.unwrap();
    await_vm(&client, "web", |vm| vm.message.contains("has no networks across hosts")).await;
    schedule_host(&client, "host-0001", "uncordon").await;
    let web = await_vm(&client, "web", |vm| vm.phase == "running" && vm.operation.is_empty()).await;
    let check = async |host: usize| {
        let host = lab.cluster.hosts()[host].clone();
        let is_there = |vm: &v1::Vm| vm.phase == "running" && vm.host == host.name.as_str();
        assert_eq!(await_vm(&client, "web", is_there).await.nic_addresses, web.nic_addresses);
        let in_guest = host.driver.addresses(web.id.parse().unwrap()).await.unwrap();
        assert_eq!(in_guest, [web.nic_addresses[0].ipv4.parse::<IpAddr>().unwrap()]);
    };
    check(0).await;

    assert_eq!(migrate(&client, "web", "host-0003", 0).await.unwrap_err().reason(), "HOST_UNFIT");
    schedule_host(&client, "host-0002", "uncordon").await;
    let migration = migrate(&client, "web", "host-0002", 0).await.unwrap();
    assert_eq!(wait_done(&client, &migration).await.status, "done");
    check(1).await;

    await_host(&client, "host-0002", |host| host.fencing == "watchdog").await;
    lab.cluster.hosts()[1].suspended.store(true, Ordering::Relaxed);
    check(0).await;
    lab.cluster.stop().await;
}

/// A VM that is created before the host reports its capabilities stays on the host's NAT.
#[tokio::test(flavor = "multi_thread")]
async fn new_host_is_not_ready_while_its_driver_is_asked() {
    const TARGET: &str = "host-0001/cpus";
    let script = Script::new();
    script.hold();
    script.arm(TARGET, 0, Fault::Holds);
    let wrapper = script.clone();
    let mut launch = Box::pin(Lab::launch(1, 1, |options| {
        options.host_hook = Some(Arc::new(move |host: &mut LocalHost| wrapper.wrap(host)));
    }));
    let asked = async {
        until("the question", async || script.injected_call(TARGET).is_some()).await;
        tokio::time::sleep(Duration::from_millis(500)).await;
    };
    tokio::select! {
        biased;
        () = asked => script.release(),
        _ = &mut launch => panic!("the host is ready before its driver has answered"),
    }
    let lab = launch.await;
    await_host(&lab.client(), "host-0001", |host| !host.capabilities.contains(&"console".into()))
        .await;
    assert_eq!(script.calls(TARGET).len(), 1);
    lab.cluster.stop().await;
}
