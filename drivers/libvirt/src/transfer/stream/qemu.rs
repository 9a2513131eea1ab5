//! The monitor commands that send a guest into sockets, and those that undo them. libvirt knows nothing of these jobs.

use std::{
    os::unix::net::UnixStream,
    thread::sleep,
    time::{Duration, Instant},
};

use domain::operation::Progress;
use drivers::{
    DriverError,
    stream::{Frame, Message, Source, TIMEOUT, broken},
};
use serde_json::{Value, json};
use tokio::sync::{mpsc, oneshot};
use virt::domain::Domain;

use super::conflict;
use crate::{
    context::LiveDisks,
    libvirt::block_graph::{pass_socket, qmp},
};

/// The prefix of the names of sockets, block nodes and jobs.
pub(super) const PREFIX: &str = "novacron-stream";
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(5);
const REPORT_INTERVAL: Duration = Duration::from_secs(2);
/// A copy fails if its remainder has not reached a new minimum for this long.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_secs(300);

pub(super) fn run(domain: &Domain, name: &str, arguments: Value) -> Result<Value, DriverError> {
    qmp(domain, name, &arguments)
}

/// Returns the stream's entries in one of QEMU's lists. `key` is the field with an entry's name.
fn own_entries(domain: &Domain, query: &str, key: &str) -> Result<Vec<Value>, DriverError> {
    let mut all: Vec<Value> = qmp(domain, query, &json!({}))?;
    all.retain(|it| it[key].as_str().is_some_and(|name| name.starts_with(PREFIX)));
    Ok(all)
}

pub(super) fn set_capabilities(
    domain: &Domain,
    pause: bool,
    source: Option<Source>,
) -> Result<Value, DriverError> {
    let capabilities = json!([
        { "capability": "pause-before-switchover", "state": pause },
        { "capability": "auto-converge", "state": source.is_some_and(|it| it.live.auto_converge) },
    ]);
    run(domain, "migrate-set-capabilities", json!({ "capabilities": capabilities }))
}

pub(super) fn is_sent_and_paused(domain: &Domain) -> Result<bool, DriverError> {
    Ok(run(domain, "query-status", json!({}))?["status"] == "postmigrate")
}

pub(super) fn number(value: &Value) -> u64 {
    value.as_u64().unwrap_or(0)
}

/// The sending of one guest.
pub(super) struct Sending {
    pub(super) domain: Domain,
    pub(super) source: Source,
    /// The block node of each disk's top layer.
    pub(super) disks: Vec<String>,
    pub(super) to: mpsc::Sender<Frame>,
    /// Closed when the stream has failed.
    pub(super) cancelled: oneshot::Sender<()>,
}

impl Sending {
    /// Sends the memory into the first socket, and the disks into the others. Leaves the guest paused.
    pub(super) fn run(self, mut sockets: Vec<UnixStream>) -> Result<(), DriverError> {
        let (domain, memory) = (&self.domain, sockets.remove(0));
        let speed = u64::from(self.source.bandwidth_mib_s) << 20;
        let names: Vec<_> = (0..self.disks.len()).map(|it| format!("{PREFIX}-{it}")).collect();
        for ((name, disk), socket) in names.iter().zip(&self.disks).zip(sockets) {
            pass_socket(domain, name, &socket)?;
            let server = json!({ "type": "fd", "str": name });
            run(
                domain,
                "blockdev-add",
                json!({ "driver": "nbd", "node-name": name, "server": server }),
            )?;
            let mirror = json!({
                "job-id": name, "device": disk, "target": name, "sync": "top", "speed": speed, "auto-dismiss": false,
            });
            run(domain, "blockdev-mirror", mirror)?;
        }
        self.wait(|| self.mirrors("ready"))?;

        set_capabilities(domain, true, Some(self.source))?;
        let bandwidth = if speed == 0 { 1 << 40 } else { speed };
        let limits =
            json!({ "max-bandwidth": bandwidth, "downtime-limit": self.source.live.downtime_ms });
        run(domain, "migrate-set-parameters", limits)?;
        pass_socket(domain, PREFIX, &memory)?;
        drop(memory);
        run(domain, "migrate", json!({ "uri": format!("fd:{PREFIX}") }))?;
        self.wait(|| self.memory("pre-switchover"))?;

        for name in &names {
            // This completes a mirror that is ready. QEMU refuses it for one that has ended while the guest ran.
            run(domain, "block-job-cancel", json!({ "device": name }))?;
        }
        self.wait(|| self.mirrors("concluded"))?;
        for name in &names {
            run(domain, "job-dismiss", json!({ "id": name }))?;
            run(domain, "blockdev-del", json!({ "node-name": name }))?;
        }
        self.to.blocking_send(Frame::Message(Message::DisksComplete)).map_err(broken)?;
        run(domain, "migrate-continue", json!({ "state": "pre-switchover" }))?;
        self.wait(|| self.memory("completed"))?;
        self.wait(|| Ok((!is_sent_and_paused(domain)?).then(Progress::default)))
    }

