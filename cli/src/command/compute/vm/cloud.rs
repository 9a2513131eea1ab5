//! Migrations to and from clouds: their options, their dry run, and `vm migration-script`.

use anyhow::{Result, bail};
use clap::Args;
use client::v1::{
    self, guests_client::GuestsClient, remote_migrations_client::RemoteMigrationsClient,
};
use domain::{cost::format_cents, rental::format_per_hour};

use super::{MigrateFlags, Project};
use crate::{Session, call, output::plain, price, unit::format_mib, when};

/// The options for a cloud.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "To or from a cloud")]
pub(crate) struct CloudFlags {
    /// Bring a rented VM to any own host.
    #[arg(long, conflicts_with = "to")]
    to_own: bool,
    /// Only boot a copy at the target, check it and delete it. The VM keeps running, and the copy has a network too.
    #[arg(long, requires = "check", conflicts_with = "at")]
    pub(super) test: bool,
    /// Keep the VM's NIC, with its address, firewalls and ports. The default wherever it can be kept.
    #[arg(long, conflicts_with = "test")]
    keep_nic: bool,
    /// Leave the VM's networks, and get a new address.
    #[arg(long, conflicts_with = "keep_nic")]
    drop_nic: bool,
    /// Copy now, but reboot no earlier than this: 22:00, "2026-12-31 22:00" or 2h.
    #[arg(long, value_name = "TIME", value_parser = when::next)]
    at: Option<String>,
    /// The check that the guest must pass at the target, or the VM returns: tcp:PORT or http:PORT/PATH.
    #[arg(long, value_name = "CHECK")]
    check: Option<String>,
    /// The time in which it must pass. Default: 5m.
    #[arg(long, value_name = "TIME", requires = "check", value_parser = when::seconds)]
    check_timeout: Option<u32>,
    /// The address at which rented machines reach one node's API. Default: the one that the node advertises.
    #[arg(long, value_name = "HOST:PORT")]
    via: Option<String>,
    /// The image from which the target is created, before its disk is overwritten. Default: that of the VM.
    #[arg(long, value_name = "NAME")]
    image: Option<String>,
    /// The most that the machine may cost: `0.10/h` or `72/month`. It replaces the VM's own limit. Default: the project's limit for one VM.
    #[arg(long, value_name = "PRICE", value_parser = price::parse)]
    rent: Option<u64>,
    /// Rent only in this region, as the provider names it.
    #[arg(long, value_name = "NAME")]
    region: Option<String>,
    /// Rent only this type of machine. Default: the cheapest that is large enough.
    #[arg(long, value_name = "TYPE")]
    machine: Option<String>,
}

impl CloudFlags {
    pub(crate) fn is_used(&self) -> bool {
        self.to_own || self.options().is_some()
    }

    /// `None` if no option is given, as for a migration to a host.
    pub(super) fn options(&self) -> Option<v1::CloudOptions> {
        let text = |it: &Option<String>| it.clone().unwrap_or_default();
        let rent = v1::Rent {
            price_max_micros_per_hour: self.rent.unwrap_or(0),
            region: text(&self.region),
            machine: text(&self.machine),
            ..Default::default()
        };
        let options = v1::CloudOptions {
            rent: (rent != v1::Rent::default()).then_some(rent),
            image: text(&self.image),
            via: text(&self.via),
            test: self.test,
            at: text(&self.at),
            check: text(&self.check),
            timeout_seconds: self.check_timeout.unwrap_or(0),
            keep_nic: (self.keep_nic || self.drop_nic).then_some(self.keep_nic),
        };
        (options != v1::CloudOptions::default()).then_some(options)
    }
}

impl MigrateFlags {
    /// The target, as the API names it.
    pub(super) fn target(&self) -> String {
        if self.cloud.to_own { "own:" } else { &self.to }.to_owned()
    }
}

