//! The built-in guest of canaries and of `novacron host check`. It boots by BIOS, has no operating system, and shuts
//! down when its power button is pressed.
//!
//! It takes one command a line on its serial console, and responds with `ok RESULT` or `error REASON`:
//!
//! | command | result |
//! |---|---|
//! | `hello` | a number that differs for each boot, and the hypervisor's signature, such as `KVMKVMKVM` |
//! | `write DISK MIB NUMBER` | nothing, once the number is durable at that MiB of the disk `root` or `added` |
//! | `read DISK MIB` | the number there |
//! | `dhcp` | its address and its router. From then on it responds to ARP and ping |
//! | `ping ADDRESS` | nothing, once a packet of 1,200 bytes has come back |
//! | `sleep` | none: it suspends the machine to memory, whether or not the firmware offers that |
#![no_std]
#![cfg_attr(is_guest, no_main)]

// Also a part of the library, so that it is linted and tested.
#[cfg(target_arch = "x86_64")]
#[cfg_attr(not(is_guest), allow(dead_code, reason = "only the guest has an entry point"))]
mod guest;

/// The start of the guest's disk. Empty if it was not built for x86-64 Linux.
#[cfg(not(is_guest))]
pub const PROGRAM: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/canary.bin"));

/// The size of the guest's disk, MiB. All but the first are free for `write`.
pub const DISK_MIB: u32 = 16;

/// The line that the guest prints when it has booted.
pub const BOOTED: &str = "canary is up";
