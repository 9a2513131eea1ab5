//! Reports what only a driver knows about a rented host: why its setup has failed, and which disks it still has.

use std::time::Duration;

use domain::{
    State,
    envelope::Command,
    rented_host::{RentedHost, RentedHostCommand},
};

use crate::{context::NodeContext, periodic::PeriodicTask, rented_host::CONSOLE_MARK};

const DRIVER_TIMEOUT: Duration = Duration::from_secs(20);
/// More than any cloud keeps of a console.
const CONSOLE_BYTES_MAX: usize = 4 << 20;

#[derive(Default)]
pub(crate) struct RentedHostReports;

impl PeriodicTask for RentedHostReports {
    const NAME: &str = "rented_host_reports";
    const EVERY: Duration = Duration::from_secs(3);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let view = context.store.view();

        for row in view.state.rented_hosts.values().cloned().collect::<Vec<_>>() {
            let report = async {
                match view.state.setup_failure(&row) {
                    Some(_) => read_console(context, &view.state, &row).await,
                    None => inspect(context, &view.state, &row).await,
                }
            };
            let Ok(Some(report)) = tokio::time::timeout(DRIVER_TIMEOUT, report).await else {
                continue;
            };

            if let Err(error) = context.store.propose_as_node(Command::RentedHost(report)).await {
                tracing::debug!(host = %row.name, %error, "cannot report about a rented host");
            }
        }
    }
}

/// On the node that drives the machine's zone: finds the last message of the setup.
async fn read_console(
    context: &NodeContext,
    state: &State,
    row: &RentedHost,
) -> Option<RentedHostCommand> {
    let zone = context.zones.get(state.instance_of(row.vm)?.host)?;
    let (log, _) = zone.driver.console_log(row.vm, 0, CONSOLE_BYTES_MAX).await.ok()?;

    let log = String::from_utf8_lossy(&log);
    let (_, message) = log.lines().rev().find_map(|line| line.split_once(CONSOLE_MARK))?;
    Some(RentedHostCommand::SetupFailed {
        vm: row.vm,
        message: domain::limit::truncate(message.trim()),
    })
}

/// On the rented host's own node: counts what its machine's deletion would take away.
async fn inspect(
    context: &NodeContext,
    state: &State,
    row: &RentedHost,
) -> Option<RentedHostCommand> {
    let id = state.host_in(row).filter(|_| state.awaits_inspection(row))?.id;
    let host = context.hosts.iter().find(|host| host.id == id)?;

    let found = async {
        let orphans = host.driver.orphans(&state.vms_in_region(id)).await?;
        Ok::<_, drivers::DriverError>(orphans.len() + host.driver.foreign().await?.len())
    };
    let found = found
        .await
        .inspect_err(|error| tracing::warn!(%error, "cannot list the disks of this rented host"));
    let leftovers = u32::try_from(found.ok()?).unwrap_or(u32::MAX);

    let is_news = leftovers == 0 || leftovers != row.leftovers;
    is_news.then_some(RentedHostCommand::Inspected { vm: row.vm, etag: row.revision, leftovers })
}
