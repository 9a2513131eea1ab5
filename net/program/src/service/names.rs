//! The names that a NIC resolves: those of its own and its joined networks. No I/O.

use std::net::IpAddr;

use domain::network::{LocalNic, NameRecord, Namespace};
use hickory_proto::{
    op::{Query, ResponseCode},
    rr::{Name, RData, Record, RecordType, rdata},
};

/// Short, because a VM that is created again has other addresses.
const TTL_SECONDS: u32 = 5;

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
        networks().find_map(|records| {
            let order = |record: &NameRecord| {
                (record.name.as_str(), record.project.as_str()).cmp(&(name, project))
            };
            let first = records.get(records.partition_point(|record| order(record).is_lt()));
            first.filter(|record| order(record).is_eq())
        })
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
                address == IpAddr::V4(record.ipv4) || address == IpAddr::V6(record.ipv6)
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

fn addresses(record: &NameRecord) -> Vec<RData> {
    vec![RData::A(rdata::A(record.ipv4)), RData::AAAA(rdata::AAAA(record.ipv6))]
}

fn pointer(record: &NameRecord) -> Vec<RData> {
    let name = Name::from_ascii(format!("{}.{}.internal.", record.name, record.project));
    name.into_iter().map(|name| RData::PTR(rdata::PTR(name))).collect()
}
