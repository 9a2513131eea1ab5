//! Changes after which an object applies to more than before, and an alert rule to less.

use domain::{
    Registered, State,
    event::Change,
    label::{self, Labels},
    member::Member,
    name::Name,
    network::{Firewall, FirewallSpec},
    project::Project,
    table::{Resource, Row},
};

use super::firewalls::accepts_every_source;
use crate::api::visible::{
    CallerView,
    effect::{Consequence, Effect, about},
};

/// The VMs of a project, or of all, that have certain labels.
#[derive(Clone, Copy)]
struct Selection<'a>(Option<&'a Name>, &'a Labels);

impl CallerView {
    /// Returns the loss of a changed row whose scope has changed for the worse.
    pub(super) fn scope_loss(&self, before: &State, change: &Change) -> Option<Consequence> {
        if let Change::BackupPolicy(Row::Put(new)) = change {
            self.compare(before, &**new, |old, new| {
                let old = Selection(old.project.as_ref(), &old.labels);
                old.widening(Selection(new.project.as_ref(), &new.labels))
            })
        } else if let Change::MigrationPolicy(Row::Put(new)) = change {
            self.compare(before, &**new, |old, new| {
                let old = Selection(old.project.as_ref(), &old.labels);
                old.widening(Selection(new.project.as_ref(), &new.labels))
            })
        } else if let Change::AlertRule(Row::Put(new)) = change {
            self.compare(before, &**new, |old, new| {
                let old = Selection(old.project.as_ref(), &old.labels);
                let new = Selection(new.project.as_ref(), &new.labels);
                old.widening(new).or_else(|| old.narrowing(new))
            })
        } else if let Change::Silence(Row::Put(new)) = change {
            self.compare(before, &**new, |old, new| {
                let filters = [
                    ("rule", &old.rule, &new.rule),
                    ("project", &old.project, &new.project),
                    ("object", &old.subject, &new.subject),
                ];
                filters.into_iter().find_map(|(filter, old, new)| {
                    let old = old.as_ref().filter(|_| new.is_none())?;
                    Some(format!("silences the alerts of every {filter}, and not only of {old}"))
                })
            })
        } else if let Change::Firewall(Row::Put(new)) = change {
            let widened =
                self.compare(before, &**new, |old, new| firewall_widening(&old.spec, &new.spec));
            widened.or_else(|| new_open_firewall(before, new))
        } else if let Change::Provider(Row::Put(new)) = change {
            self.compare(before, &**new, |old, new| {
                let is_lost = old.budget_micros.is_some() && new.budget_micros.is_none();
                is_lost.then(|| "loses its budget".to_owned())
            })
        } else if let Change::Member(Row::Put(new)) = change {
            self.compare(before, &**new, member_widening)
        } else if let Change::Project(Row::Put(new)) = change {
            self.compare(before, &**new, project_widening)
        } else {
            None
        }
    }

    /// Compares a row with its earlier self. `predicate` returns the loss as a sentence without its subject.
    fn compare<R: Registered>(
        &self,
        before: &State,
        new: &R,
        predicate: fn(&R, &R) -> Option<String>,
    ) -> Option<Consequence> {
        let old = R::table(before).get(&new.key()).filter(|_| self.sees_row(new))?;
        let message = format!("{} {} {}", R::KIND, new.name(), predicate(old, new)?);
        Some(about(new, Effect::Widened, message))
    }
}

impl Selection<'_> {
    /// Whether `other` lacks one of its conditions. Another value for a condition is not wider.
    fn is_widened_by(self, other: Selection) -> bool {
        let Selection(project, labels) = self;
        (project.is_some() && other.0.is_none())
            || labels.keys().any(|key| !other.1.contains_key(key))
    }

    fn is_part_of(self, other: Selection) -> bool {
        let Selection(project, labels) = self;
        (other.0.is_none() || other.0 == project) && label::has_all(labels, other.1)
    }

    fn widening(self, new: Selection) -> Option<String> {
        let contrast = if self.is_part_of(new) { "not only" } else { "no longer" };
        self.is_widened_by(new).then(|| format!("applies to {new}, and {contrast} to {self}"))
    }

    fn narrowing(self, new: Selection) -> Option<String> {
        (!self.is_part_of(new)).then(|| format!("applies only to {new}, and no longer to {self}"))
    }
}

