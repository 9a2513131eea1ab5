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
    selector::Selector,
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

#[test]
fn selector_is_read_or_refused_with_a_remedy() {
    // A selector, and how it is understood, or a part of the refusal.
    for (text, expected) in [
        ("", Ok("")),
        ("labels.tier!=gold,labels.env=test", Ok("labels.tier!=gold AND labels.env=test")),
        (" a = 1 , b != 2  AND  c:x ", Ok("a=1 AND b!=2 AND c:x")),
        ("prod,labels.eu AND a=1", Ok("labels.prod=true AND labels.eu=true AND a=1")),
        ("a= AND b!=,name:", Ok("a= AND b!= AND name:")),
        ("a=AND AND b=\"\" AND c=\"x\"", Ok("a=AND AND b=\"\" AND c=x")),
        ("net=10.0.0.0/24,town=Köln", Ok("net=10.0.0.0/24 AND town=Köln")),
        (r#"a!="x, y AND \"z\"""#, Ok(r#"a!="x, y AND \"z\"""#)),
        ("a!=x,y", Err("write `a!=x,a!=y`")),
        ("a=x,y", Err("there is no OR")),
        ("a!=x/y", Err("double quotes")),
        ("a!=\"x", Err("closing quote")),
        ("a!=x AND ", Err("is missing")),
        ("a!=x,", Err("is missing")),
        (" AND a!=x", Err("neither")),
        ("a!=x AND  AND b=y", Err("neither")),
        ("!prod", Err("does not begin")),
        ("prod-", Err("neither")),
    ] {
        match (text.parse::<Selector>(), expected) {
            (Ok(selector), Ok(expected)) => {
                assert_eq!(selector.to_string(), expected);
                assert_eq!(expected.parse(), Ok(selector));
            }
            (Err(error), Err(part)) => assert!(error.to_string().contains(part), "{text}: {error}"),
            (found, _) => panic!("{text}: {found:?}"),
        }
    }
}

/// Such a value would differ from every real one, and so select everything.
#[test]
fn no_slip_becomes_part_of_an_excluded_value() {
    let marks = (' '..='~').chain("\t\n\u{a0}“”‘’，".chars());
    let marks = marks.filter(|mark| !mark.is_alphanumeric() && !"._-".contains(*mark));
    let mut joins: Vec<_> = marks.map(String::from).collect();
    joins.extend(["and", "or", "OR", "&&", "||"].map(|word| format!(" {word} ")));

    for join in joins {
        for text in [
            format!("tier!=gold{join}silver"),
            format!("tier!=gold{join}env=test"),
            format!("tier!={join}gold{join}"),
            format!("tier!={join}gold"),
        ] {
            if let Ok(selector) = text.parse::<Selector>() {
                assert_eq!(selector.0[0].value.as_deref(), Some("gold"), "{text}");
            }
        }
    }
}

#[test]
fn change_needs_a_value_in_each_term() {
    for (text, is_complete) in [
        ("name:\"\"", true),
        ("name:", false),
        ("a=\"\",b!=1", true),
        (" ", false),
        ("a=", false),
        ("a=1,b!=", false),
        ("host:", false),
    ] {
        let selector: Selector = text.parse().unwrap();
        assert_eq!(selector.ensure_complete().is_ok(), is_complete, "{text}");
    }
}
