//! Plans and applies the networks, firewalls, addresses, standbys and VMs' schedules of a manifest.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use client::v1;
use domain::{Feature, patch::Patch};
use serde_json::Value;

use super::Change;
use crate::{
    Session,
    command::{
        compute::vm,
        networking::network::{address, firewall, get, if_exists, pair_request, split_name, texts},
        sites::standby,
    },
    exit::Exit,
    manifest::{
        Manifest, VmManifest,
        object::{AddressSpec, NetworkSpec, Object, Spec},
    },
};

/// The fields of networks and addresses that only a new object can set.
const FIXED: [&str; 7] = ["private", "prefix", "ipv6", "vlan", "bridge", "pool", "ip"];

/// A project, and a name in it.
type Key = (String, String);

/// The planned result for one object.
pub(super) struct Step {
    pub(super) kind: &'static str,
    pub(super) row: v1::PlannedVm,
    pub(super) changes: Vec<Change>,
}

/// The position of a change relative to the manifest's VMs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// Networks, which NICs need.
    Networks,
    /// Firewalls, so that no new VM is ever unprotected.
    Firewalls,
    /// Joins, once the firewalls are in place.
    Joins,
    /// Addresses, schedules and standbys, which need their VMs, and groups, whose VMs may need them.
    AfterVms,
}

const fn stage(change: &Change) -> Stage {
    match change {
        Change::CreateNetwork(_) | Change::UpdateNetwork(_) => Stage::Networks,
        Change::CreateFirewall(_) | Change::UpdateFirewall(_) => Stage::Firewalls,
        Change::Leave(_) | Change::Join(_) => Stage::Joins,
        Change::CreateAddress(_)
        | Change::UpdateAddress(_)
        | Change::CreateVmGroup(_)
        | Change::UpdateVmGroup(_)
        | Change::ScheduleVm(_)
        | Change::SetStandby(_) => Stage::AfterVms,
    }
}

/// Makes the changes of one stage, and stops at the first failure.
pub(super) async fn run(session: &Session, steps: &[Step], wanted: Stage) -> Result<()> {
    for Step { kind, row, changes } in steps {
        for change in changes.iter().filter(|change| stage(change) == wanted) {
            change.clone().make(session).await.with_context(|| format!("{kind} {}", row.name))?;
            session.add_to_result("name", row.name.clone());
        }
    }
    Ok(())
}

/// Returns the new and changed networks, which the plan of the VMs must assume.
pub(super) fn assumed_networks(steps: &[Step]) -> Vec<v1::CreateNetworkRequest> {
    let mut networks = Vec::new();
    for change in steps.iter().flat_map(|step| &step.changes) {
        if let Change::CreateNetwork(request) = change {
            networks.push(request.clone());
        } else if let Change::UpdateNetwork(request) = change {
            let v1::UpdateNetworkRequest { project, network: name, routed, .. } = request.clone();
            networks.push(v1::CreateNetworkRequest { project, name, routed, ..Default::default() });
        }
    }
    networks
}

/// Compares each object with the cluster's, and asks whether the cluster would accept the changes.
pub(super) async fn plan(session: &Session, manifest: &Manifest) -> Result<Vec<Step>> {
    let vms = manifest.vms.iter().map(|vm| (vm.project.clone(), vm.name.clone())).collect();
    let mut planner = Planner { session, vms, networks: BTreeMap::new(), pairs: BTreeSet::new() };
    for Object { project, name, spec, .. } in &manifest.objects {
        if let Spec::Network(spec) = spec {
            planner.networks.insert((project.clone(), name.clone()), spec);
        }
    }
    let mut steps = Vec::new();
    for object in &manifest.objects {
        let (project, name) = (object.project.clone(), object.name.clone());
        let mut row = v1::PlannedVm { project, name, ..Default::default() };
        let changes = match planner.changes(object, &mut row).await {
            Ok(changes) => changes,
            Err(error) if is_refusal(&error) => {
                (row.action, row.message) = ("refused".to_owned(), error.to_string());
                Vec::new()
            }
            Err(error) => return Err(error.context(format!("{} {}", object.kind, object.name))),
        };
        steps.push(Step { kind: object.kind, row, changes });
    }
    for vm in &manifest.vms {
        steps.extend(plan_schedule(session, vm).await?);
    }
    Ok(steps)
}

