//! Plans and applies the VMs of a manifest.

use std::io::IsTerminal;

use anyhow::{Context, Result, bail};
use client::{
    ChangeStream,
    v1::{
        self, make_changes_request::Change as VmChange, make_changes_response::Answer,
        vms_client::VmsClient,
    },
};
use futures_util::{StreamExt, TryStreamExt, stream};
use prost::Message;

use super::announce;
use crate::{
    Session, call,
    command::compute::vm,
    exit::Exit,
    manifest::VmManifest,
    output::plain,
    progress::still_running_text,
    report::{error_json, reason_in_brackets},
};

/// How many VMs are read or changed concurrently.
const CONCURRENCY: usize = 64;

/// A VM's desired spec and its current state.
pub(super) struct DesiredVm {
    project: String,
    name: String,
    /// The VM on which `spec` is based; `None` for a new VM.
    old: Option<v1::Vm>,
    spec: v1::VmSpec,
}

impl DesiredVm {
    async fn resolve(session: &Session, wanted: VmManifest) -> Result<DesiredVm> {
        let old = match vm::get(session, &wanted.project, &wanted.name).await {
            Ok(vm) => Some(vm),
            Err(error) if crate::exit_code(&error) == 4 => None,
            Err(error) => return Err(error.context(format!("VM {}", wanted.name))),
        };
        if old.is_none() && !wanted.has_image() {
            let text = format!("VM {} is new and has no image; add one under `spec`", wanted.name);
            return Err(Exit::Usage(text).into());
        }
        let spec = wanted.spec(old.as_ref().and_then(|vm| vm.spec.as_ref()))?;
        Ok(DesiredVm { project: wanted.project, name: wanted.name, old, spec })
    }

    fn wanted(&self) -> v1::WantedVm {
        let (project, name) = (self.project.clone(), self.name.clone());
        v1::WantedVm { project, name, spec: Some(self.spec.clone()), from: None }
    }
}

/// Asks the cluster what applying each VM would do, once the manifest's `networks` exist.
pub(super) async fn plan(
    session: &Session,
    wanted: Vec<VmManifest>,
    networks: Vec<v1::CreateNetworkRequest>,
) -> Result<Vec<(DesiredVm, v1::PlannedVm)>> {
    let wanted = stream::iter(wanted);
    let desired_vms =
        wanted.map(|wanted| DesiredVm::resolve(session, wanted)).buffered(CONCURRENCY);
    let desired_vms: Vec<DesiredVm> = desired_vms.try_collect().await?;

    let new = desired_vms.iter().filter(|desired| desired.old.is_none());
    let new: Vec<_> = new
        .map(|desired| (desired.project.as_str(), desired.name.as_str(), &desired.spec))
        .collect();
    vm::identity::warn_of_duplicates(session, &new).await?;
    let mut planned = Vec::new();
    let mut batches = batches(desired_vms.iter().map(DesiredVm::wanted))?;
    if batches.is_empty() && networks.len() > 1 {
        // Only this call finds new networks that conflict with each other.
        batches.push(Vec::new());
    }
    for vms in batches {
        let networks = networks.clone();
        let request =
            v1::PlanVmsRequest { vms, freshness: None, exact: true, networks, omit_secrets: true };
        planned.extend(call!(session, VmsClient, plan_vms, request).await?.vms);
    }
    Ok(desired_vms.into_iter().zip(planned).collect())
}

/// Splits VMs into batches that each fit into one request.
fn batches(vms: impl Iterator<Item = v1::WantedVm>) -> Result<Vec<Vec<v1::WantedVm>>> {
    /// The most VMs in a request.
    const BATCH_MAX: usize = 1_000;
    /// The most bytes of VMs in a request. A node accepts 1 MiB, and the rest of the request is small.
    const BYTES_MAX: usize = 1_000_000;
    let (mut batches, mut bytes): (Vec<Vec<_>>, _) = (Vec::new(), 0);
    for vm in vms {
        // 8 bytes for the protobuf tag and length.
        let vm_bytes = vm.encoded_len() + 8;
        if vm_bytes > BYTES_MAX {
            bail!(
                "the manifest of VM {} has {vm_bytes} bytes; at most {BYTES_MAX} are allowed",
                vm.name
            );
        }
        let last = batches.last().map_or(BATCH_MAX, Vec::len);
        if last == BATCH_MAX || bytes + vm_bytes > BYTES_MAX {
            batches.push(Vec::new());
            bytes = 0;
        }
        bytes += vm_bytes;
        if let Some(call) = batches.last_mut() {
            call.push(vm);
        }
    }
    Ok(batches)
}

