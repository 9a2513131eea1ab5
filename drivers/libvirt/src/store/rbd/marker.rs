//! Decides whether the copy of a moving disk has replaced its original. Ceph's programs cannot compare and swap, so the
//! copy has a log, to which its owners append:
//!
//! ```text
//!  behind-7                           the original is current
//!  behind-7  current-7                the copy is current, whatever follows
//!  behind-7  behind-9  current-7      the original is current: owner 9 took over first
//! ```

use domain::Fence;
use drivers::{DriverError, ErrorKind};

use super::{Rbd, image_name};
use crate::store::{DiskStore, disk::Disk};

const SUFFIX: &str = "-marker";

/// The result of a log.
#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    Current,
    /// The copy is behind, and only the owner with this fence can change that.
    Behind(Fence),
}

pub(super) fn is_marker(image: &str) -> bool {
    image.ends_with(SUFFIX)
}

fn log_of(copy: &Disk) -> String {
    format!("{}{SUFFIX}", image_name(&copy.first))
}

fn verdict(entries: &[String]) -> Verdict {
    let mut owner = Fence::default();
    for (word, fence) in entries.iter().filter_map(|entry| entry.split_once('-')) {
        let fence = Fence::from_u64(fence.parse().unwrap_or_default());
        if word == "current" && fence >= owner {
            return Verdict::Current;
        }
        // An admin may have taken snapshots of all images.
        if word == "behind" {
            owner = owner.max(fence);
        }
    }
    Verdict::Behind(owner)
}

fn fenced() -> DriverError {
    DriverError::new(ErrorKind::Fenced, "another owner has taken over the disk copy")
}

impl Rbd {
    fn verdict(&self, copy: &Disk) -> Result<Verdict, DriverError> {
        Ok(verdict(&self.ceph().entries(&log_of(copy)).map_err(|error| self.failed(&error))?))
    }

    fn append(&self, copy: &Disk, word: &str, fence: Fence) -> Result<Verdict, DriverError> {
        let appended = self.ceph().append(&log_of(copy), &format!("{word}-{}", fence.as_u64()));
        self.forget_answers();
        appended.map_err(|error| self.failed(&error))?;
        self.verdict(copy)
    }

    pub(super) fn mark_behind(&self, copy: &Disk, fence: Fence) -> Result<(), DriverError> {
        if self.append(copy, "behind", fence)? == Verdict::Behind(fence) {
            Ok(())
        } else {
            Err(fenced())
        }
    }

    pub(super) fn mark_current(&self, copy: &Disk, fence: Fence) -> Result<(), DriverError> {
        if self.append(copy, "current", fence)? == Verdict::Current {
            Ok(())
        } else {
            Err(fenced())
        }
    }

    /// Whether a move to this copy has not pivoted. Unlike `take_over_marker`, it changes nothing.
    pub(super) fn is_behind(&self, copy: &Disk) -> Result<bool, DriverError> {
        Ok(self.has_image(&log_of(copy))? && self.verdict(copy)? != Verdict::Current)
    }

    /// Returns whether the copy is current. If not, only `fence` or a higher one can make it so.
    pub(super) fn take_over_marker(&self, copy: &Disk, fence: Fence) -> Result<bool, DriverError> {
        if !self.has_image(&log_of(copy))? {
            return self.exists(copy);
        }
        let verdict = match self.verdict(copy)? {
            Verdict::Behind(owner) if owner < fence => self.append(copy, "behind", fence)?,
            verdict @ (Verdict::Behind(_) | Verdict::Current) => verdict,
        };
        match verdict {
            Verdict::Current => Ok(true),
            Verdict::Behind(owner) if owner > fence => Err(fenced()),
            Verdict::Behind(_) => Ok(false),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copy_is_current_only_if_no_higher_owner_came_first() {
        let behind = |fence| Verdict::Behind(Fence::from_u64(fence));
        for (log, expected) in [
            ("", behind(0)),
            ("behind-7", behind(7)),
            ("behind-7 daily-9", behind(7)),
            ("behind-7 current-7 behind-9", Verdict::Current),
            ("behind-7 behind-9 current-7", behind(9)),
            ("behind-9 behind-7 current-7", behind(9)),
            ("behind-7 behind-9 current-7 current-9", Verdict::Current),
        ] {
            assert_eq!(
                verdict(&log.split(' ').map(str::to_owned).collect::<Vec<_>>()),
                expected,
                "{log}"
            );
        }
    }
}
