//! Imports all VMs in a folder, such as a copy of Proxmox VE's configurations or a mounted datastore.

mod report;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, Result, ensure};
use client::v1;
use domain::limit::BATCH_MAX;
use foreign::Unreadable;

use super::{
    Context, Way, admission,
    configuration::Configuration,
    copy, nics,
    plan::{Plan, Problem, unused_mapping},
};
use crate::{
    Session,
    command::compute::vm,
    confirm::prompt,
    exit::Exit,
    output::{Output, count, plain},
    source::{check_cancelled, run_blocking},
};

const EXTENSIONS: [&str; 5] = ["conf", "ova", "ovf", "vmx", "xml"];
const DEPTH_MAX: usize = 8;

/// One configuration in the folder.
struct Entry {
    path: PathBuf,
    /// The plan, with its disks closed. `None` if the configuration cannot be read.
    plan: Option<Plan>,
    status: Status,
    /// The reasons for its status.
    reasons: Vec<String>,
    /// Its place and price in the cluster.
    planned: Option<v1::PlannedVm>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
enum Status {
    Ready,
    /// The original runs, and the VM waits for a later import.
    Running,
    NoDisks,
    Refused,
    /// An earlier command has imported it.
    Exists,
    Imported,
    Failed,
}

impl Entry {
    fn refuse(&mut self, reason: String) {
        self.status = Status::Refused;
        self.reasons.insert(0, reason);
    }

