//! Faults of a simulated cloud.

use drivers::{DriverError, ErrorKind};

/// A fault that occurs once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The next change is applied, but its response is lost.
    LoseResponse,
    /// The next change is refused.
    Refuse(ErrorKind),
    /// The next machine fails to launch.
    FailLaunch,
    /// The next listing fails after its first page.
    FailPage,
    /// The next listing silently omits its second half.
    TruncateListing,
}

impl Fault {
    /// Every fault that can occur with valid credentials.
    pub const ALL: [Fault; 8] = [
        Fault::LoseResponse,
        Fault::Refuse(ErrorKind::Transient),
        Fault::Refuse(ErrorKind::Throttled),
        Fault::Refuse(ErrorKind::Capacity),
        Fault::Refuse(ErrorKind::Quota),
        Fault::FailLaunch,
        Fault::FailPage,
        Fault::TruncateListing,
    ];

    /// Whether the fault applies to this kind of request.
    pub(super) const fn applies_to(self, point: FaultPoint) -> bool {
        match self {
            // Only creation can fail for capacity or quota.
            Fault::Refuse(ErrorKind::Capacity | ErrorKind::Quota) => {
                matches!(point, FaultPoint::Create)
            }
            Fault::LoseResponse | Fault::Refuse(_) => {
                matches!(point, FaultPoint::Create | FaultPoint::Change)
            }
            Fault::FailLaunch => matches!(point, FaultPoint::Launch),
            Fault::FailPage | Fault::TruncateListing => matches!(point, FaultPoint::List),
        }
    }
}

/// A source of random faults.
pub(super) struct RandomFaults {
    percent: u8,
    random: fastrand::Rng,
}

impl RandomFaults {
    /// The faults to draw from. Lost responses have triple weight, as they matter most to renting.
    const FAULTS: [Fault; 8] = [
        Fault::LoseResponse,
        Fault::LoseResponse,
        Fault::LoseResponse,
        Fault::Refuse(ErrorKind::Transient),
        Fault::Refuse(ErrorKind::Throttled),
        Fault::FailLaunch,
        Fault::FailPage,
        Fault::TruncateListing,
    ];

    pub(super) fn new(percent: u8, seed: u64) -> RandomFaults {
        RandomFaults { percent, random: fastrand::Rng::with_seed(seed) }
    }

    /// Draws the fault for a request, if any.
    pub(super) fn draw(&mut self, point: FaultPoint) -> Option<Fault> {
        let occurs = self.random.u8(..100) < self.percent;
        let fault = self.random.choice(RandomFaults::FAULTS)?;
        Some(fault).filter(|fault| occurs && fault.applies_to(point))
    }
}

/// The points at which a fault can occur.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FaultPoint {
    /// The request to create a machine.
    Create,
    /// Any other change.
    Change,
    /// The launch of a machine, after its request was accepted.
    Launch,
    /// Listing machines.
    List,
}

/// Builds the error for an injected refusal.
pub(super) fn refusal_error(kind: ErrorKind) -> DriverError {
    DriverError::new(kind, "the simulated cloud was told to refuse this")
}

/// Builds the error for a lost response.
pub(super) fn lost_response_error() -> DriverError {
    DriverError::new(ErrorKind::Ambiguous, "the response of the simulated cloud was lost")
}
