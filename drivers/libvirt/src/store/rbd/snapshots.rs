//! Distinguishes a disk's boundaries from the snapshots that an admin has taken, by their names.

use domain::{Revision, disk::Layer};
use drivers::{DriverError, pool::ceph::Snapshot};

use super::Rbd;

/// No log gets this long: it takes 1,000 entries a second for eight years.
const INDEX_MAX: u64 = 1 << 38;

/// The boundary with this name. A layer's number has an epoch and a log index, which counters, dates and nearly all
/// timestamps lack.
pub(super) fn boundary(name: &str) -> Option<Layer> {
    let number = name.parse::<u64>().ok().filter(|number| number.to_string() == name)?;
    let layer = Layer::from_u64(number);

    let revision = layer.revision();
    let is_from_log = revision.epoch() > 0 && revision < Revision::new(revision.epoch(), INDEX_MAX);
    is_from_log.then_some(layer)
}

impl Rbd {
    fn all_snapshots(&self, image: &str) -> Result<Vec<Snapshot>, DriverError> {
        self.query(&["snap", "ls"], image)
    }

    /// The boundaries in an image.
    pub(super) fn snapshots(&self, image: &str) -> Result<Vec<Layer>, DriverError> {
        Ok(self
            .all_snapshots(image)?
            .iter()
            .filter_map(|snapshot| boundary(&snapshot.name))
            .collect())
    }

    /// Whether an image has a boundary or an admin's snapshot.
    pub(super) fn has_any_snapshot(&self, image: &str) -> Result<bool, DriverError> {
        Ok(!self.all_snapshots(image)?.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_numbers_of_layers_are_boundaries() {
        for revision in [Revision::new(1, 1), Revision::new(2_027, 90_000_000_000)] {
            let layer = Layer::for_revision(revision).next();
            assert_eq!(boundary(&layer.as_u64().to_string()), Some(layer));
            assert_eq!(boundary(&format!("0{}", layer.as_u64())), None);
        }

        let names = "0 7 daily 20270101 20270101235959 20270101235959123 1798761600 1798761600123456 1798761600123456789";
        for name in names.split(' ') {
            assert_eq!(boundary(name), None, "{name}");
        }
    }
}