    /// The plan of a VM that needs room in the cluster, now or later.
    fn pending_plan(&self) -> Option<&Plan> {
        self.plan
            .as_ref()
            .filter(|_| matches!(self.status, Status::Ready | Status::Running | Status::NoDisks))
    }
}

pub(super) async fn dry_run(
    session: Option<&Session>,
    context: &Context,
    output: &Output,
) -> Result<()> {
    let entries = survey(session, context, true).await?;
    report::show(output, &entries)?;
    ensure_none_left(&entries, "would not be imported")
}

pub(super) async fn run(session: &Session, context: &Context) -> Result<()> {
    let mut entries = survey(Some(session), context, false).await?;
    let ready = entries.iter().filter(|it| it.status == Status::Ready).count();

    let is_asked = ready > 0 && session.confirm.is_interactive();
    if is_asked {
        report::show(&session.output, &entries)?;
        ensure!(prompt(&format!("Import {}?", count(ready, "VM"))).await?, "nothing was imported");
    }

    for entry in entries.iter_mut().filter(|it| it.status == Status::Ready) {
        match import(session, context, &entry.path).await {
            Ok(()) => entry.status = Status::Imported,
            Err(error) => {
                (entry.status, entry.reasons) = (Status::Failed, vec![format!("{error:#}")])
            }
        }
    }

    report::show(&session.output, &entries)?;
    if entries.iter().any(|it| it.status == Status::Imported) {
        session.hint("The imported VMs are stopped. Make sure that their originals stay off, and run `novacron vm start`.");
    }
    ensure_none_left(&entries, "could not be imported")
}

/// Reads the files again, since the VMs before this one may have taken hours.
async fn import(session: &Session, context: &Context, path: &Path) -> Result<()> {
    let mut plan = Plan::verified(path, context).await?;
    plan.ensure_possible()?;

    nics::create_networks(session, &context.project, &mut plan).await?;
    copy::import(session, &context.project, &plan).await?;
    session.hint(&format!("VM {} imported", plan.name));
    Ok(())
}

fn ensure_none_left(entries: &[Entry], verb: &str) -> Result<()> {
    let left = entries
        .iter()
        .filter(|it| matches!(it.status, Status::NoDisks | Status::Refused | Status::Failed))
        .count();
    ensure!(left == 0, "{} {verb}", count(left, "VM"));
    Ok(())
}

async fn survey(
    session: Option<&Session>,
    context: &Context,
    reads_data: bool,
) -> Result<Vec<Entry>> {
    let import = &context.import;
    if context.way != Way::Direct
        || import.name.is_some()
        || import.boot_disk.is_some()
        || !import.files.is_empty()
    {
        let text = "a folder takes no disks, and neither --name, --boot-disk, --image, --in-pool nor --direct=false; import \
                    such a VM by its own file";
        return Err(Exit::Usage(text.to_owned()).into());
    }

    let own = context.clone();
    let mut entries =
        run_blocking(move |alive| read_all(&own, reads_data, &|| check_cancelled(alive))).await?;

    let vms: Vec<_> = entries.iter().filter_map(|it| Some(&it.plan.as_ref()?.foreign)).collect();
    if let Some(text) = unused_mapping(context, &vms) {
        return Err(Exit::Usage(text).into());
    }

    let Some(session) = session else {
        refuse_twins(&mut entries, &[]);
        return Ok(entries);
    };

    let existing = vm::list(session, &context.project, v1::Page::default(), true).await?;
    refuse_twins(&mut entries, &existing);
    ask_cluster(session, context, &mut entries, &existing).await?;
    Ok(entries)
}

fn read_all(
    context: &Context,
    reads_data: bool,
    check_cancelled: &dyn Fn() -> std::io::Result<()>,
) -> Result<Vec<Entry>> {
    let folder = &context.import.configuration;
    let mut paths = Vec::new();
    list(folder, DEPTH_MAX, &mut paths)?;
    paths.sort();

    let mut entries = Vec::new();
    for path in paths {
        check_cancelled()?;
        let mut entry =
            Entry { path, plan: None, status: Status::Ready, reasons: Vec::new(), planned: None };

        // Other programs have files with these two extensions too.
        let may_be_other =
            has_extension(&entry.path, &["conf", "xml"]) && !is_numbered(&entry.path);
        match Configuration::read(&entry.path) {
            Ok(Ok(configuration)) => {
                entry.set_plan(Plan::of(configuration, context, reads_data, check_cancelled))
            }
            Ok(Err(Unreadable::Other(_))) if may_be_other => {
                let path = plain(&entry.path.display().to_string()).to_string();
                eprintln!(
                    "warning: {path} is left out, since it is no VM's configuration, or is damaged"
                );
                continue;
            }
            Ok(Err(reason)) => entry.refuse(format!("it {reason}")),
            Err(error) => entry.refuse(format!("{error:#}")),
        }
        entries.push(entry);
    }

    let problem = match entries.len() {
        0 => "has no VM configuration: no ID.conf, .ova, .ovf, .vmx or XML of a domain".to_owned(),
        1..=BATCH_MAX => return Ok(entries),
        many => format!("has {many} VMs; import folders with at most {BATCH_MAX}"),
    };
    Err(Exit::Usage(format!("{} {problem}", folder.display())).into())
}

impl Entry {
    fn set_plan(&mut self, plan: Result<Plan>) {
        let mut plan = match plan {
            Ok(plan) => plan,
            Err(error) => return self.refuse(format!("{error:#}")),
        };

        self.status = match plan.problems.first() {
            None => Status::Ready,
            Some((Problem::Running, _)) => Status::Running,
            Some((Problem::MissingDisk, _)) => Status::NoDisks,
            Some((Problem::Invalid | Problem::Damaged, _)) => Status::Refused,
        };
        self.reasons = plan.problems.iter().map(|(_, text)| text.clone()).collect();

        plan.disks.clear();
        self.plan = Some(plan);
    }
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|own| extensions.iter().any(|it| own.eq_ignore_ascii_case(it)))
}

fn is_numbered(path: &Path) -> bool {
    path.file_stem().and_then(|it| it.to_str()).is_some_and(|it| it.parse::<u32>().is_ok())
}

