//! Delays each packet to a host by a random time, which also reorders packets. Many kernels lack `netem`, so this holds
//! them in an NFQUEUE.

use std::{
    cmp::Reverse,
    collections::BinaryHeap,
    io::ErrorKind,
    os::fd::AsFd,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
    thread::JoinHandle,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, anyhow};
use nfq::{Message, Queue, Verdict};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use crate::network::{BRIDGE, Netns};

/// The queue's number. The host's namespace has no other queue.
const QUEUE: u16 = 0;
/// The queue's capacity. Further packets are dropped.
const QUEUE_LEN_MAX: u32 = 16_384;
/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_millis(1);
/// The timeout for setting up the queue.
const SETUP_TIMEOUT: Duration = Duration::from_secs(5);

/// Checks that this machine can delay packets.
///
/// # Errors
/// If it cannot, with the reason.
pub fn is_possible() -> Result<(), String> {
    crate::programs::require(&["iptables"])?;
    let tried = Netns::create()
        .and_then(|netns| PacketDelay::begin(Arc::new(netns), Duration::ZERO)?.end());
    tried.map(drop).map_err(|error| format!("cannot delay packets here: {error:#}"))
}

/// Statistics of a delay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DelayStats {
    /// The number of delayed packets.
    pub packets: u64,
    /// How many were delivered after a packet that had arrived later.
    pub reordered: u64,
}

/// Delays the packets from other hosts to a host, until it is ended or dropped.
#[derive(Debug)]
pub struct PacketDelay {
    stop: Arc<AtomicBool>,
    worker: Option<JoinHandle<Result<DelayStats>>>,
}

impl PacketDelay {
    /// Delays each packet by a time up to `max`.
    pub(crate) fn begin(netns: Arc<Netns>, max: Duration) -> Result<PacketDelay> {
        let stop = Arc::new(AtomicBool::new(false));
        let (ready, is_ready) = mpsc::channel();
        let (stopped, mut random) = (stop.clone(), fastrand::Rng::new());
        let work = move || -> Result<DelayStats> {
            move_into_link_name_space(netns.0.as_fd(), Some(LinkNameSpaceType::Network))?;
            let mut queue = Queue::open()?;
            queue.bind(QUEUE)?;
            queue.set_queue_max_len(QUEUE, QUEUE_LEN_MAX)?;
            queue.set_nonblocking(true);
            rule(&netns, "-A")?;
            let _ = ready.send(());
            let mut held = DelayQueue::default();
            let mut delay = || -> Result<()> {
                while !stopped.load(Ordering::Relaxed) {
                    held.receive(&mut queue, || max.mul_f64(random.f64()))?;
                    held.deliver(&mut queue, Some(Instant::now()))?;
                    std::thread::sleep(POLL_INTERVAL);
                }
                Ok(())
            };
            let delayed = delay();
            // Remove the rule even after an error: without a reader, it lets no packet in.
            rule(&netns, "-D")?;
            let mut flush = || -> Result<()> {
                held.receive(&mut queue, || Duration::ZERO)?;
                held.deliver(&mut queue, None)
            };
            let flushed = flush();
            // Unbind explicitly: processes started meanwhile have inherited the socket, and keep it open.
            queue.unbind(QUEUE)?;
            delayed.and(flushed)?;
            Ok(held.stats)
        };
        let worker = std::thread::Builder::new().name("lab-late".to_owned()).spawn(work)?;
        let mut late = PacketDelay { stop, worker: Some(worker) };
        if is_ready.recv_timeout(SETUP_TIMEOUT).is_err() {
            late.finish()?;
            return Err(anyhow!("cannot set up the NFQUEUE"));
        }
        Ok(late)
    }

    /// Ends the delay, and delivers the queued packets.
    ///
    /// # Errors
    /// If the queue failed.
    pub fn end(mut self) -> Result<DelayStats> {
        self.finish()
    }

    fn finish(&mut self) -> Result<DelayStats> {
        self.stop.store(true, Ordering::Relaxed);
        let worker = self.worker.take().context("the delay has ended already")?;
        worker.join().map_err(|_| anyhow!("the thread that delays packets panicked"))?
    }
}

impl Drop for PacketDelay {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

/// Adds or removes the rule that queues packets from other hosts. It exempts the forwarded ports, through which the lab
/// observes its nodes.
fn rule(netns: &Netns, action: &str) -> Result<()> {
    let (bridge, queue) = (BRIDGE.to_string(), QUEUE.to_string());
    let rule = ["-i", "eth0", "!", "-s", &bridge, "-j", "NFQUEUE", "--queue-num", &queue];
    let command = [["iptables", "-w", "-t", "mangle", action, "INPUT"].as_slice(), &rule].concat();
    netns.run(&command, "").map(drop)
}

/// A queued packet, with its due time and its number in the order of arrival.
struct Packet {
    due: Instant,
    number: u64,
    message: Message,
}

impl PartialEq for Packet {
    fn eq(&self, other: &Packet) -> bool {
        self.number == other.number
    }
}

impl Eq for Packet {}

impl PartialOrd for Packet {
    fn partial_cmp(&self, other: &Packet) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Packet {
    fn cmp(&self, other: &Packet) -> std::cmp::Ordering {
        (self.due, self.number).cmp(&(other.due, other.number))
    }
}

#[derive(Default)]
struct DelayQueue {
    packets: BinaryHeap<Reverse<Packet>>,
    /// The highest number of a delivered packet.
    newest: u64,
    stats: DelayStats,
}

impl DelayQueue {
    /// Receives the packets that have arrived.
    fn receive(&mut self, queue: &mut Queue, mut delay: impl FnMut() -> Duration) -> Result<()> {
        loop {
            match queue.recv() {
                Ok(message) => {
                    self.stats.packets += 1;
                    let (due, number) = (Instant::now() + delay(), self.stats.packets);
                    self.packets.push(Reverse(Packet { due, number, message }));
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Delivers the packets that are due at `now`; all of them for `None`.
    fn deliver(&mut self, queue: &mut Queue, now: Option<Instant>) -> Result<()> {
        while let Some(Reverse(first)) = self.packets.peek() {
            if now.is_some_and(|now| first.due > now) {
                return Ok(());
            }
            let Some(Reverse(mut packet)) = self.packets.pop() else { return Ok(()) };
            self.stats.reordered += u64::from(packet.number < self.newest);
            self.newest = self.newest.max(packet.number);
            packet.message.set_verdict(Verdict::Accept);
            queue.verdict(packet.message)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::{process::Command, sync::Arc, time::Duration};

    use super::{PacketDelay, is_possible};
    use crate::network::Netns;

    /// A node that is started during a delay inherits the socket, and outlives the delay.
    #[test]
    #[ignore = "long: delays real packets"]
    fn packets_can_be_late_again_after_a_child_inherited_the_socket() {
        if let Err(reason) = is_possible() {
            assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
            return println!("SKIPPED: {reason}");
        }
        let netns = Arc::new(Netns::create().unwrap());
        let mut started = Vec::new();
        for _ in 0..2 {
            let delay = PacketDelay::begin(netns.clone(), Duration::from_millis(1)).unwrap();
            started.push(Command::new("sleep").arg("60").spawn().unwrap());
            delay.end().unwrap();
        }
        for mut process in started {
            process.kill().unwrap();
            process.wait().unwrap();
        }
    }
}
