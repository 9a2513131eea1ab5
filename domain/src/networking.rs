//! Networks, firewalls and addresses.

pub mod network;
