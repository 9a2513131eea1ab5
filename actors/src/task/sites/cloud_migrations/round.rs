//! Copies one round in batches. An own host sends the difference between two checkpoints, and a disk agent the segments
//! whose fingerprints have changed.

use std::time::Duration;

use disk_agent::{BATCH_BYTES, Block, Exit, Fingerprint, Request, SEGMENT_BYTES, Segments};
use domain::{
    State,
    cloud_migration::{CloudMigration, CloudReport, Role, Step},
    operation::Progress,
};
use tokio::time::{Instant, sleep_until};

use super::job::{Attempt, Job, Outcome};
use crate::transfer::{own_disk::Call, time_for};

/// The most segments that one batch compares or clears.
const BATCH_SEGMENTS: usize = 256;
const BATCH_SPAN: u64 = (BATCH_SEGMENTS * SEGMENT_BYTES) as u64;
/// The most data in one request to an own host.
const WRITE_BYTES: usize = 2 << 20;
const REPORT_INTERVAL: Duration = Duration::from_secs(2);

/// The content of the target, as far as this job knows it.
#[derive(Default)]
pub(super) struct Cursor {
    /// The fingerprints of its segments, if the source is rented.
    known: Vec<Fingerprint>,
    /// The offset below which it was cleared, if the source is an own host.
    cleared: u64,
    round: Round,
}

#[derive(Default)]
struct Round {
    number: u32,
    /// The target has all changes below it.
    offset: u64,
    changed_bytes: u64,
    sent_bytes: u64,
    is_closed: bool,
    reported_at: Option<Instant>,
}

fn data_bytes(blocks: &[Block]) -> usize {
    blocks.iter().map(|block| block.data.len()).sum()
}

impl Job {
    pub(super) async fn continue_round(&mut self, state: &State, row: &CloudMigration) -> Attempt {
        let (number, total_bytes) = (row.rounds.number, row.disk.size_bytes);
        if self.cursor.round.number != number {
            self.cursor.round = Round { number, ..Round::default() };
        }
        // An own host reports the disk's end itself, in case the guest has seen less of it.
        if self.cursor.round.offset >= if row.is_from_cloud { total_bytes } else { u64::MAX } {
            return self.close_round(state, row).await;
        }
        if row.is_from_cloud {
            self.copy_from_agent(state, row).await?;
        } else if row.rounds.delivered.is_none() && self.cursor.cleared < total_bytes {
            // The machine has its image on the disk, and an own host skips what is empty.
            let (offset, end) =
                (self.cursor.cleared, total_bytes.min(self.cursor.cleared + BATCH_SPAN));
            let block = Block {
                offset,
                length: u32::try_from(end - offset).unwrap_or(u32::MAX),
                data: Vec::new(),
            };
            self.call(row, Role::Target, Request::Write(vec![block])).await?;
            self.cursor.cleared = end;
        } else if state
            .snapshots_of(row.source)
            .any(|it| it.layer == row.rounds.checkpoint && it.taken)
        {
            self.copy_from_host(state, row).await?;
        } else {
            return Ok(Outcome::Idle);
        }
        let round = &mut self.cursor.round;
        if round.reported_at.get_or_insert_with(Instant::now).elapsed() < REPORT_INTERVAL {
            return Ok(Outcome::Advanced);
        }
        round.reported_at = Some(Instant::now());
        let remaining_bytes = total_bytes.saturating_sub(round.offset);
        Ok(Outcome::Report(CloudReport::Progress(Progress {
            total_bytes,
            remaining_bytes,
            ..Progress::default()
        })))
    }

    async fn copy_from_host(
        &mut self,
        state: &State,
        row: &CloudMigration,
    ) -> Result<(), CloudReport> {
        let (mut blocks, mut next, begun) =
            (Vec::<Block>::new(), Some(self.cursor.round.offset), Instant::now());
        while let Some(offset) = next
            && blocks.iter().map(|it| it.length as usize).sum::<usize>() < BATCH_BYTES
            && begun.elapsed() < REPORT_INTERVAL
        {
            let (more, end) = Call::Read(offset)
                .send(&self.store, state, row)
                .await
                .map_err(CloudReport::Waiting)?;
            blocks.extend(more);
            next = end;
        }
        self.write(state, row, blocks, begun).await?;
        self.cursor.round.offset = next.unwrap_or(u64::MAX);
        Ok(())
    }