    /// Polls until there is no more progress to report.
    fn wait(
        &self,
        poll: impl Fn() -> Result<Option<Progress>, DriverError>,
    ) -> Result<(), DriverError> {
        let (mut least, mut advanced_at, mut reported_at) =
            (u64::MAX, Instant::now(), Instant::now());
        while let Some(progress) = poll()? {
            if (1..least).contains(&progress.remaining_bytes) {
                (least, advanced_at) = (progress.remaining_bytes, Instant::now());
            }
            if self.cancelled.is_closed() {
                return Err(broken("it was closed"));
            }
            if advanced_at.elapsed() > STALL_TIMEOUT {
                return Err(conflict(
                    "the guest writes faster than the link carries; raise --downtime, or omit --live",
                ));
            }
            if reported_at.elapsed() > REPORT_INTERVAL {
                self.to
                    .blocking_send(Frame::Message(Message::Progress(progress)))
                    .map_err(broken)?;
                reported_at = Instant::now();
            }
            sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Returns the mirrors' progress, or `None` once all have this status.
    fn mirrors(&self, status: &str) -> Result<Option<Progress>, DriverError> {
        let jobs = own_entries(&self.domain, "query-jobs", "id")?;
        let missing = (jobs.len() != self.disks.len()).then_some("it was cancelled");
        if let Some(reason) = jobs.iter().find_map(|job| job["error"].as_str()).or(missing) {
            return Err(conflict(format!("the mirror of a disk has failed: {reason}")));
        }
        let sum = |field: &str| jobs.iter().map(|job| number(&job[field])).sum::<u64>();
        let total_bytes = sum("total-progress");
        let remaining_bytes = total_bytes.saturating_sub(sum("current-progress"));
        let progress = Progress { total_bytes, remaining_bytes, ..Progress::default() };
        Ok(jobs.iter().any(|job| job["status"] != status).then_some(progress))
    }

    /// Returns the migration's progress, or `None` once it has this status.
    fn memory(&self, status: &str) -> Result<Option<Progress>, DriverError> {
        let info = run(&self.domain, "query-migrate", json!({}))?;
        if info["status"] == "failed" || info["status"] == "cancelled" {
            return Err(broken(info["error-desc"].as_str().unwrap_or("QEMU has cancelled it")));
        }
        let (ram, small) = (&info["ram"], |it| u32::try_from(number(it)).unwrap_or(u32::MAX));
        Ok((info["status"] != status).then(|| Progress {
            total_bytes: number(&ram["total"]),
            remaining_bytes: number(&ram["remaining"]),
            dirty_bytes_s: number(&ram["dirty-pages-rate"])
                .saturating_mul(number(&ram["page-size"])),
            rounds: small(&ram["dirty-sync-count"]),
            downtime_ms: small(&info["expected-downtime"]),
            downtime_max_ms: self.source.live.downtime_ms,
        }))
    }
}

impl LiveDisks<'_> {
    /// Removes what an unfinished stream has left in QEMU, and resumes the guest. It can be repeated.
    pub(crate) fn undo_stream(&self, domain: &Domain) -> Result<(), DriverError> {
        let begun = Instant::now();
        run(domain, "migrate_cancel", json!({}))?;
        loop {
            let jobs = own_entries(domain, "query-jobs", "id")?;
            for job in &jobs {
                let command =
                    if job["status"] == "concluded" { "job-dismiss" } else { "job-cancel" };
                // The job may have changed its status meanwhile.
                let _ = run(domain, command, json!({ "id": job["id"] }));
            }
            // QEMU refuses to change the capabilities until the migration has ended.
            if jobs.is_empty() && set_capabilities(domain, false, None).is_ok() {
                break;
            }
            if begun.elapsed() > TIMEOUT {
                return Err(conflict("QEMU has not ended the stream yet"));
            }
            sleep(POLL_INTERVAL);
        }
        for node in own_entries(domain, "query-named-block-nodes", "node-name")? {
            run(domain, "blockdev-del", json!({ "node-name": node["node-name"] }))?;
        }
        run(domain, "cont", json!({})).map(drop)
    }
}
