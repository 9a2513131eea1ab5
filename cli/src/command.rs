//! The operator commands: one file for each, with its verbs, options and columns.

mod api;
mod apply;
pub(crate) mod automation;
pub(crate) mod cluster;
pub(crate) mod compute;
mod context;
mod event;
pub(crate) mod identity;
pub(crate) mod money;
pub(crate) mod monitoring;
pub(crate) mod networking;
pub(crate) mod protection;
pub(crate) mod sites;
pub(crate) mod terraform;

pub(crate) use compute::project::explain_not_found;

use anyhow::Result;
use clap::Subcommand;

use crate::{Session, output::Output, source::catalogue};
use automation::{advice, commitment, recovery, vm_group};
use compute::{
    host, image, location, migration_policy, operation, orphan, pool, project, provider, setting,
    snapshot, territory, vm, volume,
};
use identity::{audit, credential, issuer, lock, login, member, secret, token};
use money::{cost, price};
use monitoring::{alert, receiver, top};
use networking::network;
use protection::{backup, backup_policy, replica, store};
use sites::standby;

/// The operator commands.
#[derive(Clone, Debug, Subcommand)]
pub enum Command {
    /// Create, run, change and delete VMs.
    #[command(subcommand)]
    Vm(vm::Verb),
    /// Manage VM groups, which run as many VMs from one template as a load or a schedule needs.
    #[command(subcommand)]
    VmGroup(vm_group::Verb),
    /// Manage volumes, disks that outlive VMs.
    #[command(subcommand)]
    Volume(volume::Verb),
    /// Add storage pools, which several hosts share, and show how full they are.
    #[command(subcommand)]
    Pool(pool::Verb),
    /// Find disks that no VM or volume uses, and adopt or delete them.
    #[command(subcommand)]
    Orphan(orphan::Verb),
    /// Take and manage snapshots of VMs.
    #[command(subcommand)]
    Snapshot(snapshot::Verb),
    /// Manage networks, on which VMs reach each other across hosts.
    #[command(subcommand)]
    Network(network::Verb),
    /// Manage firewalls, which limit the connections that VMs accept.
    #[command(subcommand)]
    Firewall(network::firewall::Verb),
    /// Manage external addresses, which lead from the existing network to VMs.
    #[command(subcommand)]
    Address(network::address::Verb),
    /// Back up VMs, restore them, and test their backups.
    #[command(subcommand)]
    Backup(backup::Verb),
    /// Back up VMs, replicate them or take snapshots on a schedule, by project or label.
    #[command(subcommand)]
    BackupPolicy(backup_policy::Verb),
    /// Manage stores, the restic repositories that hold backups.
    #[command(subcommand)]
    Store(store::Verb),
    /// Show and update the replicas of VMs' disks on other hosts.
    #[command(subcommand)]
    Replica(replica::Verb),
    /// Keep copies of a project in another cluster, rehearse its recovery, and fail over to it.
    #[command(subcommand)]
    Standby(standby::Verb),
    /// Recover the VMs of a lost site, and rehearse that. The program parses it, since it may have to make a node first.
    #[command(skip)]
    Recovery(recovery::Action),
    /// Manage the images that VMs boot from.
    #[command(subcommand)]
    Image(image::ImageVerb),
    /// Manage projects, which keep the VMs, images and credentials of several teams apart.
    #[command(subcommand)]
    Project(project::Verb),
    /// Create and update VMs and other objects from a manifest.
    ///
    /// Fields that the manifest does not set keep their values. A new VM that no host can run is created, but the
    /// command waits for it only with --timeout.
    Apply(apply::Apply),
    /// Show what `apply` would change, and on which hosts the VMs would run.
    Plan(apply::ManifestFile),
    /// Delete the objects of a manifest.
    Delete(apply::delete::Delete),
    /// Install and describe the provider for Terraform and OpenTofu.
    #[command(subcommand)]
    Terraform(terraform::Verb),
    /// Send a request to the REST API, and print the response.
    Api(api::Api),
    /// Show, drain and maintain hosts, the machines that run VMs.
    #[command(subcommand)]
    Host(host::HostVerb),
    /// Manage accounts at clouds, in which machines are rented when the cluster's own hosts are full.
    #[command(subcommand)]
    Provider(provider::Verb),
    /// Manage territories, the named sets of countries that VMs can be restricted to.
    #[command(subcommand)]
    Territory(territory::Verb),
    /// Manage locations, the places to which VMs can require a short round trip.
    #[command(subcommand)]
    Location(location::Verb),
    /// Show what projects, providers and VMs cost.
    #[command(subcommand)]
    Cost(cost::Verb),
    /// Enter the prices of own hosts, correct those of providers, and compare them.
    #[command(subcommand)]
    Price(price::Verb),
    /// Find better sizes and places for VMs, apply them, and see what they saved.
    #[command(subcommand)]
    Advice(advice::Verb),
    /// Record commitments, such as reserved instances, so that the machines they cover are preferred.
    #[command(subcommand)]
    Commitment(commitment::Verb),
    /// Set limits for live migrations, by project or label.
    #[command(subcommand)]
    MigrationPolicy(migration_policy::Verb),
    /// Show, back up and change the cluster and its nodes.
    #[command(subcommand)]
    Cluster(cluster::Verb),
    /// `node list`, which is the same as `cluster status`.
    #[command(skip)]
    Status,
    /// Show and change settings of the running cluster.
    #[command(subcommand)]
    Setting(setting::SettingVerb),
    /// Manage the tokens with which new nodes join.
    #[command(subcommand)]
    Token(token::TokenVerb),
    /// Sign in with an identity provider.
    ///
    /// It prints an address and a code, which you confirm in any browser. You are signed in for 8 hours.
    Login(login::Login),
    /// Sign out.
    Logout,
    /// Manage the identity providers with which people sign in.
    #[command(subcommand)]
    Issuer(issuer::Verb),
    /// Manage who has which role after signing in.
    #[command(subcommand)]
    Member(member::Verb),
    /// Manage credentials for the API.
    #[command(subcommand)]
    Credential(credential::CredentialVerb),
    /// Manage the key that encrypts secrets, such as the credentials of clouds.
    #[command(subcommand)]
    Secret(secret::Verb),
    /// Acquire and release locks, for work that only one process may do at a time.
    #[command(subcommand)]
    Lock(lock::Verb),
    /// Watch VMs, hosts, operations and nodes on the full screen.
    Top(top::Top),
    /// Show what happened in the cluster, when, and who requested it.
    #[command(subcommand)]
    Event(event::Verb),
    /// List, export and verify the audit trail: changes, refusals, and accesses to guests.
    #[command(subcommand)]
    Audit(audit::Verb),
    /// Show, wait for and cancel operations, the long-running tasks of the cluster.
    #[command(subcommand)]
    Operation(operation::Verb),
    /// List and acknowledge alerts.
    Alert(alert::Alerts),
    /// Manage alert rules, the conditions that raise alerts.
    #[command(subcommand)]
    AlertRule(alert::RuleVerb),
    /// Mute the notifications of certain alerts for a while.
    #[command(subcommand)]
    Silence(alert::SilenceVerb),
    /// Send alerts by mail, to webhooks and to Alertmanagers.
    #[command(subcommand)]
    Receiver(receiver::Verb),
    /// Choose the cluster that commands go to.
    #[command(subcommand)]
    Context(context::Verb),
}