impl std::fmt::Display for Selection<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Selection(project, labels) = self;
        let labels: Vec<_> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();

        if labels.is_empty() {
            f.write_str("all VMs")?;
        } else {
            write!(f, "VMs with {}", labels.join(","))?;
        }
        project.map_or(Ok(()), |project| write!(f, " in project {project}"))
    }
}

fn opens_all_ports(spec: &FirewallSpec) -> bool {
    spec.ports.is_empty()
        || spec.ports.iter().any(|ports| (ports.first, ports.last) == (1, u16::MAX))
}

/// Firewalls add up, so one that accepts everything undoes all others of its VMs.
fn new_open_firewall(before: &State, new: &Firewall) -> Option<Consequence> {
    let is_open = accepts_every_source(&new.spec) && opens_all_ports(&new.spec);
    if !is_open || before.firewalls.contains_key(&new.key()) {
        return None;
    }

    let vms = Selection(None, &new.spec.to);
    let message = format!("firewall {} opens all ports of {vms} to every source", new.name);
    Some(about(new, Effect::Widened, message))
}

fn firewall_widening(old: &FirewallSpec, new: &FirewallSpec) -> Option<String> {
    let mut changes = Vec::new();

    if accepts_every_source(new) && !accepts_every_source(old) {
        changes.push("accepts every source".to_owned());
    }
    if let Some((old, new)) = old.from.as_ref().zip(new.from.as_ref())
        && Selection(None, old).is_widened_by(Selection(None, new))
    {
        changes.push(format!("lets in {}", Selection(None, new)));
    }
    if opens_all_ports(new) && !opens_all_ports(old) {
        changes.push("opens all ports".to_owned());
    }
    changes.extend(Selection(None, &old.to).widening(Selection(None, &new.to)));

    (!changes.is_empty()).then(|| changes.join(" and "))
}

/// Names the limits that a project no longer has. A raised limit is not a loss.
fn project_widening(old: &Project, new: &Project) -> Option<String> {
    let limits = |Project { quota, offers, budget_micros, requires_encryption, .. }: &Project| {
        [
            ("quota of VMs", quota.vms.is_some()),
            ("quota of vCPUs", quota.vcpus.is_some()),
            ("quota of memory", quota.memory_mib.is_some()),
            ("quota of disks", quota.disk_mib.is_some()),
            ("quota of operations", quota.operations.is_some()),
            ("quota of snapshots", quota.snapshots.is_some()),
            ("limit on published ports", offers.ports.is_some()),
            ("budget", budget_micros.is_some()),
            ("requirement of encryption", *requires_encryption),
        ]
    };

    let mut lost = Vec::new();
    for ((limit, had_it), (_, has_it)) in limits(old).into_iter().zip(limits(new)) {
        if had_it && !has_it {
            lost.push(limit);
        }
    }
    if !old.disk_limits.is_unlimited() && new.disk_limits.is_unlimited() {
        lost.push("disk limits");
    }
    if old.isolated && !new.isolated {
        lost.push("isolation");
    }

    let has_all_regions = |provider: &Name| {
        new.offers.providers.contains_key(provider) && !new.offers.regions.contains_key(provider)
    };
    if old.offers.regions.keys().any(has_all_regions) {
        lost.push("limit on regions");
    }

    (!lost.is_empty()).then(|| format!("loses its {}", lost.join(", ")))
}

fn member_widening(old: &Member, new: &Member) -> Option<String> {
    let limit = old.grant.as_ref()?;
    match &new.grant {
        Some(grant) => Selection(None, &limit.labels).widening(Selection(None, &grant.labels)),
        None => Some(format!("has the role {} without a limit", new.role)),
    }
}
