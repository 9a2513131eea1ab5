//! Tests that a guest still starts if its resize fails.
//!
//! A new machine type is applied at the next start. The VM begins on a `small-1`, and the simulated cloud refuses the
//! change to `large-4` with each kind of error.

use domain::instance::ObservedState;
use drivers::{Driver, ErrorKind, Market};

use super::node::{driver, launch_spec, region, rent, resized, retry};

#[tokio::test(start_paused = true)]
async fn the_guest_starts_on_its_old_type_however_the_resize_fails() {
    use ErrorKind::{Ambiguous, Capacity, Conflict, Permanent, Quota, Transient};
    for kind in [Permanent, Capacity, Quota, Transient, Conflict, Ambiguous] {
        let (cloud, order) = (region(), launch_spec(1, 2, 1));
        let node = driver(&cloud);
        rent(&node, &order).await.unwrap();
        cloud.refuse_resize("large-4", kind);
        // Columns: the requested type, whether the cloud accepts it.
        for (machine_type, is_resized) in [("large-4", false), ("medium-2", true)] {
            let order = resized(&order, machine_type);
            node.kill(order.vm, order.fence).await.unwrap();
            retry(|| node.start(&order)).await.unwrap();
            let seen = node.observe(order.vm).await.unwrap();
            // The driver reports the spec's generation (its version) only if the machine matches it.
            let generation = is_resized.then_some(order.generation);
            assert_eq!(
                (seen.observed, seen.generation),
                (ObservedState::Running, generation),
                "{kind:?}"
            );
            assert_eq!(
                cloud.billed_machines()[0].machine_type,
                if is_resized { machine_type } else { "small-1" }
            );
            assert_eq!(node.status_message(order.vm).is_none(), is_resized, "{kind:?}");
        }
    }
}