/// Hidden folders have the snapshots of file servers, and links to folders lead to the same files again.
fn list(folder: &Path, depth: usize, paths: &mut Vec<PathBuf>) -> Result<()> {
    let unreadable = || format!("cannot read {}", folder.display());

    for entry in folder.read_dir().with_context(unreadable)? {
        let entry = entry.with_context(unreadable)?;
        let path = entry.path();
        if entry.file_name().to_string_lossy().starts_with('.') || entry.file_name() == "lost+found"
        {
            continue;
        }

        if !entry.file_type().with_context(unreadable)?.is_dir() {
            paths.extend(Some(path).filter(|it| has_extension(it, &EXTENSIONS) && it.is_file()));
        } else if depth == 0 {
            eprintln!(
                "warning: {} is too deep, and is left out",
                plain(&path.display().to_string())
            );
        } else {
            list(&path, depth - 1, paths)?;
        }
    }
    Ok(())
}

/// Refuses the VMs that share a name, an origin or a disk's file. Nothing says which of them is meant.
fn refuse_twins(entries: &mut [Entry], existing: &[v1::Vm]) {
    let mut claims: BTreeMap<(String, String), Vec<usize>> = BTreeMap::new();
    for (position, plan) in
        entries.iter().enumerate().filter_map(|(position, it)| Some((position, it.plan.as_ref()?)))
    {
        let files = plan.files.iter().filter_map(|file| {
            Some(("a disk's file".to_owned(), format!("{:?}", file.identity()?)))
        });
        // A VM that is imported has its name, which may be another by now.
        let is_new = !existing.iter().any(|vm| plan.is_origin_of(vm));
        let name = is_new.then(|| (format!("the name {}", plan.name), String::new()));
        for claim in files.chain(name) {
            claims.entry(claim).or_default().push(position);
        }
    }

    for ((what, _), positions) in claims {
        for position in &positions {
            if let Some(other) = positions.iter().find(|it| *it != position) {
                let reason = format!(
                    "it shares {what} with {}; import one of them by its own file",
                    entries[*other].path.display()
                );
                entries[*position].refuse(reason);
            }
        }
    }
}

async fn ask_cluster(
    session: &Session,
    context: &Context,
    entries: &mut [Entry],
    vms: &[v1::Vm],
) -> Result<()> {
    let mut new = Vec::new();

    for (position, entry) in entries.iter_mut().enumerate() {
        let Some(plan) = &entry.plan else { continue };
        let copies = vms.iter().filter(|vm| plan.is_origin_of(vm));

        match copies.min_by_key(|vm| plan.has_other_data_than(vm)) {
            None if vms.iter().any(|vm| vm.name == plan.name) => {
                entry.refuse(format!("VM {} exists, and has come from another configuration, or from this one with other disks; import it by its own file, with --name", plan.name));
            }
            None => new.extend(entry.pending_plan().map(|_| position)),
            Some(_) if copy::unfinished(session, &context.project, plan).await?.is_some() => {
                match admission::refusal_of_restart(session, context, plan).await? {
                    Some(reason) => entry.refuse(reason),
                    None => entry.reasons.push("an interrupted import continues".to_owned()),
                }
            }
            Some(vm) if vm.phase == "passive" => entry.refuse(format!("it is VM {}: {}", vm.name, vm.message)),
            Some(vm) if plan.has_other_data_than(vm) => entry.refuse(format!(
                "VM {} has come from such a configuration, but its disks were other files: the original has run or was \
                 copied again since, not all disks were imported, or this is another VM. Keep the original; to import it, give its own file and --name",
                vm.name
            )),
            // Its disks cannot be compared with those that the VM has got.
            Some(_) if entry.status == Status::Refused => {}
            Some(vm) => {
                entry.status = Status::Exists;
                entry.reasons = vec![format!("it is VM {}, which gets no later changes of this file", vm.name)];
            }
        }
    }

    // VMs that are ready get their capacity first.
    new.sort_by_key(|position| entries[*position].status != Status::Ready);
    let plans: Vec<_> =
        new.iter().filter_map(|position| entries[*position].pending_plan()).collect();
    let planned = if plans.is_empty() {
        Vec::new()
    } else {
        admission::plan_vms(session, context, &plans).await?
    };

    for (position, planned) in new.into_iter().zip(planned) {
        match admission::refusal(&planned, Way::Direct) {
            Some(reason) => entries[position].refuse(reason),
            None => entries[position].planned = Some(planned),
        }
    }
    Ok(())
}