impl Command {
    /// For `cluster shutdown`: the time that the guests have. See [`crate::shut_down`].
    #[must_use]
    pub const fn shutdown_seconds(&self) -> Option<u32> {
        let Command::Cluster(cluster::Verb::Shutdown { within }) = self else { return None };
        Some(*within)
    }

    /// Runs the command if it needs no cluster. `None` if it needs one.
    pub(crate) fn run_offline(&self, output: &Output) -> Option<Result<()>> {
        if let Command::Context(verb) = self {
            return Some(context::run(verb.clone(), output));
        }
        if let Command::Audit(audit::Verb::Verify(options)) = self {
            return Some(audit::verify::run(options, output));
        }
        let Command::Image(image::ImageVerb::Catalogue(mirrors)) = self else { return None };
        Some(catalogue::show(output, mirrors))
    }

    /// The options of `vm import --dry-run`, which works with and without a cluster.
    pub(crate) fn dry_import(&self) -> Option<&vm::import::Import> {
        let Command::Vm(vm::Verb::Import(import)) = self else { return None };
        import.dry_run.then_some(import)
    }

    /// Whether the command accepts several objects, so that its output is a list.
    pub(crate) fn changes_many(&self) -> bool {
        matches!(self, Command::Apply(_))
            || matches!(self, Command::Delete(it) if !it.dry_run)
            || matches!(self, Command::Vm(verb) if verb.changes_many())
            || matches!(self, Command::Snapshot(snapshot::Verb::Create { selecting, .. }) if selecting.has_selector())
            || matches!(self, Command::Snapshot(snapshot::Verb::Delete { which, .. }) if which.selecting.has_selector())
            || matches!(self, Command::Backup(backup::Verb::Create { selection, .. }) if !selection.is_one_name())
            || matches!(self, Command::Replica(replica::Verb::Update(selection)) if !selection.is_one_name())
            || matches!(self, Command::Advice(verb) if verb.changes_many())
            || matches!(self, Command::Host(host::HostVerb::Label(flags)) if flags.selector.is_some())
    }