/// Returns the step that changes a VM's schedule; `None` if it stays.
async fn plan_schedule(session: &Session, wanted: &VmManifest) -> Result<Option<Step>> {
    let schedule = match &wanted.schedule {
        Patch::Keep => return Ok(None),
        Patch::Clear => None,
        Patch::Set(schedule) => Some(schedule.clone()),
    };
    let (project, name) = (wanted.project.clone(), wanted.name.clone());
    let vm = if_exists(vm::get(session, &project, &name).await)?;
    let [old, new] =
        [vm.as_ref().and_then(|vm| vm.schedule.as_ref()), schedule.as_ref()].map(|it| {
            it.map(|it| vm::schedule::with_zone(&it.times, &it.time_zone)).unwrap_or_default()
        });
    if old == new {
        return Ok(None);
    }
    session.ensure_protocol("`schedule`", Feature::VmGroups.protocol()).await?;
    let mut row = v1::PlannedVm {
        project: project.clone(),
        name: name.clone(),
        action: if old.is_empty() { "create" } else { "update" }.to_owned(),
        changes: vec![v1::FieldChange { field: "times".to_owned(), old, new }],
        ..Default::default()
    };
    let change =
        Change::ScheduleVm(v1::ScheduleVmRequest { mutation: None, project, vm: name, schedule });
    // The cluster can check only a VM that exists.
    if vm.is_some()
        && let Err(error) = change.clone().check(session).await
    {
        if !is_refusal(&error) {
            return Err(error);
        }
        (row.action, row.message) = ("refused".to_owned(), error.to_string());
    }
    Ok(Some(Step { kind: "schedule", row, changes: vec![change] }))
}

pub(super) fn is_refusal(error: &anyhow::Error) -> bool {
    error.is::<Exit>()
        || error.is::<provision::Invalid>()
        || matches!(error.downcast_ref(), Some(client::Error::Refused(_)))
}

struct Planner<'a> {
    session: &'a Session,
    /// The manifest's VMs.
    vms: BTreeSet<Key>,
    /// The manifest's networks.
    networks: BTreeMap<Key, &'a NetworkSpec>,
    /// The pairs that are joined or separated already. Both networks of a pair may list it.
    pairs: BTreeSet<BTreeSet<Key>>,
}

impl Planner<'_> {
    /// Returns the checked changes for an object, and describes them in `row`.
    async fn changes(&mut self, object: &Object, row: &mut v1::PlannedVm) -> Result<Vec<Change>> {
        let (session, project, name) = (self.session, object.project.clone(), object.name.clone());
        let change = match &object.spec {
            Spec::Network(spec) => {
                let old = if_exists(get(session, &project, &name).await)?;
                compare(old.as_ref().map(Object::from), object, row)?;
                return self.network_changes((project, name), spec, old, row).await;
            }
            Spec::Firewall(spec) => {
                let old = if_exists(firewall::get(session, &project, &name).await)?;
                compare(old.as_ref().map(Object::from), object, row)?;
                spec.check_empty_ports(&name, old.as_ref())?;
                let (mutation, spec) = (None, Some(spec.into()));
                match old.map(|old| old.etag) {
                    None => Change::CreateFirewall(v1::CreateFirewallRequest {
                        mutation,
                        project,
                        name,
                        spec,
                    }),
                    Some(etag) => Change::UpdateFirewall(v1::UpdateFirewallRequest {
                        mutation,
                        project,
                        firewall: name,
                        spec,
                        etag,
                        ..Default::default()
                    }),
                }
            }
            Spec::Address(spec) => {
                let old = if_exists(address::get(session, &project, &name).await)?;
                compare(old.as_ref().map(Object::from), object, row)?;
                address_change((project, name), spec, old)?
            }
            Spec::Standby(spec) => {
                row.project.clone_from(&name);
                compare(standby::current(session, &name, spec).await?, object, row)?;
                let spec = Some(*spec.clone());
                Change::SetStandby(
                    v1::SetStandbyRequest { mutation: None, project: name, spec }.into(),
                )
            }
        };
        if row.action == "unchanged" {
            return Ok(Vec::new());
        }
        let (mut checked, mut is_exact) = (change.clone(), true);
        if let Change::CreateAddress(v1::CreateAddressRequest { project, vm, .. })
        | Change::UpdateAddress(v1::UpdateAddressRequest { project, vm, .. }) = &mut checked
            && self.vms.contains(&(project.clone(), vm.clone()))
        {
            // The VM, or its NIC, may not exist yet.
            vm.clear();
            is_exact = false;
        }
        let losses = checked.check(session).await?.losses;
        row.losses = if is_exact { losses } else { Vec::new() };
        Ok(vec![change])
    }

    async fn network_changes(
        &mut self,
        key: Key,
        spec: &NetworkSpec,
        old: Option<v1::Network>,
        row: &v1::PlannedVm,
    ) -> Result<Vec<Change>> {
        let ((project, name), routed) = (key.clone(), texts(spec.routed.iter().flatten()));
        let mut changes = Vec::from_iter(match &old {
            None => Some(Change::CreateNetwork(v1::CreateNetworkRequest {
                mutation: None,
                project,
                name,
                private: spec.private.unwrap_or_default(),
                prefix: spec.prefix.clone().unwrap_or_default(),
                ipv6: spec.ipv6.clone().unwrap_or_default(),
                routed,
                vlan: spec
                    .bridge
                    .clone()
                    .zip(spec.vlan)
                    .map(|(bridge, id)| v1::Vlan { bridge, id }),
            })),
            Some(old) if row.fields.iter().any(|field| field == "routed") => {
                Some(Change::UpdateNetwork(v1::UpdateNetworkRequest {
                    mutation: None,
                    project,
                    network: name,
                    routed,
                    etag: old.etag,
                    ..Default::default()
                }))
            }
            Some(_) => None,
        });
        if let Some(change) = changes.first() {
            change.clone().check(self.session).await?;
        }
        let Some(wanted) = joined_keys(&key, spec) else { return Ok(changes) };
        let joined = old.iter().flat_map(|old| old.joined.clone());
        let joined: BTreeSet<Key> = joined.map(|other| (other.project, other.name)).collect();
        for other in &wanted {
            self.check_partner(&key, other, joined.contains(other)).await?;
        }
        for other in wanted.symmetric_difference(&joined) {
            let request = pair_request(key.clone(), other.clone());
            let change =
                if wanted.contains(other) { Change::Join(request) } else { Change::Leave(request) };
            // The cluster can check only networks that exist.
            if old.is_some()
                && if_exists(get(self.session, &other.0, &other.1).await)
                    .is_ok_and(|it| it.is_some())
            {
                change.clone().check(self.session).await?;
            }
            if self.pairs.insert(BTreeSet::from([key.clone(), other.clone()])) {
                changes.push(change);
            }
        }
        Ok(changes)
    }

    /// Fails if the network to join does not exist, or the manifest contradicts itself about it.
    async fn check_partner(&self, key: &Key, other: &Key, is_joined: bool) -> Result<()> {
        match self.networks.get(other).map(|spec| joined_keys(other, spec)) {
            Some(Some(partners)) if !partners.contains(key) => {
                let (name, other) = (&key.1, &other.1);
                let text = format!("`joined` of network {other} lacks {name}; add it there too");
                Err(Exit::Usage(text).into())
            }
            None if !is_joined => get(self.session, &other.0, &other.1).await.map(drop),
            Some(_) | None => Ok(()),
        }
    }
}

