//! The fixed parts of QEMU's q35 machine: I/O ports, the serial console, the timer and the power button.

use core::{
    arch::{asm, x86_64},
    fmt,
};

/// The BIOS sets the timer to about 18 interrupts a second. They stop while the guest is paused.
pub(super) const TICKS_PER_SECOND: u32 = 18;

const SERIAL_DATA: u16 = 0x3f8;
const SERIAL_STATUS: u16 = 0x3fd;

/// ACPI's registers, where SeaBIOS puts them.
const POWER_STATUS: u16 = 0x600;
const POWER_ENABLE: u16 = 0x602;
const POWER_CONTROL: u16 = 0x604;
const POWER_BUTTON: u16 = 1 << 8;
const SLEEP_NOW: u16 = 1 << 13;

/// A value that fits an I/O port.
pub(super) trait Port: Copy + Into<u32> {
    fn read(port: u16) -> Self;
    fn write(self, port: u16);
}

macro_rules! port {
    ($type:ty, $register:tt) => {
        impl Port for $type {
            fn read(port: u16) -> $type {
                let value;
                // SAFETY: the guest runs in ring 0. The compiler assumes that a device may change any memory.
                unsafe { asm!(concat!("in ", $register, ", dx"), in("dx") port, out($register) value) };
                value
            }

            fn write(self, port: u16) {
                // SAFETY: as above.
                unsafe { asm!(concat!("out dx, ", $register), in("dx") port, in($register) self) };
            }
        }
    };
}
port!(u8, "al");
port!(u16, "ax");
port!(u32, "eax");

/// The first serial port.
pub(super) struct Console;

impl Console {
    pub(super) fn read() -> Option<u8> {
        const HAS_DATA: u8 = 1;
        (u8::read(SERIAL_STATUS) & HAS_DATA != 0).then(|| u8::read(SERIAL_DATA))
    }
}

impl fmt::Write for Console {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        const CAN_SEND: u8 = 1 << 5;
        for byte in text.bytes() {
            while u8::read(SERIAL_STATUS) & CAN_SEND == 0 {}
            // A terminal in raw mode needs both.
            if byte == b'\n' {
                b'\r'.write(SERIAL_DATA);
                while u8::read(SERIAL_STATUS) & CAN_SEND == 0 {}
            }
            byte.write(SERIAL_DATA);
        }
        Ok(())
    }
}

/// Halts the CPU until the timer's next interrupt.
pub(super) fn await_tick() {
    // SAFETY: the only handler restores all registers. Without `nostack`, nothing lies below the stack pointer.
    unsafe { asm!("sti", "hlt", "cli") };
}

/// Polls until there is a result, for this many seconds at most.
pub(super) fn poll<T>(seconds: u32, mut result: impl FnMut() -> Option<T>) -> Option<T> {
    for _ in 0..seconds * TICKS_PER_SECOND {
        if let Some(result) = result() {
            return Some(result);
        }
        await_tick();
    }
    None
}

pub(super) fn cycles() -> u64 {
    // SAFETY: every x86-64 CPU has the instruction.
    unsafe { x86_64::_rdtsc() }
}

pub(super) fn hypervisor_signature() -> [u8; 12] {
    let leaf = x86_64::__cpuid(0x4000_0000);
    let mut signature = [0; 12];
    signature.copy_from_slice([leaf.ebx, leaf.ecx, leaf.edx].map(u32::to_le_bytes).as_flattened());
    signature
}

pub(super) fn enable_power_button() {
    POWER_BUTTON.write(POWER_ENABLE);
}

pub(super) fn was_power_button_pressed() -> bool {
    u16::read(POWER_STATUS) & POWER_BUTTON != 0
}

pub(super) fn power_off() -> ! {
    SLEEP_NOW.write(POWER_CONTROL);
    loop {
        await_tick();
    }
}

/// Enters S3. The guest boots again when it is woken.
pub(super) fn suspend() {
    (SLEEP_NOW | 1 << 10).write(POWER_CONTROL);
}