/// Sends all changes concurrently and waits for them. A failure affects only its VM, and the first one is returned.
/// New VMs are not started if `is_stopped`.
pub(super) async fn run(
    session: &Session,
    planned: Vec<(DesiredVm, v1::PlannedVm)>,
    is_stopped: bool,
) -> Result<()> {
    let (total, mut changed) = (planned.len(), Vec::new());
    for (desired, row) in planned {
        announce("VM", &row);
        if row.action != "unchanged" {
            let is_unplaceable = row.action == "create" && row.host.is_empty() && !is_stopped;
            changed.push((desired, if is_unplaceable { row.message } else { String::new() }));
        }
    }
    let (changed, reasons): (Vec<_>, Vec<_>) = changed.into_iter().unzip();
    let changes = session.client.changes();
    let results =
        stream::iter(changed).map(|desired| apply_vm(session, &changes, desired, is_stopped));
    let results: Vec<ApplyResult> = results.buffered(CONCURRENCY).collect().await;
    // Scripts expect to wait for a host; `finish_vm` then prints the reason once.
    let ends_early = !session.no_wait && !session.has_timeout && std::io::stderr().is_terminal();
    let mut failed = Vec::new();
    for (ApplyResult { name, done, outcome }, reason) in results.into_iter().zip(reasons) {
        let finished = match outcome {
            // The plan has found no host, so waiting helps only if the user expects one.
            Ok(outcome) if !reason.is_empty() && ends_early => {
                let what = format!("VM {name} {done}");
                Err(Exit::Stuck(still_running_text(&what, &plain(&reason), &outcome.operation))
                    .into())
            }
            Ok(outcome) => session.finish_vm(&name, done, &outcome).await,
            Err(error) => Err(error),
        };
        if let Err(error) = finished {
            // With a single VM, the returned error is enough.
            if total > 1 && session.output.is_structured() {
                eprintln!("{}", error_json(&error));
            } else if total > 1 {
                eprintln!("{error:#}{}", reason_in_brackets(&error));
            }
            failed.push(error);
        }
    }
    let count = failed.len();
    match failed.into_iter().next() {
        None => Ok(()),
        Some(only) if total == 1 => Err(only),
        Some(first) => Err(first.context(format!("{count} of {total} VMs failed"))),
    }
}

/// The response to the request for one VM.
struct ApplyResult {
    name: String,
    done: &'static str,
    outcome: Result<v1::Outcome>,
}

/// Creates or updates one VM.
async fn apply_vm(
    session: &Session,
    changes: &ChangeStream,
    desired: DesiredVm,
    is_stopped: bool,
) -> ApplyResult {
    let (name, done) =
        (desired.name.clone(), if desired.old.is_none() { "created" } else { "updated" });
    let outcome = send_change(session, changes, desired, is_stopped).await;
    if let Ok(outcome) = &outcome {
        let (what, operation) = (format!("VM {name} {done}"), &outcome.operation);
        session.pending.add(operation, still_running_text(&what, "accepted", operation));
    }
    let outcome = outcome.with_context(|| format!("VM {name}"));
    ApplyResult { name, done, outcome }
}

async fn send_change(
    session: &Session,
    changes: &ChangeStream,
    desired: DesiredVm,
    is_stopped: bool,
) -> Result<v1::Outcome> {
    let DesiredVm { project, name, old, spec } = desired;
    let mutation = session.client.new_mutation().await?;
    let change = match &old {
        None => {
            let spec = Some(spec.clone());
            let request = v1::CreateVmRequest {
                import_disks: Vec::new(),
                mutation,
                project,
                name,
                spec,
                stopped: is_stopped,
                from: None,
                disk_images: Vec::new(),
                awaits_blocks: false,
            };
            VmChange::CreateVm(request)
        }
        // The spec is based on this version of the VM, so send its etag.
        Some(vm) => {
            let request = v1::UpdateVmRequest {
                mutation,
                project,
                vm: vm.id.clone(),
                spec: Some(spec.clone()),
                etag: vm.etag,
                exact: true,
                ..Default::default()
            };
            VmChange::UpdateVm(request)
        }
    };
    let answer = match (changes.make(change).await, old) {
        (Err(error), Some(old)) if vm::is_etag_mismatch(&error) => {
            return vm::replace_spec(session, old, spec).await;
        }
        (answer, _) => answer?,
    };
    match answer {
        Answer::Outcome(outcome) => Ok(outcome),
        response @ (Answer::Lock(_) | Answer::Refusal(_)) => {
            bail!("the node sent an unexpected response: {response:?}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_manifests_are_split_into_requests_that_fit() {
        type Calls = Result<Vec<usize>, &'static str>;
        // Number of VMs, bytes of user data in each, and the expected batch sizes.
        let table: [(usize, usize, Calls); 5] = [
            (0, 0, Ok(vec![])),
            (90, 12_000, Ok(vec![83, 7])),
            (2_001, 10, Ok(vec![1_000, 1_000, 1])),
            (3, 900_000, Ok(vec![1, 1, 1])),
            (1, 1_000_001, Err("at most")),
        ];
        for (count, bytes, expected) in table {
            let vm = v1::WantedVm {
                project: "default".to_owned(),
                name: "web".to_owned(),
                spec: Some(v1::VmSpec { user_data: "x".repeat(bytes), ..Default::default() }),
                from: None,
            };
            match (batches(std::iter::repeat_n(vm, count)), expected) {
                (Ok(batches), Ok(expected)) => {
                    assert_eq!(batches.iter().map(Vec::len).collect::<Vec<_>>(), expected);
                    for vms in batches {
                        let call = v1::PlanVmsRequest { vms, exact: true, ..Default::default() };
                        assert!(call.encoded_len() < 1 << 20);
                    }
                }
                (found, expected) => {
                    let found = found.map(|batches| batches.len()).unwrap_err().to_string();
                    assert!(found.contains(expected.unwrap_err()), "{found}");
                }
            }
        }
    }
}