    async fn copy_from_agent(
        &mut self,
        state: &State,
        row: &CloudMigration,
    ) -> Result<(), CloudReport> {
        let (offset, known, begun) =
            (self.cursor.round.offset, &mut self.cursor.known, Instant::now());
        let first = usize::try_from(offset).unwrap_or(0) / SEGMENT_BYTES;
        known.resize(known.len().max(first + BATCH_SEGMENTS), 0);
        let request = Request::Read(offset, known[first..][..BATCH_SEGMENTS].to_vec());
        let Segments { fingerprints, blocks } = self.call(row, Role::Source, request).await?;
        let is_valid = |it: &Block| {
            it.length as usize <= SEGMENT_BYTES && [0, it.length as usize].contains(&it.data.len())
        };
        if !(blocks.len().max(1)..=BATCH_SEGMENTS).contains(&fingerprints.len())
            || !blocks.iter().all(is_valid)
        {
            return Err(CloudReport::Failed(
                "the guest's disk agent has sent malformed blocks".to_owned(),
            ));
        }
        let range = first..first + fingerprints.len();
        // A write that fails may have taken effect.
        self.cursor.known[range.clone()].fill(0);
        self.write(state, row, blocks, begun).await?;
        self.cursor.known[range].copy_from_slice(&fingerprints);
        self.cursor.round.offset += (fingerprints.len() * SEGMENT_BYTES) as u64;
        Ok(())
    }

    /// Writes a batch that has begun at `begun`, and keeps to the bandwidth limit.
    async fn write(
        &mut self,
        state: &State,
        row: &CloudMigration,
        mut blocks: Vec<Block>,
        begun: Instant,
    ) -> Result<(), CloudReport> {
        if blocks.iter().any(|it| it.offset.saturating_add(it.length.into()) > row.disk.size_bytes)
        {
            return Err(CloudReport::Failed(
                "the disk is larger than its guest has reported; reboot the guest, and migrate it again".to_owned(),
            ));
        }
        let (changed, sent) =
            (blocks.iter().map(|it| u64::from(it.length)).sum::<u64>(), data_bytes(&blocks) as u64);
        if row.options.to.rent().is_some() && !blocks.is_empty() {
            self.call(row, Role::Target, Request::Write(std::mem::take(&mut blocks))).await?;
        }
        while !blocks.is_empty() {
            let count = (1..blocks.len())
                .find(|it| data_bytes(&blocks[..*it]) >= WRITE_BYTES)
                .unwrap_or(blocks.len());
            self.write_to_host(state, row, blocks.drain(..count).collect()).await?;
        }
        self.cursor.round.changed_bytes += changed;
        self.cursor.round.sent_bytes += sent;
        sleep_until(begun + time_for(sent, row.options.bandwidth_mib_s)).await;
        Ok(())
    }

    async fn write_to_host(
        &mut self,
        state: &State,
        row: &CloudMigration,
        blocks: Vec<Block>,
    ) -> Result<(), CloudReport> {
        let written = Call::Write(blocks).send(&self.store, state, row).await;
        written
            .map(drop)
            .inspect_err(|_| self.number = fastrand::u64(1..))
            .map_err(CloudReport::Waiting)
    }

    async fn close_round(&mut self, state: &State, row: &CloudMigration) -> Attempt {
        if !self.cursor.round.is_closed {
            match row.options.to.rent() {
                // The target must still be there, even if the round had nothing for it.
                Some(_) => _ = self.call(row, Role::Target, Request::Ping).await?,
                None => self.write_to_host(state, row, Vec::new()).await?,
            }
            // An agent that hears nothing reboots into the guest, which would then write what the target lacks.
            if row.step == Step::Final && row.is_from_cloud {
                self.call(row, Role::Source, Request::Exit(Exit::PowerOff)).await?;
            }
            self.cursor.round.is_closed = true;
        }
        let Round { number: round, changed_bytes, sent_bytes, .. } = self.cursor.round;
        Ok(Outcome::Report(CloudReport::Copied {
            job: self.number,
            round,
            changed_bytes,
            sent_bytes,
        }))
    }
}
