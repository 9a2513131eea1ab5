//! Reads the spec of a VM from a request.

use std::collections::BTreeSet;

use domain::{
    State,
    label::{LabelKey, Labels},
    limit::{PRIORITY_MAX, PUBLISHED_PORTS_MAX},
    name::Name,
    network::{NAT, Publish},
    rejected::{Rejected, Violation},
    rental::RentalPolicy,
    vm::{
        BridgeName, Disk, DiskBus, Failover, Firmware, Network, Nic, PlacementRules, RunPolicy,
        Scoring, UserData, VmSpec, default_priority,
    },
};

use crate::{
    convert::{
        invalid, name,
        network::{parse_all, parse_optional, read_ipv4},
        place, read_time,
    },
    v1,
};

const RUN_POLICIES: &[(&str, RunPolicy)] = &[
    ("always", RunPolicy::Always),
    ("on_failure", RunPolicy::OnFailure),
    ("manual", RunPolicy::Manual),
];
const FAILOVERS: &[(&str, Failover)] =
    &[("stay", Failover::Stay), ("rebuild", Failover::Rebuild), ("restart", Failover::Restart)];
const FIRMWARES: &[(&str, Firmware)] =
    &[("bios", Firmware::Bios), ("uefi", Firmware::Uefi), ("uefi-secure", Firmware::UefiSecure)];
const DISK_BUSES: &[(&str, DiskBus)] = &[("virtio", DiskBus::Virtio), ("sata", DiskBus::Sata)];

/// Reads a spec. `state` has the territories that it may name.
///
/// # Errors
/// If it is missing or has invalid fields. The error lists all of them.
pub fn read_spec(state: &State, spec: Option<v1::VmSpec>) -> Result<VmSpec, Rejected> {
    let mut problems = Problems::default();
    let Some(spec) = spec else {
        problems.add("spec", "is missing");
        return Err(problems.into_rejected());
    };
    let image = problems.name("spec.image", &spec.image);
    let mut base = image.map(|image| VmSpec::new(image, spec.vcpus, spec.memory_mib));
    let refusals = base.iter_mut().flat_map(|base| super::hardware::read(&spec, base));
    problems.0.extend(refusals.flat_map(|refusal| refusal.violations));
    let host = problems.optional_name("spec.host", &spec.host);
    let pool = problems.optional_name("spec.pool", &spec.pool);
    let run_policy = problems.choice("spec.run_policy", &spec.run_policy, RUN_POLICIES);
    let failover = problems.choice("spec.failover", &spec.failover, FAILOVERS);
    let firmware = problems.choice("spec.firmware", &spec.firmware, FIRMWARES);
    let disk_bus = problems.choice("spec.disk_bus", &spec.disk_bus, DISK_BUSES);
    let priority = spec.failover_priority.map_or(Ok(default_priority()), u8::try_from);
    let failover_priority = priority.unwrap_or_else(|_| {
        problems.add("spec.failover_priority", &format!("must be 0 to {PRIORITY_MAX}"));
        0
    });
    let before = spec.failover_after.iter();
    let failover_after = before.filter_map(|it| problems.name("spec.failover_after", it)).collect();
    let nics = read_nics(&mut problems, &spec.nics);
    let publish = problems.or_default(read_publish(&spec.publish));
    let user_data = read_user_data(&mut problems, spec.user_data, &spec.user_data_bytes);
    let labels = problems.labels("spec.labels", spec.labels);
    let placement = read_rules(&mut problems, state, spec.placement.unwrap_or_default());
    let rent = spec.rent.map(|rent| read_rent(&mut problems, rent));
    let until_wall_ms = problems.or_default(read_time("spec.until", &spec.until));
    let Some(base) = base.filter(|_| problems.0.is_empty()) else {
        return Err(problems.into_rejected());
    };
    Ok(VmSpec {
        root_disk_mib: spec.root_disk_mib,
        disks: spec.disks.iter().map(|disk| Disk { size_mib: disk.size_mib }).collect(),
        pool,
        nics,
        cmdline: spec.cmdline,
        user_data,
        network_config: spec.network_config,
        cpu: spec.cpu,
        firmware: firmware.unwrap_or(Firmware::Bios),
        tpm: spec.tpm,
        encrypt: spec.encrypt,
        disk_bus: disk_bus.unwrap_or(DiskBus::Virtio),
        run_policy: run_policy.unwrap_or(RunPolicy::OnFailure),
        failover: failover.unwrap_or(Failover::Stay),
        failover_priority,
        failover_after,
        deletion_protection: spec.deletion_protection,
        host,
        labels,
        placement,
        rent,
        until_wall_ms,
        description: spec.description,
        publish,
        disk_limits: super::read_disk_limits(spec.disk_limits.unwrap_or_default()),
        start_delay_s: spec.start_delay_seconds.unwrap_or(0),
        ..base
    })
}

