//! Messages and sums that are written by hand.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

use std::collections::BTreeSet;

use domain::{
    cluster::PROTOCOL_VERSION,
    cost::{DAY_MS, Days},
};
use novacron_proto::{
    NewField, Shared,
    convert::advice::cost_of_cpu_hour,
    v1::{self, Event, WatchResponse},
};
use prost::Message;
use prost_reflect::{DescriptorPool, MessageDescriptor};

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

#[test]
fn newest_field_that_is_set_is_found() {
    const FIELDS: &[NewField] = &[
        NewField { name: "name", numbers: &[3], protocol: 9 },
        NewField { name: "vcpus", numbers: &[4, 1], protocol: 10 },
        NewField { name: "size_mib", numbers: &[4, 5, 1], protocol: 11 },
    ];
    for (request, expected) in [
        (r#"{"project": "shop", "spec": {"memoryMib": 64, "disks": [{}]}}"#, None),
        (r#"{"name": "web", "spec": {"vcpus": 0}}"#, Some("name")),
        (r#"{"name": "web", "spec": {"vcpus": 2}}"#, Some("vcpus")),
        (r#"{"spec": {"vcpus": 2, "disks": [{}, {"sizeMib": 1}]}}"#, Some("size_mib")),
    ] {
        let message: v1::CreateVmRequest = serde_json::from_str(request).unwrap();
        let found = NewField::newest_in(FIELDS, &message.encode_to_vec());
        assert_eq!(found.map(|field| field.name), expected, "{request}");
    }
}

/// Adds the fields without `since`, as `Message.field`, of a message and of those that it contains.
fn add_old_fields(message: &MessageDescriptor, fields: &mut BTreeSet<String>) {
    let since = message.parent_pool().get_extension_by_name("novacron.since").unwrap();
    for field in message.fields() {
        if field.options().has_extension(&since) {
            continue;
        }

        let is_new = fields.insert(field.full_name().replace("novacron.v1.", ""));
        if is_new && let Some(inner) = field.kind().as_message() {
            add_old_fields(inner, fields);
        }
    }
}

/// A call that an older node lacks is refused there, so only the requests of released calls matter.
#[test]
fn new_fields_of_released_requests_have_since() {
    let released: BTreeSet<_> = include_str!("released-requests.txt").lines().collect();
    let pool = DescriptorPool::decode(novacron_proto::DESCRIPTORS).unwrap();

    let mut fields = BTreeSet::new();
    for method in pool.services().flat_map(|service| service.methods().collect::<Vec<_>>()) {
        if released.contains(method.input().name()) {
            add_old_fields(&method.input(), &mut fields);
        }
    }
    assert!(fields.contains("VmSpec.vcpus"));

    fields.retain(|field| !released.contains(field.as_str()));
    assert!(fields.is_empty(), "add [(since) = {PROTOCOL_VERSION}] to {fields:?}");
}
