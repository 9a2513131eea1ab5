//! Tests that a guest still starts if its resize fails.

use domain::instance::Observed;
use drivers::{Driver, ErrorKind, Market};

use super::node::{driver, order, region, rent, resized, retry};

#[tokio::test(start_paused = true)]
async fn the_guest_starts_on_its_old_type_however_the_resize_fails() {
    use ErrorKind::{Ambiguous, Capacity, Conflict, Permanent, Quota, Transient};
    for kind in [Permanent, Capacity, Quota, Transient, Conflict, Ambiguous] {
        let (cloud, order) = (region(), order(1, 2, 1));
        let node = driver(&cloud);
        rent(&node, &order).await.unwrap();
        cloud.refuse_resize("large-4", kind);
        for (wanted, is_granted) in [("large-4", false), ("medium-2", true)] {
            let order = resized(&order, wanted);
            node.kill(order.vm, order.fence).await.unwrap();
            retry(|| node.start(&order)).await.unwrap();
            let seen = node.observe(order.vm).await.unwrap();
            let generation = is_granted.then_some(order.generation);
            assert_eq!(
                (seen.observed, seen.generation),
                (Observed::Running, generation),
                "{kind:?}"
            );
            assert_eq!(cloud.billed()[0].machine, if is_granted { wanted } else { "small-1" });
            assert_eq!(node.status_message(order.vm).is_none(), is_granted, "{kind:?}");
        }
    }
}