    /// Whether the command waits for work that can take hours: in a backup store, at a standby site, at a cloud, or with
    /// all memory of a guest.
    pub(crate) fn waits_for_long_work(&self) -> bool {
        matches!(self, Command::Backup(verb) if verb.copies_disks())
            || matches!(self, Command::Store(verb) if verb.runs_job())
            || matches!(self, Command::Vm(vm::Verb::Migrate { flags, .. }) if flags.cloud.is_used())
            || matches!(self, Command::Vm(vm::Verb::Suspend(_)))
            || matches!(self, Command::Snapshot(snapshot::Verb::Create { memory: true, .. }))
            || matches!(self, Command::Standby(verb) if verb.starts_vms())
            || matches!(self, Command::Recovery(action) if action.restores_vms())
            || matches!(self, Command::Cluster(cluster::Verb::Backup { store: Some(_), .. }))
            || matches!(self, Command::Cluster(cluster::Verb::Maintain(_)))
    }

    /// The exit code that the user has chosen for all failures of this program.
    pub(crate) const fn failure_code(&self) -> Option<u8> {
        if let Command::Vm(vm::Verb::Exec(exec)) = self { exec.failure_code } else { None }
    }

    /// Whether Ctrl-C is left to the command, or to the program that it runs in the terminal.
    pub(crate) fn owns_terminal(&self) -> bool {
        matches!(
            self,
            Command::Top(_)
                | Command::Vm(vm::Verb::Console { .. } | vm::Verb::Ssh(_) | vm::Verb::Cp(_))
                | Command::Backup(backup::Verb::Cp(_))
                | Command::Lock(lock::Verb::Run { .. })
                | Command::Provider(provider::Verb::Check(_))
                | Command::Host(host::HostVerb::Check(_))
        )
    }
}

