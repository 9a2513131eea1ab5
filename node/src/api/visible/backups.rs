//! Backups and deleted VMs. A project sees its own, and the names of their stores.

use std::collections::BTreeSet;

use actors::{FileReplies, FileSessions};
use domain::{
    backup::{Backup, BackupStatus, Manifest, TestOptions},
    deleted_vm::DeletedVm,
    host::Host,
    id::{BackupId, Digest},
    name::Name,
    node::Node,
    rejected::{Reason, Rejected},
    vm::{Vm, demand_refusal},
};
use proto::{convert, v1};

use super::CallerView;
use crate::api::{change::not_found, errors::Refused};

/// The shortest end of an id that names a backup. Ids begin with the time, so only their ends differ.
const ID_SUFFIX_MIN: usize = 8;

/// Replaces the text after `store NAME: `, which may contain addresses and paths. `None` if there is no such text.
pub(in crate::api) fn redact_store_failure(text: &str) -> Option<String> {
    text.match_indices("store ").find_map(|(start, word)| {
        let before = text.get(..start).filter(|it| !it.ends_with(char::is_alphabetic))?;
        let (store, _) = text.get(start + word.len()..)?.split_once(": ")?;
        Name::new(store).ok()?;
        Some(format!("{before}store {store}: a job failed; an admin of the cluster can see why"))
    })
}

impl CallerView {
    /// A backup of a project by its id, or by the end of its id.
    pub(in crate::api) fn backup(&self, project: &str, text: &str) -> Result<&Backup, Refused> {
        let project = self.project(project)?;
        let found = self.backup_by_id(&project, text)?;
        found.ok_or_else(|| self.not_found_in(&project, "backup", text))
    }

    /// Like [`CallerView::backup`], but the name of a VM gives its newest complete backup.
    pub(in crate::api) fn backup_or_newest(
        &self,
        project: &str,
        text: &str,
    ) -> Result<&Backup, Refused> {
        let project = self.project(project)?;
        let found = match (self.backup_by_id(&project, text)?, Name::new(text)) {
            (None, Ok(name)) => self.state().newest_backup_named(&project, &name)?,
            (found, _) => found,
        };
        let found = found.filter(|row| self.sees_row(*row));
        found.ok_or_else(|| {
            let missing = not_found("backup", text).message;
            let message = format!("{missing}, and no VM of that name has a complete backup");
            Rejected::new(Reason::NotFound, message).into()
        })
    }

    /// A complete backup that has disks, and the store from which to read it.
    pub(in crate::api) fn readable_backup(
        &self,
        project: &str,
        text: &str,
        store: &str,
    ) -> Result<(&Manifest, Name), Refused> {
        let row = self.backup_or_newest(project, text)?;
        let store = self.state().store_to_read(row.id(), convert::optional_name("store", store)?);
        let store = store.map_err(|mut refusal| {
            self.redact_message(&mut refusal.message);
            refusal
        })?;

        if row.manifest.disks().is_empty() {
            return Err(Rejected::new(Reason::BackupState, "the backup has no disks").into());
        }
        Ok((&row.manifest, store))
    }

    /// The nodes that may read a backup's disks, in an order that is the same on every node. So a backup has one session.
    pub(in crate::api) fn backup_readers(&self, manifest: &Manifest) -> Vec<&Node> {
        let state = self.state();
        let present = state.vms.get(&manifest.vm).map(|vm| &vm.spec);
        let is_allowed = |host: &Host| {
            let mut specs = present.into_iter().chain([&manifest.spec]);
            specs.all(|spec| demand_refusal(state, &spec.placement, host).is_none())
        };

        let hosts =
            state.hosts.values().filter(|host| host.machine().is_some() && host.is_reachable());
        let ids: BTreeSet<_> =
            hosts.filter(|host| is_allowed(host)).map(|host| host.node).collect();
        let mut nodes: Vec<_> = ids.into_iter().filter_map(|id| self.node(id)).collect();

        // A far node pays for the traffic, and may be somebody else's machine.
        nodes.sort_by_cached_key(|node| {
            (
                state.is_far(node.id),
                Digest::sha256(format!("{}.{}", manifest.id, node.id).as_bytes()),
            )
        });
        nodes
    }

    /// See [`FileSessions::request`].
    pub(in crate::api) async fn request_files(
        &self,
        sessions: &FileSessions,
        backup: (&Manifest, &Name),
        request: backup_job::files::Request,
    ) -> Result<FileReplies, backup_job::Failure> {
        sessions.request(self.state(), backup, request).await
    }

    fn backup_by_id(&self, project: &Name, text: &str) -> Result<Option<&Backup>, Refused> {
        let state = self.state();
        let is_suffix = text.len() >= ID_SUFFIX_MIN
            && text.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
        let mut id = text.parse::<BackupId>().ok();
        if id.is_none() && is_suffix {
            let ids =
                state.backups_in(project).filter(|row| self.sees_row(&***row)).map(|row| row.id());
            let mut ids = ids.filter(|id| id.to_string().ends_with(text));
            id = ids.next();
            if ids.next().is_some() {
                let message = "is the end of several ids; give more characters";
                return Err(convert::invalid("backup", message).into());
            }
        }
        let found = id.and_then(|id| state.backups.get(&id)).map(|row| &**row);
        Ok(found.filter(|row| row.manifest.project == *project && self.sees_row(*row)))
    }