/// Reads the image and the user data of a rebuild. `None` keeps the VM's.
///
/// # Errors
/// If the image's name is invalid, or the user data is given twice.
pub fn read_rebuild(
    request: &v1::RebuildVmRequest,
) -> Result<(Option<Name>, Option<UserData>), Rejected> {
    let image = crate::convert::optional_name("image", &request.image)?;
    let user_data = match (&request.user_data, &request.user_data_bytes[..]) {
        (text, []) => text.clone().map(UserData::from),
        (None, bytes) => Some(UserData::from(bytes)),
        (Some(_), _) => {
            return Err(invalid("user_data_bytes", "conflicts with user_data; use one of them"));
        }
    };
    Ok((image, user_data))
}

fn read_publish(texts: &[String]) -> Result<BTreeSet<Publish>, Rejected> {
    // Further ranges would be refused anyway, and each can have many ports.
    let ranges = texts.iter().take(PUBLISHED_PORTS_MAX).map(|text| Publish::parse_range(text));
    let ranges: Result<Vec<_>, _> = ranges.collect();
    Ok(ranges.map_err(|problem| invalid("spec.publish", problem))?.into_iter().flatten().collect())
}

fn read_user_data(problems: &mut Problems, text: String, bytes: &[u8]) -> UserData {
    match (text.is_empty(), bytes.is_empty()) {
        (_, true) => UserData::from(text),
        (true, false) => UserData::from(bytes),
        (false, false) => {
            problems.add("spec.user_data_bytes", "conflicts with spec.user_data; use one of them");
            UserData::default()
        }
    }
}

fn read_nics(problems: &mut Problems, desired: &[v1::Nic]) -> Vec<Nic> {
    let mut nics = Vec::new();
    for (index, nic) in desired.iter().enumerate() {
        let field = |name: &str| format!("spec.nics[{index}].{name}");
        let network = problems.or_default(read_network(&field("network"), &nic.network).map(Some));
        let address = problems.or_default(read_ipv4(&field("address"), &nic.address));
        let mac = problems.or_default(parse_optional(&field("mac"), &nic.mac));
        let allowed = problems.or_default(parse_all(&field("allowed"), &nic.allowed));
        let bandwidth_mbit = Some(nic.bandwidth_mbit).filter(|mbit| *mbit > 0);
        nics.extend(network.map(|network| Nic { network, address, mac, allowed, bandwidth_mbit }));
    }
    nics
}

/// Reads the network of a NIC.
///
/// # Errors
/// If it is not `nat`, a name or `bridge:NAME`; reported for `field`.
pub fn read_network(field: &str, text: &str) -> Result<Network, Rejected> {
    match text.strip_prefix("bridge:") {
        Some(bridge) => {
            BridgeName::new(bridge).map(Network::Bridge).map_err(|it| invalid(field, it))
        }
        None if text == NAT => Ok(Network::Nat),
        None => Name::new(text)
            .map(Network::Named)
            .map_err(|_| invalid(field, "use nat, the name of a network, or bridge:NAME")),
    }
}

