//! On a rented host: follows the site to another release. Its machine has no SSH server.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use domain::{State, node::Node};
use drivers::Retry;

use crate::{
    context::NodeContext, jitter::with_jitter, periodic::PeriodicTask, program,
    rented_host::PROGRAMS_SCRIPT,
};

const RETRY_AFTER: Duration = Duration::from_secs(600);
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(crate) struct RentedHostUpgrade {
    retry_at: Option<Instant>,
}

impl PeriodicTask for RentedHostUpgrade {
    const NAME: &str = "rented_host_upgrade";
    const EVERY: Duration = Duration::from_secs(10);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let view = context.store.view();
        let state = &view.state;
        let Some(node) = state.nodes.get(&context.store.node()) else { return };

        let is_rented = state.rented_host_of(node.id).is_some() && state.line_of(node).is_some();
        if !is_rented
            || !is_behind(state, node)
            || self.retry_at.is_some_and(|at| Instant::now() < at)
        {
            return;
        }
        self.retry_at = Some(Instant::now() + with_jitter(RETRY_AFTER));

        // The script restarts the node, so it needs a unit of its own.
        tracing::info!("the site runs another release; upgrading");
        let arguments =
            ["--collect", "--unit=novacron-upgrade", PROGRAMS_SCRIPT, "restart"].map(str::to_owned);
        let started = program::run(
            Path::new("systemd-run"),
            &arguments,
            ("NOVACRON_NODE", &node.name),
            b"",
            TIMEOUT,
        );
        let step = context.problems.task(Self::NAME, "start the upgrade of this rented host");
        step.report_with(Retry::After(RETRY_AFTER), started.await);
    }
}

/// Whether all nodes at the site run one release that this node does not, and that is not older by its protocol.
fn is_behind(state: &State, node: &Node) -> bool {
    let mut site =
        state.nodes.values().filter(|it| it.far.is_none()).map(|it| (it.protocol_max, &it.version));
    let Some(release @ (protocol, _)) = site.next() else { return false };

    site.all(|other| other == release)
        && protocol >= node.protocol_max
        && !node.version.is_empty()
        && release != (node.protocol_max, &node.version)
}
