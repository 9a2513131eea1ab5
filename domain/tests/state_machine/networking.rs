//! Networks, firewalls and addresses.

pub(crate) mod networks;
