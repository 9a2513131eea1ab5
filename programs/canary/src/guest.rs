//! The guest's commands.
#![allow(unsafe_code, reason = "the guest has no operating system between it and its devices")]

mod disk;
mod machine;
mod network;
mod packet;
mod virtio;

use core::{fmt::Write, net::Ipv4Addr, str::FromStr};

use disk::Disk;
use machine::Console;
use network::Network;

#[cfg(is_guest)]
core::arch::global_asm!(include_str!("guest/boot.s"), options(att_syntax));

/// A failure's reason is a text for the user.
type Result<T> = core::result::Result<T, &'static str>;

struct Guest {
    boot: u64,
    /// `None` until it has an address.
    network: Option<Network>,
}

#[cfg_attr(is_guest, unsafe(no_mangle))]
extern "C" fn main() -> ! {
    let mut guest = Guest { boot: machine::cycles(), network: None };
    machine::enable_power_button();
    _ = writeln!(Console, "\n{}", crate::BOOTED);

    let mut line = [0; 80];
    let mut length = 0;
    loop {
        match Console::read() {
            Some(b'\n' | b'\r') => {
                let command = str::from_utf8(&line[..length]).unwrap_or_default();
                if let Err(reason) = guest.execute(command) {
                    _ = writeln!(Console, "error {reason}");
                }
                length = 0;
            }
            Some(byte) => {
                line[length] = byte;
                length = (length + 1).min(line.len() - 1);
            }
            None => guest.idle(),
        }
    }
}

impl Guest {
    fn idle(&mut self) {
        if let Some(network) = &mut self.network {
            network.respond_to_others();
        }
        if machine::was_power_button_pressed() {
            machine::power_off();
        }
        machine::await_tick();
    }

    fn execute(&mut self, command: &str) -> Result<()> {
        let mut words = command.split_ascii_whitespace();
        let mut word = || words.next().unwrap_or_default();

        match word() {
            "" => {}
            "hello" => {
                let signature = machine::hypervisor_signature();
                let signature = str::from_utf8(&signature).unwrap_or_default();
                _ = writeln!(Console, "ok {} {}", self.boot, signature.trim_end_matches('\0'));
            }
            "write" => {
                Disk::open(word())?.write(parse(word())?, parse(word())?)?;
                _ = writeln!(Console, "ok");
            }
            "read" => _ = writeln!(Console, "ok {}", Disk::open(word())?.read(parse(word())?)?),
            "dhcp" => {
                self.network = None;
                let lease = self.network.insert(Network::connect()?).lease;
                _ = writeln!(Console, "ok {} {}", lease.address, lease.router);
            }
            "ping" => {
                let network = self.network.as_mut().ok_or("it has no address yet")?;
                network.ping(parse::<Ipv4Addr>(word())?)?;
                _ = writeln!(Console, "ok");
            }
            "sleep" => machine::suspend(),
            _ => return Err("unknown command"),
        }
        Ok(())
    }
}

fn parse<T: FromStr>(word: &str) -> Result<T> {
    word.parse().map_err(|_| "invalid argument")
}

#[cfg(is_guest)]
#[panic_handler]
fn panic(_: &core::panic::PanicInfo) -> ! {
    _ = writeln!(Console, "error the guest has panicked");
    machine::power_off()
}