    /// The only backup of a cluster whose id ends in `text`, with its store. Only a role in the cluster sees any.
    pub(in crate::api) fn cluster_backup(&self, text: &str) -> Option<(Name, BackupId)> {
        let stores =
            self.full_state().ok().filter(|_| text.len() >= ID_SUFFIX_MIN)?.backup_stores.values();
        let all = stores.flat_map(|store| {
            store.records.cluster_backups.iter().map(|it| (store.name.clone(), it.id))
        });
        let mut found = all.filter(|(_, id)| id.to_string().ends_with(text));
        found.next().filter(|_| found.next().is_none())
    }

    /// Resolves the projects of a list of backups. For a cluster role, `-` includes projects that only a store knows.
    pub(in crate::api) fn backup_projects(&self, text: &str) -> Result<Vec<Name>, Refused> {
        if let Some(one) = self.project_or_all(text)? {
            return Ok(vec![one]);
        }
        let all = self.state().backups.values().map(|row| &row.manifest.project);
        Ok(all.collect::<BTreeSet<_>>().into_iter().cloned().collect())
    }

    /// A project's backups, by the name of their VM and then oldest first. `vm` selects one name; without it, the
    /// list starts at `first`.
    pub(in crate::api) fn backups<'a>(
        &'a self,
        project: &'a Name,
        vm: Option<&'a Name>,
        first: Option<Name>,
    ) -> impl Iterator<Item = &'a Backup> {
        let all = vm
            .is_none()
            .then(|| self.state().backups_from(project, first.unwrap_or_else(Name::first)));
        let named = vm.map(|name| self.state().backups_named(project, name));
        let rows = all.into_iter().flatten().chain(named.into_iter().flatten());
        rows.map(|row| &**row).filter(|row| self.sees_row(*row))
    }

    pub(in crate::api) fn show_backup(&self, row: &Backup) -> v1::Backup {
        let mut shown = convert::backup::backup(self.state(), row);
        self.redact_message(&mut shown.failure);
        self.redact_message(&mut shown.message);
        shown.test.iter_mut().for_each(|test| self.redact_message(&mut test.message));
        shown
    }

    pub(in crate::api) fn show_backup_with_spec(&self, row: &Backup) -> v1::Backup {
        let mut spec = convert::vm::spec(&row.manifest.spec);
        let hidden = self.redact_spec(Some(&mut spec), "spec");
        v1::Backup { spec: Some(spec), hidden, ..self.show_backup(row) }
    }

    /// The conditions for a boot test from the VM's policy, or else from the policy that made the backup.
    pub(in crate::api) fn test_options(&self, row: &Backup) -> TestOptions {
        let state = self.state();
        let policy = state.vms.get(&row.manifest.vm).and_then(|vm| state.backup_policy_of(vm));
        let policy = policy.or_else(|| state.backup_policies.get(row.manifest.policy.as_ref()?));
        policy.map(|policy| policy.rules.test.clone()).unwrap_or_default()
    }

    /// See [`domain::State::backup_status`].
    pub(in crate::api) fn backup_status(&self, vm: &Vm) -> BackupStatus {
        self.state().backup_status(vm)
    }

    pub(in crate::api) fn show_backup_status(
        &self,
        vm: &Vm,
        status: BackupStatus,
    ) -> v1::BackupStatus {
        let mut shown = convert::backup::status(self.state(), vm, status);
        self.redact_message(&mut shown.message);
        shown
    }

    /// A project's VMs that can be brought back, by name and then oldest first.
    pub(in crate::api) fn deleted_vms(&self, project: &Name) -> Vec<&DeletedVm> {
        let state = self.state();
        let rows = state.deleted_vms_in(project).map(|row| &**row);
        // Only a cluster role sees those that a deleted project of the same name has left.
        rows.filter(|row| self.sees_row(*row)).collect()
    }

    /// Resolves the project of a list of deleted VMs or volumes, which may be deleted itself.
    pub(in crate::api) fn projects_of_deleted(
        &self,
        text: &str,
        page: Option<&v1::Page>,
    ) -> Result<Vec<&Name>, Refused> {
        let one = self.project_or_all(text)?;
        let mut projects = self.state().projects_with_deleted_disks();
        projects.retain(|name| one.as_ref().is_none_or(|one| one == *name));

        if projects.is_empty() {
            self.check_list(text, page)?;
        }
        Ok(projects.into_iter().collect())
    }

    /// A deleted VM by its id, or the one with this name that was deleted last.
    pub(in crate::api) fn deleted_vm(
        &self,
        project: &str,
        text: &str,
    ) -> Result<&DeletedVm, Refused> {
        let project = self.project(project)?;
        let rows = self.deleted_vms(&project);
        let by_id = rows.iter().find(|row| text.parse().ok() == Some(row.vm.id));
        let found = by_id.or_else(|| rows.iter().rfind(|row| row.vm.name.as_str() == text));
        found.copied().ok_or_else(|| self.not_found_in(&project, "deleted VM", text))
    }

    pub(in crate::api) fn show_deleted_vm(&self, row: &DeletedVm) -> v1::DeletedVm {
        convert::deleted_vm::deleted_vm(self.state(), row)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_from_a_store_is_redacted() {
        for (text, kept) in [
            ("store nas: cannot read /mnt/nas/config", Some("store nas: ")),
            (
                "the restore failed: store nas: host db7 is down",
                Some("the restore failed: store nas: "),
            ),
            ("store nas: store /mnt/nas has no repository: check it", Some("store nas: ")),
            ("store nas is append-only; see: the manual", None),
            ("the VM was deleted", None),
        ] {
            let remedy = "a job failed; an admin of the cluster can see why";
            assert_eq!(redact_store_failure(text), kept.map(|kept| format!("{kept}{remedy}")));
        }
    }
}
