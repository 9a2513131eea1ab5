//! Networks, firewalls and addresses.

pub(crate) mod network;
