//! Networks, firewalls and addresses.

pub(crate) mod addresses;
pub(crate) mod firewalls;
pub(crate) mod networks;
