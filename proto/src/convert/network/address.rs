//! External addresses and their pools.

use domain::{
    State,
    name::Name,
    network::{Address, AddressPool, AddressPoolCommand},
    rejected::Rejected,
};

use super::read_ipv4;
use crate::{
    convert::{invalid, name, text_or_empty},
    v1,
};

/// An external address as the API shows it.
#[must_use]
pub fn address(state: &State, row: &Address) -> v1::Address {
    v1::Address {
        project: row.project.to_string(),
        name: row.name.to_string(),
        pool: row.pool.to_string(),
        ip: row.ip.to_string(),
        vm: text_or_empty(row.vm.and_then(|id| state.vms.get(&id)).map(|vm| &vm.name)),
        vm_id: text_or_empty(row.vm),
        etag: row.revision.as_u64(),
    }
}

/// An address pool as the API shows it. With `project`, only that project's quota and addresses count.
#[must_use]
pub fn pool(state: &State, row: &AddressPool, project: Option<&Name>) -> v1::AddressPool {
    let is_shown = |owner: &Name| project.is_none_or(|project| project == owner);
    let quotas = row.quotas.iter().filter(|(owner, _)| is_shown(owner));
    let used = state.addresses.values().filter(|it| it.pool == row.name && is_shown(&it.project));
    v1::AddressPool {
        name: row.name.to_string(),
        first: row.first.to_string(),
        last: row.last.to_string(),
        quotas: quotas.map(|(owner, quota)| (owner.to_string(), *quota)).collect(),
        used: u32::try_from(used.count()).unwrap_or(u32::MAX),
    }
}

/// Reads the command that sets a pool.
///
/// # Errors
/// If a name or an address is missing or malformed.
pub fn read_pool(message: &v1::SetAddressPoolRequest) -> Result<AddressPoolCommand, Rejected> {
    let bound = |field, text| read_ipv4(field, text)?.ok_or_else(|| invalid(field, "is missing"));
    let quotas = message.quotas.iter().map(|(owner, quota)| Ok((name("quotas", owner)?, *quota)));
    Ok(AddressPoolCommand::Set {
        name: name("name", &message.name)?,
        first: bound("first", &message.first)?,
        last: bound("last", &message.last)?,
        quotas: quotas.collect::<Result<_, Rejected>>()?,
    })
}
