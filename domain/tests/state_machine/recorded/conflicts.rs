//! The order in which a release checks conflicts.
//!
//! If two conditions hold at once, the first one gives the refusal's reason, which the history's hash covers. The
//! recorded histories do not reach every pair of conditions, so the order itself is recorded too.

use novacron_domain::conflicts::Act;

const RELEASED: [&str; 2] = [
    include_str!("../../recorded/protocol-7-conflicts.txt"),
    include_str!("../../recorded/protocol-8-conflicts.txt"),
];

#[test]
fn released_conflicts_keep_their_order() {
    for line in RELEASED.into_iter().flat_map(str::lines) {
        let (name, released) = line.split_once(": ").unwrap();
        let released: Vec<&str> = released.split(' ').collect();
        let act = Act::ALL.into_iter().find(|act| format!("{act:?}") == name).expect(name);

        // A later protocol may add a condition at any position.
        let current: Vec<String> = act
            .blockers()
            .iter()
            .map(|condition| format!("{condition:?}"))
            .filter(|condition| released.contains(&condition.as_str()))
            .collect();

        assert_eq!(
            current, released,
            "{name}: nodes of a release could refuse it for another reason"
        );
    }
}
