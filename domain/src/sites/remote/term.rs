//! Terms, which order the copies of one VM across clusters.

use serde::{Deserialize, Serialize};

/// The number of a VM's latest transfer between clusters. Its upper half counts the takeovers: the times at which a user
/// has activated a copy without the source. A transfer that a lost site begins is therefore lower than any takeover.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Term(u64);

impl Term {
    const TRANSFERS: u64 = u32::MAX as u64;

    /// The term of the next transfer.
    #[must_use]
    pub const fn next(self) -> Term {
        Term(self.0.saturating_add(1))
    }

    /// The term after a takeover.
    #[must_use]
    pub const fn after_takeover(self) -> Term {
        Term(self.0 | Term::TRANSFERS).next()
    }

    /// The term of its latest takeover.
    #[must_use]
    pub const fn takeover(self) -> Term {
        Term(self.0 & !Term::TRANSFERS)
    }

    /// The number, as the API has it.
    #[must_use]
    pub const fn as_u64(self) -> u64 {
        self.0
    }

    /// The inverse of [`Term::as_u64`].
    #[must_use]
    pub const fn from_u64(number: u64) -> Term {
        Term(number)
    }

    /// Compares an active VM that has this term with its copy in another cluster.
    #[must_use]
    pub fn standing(self, copy: Term, is_copy_active: bool) -> Standing {
        if copy.takeover() > self.takeover() || is_copy_active && copy > self {
            Standing::Replaced
        } else if is_copy_active && copy.takeover() == self.takeover() {
            Standing::Disputed
        } else {
            Standing::Owner
        }
    }
}

/// The right of a cluster to run a VM, as far as one other cluster knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// It may run the VM.
    Owner,
    /// The other cluster has taken over, so this one must yield.
    Replaced,
    /// The VM is active in both, and only a user can decide.
    Disputed,
}
