//! Reads and writes numbers on virtio disks.

use super::{
    Result, machine,
    virtio::{Buffer, Device, Queue, load, store},
};

const DEVICE_ID: u16 = 2;
const IS_READ_ONLY: u32 = 1 << 5;
const CAN_FLUSH: u32 = 1 << 9;

const QUEUE: u32 = 0x10_0000;
const HEADER: u32 = QUEUE + 0x1000;
const STATUS: u32 = HEADER + 16;
const SECTOR: u32 = HEADER + 512;
const SECTORS_PER_MIB: u64 = 2_048;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Request {
    Read = 0,
    Write = 1,
    Flush = 4,
}

/// The one open disk: all share the memory of their queue.
pub(super) struct Disk {
    device: Device,
    queue: Queue,
}

impl Disk {
    /// Opens `root`, which has the boot sector, or `added`, which is any other disk that can be written.
    pub(super) fn open(name: &str) -> Result<Disk> {
        for device in Device::all(DEVICE_ID).filter(|device| !device.offers(IS_READ_ONLY)) {
            let [queue] = device.start(CAN_FLUSH, QUEUE)?;
            let mut disk = Disk { device, queue };

            disk.send(Request::Read, 0)?;
            let is_root = load::<u16>(SECTOR + 510) == 0xaa55;
            if name == if is_root { "root" } else { "added" } {
                return Ok(disk);
            }
        }
        Err("the guest does not see the disk")
    }

    pub(super) fn read(mut self, mib: u32) -> Result<u64> {
        self.send(Request::Read, u64::from(mib) * SECTORS_PER_MIB)?;
        Ok(load(SECTOR))
    }

    pub(super) fn write(mut self, mib: u32, number: u64) -> Result<()> {
        store(SECTOR, [number; 64]);
        self.send(Request::Write, u64::from(mib) * SECTORS_PER_MIB)?;
        self.send(Request::Flush, 0)
    }

    fn send(&mut self, request: Request, sector: u64) -> Result<()> {
        store(HEADER, [request as u64, sector]);
        store(STATUS, u8::MAX);

        let header = Buffer { address: HEADER, length: 16, is_for_input: false };
        let data = Buffer { address: SECTOR, length: 512, is_for_input: request == Request::Read };
        let status = Buffer { address: STATUS, length: 1, is_for_input: true };
        match request {
            Request::Read | Request::Write => self.queue.offer(0, &[header, data, status]),
            Request::Flush => self.queue.offer(0, &[header, status]),
        }

        machine::poll(60, || self.queue.take()).ok_or("the disk does not respond")?;
        if load::<u8>(STATUS) != 0 {
            return Err("the disk reports an error");
        }
        Ok(())
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        self.device.reset();
    }
}
