//! Warns of the losses of a change. The cluster finds the losses; on a terminal they are asked about first.

use std::sync::PoisonError;

use anyhow::Result;
use client::v1;

use crate::{Session, output::plain};

/// The most losses that are printed for one change.
const LINES_MAX: usize = 10;

impl Session {
    /// Prints a warning for each loss that has not had one. Returns whether there was any.
    pub(crate) fn warn_of_losses(&self, losses: &[v1::Loss], more: u32) -> bool {
        let mut known = self.known_losses.lock().unwrap_or_else(PoisonError::into_inner);
        let is_new = |loss: &&v1::Loss| known.insert((loss.project.clone(), loss.message.clone()));
        let new: Vec<_> = losses.iter().filter(is_new).collect();
        let project = self.chosen_project.get().map_or(self.project(), String::as_str);
        for loss in new.iter().take(LINES_MAX) {
            let place = match loss.project == project {
                true => String::new(),
                false => format!("in project {}, ", plain(&loss.project)),
            };
            eprintln!("warning: {place}{}", plain(&loss.message));
        }
        if new.len() > LINES_MAX {
            eprintln!("warning: there are {} more losses", new.len() - LINES_MAX + more as usize);
        }
        !new.is_empty()
    }

    /// Warns of the losses of a dry run. Fails if the user is asked and does not agree.
    pub(crate) async fn confirm_losses(&self, losses: &[v1::Loss], more: u32) -> Result<()> {
        if self.warn_of_losses(losses, more) {
            self.confirm.ask_to_continue().await?;
        }
        Ok(())
    }
}
