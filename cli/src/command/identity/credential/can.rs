//! `credential can`.

use anyhow::Result;
use client::v1::{self, credentials_client::CredentialsClient};

use crate::{Exit, Session, call, output::plain};

/// The commands that `credential can` knows, with their calls.
const CALLS: [(&str, &str); 20] = [
    ("vm list", "Vms/ListVms"),
    ("vm show", "Vms/GetVm"),
    ("vm create", "Vms/CreateVm"),
    ("vm update", "Vms/UpdateVm"),
    ("vm delete", "Vms/DeleteVm"),
    ("vm migrate", "Vms/MigrateVm"),
    ("vm start", "Vms/StartVm"),
    ("vm stop", "Vms/StopVm"),
    ("vm reboot", "Vms/RebootVm"),
    ("vm pause", "Vms/PauseVm"),
    ("vm resume", "Vms/ResumeVm"),
    ("vm console", "Consoles/AttachConsole"),
    ("vm screen", "Consoles/AttachScreen"),
    ("vm ssh", "Consoles/AttachSsh"),
    ("vm exec", "Guests/RunGuestCommand"),
    ("vm cp", "Guests/WriteGuestFile"),
    ("snapshot create", "Snapshots/CreateSnapshot"),
    ("snapshot delete", "Snapshots/DeleteSnapshot"),
    ("snapshot rollback", "Snapshots/RollBackVm"),
    ("backup create", "VmBackups/CreateBackup"),
];

pub(super) async fn run(
    session: &Session,
    credential: String,
    project: String,
    words: &[String],
) -> Result<()> {
    let command = words[..words.len().min(2)].join(" ");
    let (call, vm) = match CALLS.iter().find(|(name, _)| *name == command) {
        Some((_, call)) => ((*call).to_owned(), words.get(2)),
        None if words[0].contains('/') && words.len() <= 2 => (words[0].clone(), words.get(1)),
        None => {
            let known = CALLS.map(|(name, _)| name).join(", ");
            return Err(Exit::Usage(format!(
                "name a call such as Hosts/DrainHost, or one of: {known}"
            ))
            .into());
        }
    };
    let request = v1::CheckCredentialRequest {
        credential,
        project,
        call,
        vm: vm.cloned().unwrap_or_default(),
    };
    let answer = call!(session, CredentialsClient, check_credential, request).await?;
    match session.output.is_structured() {
        true => session.output.row(&answer, &[])?,
        false => {
            println!("{}: {}", if answer.allowed { "yes" } else { "no" }, plain(&answer.reason))
        }
    }
    if answer.allowed { Ok(()) } else { Err(Exit::Reported(6).into()) }
}
