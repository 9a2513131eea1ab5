//! Watches the guest of a boot test for a response. The state machine ends a test that gets none in time.

use std::time::Duration;

use domain::{
    backup::BackupCommand,
    envelope::Command,
    id::{BackupId, VmId},
};
use drivers::Driver;

use super::{JobContext, attempts::BUSY_DELAY};
use crate::{context::LocalHost, host::with_timeout};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const CHUNK_BYTES: usize = 64 << 10;

/// Waits until the guest responds, and reports that.
pub(super) async fn watch(context: &JobContext, host: &LocalHost, backup: BackupId, vm: VmId) {
    let row = context.store.view().state.backups.get(&backup).cloned();
    let Some((_, options)) = row.as_ref().and_then(|row| row.test_vm()) else { return };
    tokio::select! {
        () = await_agent(&*host.driver, vm) => {}
        () = await_text(&*host.driver, vm, &options.console_text) => {}
    }
    let passed = Command::Backup(BackupCommand::TestPassed { backup, vm });
    if let Err(error) = context.report(passed).await {
        tracing::debug!(%vm, %error, "the result of a boot test was refused");
    }
    // The test is watched again if it is still in this node's view.
    tokio::time::sleep(BUSY_DELAY).await;
}

async fn await_agent(driver: &dyn Driver, vm: VmId) {
    let Ok(agents) = driver.migration() else { return std::future::pending().await };
    while with_timeout(agents.ping_agent(vm)).await != Ok(Some(true)) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Reads the console's log from its beginning. The VM was created for the test, so the log has no earlier boot.
async fn await_text(driver: &dyn Driver, vm: VmId, text: &str) {
    let (mut offset, mut window) = (0, Vec::new());
    loop {
        match with_timeout(driver.console_log(vm, offset, CHUNK_BYTES)).await {
            Ok((chunk, _)) if search(&mut window, &chunk, text.as_bytes()) => return,
            Ok((chunk, next)) => {
                offset = next;
                if chunk.len() == CHUNK_BYTES {
                    continue;
                }
            }
            Err(error) => tracing::debug!(%vm, %error, "cannot read the console of a boot test"),
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Whether `text` ends in `chunk`. `window` keeps the end of the earlier chunks, in which it may begin.
fn search(window: &mut Vec<u8>, chunk: &[u8], text: &[u8]) -> bool {
    window.extend_from_slice(chunk);
    let is_found = window.windows(text.len().max(1)).any(|part| part == text);
    window.drain(..window.len().saturating_sub(text.len()));
    is_found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_found_across_chunks() {
        for (chunks, found_in) in [
            ("web login: ", Some(0)),
            ("web log|in: ", Some(1)),
            ("l|o||g|i|n|:|", Some(6)),
            ("log|x|in:", None),
            ("login", None),
        ] {
            let mut window = Vec::new();
            let has_text = |chunk: &str| search(&mut window, chunk.as_bytes(), b"login:");
            assert_eq!(chunks.split('|').position(has_text), found_in, "{chunks}");
        }
    }
}