fn joined_keys((project, _): &Key, spec: &NetworkSpec) -> Option<BTreeSet<Key>> {
    Some(spec.joined.as_ref()?.iter().map(|name| split_name(name, project)).collect())
}

fn address_change(key: Key, spec: &AddressSpec, old: Option<v1::Address>) -> Result<Change, Exit> {
    let ((project, name), AddressSpec { pool, ip, vm }) = (key, spec.clone());
    let (mutation, ip, vm) = (None, ip.unwrap_or_default(), vm.unwrap_or_default());
    Ok(match (old, pool) {
        (Some(v1::Address { etag, .. }), _) => Change::UpdateAddress(v1::UpdateAddressRequest {
            mutation,
            project,
            address: name,
            vm,
            etag,
            ..Default::default()
        }),
        (None, Some(pool)) => Change::CreateAddress(v1::CreateAddressRequest {
            mutation,
            project,
            name,
            pool,
            ip,
            vm,
        }),
        (None, None) => {
            return Err(Exit::Usage("it is new and has no pool; add one under `spec`".to_owned()));
        }
    })
}

/// Sets the row's action and changed fields. Fails if a field cannot change.
fn compare(old: Option<Object>, new: &Object, row: &mut v1::PlannedVm) -> Result<()> {
    let Some(old) = old else {
        row.action = "create".to_owned();
        return Ok(());
    };
    let (old_fields, new_fields) = (old.spec.fields()?, new.spec.fields()?);
    for (field, value) in new_fields {
        let (old, new) = (text(old_fields.get(&field).unwrap_or(&Value::Null)), text(&value));
        if old != new {
            row.fields.push(field.clone());
            row.changes.push(v1::FieldChange { field, old, new });
        }
    }
    if let Some(field) = row.fields.iter().find(|field| FIXED.contains(&field.as_str())) {
        let text = format!("`{field}` cannot change; delete the {} first", new.kind);
        return Err(Exit::Usage(text).into());
    }
    let (action, takes) =
        if row.fields.is_empty() { ("unchanged", "") } else { ("update", "live") };
    (row.action, row.takes) = (action.to_owned(), takes.to_owned());
    Ok(())
}

/// Formats a field as the cluster does for VMs: as JSON, or empty if it has no value.
pub(super) fn text(value: &Value) -> String {
    match value.to_string().as_str() {
        "null" | "false" | "[]" | "\"\"" => String::new(),
        json => json.to_owned(),
    }
}
