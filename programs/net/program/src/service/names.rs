//! The names that a NIC resolves: those of its own and its joined networks. No I/O.

use std::net::IpAddr;

use domain::network::{LocalNic, NameRecord, Namespace};
use hickory_proto::{
    op::{Query, ResponseCode},
    rr::{Name, RData, Record, RecordType, rdata},
};

/// Short, because a VM that is created again has other addresses, and the members of a VM group change.
const TTL_SECONDS: u32 = 5;
/// The most members of a VM group in one response. With both addresses of each and the longest name, it has 506 of the
/// 512 bytes that every client accepts.
const MEMBERS_MAX: usize = 8;

pub fn search_domain(nic: &LocalNic) -> String {
    format!("{}.internal", nic.project)
}

/// Returns the response code and the records. `None`: the name is not the cluster's.
pub fn resolve(
    namespace: &Namespace,
    nic: &LocalNic,
    query: &Query,
) -> Option<(ResponseCode, Vec<Record>)> {
    let networks = || nic.networks.iter().filter_map(|network| namespace.names.get(network));
    let find = |name: &str, project: &str| {
        let groups = nic.networks.iter().filter_map(|it| namespace.vm_group_names.get(it));
        let mut members = groups.map(|records| named(records, name, project));
        let vm = || networks().find_map(|records| named(records, name, project).get(..1));
        members.find(|members| !members.is_empty()).or_else(vm)
    };
    let is_known = |project: &str| {
        project == nic.project.as_str()
            || networks().flatten().any(|record| record.project.as_str() == project)
    };
    let name = query.name().to_ascii().to_ascii_lowercase();
    let data = match name.trim_end_matches('.').split('.').collect::<Vec<_>>()[..] {
        [name] => Some(addresses(find(name, nic.project.as_str())?)),
        [project, "internal"] if is_known(project) => Some(Vec::new()),
        [name, project, "internal"] if is_known(project) => find(name, project).map(addresses),
        [.., project, "internal"] if is_known(project) => None,
        [.., "arpa"] => {
            let subnet = query.name().parse_arpa_name().ok()?;
            let address =
                (subnet.prefix_len() == subnet.max_prefix_len()).then(|| subnet.addr())?;
            let has_address = |record: &&NameRecord| {
                address == IpAddr::V4(record.ipv4) || Some(address) == record.ipv6.map(IpAddr::V6)
            };
            match networks().flatten().find(has_address) {
                Some(record) => Some(pointer(record)),
                None if namespace.prefixes.iter().any(|prefix| prefix.contains(address)) => None,
                None => return None,
            }
        }
        _ => return None,
    };
    let code = if data.is_some() { ResponseCode::NoError } else { ResponseCode::NXDomain };
    let wanted = query.query_type();
    let data = data.into_iter().flatten();
    let records = data.filter(|data| wanted == RecordType::ANY || data.record_type() == wanted);
    let record = |data| Record::from_rdata(query.name().clone(), TTL_SECONDS, data);
    Some((code, records.map(record).collect()))
}

fn named<'a>(sorted: &'a [NameRecord], name: &str, project: &str) -> &'a [NameRecord] {
    let order = |it: &NameRecord| (it.name.as_str(), it.project.as_str()).cmp(&(name, project));
    let rest = &sorted[sorted.partition_point(|record| order(record).is_lt())..];
    &rest[..rest.partition_point(|record| order(record).is_eq())]
}

/// Rotates by a random amount. With a counter, a client that asks for A and AAAA in turn would skip every other record.
fn addresses(records: &[NameRecord]) -> Vec<RData> {
    let (last, first) = records.split_at(fastrand::usize(..records.len().max(1)));
    let chosen = first.iter().chain(last).take(MEMBERS_MAX);
    let both = |it: &NameRecord| {
        [Some(RData::A(rdata::A(it.ipv4))), it.ipv6.map(rdata::AAAA).map(RData::AAAA)]
    };
    chosen.flat_map(both).flatten().collect()
}

fn pointer(record: &NameRecord) -> Vec<RData> {
    let name = Name::from_ascii(format!("{}.{}.internal.", record.name, record.project));
    name.into_iter().map(|name| RData::PTR(rdata::PTR(name))).collect()
}
