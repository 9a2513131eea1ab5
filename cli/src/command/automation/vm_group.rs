//! VM groups.

mod show;
mod verb;

pub use verb::Verb;

use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use client::v1::{self, vm_groups_client::VmGroupsClient};
use indicatif::ProgressBar;

use crate::{
    Session, call, change,
    command::{
        apply::Change,
        compute::{self, vm::create::new_spec},
    },
    confirm::Question,
    exit::Exit,
    output::{count, plain, time_text},
    spec::SpecFlags,
};
use verb::{Count, Create, Member, Target, Update};

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create(options) => create(session, *options).await,
        Verb::Get(target) => show::group(session, &target.get_for_output(session).await?).await,
        Verb::List(options) => show::groups(session, &options).await,
        Verb::Update(options) => update(session, *options).await,
        Verb::Replace(target) => replace(session, &target.get(session).await?).await,
        Verb::Wait(target) => wait(session, &target).await,
        Verb::Retry(target) => retry(session, &target.get(session).await?).await,
        Verb::Dismiss(target) => dismiss(session, target.get(session).await?).await,
        Verb::Why(target) => show::why(session, target).await,
        Verb::History { target, since, forecast } => {
            show::history(session, target, since, forecast).await
        }
        Verb::Load { target: Target { name, project }, load } => {
            let (what, project) = (
                format!("load of VM group {name} posted; it counts within 10 s"),
                project.resolve(session),
            );
            let request = v1::PostVmGroupLoadRequest { project, vm_group: name, load: Some(load) };
            let response = call!(session, VmGroupsClient, post_vm_group_load, request).await?;
            session.report(&what, response)
        }
        Verb::Scale { target, count, until } => scale(session, target, count, until).await,
        Verb::Pause(Target { name, project }) => {
            let what =
                format!("VM group {name} paused; it keeps its number of VMs until you resume it");
            let project = project.resolve(session);
            let request = v1::PauseVmGroupRequest { mutation: None, project, vm_group: name };
            let outcome = change!(session, VmGroupsClient, pause_vm_group, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        Verb::Resume(Target { name, project }) => {
            let what = format!("VM group {name} resumed");
            let project = project.resolve(session);
            let request = v1::ResumeVmGroupRequest { mutation: None, project, vm_group: name };
            let outcome = change!(session, VmGroupsClient, resume_vm_group, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        Verb::Protect(member) => protect(session, member, true).await,
        Verb::Unprotect(member) => protect(session, member, false).await,
        Verb::Delete { target, keep_vms, .. } => delete(session, &target, keep_vms).await,
    }
}

/// Returns a group with its whole template. Use [`look_up`] unless the secrets are shown, compared or sent back.
pub(crate) async fn get(session: &Session, project: &str, name: &str) -> Result<v1::VmGroup> {
    read(session, project, name, false).await
}

/// Returns a group without the secrets of its template.
pub(crate) async fn look_up(session: &Session, project: &str, name: &str) -> Result<v1::VmGroup> {
    read(session, project, name, true).await
}

async fn read(
    session: &Session,
    project: &str,
    name: &str,
    omit_secrets: bool,
) -> Result<v1::VmGroup> {
    let request = v1::GetVmGroupRequest {
        project: project.to_owned(),
        vm_group: name.to_owned(),
        freshness: None,
        omit_secrets,
    };
    Ok(call!(session, VmGroupsClient, get_vm_group, request).await?)
}

impl Target {
    async fn get(&self, session: &Session) -> Result<v1::VmGroup> {
        get(session, &self.project.resolve(session), &self.name).await
    }

    async fn look_up(&self, session: &Session) -> Result<v1::VmGroup> {
        look_up(session, &self.project.resolve(session), &self.name).await
    }

    /// Returns the group with the secrets that the output shows.
    async fn get_for_output(&self, session: &Session) -> Result<v1::VmGroup> {
        let omit_secrets = !session.output.shows_secrets();
        read(session, &self.project.resolve(session), &self.name, omit_secrets).await
    }
}

/// Returns a command about the group for a hint, in backticks.
fn command_line(session: &Session, verb: &str, group: &v1::VmGroup) -> String {
    let v1::VmGroup { project, name, .. } = group;
    let option =
        if project == session.project() { String::new() } else { format!(" -p {project}") };
    format!("`novacron vm-group {verb} {name}{option}`")
}

async fn create(session: &Session, options: Create) -> Result<()> {
    let Create { target, rules, template: flags, keys } = options;
    let (project, name) = (target.project.resolve(session), target.name.clone());
    let mut spec = rules.into_spec()?;
    let has_user_data = flags.sets_user_data();
    let template = spec.template.insert(new_spec(session, &project, flags.for_template()).await?);
    let missing_keys = if has_user_data { None } else { keys.add_to(session, template).await? };
    let request = v1::CreateVmGroupRequest { mutation: None, project, name, spec: Some(spec) };
    Change::CreateVmGroup(request.into()).make(session).await?;
    if let Some(hint) = missing_keys {
        session.hint(hint);
    }
    let wait = command_line(session, "wait", &target.look_up(session).await?);
    session.hint(&format!("{wait} waits for its VMs"));
    Ok(())
}

async fn update(session: &Session, options: Update) -> Result<()> {
    let group = options.target.get(session).await?;
    let mut spec = group.spec.clone().unwrap_or_default();
    options.rules.apply_to(&mut spec);
    let template = spec.template.get_or_insert_default();
    options.template.clone().apply_to(template)?;
    if spec.schedule.is_empty()
        && group.spec.as_ref().is_some_and(|old| old.time_zone != spec.time_zone)
    {
        return Err(Exit::Usage("--time-zone needs a schedule; add --schedule".to_owned()).into());
    }
    let failed = group.rollback.as_ref().and_then(|rollback| rollback.template.as_ref());
    let ends_rollback = failed.is_some_and(|failed| contradicts(options.template, failed));

    session.track("vm-group", &[("project", &group.project), ("name", &group.name)]).await;
    if ends_rollback {
        session.note_difference("rollback: dismissed");
    }
    replace_spec(session, &group, spec, ends_rollback).await
}

/// Whether the flags ask for other VMs than those of a template that was rolled back.
fn contradicts(flags: SpecFlags, failed: &v1::VmSpec) -> bool {
    let mut changed = failed.clone();
    // User data can come from a pipe, which has been read already.
    flags.sets_user_data()
        || (flags.apply_to(&mut changed).is_ok()
            && v1::VmSpec { publish: failed.publish.clone(), ..changed } != *failed)
}

fn rollback_of(group: &v1::VmGroup) -> Result<&v1::VmGroupRollback> {
    let missing = || format!("VM group {} has no template that was rolled back", group.name);
    group.rollback.as_ref().with_context(missing)
}

async fn retry(session: &Session, group: &v1::VmGroup) -> Result<()> {
    let v1::VmGroupRollback { mut template, health_check, .. } = rollback_of(group)?.clone();
    if let Some(template) = &mut template {
        // Without the field, it would get the limits of the present template.
        template.disk_limits.get_or_insert_default();
    }

    let spec = v1::VmGroupSpec { template, health_check, ..group.spec.clone().unwrap_or_default() };
    replace_spec(session, group, spec, false).await
}

async fn dismiss(session: &Session, group: v1::VmGroup) -> Result<()> {
    rollback_of(&group)?;
    let request = update_request(&group, group.spec.clone().unwrap_or_default(), true);
    Change::UpdateVmGroup(request.into()).make(session).await
}

async fn replace_spec(
    session: &Session,
    old: &v1::VmGroup,
    spec: v1::VmGroupSpec,
    ends_rollback: bool,
) -> Result<()> {
    let request =
        v1::UpdateVmGroupRequest { relabel: true, ..update_request(old, spec, ends_rollback) };
    change_spec(session, old, request).await
}

async fn replace(session: &Session, group: &v1::VmGroup) -> Result<()> {
    let request = update_request(group, group.spec.clone().unwrap_or_default(), false);
    change_spec(session, group, v1::UpdateVmGroupRequest { replace_vms: true, ..request }).await
}

/// Returns the request that gives a group a spec that is based on `old`.
pub(crate) fn update_request(
    old: &v1::VmGroup,
    spec: v1::VmGroupSpec,
    dismiss_rollback: bool,
) -> v1::UpdateVmGroupRequest {
    v1::UpdateVmGroupRequest {
        project: old.project.clone(),
        vm_group: old.name.clone(),
        spec: Some(spec),
        etag: old.etag,
        dismiss_rollback,
        ..Default::default()
    }
}

async fn change_spec(
    session: &Session,
    old: &v1::VmGroup,
    request: v1::UpdateVmGroupRequest,
) -> Result<()> {
    let ends_rollback = request.dismiss_rollback;
    Change::UpdateVmGroup(request.into()).make(session).await?;
    let new = get(session, &old.project, &old.name).await?;
    if new.paused {
        let resume = command_line(session, "resume", &new);
        session.hint(&format!("the group is paused; its VMs change after {resume}"));
    } else if ends_rollback && new.template_version == old.template_version {
        session.hint("it keeps its VMs, and the template that failed is dismissed");
    } else if new.template_version != old.template_version {
        let wait = command_line(session, "wait", &new);
        session.hint(&format!("its VMs are replaced a fifth at a time; {wait} waits for that"));
    } else if new.spec.as_ref().map(|it| &it.template) != old.spec.as_ref().map(|it| &it.template) {
        let replace = command_line(session, "replace", &new);
        session.hint(&format!("it keeps its VMs; {replace} replaces them"));
    }
    Ok(())
}

/// Polls, because a group's state is derived from its VMs and has no events of its own.
async fn wait(session: &Session, target: &Target) -> Result<()> {
    const INTERVAL: Duration = Duration::from_millis(500);
    let started = Instant::now();
    let bar = ProgressBar::new_spinner().with_finish(indicatif::ProgressFinish::AndClear);
    loop {
        let group = target.get_for_output(session).await?;
        let (name, problem) = (&group.name, show::problem(session, &group));
        let status =
            format!("VM group {name}: {}", plain(problem.as_ref().unwrap_or(&group.summary)));
        let is_late = started.elapsed() >= session.timeout;
        match group.state.as_str() {
            "complete" => {
                bar.finish_and_clear();
                let vms = count(group.counts.unwrap_or_default().healthy as usize, "healthy VM");
                return session.report(&format!("VM group {name} has {vms}"), &group);
            }
            "rolled_back" | "paused" => return Err(Exit::Stuck(status).into()),
            "short" if is_late => return Err(Exit::Stuck(status).into()),
            _ if is_late => {
                return Err(Exit::Timeout(format!("{status}; wait longer with --timeout")).into());
            }
            _ => bar.set_message(status),
        }
        bar.tick();
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn scale(session: &Session, target: Target, vms: Count, until: String) -> Result<()> {
    let Target { name, project } = target;
    let what = match vms.0.map(|vms| count(vms as usize, "VM")) {
        Some(vms) => format!("VM group {name} set to {vms} until {}", time_text(&until)),
        None => format!("VM group {name} follows its target and schedule again"),
    };
    let (mutation, project) = (None, project.resolve(session));
    let request =
        v1::ScaleVmGroupRequest { mutation, project, vm_group: name, count: vms.0, until };
    let outcome = change!(session, VmGroupsClient, scale_vm_group, request).await?;
    session.finish(&what, Some(outcome)).await
}

async fn protect(session: &Session, Member { vm, project }: Member, protected: bool) -> Result<()> {
    let what = format!("VM {vm} {}", if protected { "protected" } else { "no longer protected" });
    let project = project.resolve(session);
    let request = v1::ProtectVmRequest {
        mutation: None,
        project: project.clone(),
        vm: vm.clone(),
        protected,
    };
    let outcome = change!(session, VmGroupsClient, protect_vm, request).await?;
    session.finish(&what, Some(outcome)).await?;
    // This only adds a warning, so errors are ignored.
    let row =
        if protected { compute::vm::look_up(session, &project, &vm).await.ok() } else { None };
    if row.and_then(|row| row.spec?.rent).is_some() {
        eprintln!(
            "warning: backup policies cannot read the disks of a rented machine; use a backup tool in the guest"
        );
    }
    Ok(())
}

async fn delete(session: &Session, target: &Target, keep_vms: bool) -> Result<()> {
    let v1::VmGroup { project, name, etag, counts, failover, .. } = target.look_up(session).await?;
    let vms = count(counts.unwrap_or_default().vms as usize, "VM");
    let verb = if keep_vms { "keep" } else { "delete" };
    let text = format!("Delete VM group {name} of project {project}, and {verb} its {vms}?");
    let question = Question::Ask(&text);
    let what = format!("VM group {name} deleted");
    let request =
        v1::DeleteVmGroupRequest { mutation: None, project, vm_group: name, keep_vms, etag };
    let outcome = change!(session, VmGroupsClient, delete_vm_group, request, question).await?;
    session.finish(&what, Some(outcome)).await?;
    if keep_vms && failover == "rebuild" {
        session.hint(
            "its VMs now have failover stay instead of rebuild, so that they keep their disks",
        );
    }
    Ok(())
}