/// Returns the options of one VM's migration. Unless a flag decides, the VM keeps its NIC if it can.
pub(super) async fn options_for(
    session: &Session,
    project: &str,
    name: &str,
    flags: &MigrateFlags,
) -> Result<Option<v1::CloudOptions>, client::Error> {
    let options = flags.cloud.options();
    let is_decided = flags.cloud.keep_nic || flags.cloud.drop_nic || flags.cloud.test;
    if is_decided || flags.target().is_empty() {
        return Ok(options);
    }

    let keeping = v1::CloudOptions { keep_nic: Some(true), ..options.clone().unwrap_or_default() };
    match estimate(session, project, name, flags, Some(keeping.clone())).await {
        Ok(estimate) if estimate.keeps_nic => Ok(Some(keeping)),
        // The migration itself reports a refusal, or warns of the networks that the VM leaves.
        Ok(_) | Err(client::Error::Refused(_)) => Ok(options),
        Err(error) => Err(error),
    }
}

async fn estimate(
    session: &Session,
    project: &str,
    name: &str,
    flags: &MigrateFlags,
    cloud: Option<v1::CloudOptions>,
) -> Result<v1::MigrationEstimate, client::Error> {
    let project = project.to_owned();
    let vm = name.to_owned();
    let request = v1::EstimateMigrationRequest { project, vm, host: flags.target(), cloud };
    call!(session, RemoteMigrationsClient, estimate_migration, request).await
}

/// Shows the machine and the price of a migration to or from a cloud, and checks the guest if it has an agent.
pub(super) async fn explain(
    session: &Session,
    project: &str,
    name: &str,
    flags: &MigrateFlags,
) -> Result<()> {
    let cloud = options_for(session, project, name, flags).await?;
    let estimate = match estimate(session, project, name, flags, cloud).await {
        Ok(estimate) if !estimate.check_script.is_empty() => estimate,
        // The dry run has passed, so this only adds to its report.
        Ok(_) | Err(client::Error::Refused(_)) => return Ok(()),
        Err(error) => return Err(error.into()),
    };
    let target = match estimate.machine.as_str() {
        "" => "an own host".to_owned(),
        machine => format!(
            "{machine} in {} for {}",
            estimate.region,
            format_per_hour(estimate.price_micros_per_hour)
        ),
    };
    let (disk, egress) =
        (format_mib(estimate.disk_mib.into()), format_cents(estimate.egress_micros));
    session.output.note(&format!(
        "It would reboot on {target}. Sending its disk of {disk} costs up to {egress}."
    ));
    if estimate.keeps_nic {
        session.output.note("It would keep its NIC, with its address, firewalls and ports.");
    }
    if !estimate.machine.is_empty() {
        session.output.note(&match estimate.firmware.to_uppercase().as_str() {
            "" => "The machine's firmware is unknown until it is rented.".to_owned(),
            firmware => format!("The guest needs a boot loader for {firmware} there."),
        });
    }
    let project = project.to_owned();
    let vm = name.to_owned();
    let (command, stdin) = (vec!["sh".to_owned()], estimate.check_script.into());
    let request = v1::RunGuestCommandRequest { project, vm, command, stdin, ..Default::default() };
    match call!(session, GuestsClient, run_guest_command, request).await {
        Ok(output) if output.exit_code == 0 && !output.timed_out => {
            session.output.note("Its guest has all that the target needs.")
        }
        Ok(output) => bail!(
            "the guest of VM {name} cannot migrate: {}",
            plain(String::from_utf8_lossy(&output.stderr).trim())
        ),
        Err(_) => session.output.note(
            "No guest agent responds, so the migration will ask you to run its check in the guest.",
        ),
    }
    Ok(())
}

/// The options of `vm migration-script`.
#[derive(Args, Clone, Debug)]
pub struct Script {
    /// The name or id of the VM.
    name: String,
    #[command(flatten)]
    project: Project,
}

pub(super) async fn print_script(
    session: &Session,
    Script { name, project }: Script,
) -> Result<()> {
    let request = v1::GetMigrationScriptRequest { project: project.resolve(session), vm: name };
    print!(
        "{}",
        call!(session, RemoteMigrationsClient, get_migration_script, request).await?.script
    );
    Ok(())
}
