//! Virtio 1.0 devices on PCI, without interrupts.
//!
//! Registers are reached through a window in the PCI configuration space. That also works for a device that was plugged
//! in after the boot, to which no firmware has given an address.

use core::{
    ptr,
    sync::atomic::{Ordering, fence},
};

use super::{Result, machine::Port};

const VENDOR: u16 = 0x1af4;
/// Each device has a PCIe port, and so a bus, of its own.
const BUSES: u32 = 128;

/// The kinds of virtio's PCI capabilities.
const COMMON: u8 = 1;
const NOTIFY: u8 = 2;
const SPECIFIC: u8 = 4;
const WINDOW: u8 = 5;

/// The offsets of common registers.
const FEATURE_SELECT: u32 = 0;
const FEATURES: u32 = 4;
const ACCEPTED_SELECT: u32 = 8;
const ACCEPTED: u32 = 12;
const STATUS: u32 = 20;
const QUEUE_SELECT: u32 = 22;
const QUEUE_SIZE: u32 = 24;
const QUEUE_ENABLE: u32 = 28;
const QUEUE_NOTIFY_OFFSET: u32 = 30;
const QUEUE_ADDRESSES: u32 = 32;

/// The entries of a queue.
pub(super) const QUEUE_LENGTH: u16 = 16;

/// A function's configuration space.
#[derive(Clone, Copy)]
struct Config(u32);

impl Config {
    fn port(self, offset: u8) -> u16 {
        (1 << 31 | self.0 << 16 | u32::from(offset & !3)).write(0xcf8);
        0xcfc + u16::from(offset & 3)
    }

    fn read<T: Port>(self, offset: u8) -> T {
        T::read(self.port(offset))
    }

    fn write<T: Port>(self, offset: u8, value: T) {
        value.write(self.port(offset));
    }

    /// The offset of one of virtio's capabilities.
    fn capability(self, kind: u8) -> Option<u8> {
        const OF_VENDOR: u8 = 9;
        let offsets = core::iter::successors(Some(self.read(0x34)), |at| Some(self.read(at + 1)));
        let mut offsets = offsets.take_while(|at| *at != 0);
        offsets.find(|at| self.read::<u8>(*at) == OF_VENDOR && self.read::<u8>(at + 3) == kind)
    }
}

/// A virtio device, with the offsets of its capabilities.
#[derive(Clone, Copy)]
pub(super) struct Device {
    config: Config,
    common: u8,
    notify: u8,
    specific: u8,
    window: u8,
}

impl Device {
    /// Lists the devices with this virtio id.
    pub(super) fn all(id: u16) -> impl Iterator<Item = Device> {
        (1..BUSES).map(Config).filter_map(move |config| {
            if config.read::<u16>(0) != VENDOR || config.read::<u16>(2) != 0x1040 + id {
                return None;
            }
            Some(Device {
                config,
                common: config.capability(COMMON)?,
                notify: config.capability(NOTIFY)?,
                specific: config.capability(SPECIFIC)?,
                window: config.capability(WINDOW)?,
            })
        })
    }

    /// Points the window at a register of a capability, and returns the offset of the window's data.
    fn select<T>(self, capability: u8, register: u32) -> u8 {
        let Device { config, window, .. } = self;
        config.write(window + 4, config.read::<u8>(capability + 4));
        config.write(window + 8, config.read::<u32>(capability + 8) + register);
        config.write(window + 12, u32::try_from(size_of::<T>()).unwrap_or(0));
        window + 16
    }

    fn get<T: Port>(self, register: u32) -> T {
        self.config.read(self.select::<T>(self.common, register))
    }

    fn set<T: Port>(self, register: u32, value: T) {
        self.config.write(self.select::<T>(self.common, register), value);
    }

    /// Reads a byte of the registers that depend on the kind of device.
    pub(super) fn property(self, offset: u32) -> u8 {
        self.config.read(self.select::<u8>(self.specific, offset))
    }

    pub(super) fn offers(self, feature: u32) -> bool {
        self.set(FEATURE_SELECT, 0_u32);
        self.get::<u32>(FEATURES) & feature != 0
    }

    /// Makes the device forget its queues.
    pub(super) fn reset(self) {
        self.set(STATUS, 0_u8);
    }

