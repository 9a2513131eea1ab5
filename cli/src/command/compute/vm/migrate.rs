//! The options of `vm migrate`.

use clap::Args;

use crate::{unit::parse_bandwidth, when};

/// How VMs are migrated.
#[derive(Clone, Debug, Args)]
pub struct MigrateFlags {
    /// The target host, or a provider: a cloud or another cluster. `cloud:NAME` and `cluster:NAME` always mean a
    /// provider. Default: the cluster chooses a host for each VM.
    #[arg(long, value_name = "HOST", default_value = "")]
    pub(super) to: String,
    /// The bandwidth limit per second: MiB, or with a unit as in 1G. 0 takes the limit of the VM's migration policy, if
    /// it has one.
    #[arg(long, value_name = "MIB", default_value_t = 0, value_parser = parse_bandwidth)]
    pub(super) bandwidth: u32,
    /// How long the guest may be paused for the switch: milliseconds, or with a unit as in 2s. 0 takes the limit of the
    /// VM's migration policy, or 300ms without one. To or from a cloud: how long the last round may take, by default 10m.
    #[arg(long, value_name = "MS", default_value_t = 0, value_parser = when::milliseconds)]
    pub(super) downtime: u32,
    /// Do not throttle the guest's CPUs when it writes memory faster than it can be copied.
    #[arg(long)]
    pub(super) never_slow_down: bool,
    /// Migrations with a higher priority start first.
    #[arg(long, value_name = "0-100", default_value_t = 0)]
    pub(super) priority: u32,
    /// Keep the guest running on its way to another cluster, which needs the setting live-from-clusters. Between hosts a
    /// migration is always live.
    #[arg(long)]
    pub(super) live: bool,
    /// Only check whether the VMs can migrate.
    #[arg(long)]
    pub(super) dry_run: bool,
    #[command(flatten)]
    pub(super) remote: super::remote::RemoteFlags,
    #[command(flatten)]
    pub(crate) cloud: Box<super::cloud::CloudFlags>,
}
