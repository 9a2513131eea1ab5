//! The bytes that the history's hash covers.

use novacron_domain::fingerprint::{Format, append};
use serde::Serialize;

const FORMATS: [Format; 2] = [Format::Protocol5, Format::Named];

fn bytes(value: impl Serialize, format: Format) -> Vec<u8> {
    let mut bytes = Vec::new();
    append(&mut bytes, &value, format);
    bytes
}

/// Named like a type of a5b2af1b, which has the same optional fields.
#[derive(Serialize)]
struct Copies {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    counts: Vec<u8>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    left: Vec<u8>,
}

#[test]
fn different_values_have_different_bytes() {
    for format in FORMATS {
        let pair = |counts: &[u8], left: &[u8]| {
            bytes(Copies { counts: counts.to_vec(), left: left.to_vec() }, format)
        };
        for (one, other) in [
            (pair(&[7], &[]), pair(&[], &[7])),
            (pair(&[7], &[7]), pair(&[7, 7], &[])),
            (bytes(("a", "bc"), format), bytes(("ab", "c"), format)),
            (bytes([Some(1_u8), None], format), bytes([None, Some(1_u8)], format)),
            (
                bytes((vec![1_u8], vec![2_u8]), format),
                bytes((vec![1_u8, 2], Vec::<u8>::new()), format),
            ),
            (bytes(Ok::<u8, u8>(1), format), bytes(Err::<u8, u8>(1), format)),
        ] {
            assert_ne!(one, other);
        }
    }
}

#[test]
fn fields_of_a_later_release_change_nothing_until_they_are_set() {
    #[derive(Serialize)]
    struct Old {
        one: u8,
    }
    #[derive(Serialize)]
    struct New {
        one: u8,
        #[serde(skip_serializing_if = "Option::is_none")]
        two: Option<u8>,
    }
    for format in FORMATS {
        let old = bytes(Old { one: 7 }, format);
        assert_eq!(old, bytes(New { one: 7, two: None }, format));
        assert_ne!(old, bytes(New { one: 7, two: Some(7) }, format));
    }
}

/// A later release may insert a resource in the middle of `resources!`, which is in the order of snapshots.
#[test]
fn variants_of_a_later_release_change_no_other_variant() {
    #[allow(dead_code, reason = "only the later release uses it")]
    #[derive(Serialize)]
    enum Change {
        Network(u8),
        Project(u8),
        Node(u8),
    }
    mod old {
        #[derive(serde::Serialize)]
        pub enum Change {
            Project(u8),
            Node(u8),
        }
    }
    for format in FORMATS {
        assert_eq!(bytes(old::Change::Project(7), format), bytes(Change::Project(7), format));
        assert_eq!(bytes(old::Change::Node(7), format), bytes(Change::Node(7), format));
    }
}