    /// Resets the device, and starts it with these features. Each queue takes a page of memory, from `memory` on.
    pub(super) fn start<const N: usize>(self, features: u32, memory: u32) -> Result<[Queue; N]> {
        const BUS_MASTER: u16 = 4;
        const VERSION_1: u32 = 1;
        const FOUND: u8 = 3;
        const AGREED: u8 = FOUND | 8;
        const READY: u8 = AGREED | 4;

        self.config.write(4, self.config.read::<u16>(4) | BUS_MASTER);
        self.reset();
        self.set(STATUS, FOUND);
        for (word, bits) in [(0_u32, features), (1, VERSION_1)] {
            self.set(ACCEPTED_SELECT, word);
            self.set(ACCEPTED, bits);
        }
        self.set(STATUS, AGREED);
        if self.get::<u8>(STATUS) != AGREED {
            return Err("a device refuses the guest's features");
        }

        let mut numbers = 0_u16..;
        let queues = [(); N].map(|()| Queue::create(self, numbers.next().unwrap_or(0), memory));
        self.set(STATUS, READY);
        Ok(queues)
    }
}

/// A split virtqueue. Its page has the descriptors, the ring of offered ones, and the ring of used ones.
pub(super) struct Queue {
    device: Device,
    number: u16,
    page: u32,
    notify_offset: u32,
    offered: u16,
    used: u16,
}

/// A piece of memory for the device.
#[derive(Clone, Copy)]
pub(super) struct Buffer {
    pub(super) address: u32,
    pub(super) length: u32,
    pub(super) is_for_input: bool,
}

impl Queue {
    const OFFERED: u32 = 1_024;
    const USED: u32 = 2_048;

    fn create(device: Device, number: u16, memory: u32) -> Queue {
        const NO_INTERRUPTS: u16 = 1;
        let page = memory + u32::from(number) * 4_096;
        store(page, [0_u8; 4_096]);
        store(page + Queue::OFFERED, NO_INTERRUPTS);

        device.set(QUEUE_SELECT, number);
        device.set(QUEUE_SIZE, QUEUE_LENGTH);
        for (register, part) in (QUEUE_ADDRESSES..).step_by(8).zip([0, Queue::OFFERED, Queue::USED])
        {
            device.set(register, page + part);
            device.set(register + 4, 0_u32);
        }
        device.set(QUEUE_ENABLE, 1_u16);

        let multiplier: u32 = device.config.read(device.notify + 16);
        let notify_offset = u32::from(device.get::<u16>(QUEUE_NOTIFY_OFFSET)) * multiplier;
        Queue { device, number, page, notify_offset, offered: 0, used: 0 }
    }

    /// Gives the device one request, whose buffers take the descriptors from `first` on.
    pub(super) fn offer(&mut self, first: u16, buffers: &[Buffer]) {
        for (position, (index, buffer)) in (first..).zip(buffers).enumerate() {
            let has_next = position + 1 < buffers.len();
            let descriptor = self.page + u32::from(index) * 16;
            store(descriptor, u64::from(buffer.address));
            store(descriptor + 8, buffer.length);
            store(descriptor + 12, u16::from(has_next) | u16::from(buffer.is_for_input) << 1);
            store(descriptor + 14, index + 1);
        }

        let ring = self.page + Queue::OFFERED;
        store(ring + 4 + u32::from(self.offered % QUEUE_LENGTH) * 2, first);
        self.offered = self.offered.wrapping_add(1);
        store(ring + 2, self.offered);

        let window = self.device.select::<u16>(self.device.notify, self.notify_offset);
        self.device.config.write(window, self.number);
    }

    /// Returns the first descriptor of the next request that the device has completed.
    pub(super) fn take(&mut self) -> Option<u16> {
        let ring = self.page + Queue::USED;
        if load::<u16>(ring + 2) == self.used {
            return None;
        }

        let first = load(ring + 4 + u32::from(self.used % QUEUE_LENGTH) * 8);
        self.used = self.used.wrapping_add(1);
        Some(first)
    }
}

/// Writes to the memory that is shared with devices, which begins at 1 MiB.
pub(super) fn store<T>(address: u32, value: T) {
    // SAFETY: that memory is mapped, and holds no Rust values. Callers align their addresses.
    unsafe { ptr::with_exposed_provenance_mut::<T>(address as usize).write(value) };
    // Volatile accesses would keep the order too, but take an instruction for each byte of a frame.
    fence(Ordering::SeqCst);
}

/// Reads from the memory that is shared with devices.
pub(super) fn load<T>(address: u32) -> T {
    fence(Ordering::SeqCst);
    // SAFETY: as above, and callers read only numbers.
    unsafe { ptr::with_exposed_provenance::<T>(address as usize).read() }
}
