//! Synthetic machine types for clouds that have none, named `VCPUSxMIB`, such as `2x4096`.

use std::fmt;

use domain::region::Offer;

const VCPUS: [u32; 6] = [1, 2, 4, 8, 16, 32];
const GIB_PER_VCPU: [u32; 4] = [1, 2, 4, 8];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Size {
    pub(crate) vcpus: u32,
    pub(crate) memory_mib: u32,
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}x{}", self.vcpus, self.memory_mib)
    }
}

impl Size {
    /// Parses a size, whether it is offered or not.
    pub(crate) fn parse(name: &str) -> Option<Size> {
        let (vcpus, memory_mib) = name.split_once('x')?;
        Some(Size { vcpus: vcpus.parse().ok()?, memory_mib: memory_mib.parse().ok()? })
    }

    fn offer(self) -> Offer {
        Offer {
            // A nominal price, as for the cluster's own hosts. It grows with the size, so the smallest that fits is
            // chosen.
            price_micros_per_hour: u64::from(self.vcpus) + u64::from(self.memory_mib / 1024),
            machine_type: self.to_string(),
            vcpus: self.vcpus,
            memory_mib: self.memory_mib,
            shared_cpu: false,
            arm: false,
            spot_price_micros_per_hour: 0,
            disk_mib: 0,
        }
    }
}

/// Lists the offered sizes, cheapest first.
pub(crate) fn offers() -> Vec<Offer> {
    let sizes = VCPUS.into_iter().flat_map(|vcpus| {
        GIB_PER_VCPU.map(|gib| Size { vcpus, memory_mib: vcpus * gib * 1024 }.offer())
    });
    let mut offers: Vec<Offer> = sizes.collect();
    offers.sort();
    offers
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cheapest_that_fits_is_the_smallest() {
        let offers = offers();
        assert_eq!(offers.len(), VCPUS.len() * GIB_PER_VCPU.len());
        let check = |vcpus: u32, memory_mib: u32, expected: Option<&str>| {
            let fits = |offer: &&Offer| offer.vcpus >= vcpus && offer.memory_mib >= memory_mib;
            let found = offers.iter().find(fits);
            assert_eq!(
                found.map(|offer| offer.machine_type.as_str()),
                expected,
                "{vcpus} {memory_mib}"
            );
        };
        check(1, 64, Some("1x1024"));
        check(2, 4096, Some("2x4096"));
        check(2, 4097, Some("2x8192"));
        check(3, 2048, Some("4x4096"));
        check(32, 256 << 10, Some("32x262144"));
        check(33, 1024, None);
        for offer in &offers {
            let size = Size::parse(&offer.machine_type).unwrap();
            assert_eq!((size.vcpus, size.memory_mib), (offer.vcpus, offer.memory_mib));
        }
        for bad in ["", "x", "2", "2x", "m7i.large", "2x4096x1", "-1x1024"] {
            assert_eq!(Size::parse(bad), None, "{bad:?}");
        }
    }
}
