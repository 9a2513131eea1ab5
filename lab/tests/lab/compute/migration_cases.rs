//! The faults of a live migration, and the moments at which they are injected.
//!
//! A migration's steps are reserve, prepare, copy, validate and retire. The switch, which assigns the VM to the target
//! host, lies between copy and validate. `migration_faults` runs these cases.

use std::{fmt, time::Duration};

use client::{
    Client,
    v1::{self, operations_client::OperationsClient},
};
use novacron_lab::{
    Cluster,
    rpc::{Direction, FaultInjection, Message, MessageFault, Procedure},
};

/// A fault. Most variants name the process that is killed; a guest's is its QEMU. `Link` cuts the network between
/// source and target, and `Cancel` cancels the operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    SourceNode,
    TargetNode,
    Leader,
    SourceDriver,
    TargetDriver,
    SourceLibvirtd,
    TargetLibvirtd,
    SourceGuest,
    TargetGuest,
    Link,
    Cancel,
    /// A fault in a message between the hosts' libvirt daemons. The message determines the moment.
    Message(FaultInjection),
}

/// The faults that can be injected at any moment.
const FAULTS: [Fault; 11] = [
    Fault::SourceNode,
    Fault::TargetNode,
    Fault::Leader,
    Fault::SourceDriver,
    Fault::TargetDriver,
    Fault::SourceLibvirtd,
    Fault::TargetLibvirtd,
    Fault::SourceGuest,
    Fault::TargetGuest,
    Fault::Link,
    Fault::Cancel,
];

/// When a fault is injected.
#[derive(Clone, Copy, Debug)]
pub enum When {
    /// This many milliseconds after a step has begun.
    Step(&'static str, u64),
    /// Just before the VM is switched to the target host: the target has reported the guest's arrival, but the proxy
    /// delays that reply to the source.
    Switch,
    /// When the targeted message passes.
    Message,
}

/// The start of each step, the switch, and two later moments in the copy.
const MOMENTS: [When; 7] = [
    When::Step("prepare", 0),
    When::Step("copy", 0),
    When::Step("copy", 1_500),
    When::Step("copy", 3_600),
    When::Switch,
    When::Step("validate", 0),
    When::Step("retire", 0),
];

/// Shorter than the daemons' keepalive timeout.
const DELAY: MessageFault = MessageFault::Delay(Duration::from_secs(4));

/// One fault at one moment.
#[derive(Clone, Copy, Debug)]
pub struct Case {
    pub fault: Fault,
    pub when: When,
}

impl Case {
    pub fn all() -> Vec<Case> {
        let timed =
            FAULTS.iter().flat_map(|fault| MOMENTS.map(|when| Case { fault: *fault, when }));
        let messages = [Procedure::Prepare, Procedure::Finish].into_iter().flat_map(|procedure| {
            [Direction::Call, Direction::Reply].map(|direction| Message { procedure, direction })
        });
        let injections = messages.flat_map(|message| {
            [MessageFault::Drop, DELAY, MessageFault::Blackhole]
                .map(|kind| FaultInjection { fault: kind, message })
        });
        let message_cases = injections
            .map(|injection| Case { fault: Fault::Message(injection), when: When::Message });
        timed.chain(message_cases).collect()
    }

    /// Returns the fault for the proxy, if this case needs one.
    pub fn message(self) -> Option<FaultInjection> {
        let message = Message { procedure: Procedure::Finish, direction: Direction::Reply };
        match (self.fault, self.when) {
            (Fault::Message(injection), _) => Some(injection),
            (_, When::Switch) => Some(FaultInjection { fault: DELAY, message }),
            (_, When::Step(..) | When::Message) => None,
        }
    }

    /// Returns how long the fault lasts. libvirt takes some seconds to notice a dead link.
    pub fn duration(self) -> Duration {
        let held = self.message().is_some_and(|injection| injection.fault != MessageFault::Drop);
        Duration::from_secs(if held || self.fault == Fault::Link { 12 } else { 1 })
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.when {
            When::Step(step, delay_ms) => write!(f, "{} at {step}+{delay_ms} ms", self.fault),
            When::Switch => write!(f, "{} at switch", self.fault),
            When::Message => write!(f, "{}", self.fault),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::Message(injection) => write!(f, "{injection}"),
            Fault::SourceNode
            | Fault::TargetNode
            | Fault::Leader
            | Fault::SourceDriver
            | Fault::TargetDriver
            | Fault::SourceLibvirtd
            | Fault::TargetLibvirtd
            | Fault::SourceGuest
            | Fault::TargetGuest
            | Fault::Link
            | Fault::Cancel => write!(f, "{self:?}"),
        }
    }
}

/// The nodes involved in a migration.
#[derive(Clone, Copy, Debug)]
pub struct MigrationNodes {
    pub source: usize,
    pub target: usize,
    pub leader: usize,
}

/// The result of an injection.
pub struct InjectionResult {
    /// Whether the fault had a target.
    pub hit: bool,
    /// A node that must be restarted.
    pub killed_node: Option<usize>,
}

impl Fault {
    /// Injects the fault into a VM's migration.
    pub async fn inject(
        self,
        cluster: &mut Cluster,
        client: &Client,
        vm: &str,
        MigrationNodes { source, target, leader }: MigrationNodes,
        operation: &str,
    ) -> InjectionResult {
        let kill = |cluster: &mut Cluster, killed_node| {
            cluster.kill(killed_node).unwrap();
            InjectionResult { hit: true, killed_node: Some(killed_node) }
        };
        let hit = match self {
            Fault::SourceNode => return kill(cluster, source),
            Fault::TargetNode => return kill(cluster, target),
            Fault::Leader => return kill(cluster, leader),
            Fault::SourceDriver => cluster.kill_driver(source).is_ok(),
            Fault::TargetDriver => cluster.kill_driver(target).is_ok(),
            Fault::SourceLibvirtd => cluster.kill_libvirtd(source).is_ok(),
            Fault::TargetLibvirtd => cluster.kill_libvirtd(target).is_ok(),
            // The host may have no QEMU for it at the moment.
            Fault::SourceGuest => cluster.kill_guest(source, vm).is_ok_and(|count| count > 0),
            Fault::TargetGuest => cluster.kill_guest(target, vm).is_ok_and(|count| count > 0),
            Fault::Link => cluster.cut_links(&[(source, target), (target, source)]).is_ok(),
            Fault::Cancel => cancel(client, operation).await.is_ok(),
            // The proxy has injected it already.
            Fault::Message(_) => true,
        };
        InjectionResult { hit, killed_node: None }
    }
}

async fn cancel(client: &Client, operation: &str) -> Result<v1::Outcome, client::Error> {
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
