//! The nodes of a simulated cluster, and their invariants.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    fmt,
    path::Path,
    rc::Rc,
    sync::Arc,
};

use domain::id::{Digest, NodeId};
use raft_store::{Founder, Store};
use turmoil::Sim;

use super::{
    clients,
    node::{Machine, Node, NodeAction, SharedContext, host, run},
    trace::Trace,
};
use crate::{checker::Violation, history::History};

pub(super) struct Nodes {
    all: BTreeMap<Machine, Rc<Node>>,
    common: Rc<SharedContext>,
    /// The term and history hash at each log index, as first seen on any node.
    applied: RefCell<BTreeMap<u64, (u64, Digest)>>,
    /// The leaders of each term. Unlike in textbook Raft, a node with a higher id can be elected in the same term,
    /// after which the first one can commit nothing.
    leaders: RefCell<BTreeSet<(u64, NodeId)>>,
    violations: RefCell<Vec<Violation>>,
}

impl Nodes {
    pub(super) fn new(machine_count: u64, home: &Path, history: Arc<History>) -> Nodes {
        let new = |node| {
            let (disk, store, pending_action) = Default::default();
            (node, Rc::new(Node { disk, store, pending_action, last_checked: Cell::new(None) }))
        };
        let shared = clients::SharedState::default();
        let (is_over, home) = (Cell::new(false), home.to_owned());
        let ids = RefCell::new([(1, Founder::NODE)].into());
        Nodes {
            all: (1..=machine_count).map(new).collect(),
            common: Rc::new(SharedContext {
                history,
                is_over,
                shared,
                voters: RefCell::default(),
                is_forming: Cell::new(true),
                ids,
                machine_count,
                home,
            }),
            applied: RefCell::default(),
            leaders: RefCell::default(),
            violations: RefCell::default(),
        }
    }

    /// Adds the nodes to a simulation.
    pub(super) fn add_to(&self, sim: &mut Sim<'static>) {
        for (number, node) in &self.all {
            let (number, node, common) = (*number, node.clone(), self.common.clone());
            sim.host(host(number), move || {
                let (node, common) = (node.clone(), common.clone());
                async move { Ok(run(number, &node, common).await?) }
            });
        }
    }

    /// Returns the machines that are running.
    pub(super) fn running(&self) -> Vec<Machine> {
        let runs = |node: &Node| node.store.borrow().is_some();
        self.all.iter().filter(|(_, node)| runs(node)).map(|(number, _)| *number).collect()
    }

    pub(super) fn leader(&self) -> Option<Machine> {
        let leads = |node: &Node| {
            let store = node.store.borrow();
            store
                .as_ref()
                .map(Store::status)
                .filter(|status| status.is_leader)
                .map(|status| status.term)
        };
        let leading = self.all.iter().filter_map(|(number, node)| Some((leads(node)?, *number)));
        leading.max().map(|(_, number)| number)
    }

    pub(super) fn store(&self, machine: Machine) -> Option<Store> {
        self.all[&machine].store.borrow().clone()
    }

    /// Returns a machine's node id.
    pub(super) fn id(&self, machine: Machine) -> NodeId {
        self.common.ids.borrow()[&machine]
    }

    pub(super) fn request_action(&self, machine: Machine, action: NodeAction) {
        self.all[&machine].pending_action.replace(Some(action));
    }

    /// Sets the desired voters; empty for all nodes.
    pub(super) fn set_voters(&self, machines: &[Machine]) {
        self.common.voters.replace(machines.iter().map(|machine| self.id(*machine)).collect());
    }

    /// Crashes a node. A power cut also loses some unsynced records. Returns their number.
    pub(super) fn crash(&self, sim: &mut Sim<'static>, number: Machine, power_cut: bool) -> usize {
        let node = &self.all[&number];
        // Release the store first, so that pending work is dropped inside the node's runtime.
        node.store.take();
        node.last_checked.set(None);
        sim.crash(host(number));
        if power_cut {
            return node.disk.lose_power(|written| fastrand::usize(0..=written));
        }
        node.disk.sync();
        0
    }

    pub(super) fn start(&self, sim: &mut Sim<'static>, number: Machine) {
        sim.bounce(host(number));
    }

    pub(super) fn all_are_up(&self) -> bool {
        let is_up = |node: &Node| {
            let store = node.store.borrow();
            store.as_ref().is_some_and(|store| store.view().state.cluster.is_some())
        };
        let votes = |leader: Machine| {
            self.store(leader).is_some_and(|store| store.status().voters.len() == self.all.len())
        };
        self.all.values().all(|node| is_up(node)) && self.leader().is_some_and(votes)
    }

    /// Asks the clients to stop.
    pub(super) fn stop_clients(&self) {
        self.common.is_over.set(true);
    }

    /// Whether all nodes have the same state, and all clients have stopped.
    pub(super) fn have_converged(&self) -> bool {
        let state = |node: &Node| {
            let store = node.store.borrow();
            let view = store.as_ref()?.view();
            Some((view.last_applied, view.history_hash()))
        };
        let mut all = self.all.values().map(|node| state(node));
        let first = all.next().flatten();
        first.is_some() && all.all(|state| state == first) && self.common.shared.is_idle()
    }

    /// Checks each node's leadership and last applied entry against all earlier observations.
    pub(super) fn check_invariants(&self, trace: &Trace) {
        for (number, node) in &self.all {
            let Some(store) = node.store.borrow().clone() else { continue };
            let status = store.status();
            if status.is_leader {
                let (term, id) = (status.term, self.id(*number));
                let mut leaders = self.leaders.borrow_mut();
                if leaders.insert((term, id)) {
                    trace.record(&format!("n{number} leads in term {term}"));
                    if let Some((_, later)) =
                        leaders.range((term, id)..).nth(1).filter(|it| it.0 == term)
                    {
                        let what = format!("node {id} leads in term {term} after node {later}");
                        self.add_violation("leaders", &host(*number), what);
                    }
                }
            }
            let view = store.view();
            let Some(at) = view.last_applied else { continue };
            if node.last_checked.replace(Some((at.index, at.term))) == Some((at.index, at.term)) {
                continue;
            }
            trace.record(&format!(
                "n{number} applied {}.{} {}",
                at.term,
                at.index,
                view.history_hash()
            ));
            let state = (at.term, view.history_hash());
            let known = *self.applied.borrow_mut().entry(at.index).or_insert(state);
            if known != state {
                let what = format!("entry {} is {state:?}, and was {known:?}", at.index);
                self.add_violation("history", &host(*number), what);
            }
        }
    }

    pub(super) fn violations(&self) -> Vec<Violation> {
        self.violations.borrow().clone()
    }

    pub(super) fn elections(&self) -> usize {
        self.leaders.borrow().len()
    }

    fn add_violation(&self, model: &'static str, key: &str, message: String) {
        let mut violations = self.violations.borrow_mut();
        // A divergence would be reported again at every check.
        if violations.len() < 100 {
            violations.push(Violation { model, key: key.to_owned(), message });
        }
    }
}

impl fmt::Display for Nodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, node) in &self.all {
            match &*node.store.borrow() {
                Some(store) => {
                    let status = store.status();
                    let (term, applied) = (status.term, status.applied_index.unwrap_or_default());
                    write!(f, "n{number} in term {term} at {applied}; ")?;
                }
                None => write!(f, "n{number} does not run; ")?,
            }
        }
        Ok(())
    }
}
