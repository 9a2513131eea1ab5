//! Admits a rented host, and creates its row, its join token and the VM for its machine.

use std::{collections::BTreeMap, net::SocketAddrV4, sync::Arc};

use super::{NewRentedHost, RentedHost, Step, project_name};
use crate::{
    Draft, Revision, State, backup,
    disk::DiskPlace,
    hooks,
    host::Host,
    id::{NodeId, VmId},
    label::LabelKey,
    limit,
    project::{self, Project},
    provider::Provider,
    rejected::{Reason, Rejected, Violation},
    rental::{Allowance, Rental, RentalPolicy, has_nesting},
    resource::ResourceCommand,
    setting::Key,
    table::Resource,
    token::TokenCommand,
    vm::{NewVm, Origin, PlacementRules, Vm, VmSpec},
};

/// The longest name of a libvirt host.
pub(super) const NAME_CHARS_MAX: usize = 24;
/// The system and the node take half of this.
const MEMORY_MIB_MIN: u32 = 2_048;
/// The system takes a third of this.
const DISK_MIB_MIN: u32 = 10_240;
/// The number of nodes that a machine's user data name.
const CONTACTS_MAX: usize = 5;
/// The number of ended hosts that stay in the list.
const ENDED_MAX: usize = 16;

pub(super) fn rent(draft: &mut Draft, new: NewRentedHost) -> Result<(), Rejected> {
    let state = draft.state();
    let provider = state.providers.get(&new.provider).cloned();
    let provider = provider.ok_or_else(|| Rejected::not_found(Provider::KIND, new.provider))?;
    ensure_trusted(&provider)?;
    check_request(draft, &new)?;

    let region = region(state, &provider, new.region.clone())?;
    if !new.ignores_places {
        ensure_places_allow(state, &provider, &region)?;
    }
    hooks::ensure_joinable(state)?;
    let contacts = contacts(state, &provider)?;

    let current = || state.rented_hosts.values().filter(|row| row.step != Step::Ended);
    let joining = current().filter(|row| row.node.is_none()).count();
    draft.ensure_below_limit("nodes", state.nodes.len() + joining, limit::NODES_MAX)?;
    let number = (1..u8::MAX).find(|number| current().all(|row| row.number != *number));
    let number = number.ok_or_else(|| Rejected::new(Reason::TooLarge, "too many rented hosts"))?;

    offer_provider(draft, &provider)?;
    create_machine(draft, &new, &provider, region)?;
    create_token(draft, &new)?;
    forget_oldest(draft);

    draft.put(RentedHost {
        vm: new.vm,
        name: new.name,
        provider: provider.name.clone(),
        number,
        token: new.token,
        far: new.far,
        contacts,
        node: None,
        step: Step::Installing,
        since_ms: draft.state().now_ms,
        empty_since_ms: None,
        off_under: None,
        leftovers: 0,
        cause: String::new(),
        rented_wall_ms: draft.wall_ms(),
        until_wall_ms: new.until_wall_ms,
        ended_wall_ms: None,
        revision: Revision::ZERO,
    });
    draft.reply_no_operation();
    draft.reply_object(RentedHost::KIND, new.vm);
    Ok(())
}

fn ensure_trusted(provider: &Provider) -> Result<(), Rejected> {
    let Provider { name, kind, .. } = provider;
    let message = if !has_nesting(kind.as_str()) {
        format!(
            "the machines of provider {name} cannot run guests; rent hosts at AWS, Azure, Google or OpenStack"
        )
    } else if !provider.trusts_hosts {
        format!(
            "provider {name} is not trusted with hosts, whose disks have all keys of the cluster; run `novacron provider \
             update {name} --trust-hosts`"
        )
    } else {
        return Ok(());
    };
    Err(Rejected::new(Reason::HostUnfit, message))
}

