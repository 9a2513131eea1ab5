//! Row 12: the Raft log alone, compared with writing and syncing a plain file.

use std::{fs::File, os::unix::fs::FileExt, path::Path, time::Instant};

use anyhow::Result;

use crate::{
    results::{Results, Target},
    test_bed::RunConfig,
};

const ENTRY_BYTES: usize = 256;
/// Batch sizes, in entries.
const BATCH_SIZES: [u64; 3] = [1, 16, 256];

pub(crate) fn measure(config: &RunConfig, results: &mut Results) -> Result<()> {
    let duration = config.duration.measured / 2;
    for batch_size in BATCH_SIZES {
        let (mut ours, mut plain) = (Vec::new(), Vec::new());
        for _ in 0..config.rounds {
            let directory = tempfile::Builder::new().prefix("nc-log").tempdir_in("/tmp")?;
            let at = directory.path();
            ours.push(raft_store::measure::appends_per_s(
                &at.join("log"),
                ENTRY_BYTES,
                batch_size,
                duration,
            )?);
            plain.push(measure_plain_file(&at.join("plain"), batch_size, duration)?);
        }
        let case = format!("{batch_size} entries of {ENTRY_BYTES} bytes together");
        let figures = (ours, plain);
        results.add_with_baseline(
            12,
            &case,
            "entries per s",
            figures,
            "plain file",
            Target::TimesAtLeast(0.9),
        );
    }
    Ok(())
}

/// Size of the plain file. Like a log segment, it is pre-filled and then overwritten, so that a sync has no file system
/// metadata to write.
const FILE_BYTES: usize = 16 << 20;

/// Writes and syncs batches to a plain file. Returns entries per second.
fn measure_plain_file(path: &Path, batch_size: u64, duration: std::time::Duration) -> Result<f64> {
    let file = File::create(path)?;
    file.write_all_at(&vec![0; FILE_BYTES], 0)?;
    file.sync_all()?;
    let bytes = vec![b'x'; ENTRY_BYTES * usize::try_from(batch_size)?];
    let (begun, mut entries, mut at) = (Instant::now(), 0, 0);
    while begun.elapsed() < duration {
        if at + bytes.len() > FILE_BYTES {
            at = 0;
        }
        file.write_all_at(&bytes, at as u64)?;
        at += bytes.len();
        file.sync_data()?;
        entries += batch_size;
    }
    Ok(entries as f64 / begun.elapsed().as_secs_f64())
}