fn read_rent(problems: &mut Problems, rent: v1::Rent) -> RentalPolicy {
    let provider = problems.optional_name("spec.rent.provider", &rent.provider);
    let mut text = |field: &str, text: String| {
        Some(problems.or_default(crate::convert::line(field, text))).filter(|text| !text.is_empty())
    };
    RentalPolicy {
        price_max_micros_per_hour: rent.price_max_micros_per_hour,
        provider,
        region: text("spec.rent.region", rent.region),
        zone: text("spec.rent.zone", rent.zone),
        machine_type: text("spec.rent.machine", rent.machine),
        allow_shared_cpu: rent.shared_cpus,
        spot: rent.spot,
        nested: rent.nested,
    }
}

fn read_rules(problems: &mut Problems, state: &State, rules: v1::PlacementRules) -> PlacementRules {
    let countries = place::read_countries(state, "spec.placement.countries", &rules.countries);
    let attested = place::read_agreements("spec.placement.attested", &rules.attested);
    let latency_ms = rules
        .latency_ms
        .iter()
        .map(|(location, ms)| Ok((name("spec.placement.latency_ms", location)?, *ms)));
    PlacementRules {
        host_labels: problems.labels("spec.placement.host_labels", rules.host_labels),
        near: problems.labels("spec.placement.near", rules.near),
        apart_from: problems.labels("spec.placement.apart_from", rules.apart_from),
        prefer_apart_from: problems
            .labels("spec.placement.prefer_apart_from", rules.prefer_apart_from),
        domain: match rules.domain.as_str() {
            "" => None,
            label => problems.label_key("spec.placement.domain", label),
        },
        scoring: match rules.scoring.as_str() {
            "" | "spread" => Scoring::Spread,
            "pack" => Scoring::Pack,
            _ => {
                problems.add("spec.placement.scoring", "use spread or pack");
                Scoring::Spread
            }
        },
        countries: problems.or_default(countries),
        attested: problems.or_default(attested),
        latency_ms: problems.or_default(latency_ms.collect()),
    }
}

/// Collects a request's problems, so that all are reported at once.
#[derive(Default)]
struct Problems(Vec<Violation>);

impl Problems {
    fn add(&mut self, field: &str, message: &str) {
        self.0.push(Violation::new(field, message));
    }

    /// Returns the value, or collects the problems of its refusal.
    fn or_default<T: Default>(&mut self, read: Result<T, Rejected>) -> T {
        read.map_err(|rejected| self.0.extend(rejected.violations)).unwrap_or_default()
    }

    fn name(&mut self, field: &str, text: &str) -> Option<Name> {
        let name = Name::new(text).map_err(|error| self.add(field, &error.to_string()));
        name.ok()
    }

    fn optional_name(&mut self, field: &str, text: &str) -> Option<Name> {
        if text.is_empty() { None } else { self.name(field, text) }
    }

    /// Looks `text` up in `choices`. `None` if it is empty, or if it is unknown, which is a problem.
    fn choice<T: Copy>(&mut self, field: &str, text: &str, choices: &[(&str, T)]) -> Option<T> {
        let found = choices.iter().find(|(choice, _)| *choice == text);
        if found.is_none() && !text.is_empty() {
            let ((last, _), others) = choices.split_last()?;
            let others: Vec<&str> = others.iter().map(|(choice, _)| *choice).collect();
            self.add(field, &format!("use {} or {last}", others.join(", ")));
        }
        found.map(|(_, value)| *value)
    }

    fn label_key(&mut self, field: &str, text: &str) -> Option<LabelKey> {
        LabelKey::new(text).map_err(|error| self.add(field, &error.to_string())).ok()
    }

    fn labels(
        &mut self,
        field: &str,
        labels: impl IntoIterator<Item = (String, String)>,
    ) -> Labels {
        let mut read = Labels::new();
        for (label, value) in labels {
            if let Some(label) = self.label_key(field, &label) {
                let value = crate::convert::line(&format!("{field}.{label}"), value);
                read.insert(label, self.or_default(value));
            }
        }
        read
    }

    fn into_rejected(self) -> Rejected {
        match Rejected::check_violations(self.0) {
            Err(rejected) => rejected,
            Ok(()) => invalid("spec", "is not valid"),
        }
    }
}