fn check_request(draft: &Draft, new: &NewRentedHost) -> Result<(), Rejected> {
    let state = draft.state();
    if state.is_rented_host_name_taken(&new.name) {
        let message = format!("a node or a host is named {}; choose another name", new.name);
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    if state.provider_named(&new.name).is_some() {
        let message = format!("a provider is named {}; choose another name", new.name);
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    new.far.check(state)?;

    let mut violations = Vec::new();
    if new.name.as_str().len() > NAME_CHARS_MAX || new.name.as_str() == "net" {
        let message = format!("must have at most {NAME_CHARS_MAX} characters, and not be net");
        violations.push(Violation::new("name", message));
    }
    if new.vcpus == 0 {
        violations.push(Violation::new("vcpus", "must be at least 1"));
    }
    for (field, mib, least) in
        [("memory_mib", new.memory_mib, MEMORY_MIB_MIN), ("disk_mib", new.disk_mib, DISK_MIB_MIN)]
    {
        if mib < least {
            let message =
                format!("must be at least {} GiB, since the system needs a part", least >> 10);
            violations.push(Violation::new(field, message));
        }
    }
    if state.image_in(&project_name(), &new.image).is_none() {
        let message = format!(
            "there is no image {0}; run `novacron image create {0}` and `novacron provider map-image`, or name another \
             image of Debian",
            new.image
        );
        violations.push(Violation::new("image", message));
    }
    violations.extend(end_violation(draft, new.until_wall_ms));
    Rejected::check_violations(violations)
}

pub(super) fn end_violation(draft: &Draft, until_wall_ms: Option<u64>) -> Option<Violation> {
    let has_passed = until_wall_ms.is_some_and(|until| until <= draft.wall_ms());
    has_passed.then(|| Violation::new("until", "has passed; give a later time"))
}

/// Returns the requested region, or else the provider's only one. The cheapest may be on another continent.
pub(crate) fn region(
    state: &State,
    provider: &Provider,
    wanted: Option<String>,
) -> Result<String, Rejected> {
    let zones = state.zones_of(provider.id).filter_map(|host| host.zone());
    let mut regions: Vec<&str> = zones.map(|zone| zone.region.as_str()).collect();
    regions.sort_unstable();
    regions.dedup();

    let chosen = match (wanted, regions.as_slice()) {
        (None, [only]) => Some((*only).to_owned()),
        (wanted, all) => wanted.filter(|region| all.contains(&region.as_str())),
    };
    let message = format!("must be a region of provider {}: {}", provider.name, regions.join(", "));
    Rejected::check_violations(Vec::from_iter(
        chosen.is_none().then(|| Violation::new("region", message)),
    ))?;
    Ok(chosen.unwrap_or_default())
}

fn zones_in<'a>(
    state: &'a State,
    provider: &Provider,
    region: &'a str,
) -> impl Iterator<Item = &'a Arc<Host>> + use<'a> {
    let is_inside = move |host: &&Arc<Host>| host.zone().is_some_and(|zone| zone.region == region);
    state.zones_of(provider.id).filter(is_inside)
}

/// Returns why these rules exclude a region, as a clause.
pub(crate) fn place_refusal(
    state: &State,
    provider: &Provider,
    region: &str,
    rules: &PlacementRules,
) -> Option<String> {
    let zone = zones_in(state, provider, region).next()?;
    state.place_refusal(rules, DiskPlace::Host(zone.id), region)
}

/// Refuses a region that the rules of a VM exclude.
fn ensure_places_allow(state: &State, provider: &Provider, region: &str) -> Result<(), Rejected> {
    let refusal = |vm: &Arc<Vm>| {
        let reason = place_refusal(state, provider, region, &vm.spec.placement)?;
        Some(format!(
            "the rules of VM {}/{} exclude the place: {reason}. Its disks would stay away, but every node has its user \
             data; use --ignore-places if that is allowed",
            vm.project, vm.name
        ))
    };
    match state.vms_with_demands().find_map(refusal) {
        Some(message) => Err(Rejected::new(Reason::HostUnfit, message)),
        None => Ok(()),
    }
}

/// Chooses the nodes that a new machine waits for. Refuses unless the line can carry the traffic of all nodes.
fn contacts(
    state: &State,
    provider: &Provider,
) -> Result<BTreeMap<NodeId, SocketAddrV4>, Rejected> {
    let is_simulated = provider.kind.as_str() == "simulator";

    let mut nodes = Vec::new();
    for node in state.nodes.values() {
        let parse = |address: &String| {
            let parsed = address.parse::<SocketAddrV4>().ok();
            parsed.filter(|it| is_simulated || !it.ip().is_loopback()).ok_or_else(|| {
                let message = format!(
                    "node {} has the address {address}, which a rented host cannot reach; give it an IPv4 address of \
                     its machine in cluster.toml",
                    node.name
                );
                Rejected::new(Reason::HostUnfit, message)
            })
        };
        parse(&node.peer_address)?;
        let api = parse(&node.api_address)?;
        nodes.extend(node.far.is_none().then_some((node.id, api)));
    }

    nodes.sort_by_key(|(id, _)| state.condition_of(*id).is_none());
    Ok(nodes.into_iter().take(CONTACTS_MAX).collect())
}

/// Creates the machines' project, and lets it rent up to the provider's own limit.
fn offer_provider(draft: &mut Draft, provider: &Provider) -> Result<(), Rejected> {
    let name = project_name();
    if !draft.state().projects.contains_key(&name) {
        project::create(draft, name.clone())?;
    }

    // Any user of the project could use that allowance.
    hooks::ensure_no_roles(draft, &name)?;
    let Some(project) = draft.state().projects.get(&name) else { return Ok(()) };

    let limit = provider.limit.price_micros_per_hour;
    let allowance = Allowance { vm_price_micros_per_hour: limit, price_micros_per_hour: limit };
    let mut project = Project::clone(project);
    if project.offers.providers.insert(provider.name.clone(), allowance) != Some(allowance) {
        draft.put(project);
    }
    Ok(())
}

fn create_machine(
    draft: &mut Draft,
    new: &NewRentedHost,
    provider: &Provider,
    region: String,
) -> Result<(), Rejected> {
    let limit = provider.limit.price_micros_per_hour;
    let policy = RentalPolicy {
        price_max_micros_per_hour: new.price_max_micros_per_hour.unwrap_or(limit).max(1),
        provider: Some(provider.name.clone()),
        region: Some(region),
        zone: new.zone.clone(),
        machine_type: new.machine_type.clone(),
        nested: true,
        ..RentalPolicy::default()
    };
    let exempt = LabelKey::new(backup::EXEMPT_LABEL).expect("the constant is a label");
    let spec = VmSpec {
        labels: [(exempt, "rented-host".to_owned())].into(),
        root_disk_mib: new.disk_mib,
        rent: Some(policy),
        description: format!("The machine of the rented host {}.", new.name),
        ..VmSpec::new(new.image.clone(), new.vcpus, new.memory_mib)
    };

    let machine = NewVm {
        id: new.vm,
        project: project_name(),
        name: new.name.clone(),
        spec: Arc::new(spec),
        start: true,
        operation: new.operation,
        origin: Origin::Image,
    };
    let mut vm = machine.create(draft)?;

    let (_, cheapest) = draft.state().cheapest_machine(&vm).map_err(|reason| {
        let message = format!("no machine can be rented, since the zones are {reason}");
        Rejected::new(Reason::HostUnfit, message)
    })?;

    // If that type is sold out, the next one must not cost whatever the provider's limit allows.
    if new.price_max_micros_per_hour.is_none()
        && let Some(policy) = &mut Arc::make_mut(&mut vm.spec).rent
    {
        let price = cheapest.price_micros_per_hour;
        policy.price_max_micros_per_hour = price.saturating_add(price / 4).min(limit);
        draft.put(vm);
    }
    Ok(())
}

impl State {
    /// The zone and the machine that the VM of a rented host would get now.
    ///
    /// # Errors
    /// If no zone has one. The reason is a phrase, such as "without known prices".
    pub fn cheapest_machine(&self, vm: &Vm) -> Result<(&Host, Rental), String> {
        let policy = vm.spec.rent.as_ref().ok_or("not rented")?;
        let provider = policy.provider.as_ref().and_then(|name| self.provider_named(name));
        let provider = provider.ok_or("without a provider")?;

        let is_wanted = |host: &&Arc<Host>| {
            host.zone().is_some_and(|zone| {
                policy.region.as_ref().is_none_or(|region| *region == zone.region)
                    && policy.zone.as_ref().is_none_or(|name| *name == zone.zone)
            })
        };
        let zones = self.zones_of(provider.id).filter(is_wanted);
        let choices = zones.map(|zone| Ok((&**zone, self.rental(vm, zone)?)));

        let price = |choice: &Result<(&Host, Rental), String>| {
            choice.as_ref().map_or(u64::MAX, |(_, rental)| rental.price_micros_per_hour)
        };
        choices.min_by_key(price).unwrap_or_else(|| Err("not the requested one".to_owned()))
    }
}

fn create_token(draft: &mut Draft, new: &NewRentedHost) -> Result<(), Rejected> {
    let setup_ms = draft.state().setting(Key::RentedHostSetupMs);
    let create = TokenCommand::Create {
        token: new.token,
        secret_sha256: new.secret_sha256,
        node: Some(new.name.clone()),
        expires_wall_ms: draft.wall_ms().saturating_add(setup_ms),
    };
    create.decide(draft)
}

fn forget_oldest(draft: &mut Draft) {
    let rows = draft.state().rented_hosts.values();
    let mut ended: Vec<(u64, VmId)> =
        rows.filter_map(|row| Some((row.ended_wall_ms?, row.vm))).collect();
    ended.sort_unstable();

    for (_, vm) in ended.into_iter().rev().skip(ENDED_MAX) {
        draft.delete::<RentedHost>(vm);
    }
}