pub(crate) async fn dispatch(session: &Session, command: Command) -> Result<()> {
    match command {
        Command::Vm(verb) => vm::run(session, verb).await,
        Command::VmGroup(verb) => vm_group::run(session, verb).await,
        Command::Volume(verb) => volume::run(session, verb).await,
        Command::Pool(verb) => pool::run(session, verb).await,
        Command::Orphan(verb) => orphan::run(session, verb).await,
        Command::Snapshot(verb) => snapshot::run(session, verb).await,
        Command::Network(verb) => network::run(session, verb).await,
        Command::Firewall(verb) => network::firewall::run(session, verb).await,
        Command::Address(verb) => network::address::run(session, verb).await,
        Command::Backup(verb) => backup::run(session, verb).await,
        Command::BackupPolicy(verb) => backup_policy::run(session, verb).await,
        Command::Replica(verb) => replica::run(session, verb).await,
        Command::Standby(verb) => standby::run(session, verb).await,
        Command::Recovery(action) => recovery::run(session, action).await,
        Command::Store(verb) => store::run(session, verb).await,
        Command::Host(verb) => host::run(session, verb).await,
        Command::Provider(verb) => provider::run(session, verb).await,
        Command::Territory(verb) => territory::run(session, verb).await,
        Command::Location(verb) => location::run(session, verb).await,
        Command::Cost(verb) => cost::run(session, verb).await,
        Command::Price(verb) => price::run(session, verb).await,
        Command::Advice(verb) => advice::run(session, verb).await,
        Command::Commitment(verb) => commitment::run(session, verb).await,
        Command::Image(verb) => image::run(session, verb).await,
        Command::Lock(verb) => lock::run(session, verb).await,
        Command::Operation(verb) => operation::run(session, verb).await,
        Command::Event(verb) => event::run(session, verb).await,
        Command::Audit(verb) => audit::run(session, verb).await,
        Command::Project(verb) => project::run(session, verb).await,
        Command::MigrationPolicy(verb) => migration_policy::run(session, verb).await,
        Command::Alert(alerts) => alert::run(session, alerts).await,
        Command::AlertRule(verb) => alert::run_rule(session, verb).await,
        Command::Silence(verb) => alert::run_silence(session, verb).await,
        Command::Setting(verb) => setting::run(session, verb).await,
        Command::Login(options) => login::login(session, options).await,
        Command::Logout => login::logout(session).await,
        Command::Receiver(verb) => receiver::run(session, verb).await,
        Command::Issuer(verb) => issuer::run(session, verb).await,
        Command::Member(verb) => member::run(session, verb).await,
        Command::Credential(verb) => credential::run(session, verb).await,
        Command::Secret(verb) => secret::run(session, verb).await,
        Command::Token(verb) => token::run(session, verb).await,
        Command::Cluster(verb) => cluster::run(session, verb).await,
        Command::Status => cluster::run(session, cluster::Verb::Status).await,
        Command::Apply(apply) => apply::run(session, apply).await,
        Command::Plan(apply) => apply::plan(session, apply).await,
        Command::Delete(delete) => apply::delete::run(session, delete).await,
        Command::Api(options) => api::run(session, options).await,
        Command::Terraform(_) => anyhow::bail!("this command needs no session"),
        Command::Top(top) => top::run(session, top).await,
        Command::Context(verb) => context::run(verb, &session.output),
    }
}

#[cfg(test)]
mod tests {
    use clap::Args;

    use super::*;

    /// clap notices a duplicate option or group only when its subcommand is used.
    #[test]
    fn options_of_all_commands_are_consistent() {
        let program = crate::GlobalOptions::augment_args(clap::Command::new("novacron"));
        Command::augment_subcommands(program).mut_subcommands(crate::add_synonyms).debug_assert();
    }

    /// Returns the conventions that a command, or one below it, breaks.
    fn broken_conventions(command: &clap::Command, path: &str) -> Vec<String> {
        const SHORT: [(char, &[&str]); 5] = [
            ('p', &["project"]),
            ('A', &["all-projects"]),
            ('y', &["yes"]),
            ('w', &["watch"]),
            ('l', &["selector", "label", "login"]),
        ];
        let mut broken = Vec::new();

        for option in command.get_arguments() {
            let long = option.get_long().unwrap_or_default();
            let meanings = SHORT.iter().find(|(short, _)| option.get_short() == Some(*short));
            if meanings.is_some_and(|(_, longs)| !longs.contains(&long)) {
                broken.push(format!("{path}: --{long} has the letter of another option"));
            }
            if ["project", "all-projects", "selector"].contains(&long)
                && option.get_short().is_none()
            {
                broken.push(format!("{path}: --{long} lacks its letter"));
            }
            if option.get_help().is_none() && !option.is_hide_set() {
                broken.push(format!("{path}: {} has no help", option.get_id()));
            }
        }

        let below = command
            .get_subcommands()
            .map(|it| broken_conventions(it, &format!("{path} {}", it.get_name())));
        broken.into_iter().chain(below.flatten()).collect()
    }

    #[test]
    fn all_commands_follow_one_grammar() {
        let program = Command::augment_subcommands(clap::Command::new("novacron"));
        assert_eq!(broken_conventions(&program, "novacron").join("\n"), "");
    }
}
