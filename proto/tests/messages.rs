//! Messages and sums that are written by hand.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

use domain::cost::{DAY_MS, Days};
use novacron_proto::{
    Shared,
    convert::advice::cost_of_cpu_hour,
    v1::{Event, WatchResponse},
};
use prost::Message;

const HOUR_S: u64 = 3_600;

#[test]
fn shared_message_encodes_like_the_plain_one() {
    let event = |revision| Event { revision, author: "node:1".to_owned(), ..Event::default() };
    let shared = Shared::from(event(7));
    assert_eq!(shared.encode_to_vec(), event(7).encode_to_vec());
    // A merge discards the cached encoding.
    let mut merged = shared.clone();
    merged.merge(&*event(8).encode_to_vec()).unwrap();
    assert_eq!(merged.encode_to_vec(), event(8).encode_to_vec());
    assert_eq!(shared.into_inner(), event(7));

    let sent = WatchResponse { event: Some(merged), bookmark: 0 };
    let received = WatchResponse::decode(&*sent.encode_to_vec()).unwrap();
    assert_eq!(received.event.unwrap().into_inner(), event(8));
}

#[test]
fn cost_of_a_cpu_hour_leaves_today_out() {
    // The time since the month began, the used CPU seconds, and the cost of an hour.
    for (elapsed_ms, seconds, expected) in [
        (2 * DAY_MS + 1, 10 * HOUR_S, Some(30)),
        (40 * DAY_MS, 10 * HOUR_S, Some(70)),
        (DAY_MS, HOUR_S / 2, Some(200)),
        (DAY_MS - 1, HOUR_S, None),
        (2 * DAY_MS, 0, None),
    ] {
        assert_eq!(cost_of_cpu_hour(Days(vec![100, 200, 400]), elapsed_ms, seconds), expected);
    }
}
