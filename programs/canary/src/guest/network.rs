//! The guest's NIC, and its exchanges with the network.

use core::net::Ipv4Addr;

use super::{
    Result, machine,
    packet::{Frame, Lease, Mac, Station},
    virtio::{Buffer, Device, QUEUE_LENGTH, Queue, load, store},
};

const DEVICE_ID: u16 = 1;
const HAS_MAC: u32 = 1 << 5;

const QUEUES: u32 = 0x11_0000;
/// One buffer for each descriptor of the queue that receives, and then the one for sending.
const BUFFERS: u32 = QUEUES + 0x2000;
const BUFFER_BYTES: u32 = 2_048;
/// Virtio's header precedes each frame.
const HEADER_BYTES: u32 = 12;

/// A request is repeated each second.
const ATTEMPTS: u32 = 20;

pub(super) struct Network {
    receiving: Queue,
    sending: Queue,
    mac: Mac,
    /// Unspecified addresses while it asks for one.
    pub(super) lease: Lease,
}

const fn buffer(index: u16) -> u32 {
    BUFFERS + index as u32 * BUFFER_BYTES
}

impl Network {
    /// Starts the first NIC, and gets an address by DHCP.
    pub(super) fn connect() -> Result<Network> {
        let device = Device::all(DEVICE_ID).next().ok_or("the guest does not see a NIC")?;
        let [receiving, sending] = device.start(HAS_MAC, QUEUES)?;
        let mac = [0, 1, 2, 3, 4, 5].map(|offset| device.property(offset));
        let mut network = Network { receiving, sending, mac, lease: Lease::NONE };
        for index in 0..QUEUE_LENGTH {
            network.offer_buffer(index);
        }

        let station = network.station();
        let offer = network.exchange(&station.dhcp(None), |frame| station.offer_in(frame));
        let offer = offer.ok_or("no DHCP server offers an address")?;

        let lease = network.exchange(&station.dhcp(Some(offer)), |frame| station.lease_in(frame));
        network.lease = lease.ok_or("the DHCP server does not confirm its offer")?;
        Ok(network)
    }

    pub(super) fn ping(&mut self, address: Ipv4Addr) -> Result<()> {
        let station = self.station();
        let next_hop = self.lease.next_hop(address);
        let mac = self.exchange(&station.who_has(next_hop), |frame| frame.mac_of(next_hop));
        let mac = mac.ok_or("its ARP request gets no response")?;

        // A late response to an earlier ping must not count.
        let [id @ .., _, _, _, _] = machine::cycles().to_le_bytes();
        let request = station.ping(mac, address, id);
        let response = self.exchange(&request, |frame| frame.is_pong(address, id).then_some(()));
        response.ok_or("its ping gets no response")
    }

    pub(super) fn respond_to_others(&mut self) {
        self.receive(|_| None::<()>);
    }

    const fn station(&self) -> Station {
        Station { mac: self.mac, address: self.lease.address }
    }

    /// Sends a frame until `parse` finds its response.
    fn exchange<T>(&mut self, request: &Frame, parse: impl Fn(&Frame) -> Option<T>) -> Option<T> {
        (0..ATTEMPTS).find_map(|_| {
            self.send(request);
            machine::poll(1, || self.receive(&parse))
        })
    }

    /// Handles the frames that have arrived, until `parse` takes one.
    fn receive<T>(&mut self, parse: impl Fn(&Frame) -> Option<T>) -> Option<T> {
        while let Some(index) = self.receiving.take() {
            let frame = Frame::received(load(buffer(index) + HEADER_BYTES));
            self.offer_buffer(index);

            if let Some(response) = self.station().respond_to(&frame) {
                self.send(&response);
            }
            if let Some(parsed) = parse(&frame) {
                return Some(parsed);
            }
        }
        None
    }

    fn offer_buffer(&mut self, index: u16) {
        let empty = Buffer { address: buffer(index), length: BUFFER_BYTES, is_for_input: true };
        self.receiving.offer(index, &[empty]);
    }

    fn send(&mut self, frame: &Frame) {
        let address = buffer(QUEUE_LENGTH);
        store(address, [0_u8; HEADER_BYTES as usize]);
        store(address + HEADER_BYTES, frame.bytes);

        let length = HEADER_BYTES + u32::from(frame.length);
        self.sending.offer(0, &[Buffer { address, length, is_for_input: false }]);
        machine::poll(5, || self.sending.take());
    }
}
