//! Tests the checkers with small literal histories: valid ones pass, and each kind of anomaly is found.

use super::{CheckResult, check_history};
use crate::history::{Event, EventKind};

/// Lines are `PROCESS TYPE MODEL F KEY [VALUE or ERROR]`; each is 100 ms after the one before it. `+SECONDS` is a
/// pause.
fn events(text: &str) -> Vec<Event> {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let mut paused_ns = 0;
    let events = lines.enumerate().filter_map(|(index, line)| {
        if let Some(seconds) = line.strip_prefix('+') {
            paused_ns += seconds.parse::<u64>().expect("a pause is a number") * 1_000_000_000;
            return None;
        }
        let mut words = line.splitn(6, ' ');
        let mut word = || words.next().unwrap_or_default().to_owned();
        let process = word().parse().expect("a process is a number");
        let kind = match word().as_str() {
            "invoke" => EventKind::Invoke,
            "ok" => EventKind::Ok,
            "fail" => EventKind::Fail,
            _ => EventKind::Info,
        };
        let (model, f, key, rest) = (word(), word(), word(), word());
        let value = serde_json::from_str(&rest).unwrap_or_default();
        let error = (kind == EventKind::Fail).then_some(rest);
        let index = index as u64;
        let time_ns = index * 100_000_000 + paused_ns;
        Some(Event { index, time_ns, process, kind, model, f, key, value, error })
    });
    events.collect()
}

fn violations_text(result: &CheckResult) -> String {
    let all = result.violations.iter().map(|it| format!("{} {}: {}", it.model, it.key, it.message));
    all.collect::<Vec<_>>().join("; ")
}

/// Checks a history. `expected` is part of the violation's text; empty for a valid history.
fn check(name: &str, text: &str, expected: &str) {
    let result = check_history(&events(text));
    let violations_text = violations_text(&result);
    assert!(result.undecided.is_empty(), "{name}");
    let matches = if expected.is_empty() {
        violations_text.is_empty()
    } else {
        violations_text.contains(expected)
    };
    assert!(matches, "{name}: {violations_text:?} and not {expected:?}");
}

#[test]
fn registers() {
    let rows = [
        (
            "one after the other",
            r#"1 invoke register write r0 {"value":1}
               1 ok register write r0 {"etag":11}
               2 invoke register read r0
               2 ok register read r0 {"value":1,"etag":11}"#,
            "",
        ),
        (
            "a read misses an acknowledged write",
            r#"1 invoke register write r0 {"value":1}
               1 ok register write r0 {"etag":11}
               2 invoke register read r0
               2 ok register read r0 {"value":0,"etag":1}"#,
            "not linearizable",
        ),
        (
            "a concurrent read sees either value",
            r#"1 invoke register write r0 {"value":1}
               2 invoke register read r0
               2 ok register read r0 {"value":0,"etag":1}
               3 invoke register read r0
               3 ok register read r0 {"value":1,"etag":11}
               1 ok register write r0 {"etag":11}"#,
            "",
        ),
        (
            "a read goes back in time",
            r#"1 invoke register write r0 {"value":1}
               2 invoke register read r0
               2 ok register read r0 {"value":1,"etag":11}
               3 invoke register read r0
               3 ok register read r0 {"value":0,"etag":1}
               1 ok register write r0 {"etag":11}"#,
            "not linearizable",
        ),
        (
            "an indeterminate write is seen, or not",
            r#"1 invoke register write r0 {"value":1}
               1 info register write r0
               2 invoke register read r0
               2 ok register read r0 {"value":0,"etag":1}
               2 invoke register read r0
               2 ok register read r0 {"value":1,"etag":11}"#,
            "",
        ),
        (
            "an indeterminate write is undone",
            r#"1 invoke register write r0 {"value":1}
               1 info register write r0
               2 invoke register read r0
               2 ok register read r0 {"value":1,"etag":11}
               2 invoke register read r0
               2 ok register read r0 {"value":0,"etag":1}"#,
            "not linearizable",
        ),
        (
            "a refused write is visible",
            r#"1 invoke register write r0 {"value":1}
               1 fail register write r0 QUOTA
               2 invoke register read r0
               2 ok register read r0 {"value":1,"etag":11}"#,
            "not linearizable",
        ),
        (
            "two swaps from one value",
            r#"1 invoke register swap r0 {"from":0,"value":1}
               2 invoke register swap r0 {"from":0,"value":2}
               1 ok register swap r0 {"etag":11}
               2 ok register swap r0 {"etag":12}"#,
            "not linearizable",
        ),
        (
            "a swap is refused although nobody wrote",
            r#"1 invoke register swap r0 {"from":0,"value":1}
               1 fail register swap r0 ETAG_MISMATCH"#,
            "not linearizable",
        ),
        (
            "a stale read may return an old value",
            r#"1 invoke register write r0 {"value":1}
               1 ok register write r0 {"etag":11}
               2 invoke register read-any r0
               2 ok register read-any r0 {"value":0,"etag":1}"#,
            "",
        ),
        (
            "a value that nobody wrote",
            r#"1 invoke register read-any r0
               1 ok register read-any r0 {"value":7,"etag":1}"#,
            "which was not written yet",
        ),
        (
            "older than the requested revision",
            r#"1 invoke register read-since r0 {"since":11}
               1 ok register read-since r0 {"value":0,"etag":1}"#,
            "older than 11",
        ),
        (
            "older than the maximum age",
            r#"1 invoke register write r0 {"value":1}
               1 ok register write r0 {"etag":11}
               2 invoke register read r1
               2 ok register read r1 {"value":0,"etag":1}
               2 invoke register read r1
               2 ok register read r1 {"value":0,"etag":1}
               3 invoke register read-aged r0 {"age_ms":200}
               3 ok register read-aged r0 {"value":0,"etag":1}"#,
            "older than 11",
        ),
        (
            "a request is done twice",
            r#"1 invoke register write r0 {"value":1}
               1 ok register write r0 {"etag":11}
               1 invoke register again r0 {"etag":11}
               1 ok register again r0 {"etag":12}"#,
            "and again",
        ),
        (
            "a request that was done is refused",
            r#"1 invoke register swap r0 {"from":0,"value":1}
               1 ok register swap r0 {"etag":11}
               1 invoke register again r0 {"etag":11}
               1 fail register again r0 ETAG_MISMATCH"#,
            "and was then refused",
        ),
        (
            "a value is written twice, with nothing in between",
            r#"1 invoke register write r0 {"value":1}
               2 invoke register read r0
               2 ok register read r0 {"value":1,"etag":11}
               1 ok register write r0 {"etag":12}"#,
            "1 was written more than once: at {11, 12}",
        ),
        (
            "the initial value may have several etags",
            r#"1 invoke register read r0
               1 ok register read r0 {"value":0,"etag":1}
               1 invoke register read r0
               1 ok register read r0 {"value":0,"etag":2}"#,
            "",
        ),
        (
            "a request id expires",
            r#"1 invoke register write r0 {"value":1}
               1 ok register write r0 {"etag":11}
               +600
               1 invoke register again r0 {"etag":11}
               1 fail register again r0 REQUEST_TOO_OLD"#,
            "",
        ),
        (
            "a request id expires too early",
            r#"1 invoke register write r0 {"value":1}
               1 ok register write r0 {"etag":11}
               +599
               1 invoke register again r0 {"etag":11}
               1 fail register again r0 REQUEST_TOO_OLD"#,
            "and was then refused: REQUEST_TOO_OLD",
        ),
        (
            "an expired request takes effect again",
            r#"1 invoke register write r0 {"value":1}
               1 ok register write r0 {"etag":11}
               +900
               1 invoke register again r0 {"etag":11}
               1 ok register again r0 {"etag":99}"#,
            "and again",
        ),
    ];
    for (name, text, expected) in rows {
        check(name, text, expected);
    }
}

#[test]
fn lists_of_registers() {
    // A second write is concurrent with the list.
    let written = r#"1 invoke register create r0 {}
                     1 ok register create r0 {"id":"a","etag":1}
                     1 invoke register write r0 {"value":1}
                     1 ok register write r0 {"etag":11}
                     2 invoke register write r0 {"value":2}
                     3 invoke register list all {"registers":["r0"]}
                     "#;
    let rows = [
        ("as new as it must be", r#"{"r0":{"value":1,"etag":11}}"#, ""),
        ("newer", r#"{"r0":{"value":2,"etag":12}}"#, ""),
        (
            "too old",
            r#"{"r0":{"value":0,"etag":1}}"#,
            "list at 500000000 ns saw revision 1, older than 11",
        ),
        ("not there", "{}", "missed it, although it existed at 11"),
        (
            "nobody wrote it",
            r#"{"r0":{"value":7,"etag":12}}"#,
            "list saw 7, which was not written yet",
        ),
        ("at another revision", r#"{"r0":{"value":1,"etag":12}}"#, "1 was written more than once"),
    ];
    for (name, listed, expected) in rows {
        let listed =
            format!("3 ok register list all {listed}\n2 ok register write r0 {{\"etag\":12}}");
        check(name, &format!("{written}{listed}"), expected);
    }
}

#[test]
fn locks() {
    let rows = [
        (
            "one holder after the other",
            r#"1 invoke lock acquire l {"ttl_ms":1000}
               1 ok lock acquire l {"fence":1}
               1 invoke lock write l {"fence":1}
               1 ok lock write l
               1 invoke lock release l {"fence":1}
               2 invoke lock acquire l {"ttl_ms":1000}
               1 ok lock release l
               2 ok lock acquire l {"fence":2}"#,
            "",
        ),
        (
            "two hold it",
            r#"1 invoke lock acquire l {"ttl_ms":1000}
               1 ok lock acquire l {"fence":1}
               2 invoke lock acquire l {"ttl_ms":1000}
               2 ok lock acquire l {"fence":2}"#,
            "were held concurrently",
        ),
        (
            "two hold it, since it was renewed",
            r#"1 invoke lock acquire l {"ttl_ms":300}
               1 ok lock acquire l {"fence":1}
               1 invoke lock renew l {"fence":1,"ttl_ms":900}
               1 ok lock renew l
               2 invoke lock acquire l {"ttl_ms":1000}
               2 ok lock acquire l {"fence":2}"#,
            "were held concurrently",
        ),
        (
            "the TTL has expired",
            r#"1 invoke lock acquire l {"ttl_ms":300}
               1 ok lock acquire l {"fence":1}
               2 invoke lock acquire l {"ttl_ms":1000}
               2 ok lock acquire l {"fence":2}"#,
            "",
        ),
        (
            "one fence for two",
            r#"1 invoke lock acquire l {"ttl_ms":100}
               1 ok lock acquire l {"fence":1}
               2 invoke lock acquire l {"ttl_ms":100}
               2 ok lock acquire l {"fence":1}"#,
            "granted twice",
        ),
        (
            "a lower fence later",
            r#"1 invoke lock acquire l {"ttl_ms":100}
               1 ok lock acquire l {"fence":5}
               2 invoke lock acquire l {"ttl_ms":100}
               2 ok lock acquire l {"fence":4}"#,
            "granted at 200000000 ns, after 5",
        ),
        (
            "an early request with a late response",
            r#"3 invoke lock acquire l {"ttl_ms":100}
               1 invoke lock acquire l {"ttl_ms":100}
               1 ok lock acquire l {"fence":5}
               2 invoke lock acquire l {"ttl_ms":100}
               2 ok lock acquire l {"fence":6}
               3 ok lock acquire l {"fence":4}"#,
            "",
        ),
        (
            "a holder is refused within its time",
            r#"1 invoke lock acquire l {"ttl_ms":1000}
               1 ok lock acquire l {"fence":1}
               1 invoke lock write l {"fence":1}
               1 fail lock write l 2 was here"#,
            "was refused, 700 ms before its end",
        ),
        (
            "an old holder is refused",
            r#"1 invoke lock acquire l {"ttl_ms":200}
               1 ok lock acquire l {"fence":1}
               1 invoke lock write l {"fence":1}
               1 fail lock write l 2 was here"#,
            "",
        ),
        (
            "refused concurrently with the release",
            r#"1 invoke lock acquire l {"owner":"a","ttl_ms":9000}
               1 ok lock acquire l {"fence":1}
               1 invoke lock release l {"fence":1}
               2 invoke lock acquire l {"owner":"b","ttl_ms":9000}
               1 ok lock release l
               2 fail lock acquire l lock l is held by a for 9 s more"#,
            "",
        ),
        (
            "refused after the release",
            r#"1 invoke lock acquire l {"owner":"a","ttl_ms":9000}
               1 ok lock acquire l {"fence":1}
               1 invoke lock release l {"fence":1}
               1 ok lock release l
               2 invoke lock acquire l {"owner":"b","ttl_ms":9000}
               2 fail lock acquire l lock l is held by a for 9 s more"#,
            "refused at 400000000 ns for 1, which had ended at 300000000 ns",
        ),
        (
            "the release is indeterminate",
            r#"1 invoke lock acquire l {"owner":"a","ttl_ms":9000}
               1 ok lock acquire l {"fence":1}
               1 invoke lock release l {"fence":1}
               1 info lock release l
               2 invoke lock acquire l {"owner":"b","ttl_ms":9000}
               2 fail lock acquire l lock l is held by a for 9 s more"#,
            "",
        ),
        (
            "lease time stops without a leader",
            r#"1 invoke lock acquire l {"owner":"a","ttl_ms":1000}
               1 ok lock acquire l {"fence":1}
               +30
               2 invoke lock acquire l {"owner":"b","ttl_ms":1000}
               2 fail lock acquire l lock l is held by a for 1 s more"#,
            "",
        ),
        (
            "the refusal names an earlier holder",
            r#"1 invoke lock acquire l {"owner":"a","ttl_ms":100}
               1 ok lock acquire l {"fence":1}
               2 invoke lock acquire l {"owner":"b","ttl_ms":100}
               2 ok lock acquire l {"fence":2}
               3 invoke lock acquire l {"owner":"c","ttl_ms":100}
               3 fail lock acquire l lock l is held by a for 1 s more"#,
            "refused at 400000000 ns for 1, which had ended at 300000000 ns",
        ),
        (
            "the refusal names a fenced holder",
            r#"1 invoke lock acquire l {"owner":"a","ttl_ms":100}
               1 ok lock acquire l {"fence":1}
               1 invoke lock renew l {"fence":1,"ttl_ms":100}
               1 fail lock renew l FENCED
               3 invoke lock acquire l {"owner":"c","ttl_ms":100}
               3 fail lock acquire l lock l is held by a for 1 s more"#,
            "refused at 400000000 ns for 1, which had ended at 300000000 ns",
        ),
    ];
    for (name, text, expected) in rows {
        check(name, text, expected);
    }
}

#[test]
fn watches() {
    let written = r#"1 invoke register create r0
                     1 ok register create r0 {"id":"a","etag":1}
                     1 invoke register write r0 {"value":1}
                     1 ok register write r0 {"etag":11}"#;
    let rows = [
        ("everything, once, in order", r#"[[10,["b"]],[11,["a"]],[12,["b"]]]"#, ""),
        ("an acknowledged write is missing", r#"[[10,["b"]],[12,["b"]]]"#, "at 11 was not sent"),
        ("another object's event is there", r#"[[11,["b"]],[12,["b"]]]"#, "at 11 was not sent"),
        ("something comes twice", r#"[[11,["a"]],[11,["a"]],[12,["b"]]]"#, "sent 11 after 11"),
        ("it goes back in time", r#"[[11,["a"]],[12,["b"]],[11,["a"]]]"#, "sent 11 after 12"),
        ("the first one is missing", r#"[[12,["b"]]]"#, "at 11 was not sent"),
    ];
    for (name, sent, expected) in rows {
        let text = format!(
            "{written}\n2 invoke watch begin n1\n2 ok watch begin n1 {{\"since\":9}}\n\
             2 invoke watch events n1\n2 ok watch events n1 {sent}"
        );
        check(name, &text, expected);
    }
    let two = r#"1 invoke watch events n1
                 1 ok watch events n1 [[10,["a"]],[11,["b"]],[12,["a"]]]
                 2 invoke watch events n2
                 2 ok watch events n2 [[10,["a"]],[12,["a"]]]"#;
    check("one watcher misses what another one was sent", two, "watch n2: 11 was not sent");
    let gap = r#"1 invoke watch events n1
                 1 ok watch events n1 [[10,["a"]],[11,["b"]],[12,["a"]]]
                 2 invoke watch events n2
                 2 ok watch events n2 [[10,["a"]]]
                 2 invoke watch gap n2
                 2 ok watch gap n2 {"after":10,"to":12}
                 2 invoke watch events n2
                 2 ok watch events n2 [[13,["a"]]]"#;
    check("a gap was reported", gap, "");
}

/// With many concurrent writes to one key, the search still ends and finds the one wrong read.
#[test]
fn search_ends_on_a_long_concurrent_history() {
    let mut lines = String::new();
    for turn in 0..60 {
        for process in 0..8 {
            let value = turn * 8 + process + 1;
            lines += &format!("{process} invoke register write r0 {{\"value\":{value}}}\n");
        }
        for process in 0..8 {
            lines +=
                &format!("{process} ok register write r0 {{\"etag\":{}}}\n", turn * 8 + process);
        }
    }
    check("right", &lines, "");
    let wrong = "9 invoke register read r0\n9 ok register read r0 {\"value\":3,\"etag\":2}\n";
    check("wrong", &(lines + wrong), "not linearizable");
}

#[test]
fn backups() {
    let written = r#"1 invoke register create r0 {}
                     1 ok register create r0 {"id":"a","etag":10}
                     1 invoke register write r0 {"value":1}
                     1 ok register write r0 {"etag":11}
                     1 invoke register write r0 {"value":2}
                     1 info register write r0
                     "#;
    let rows = [
        ("all is there", 12, r#"ok backup restored r0 {"value":1,"etag":11}"#, ""),
        (
            "an indeterminate write is restored",
            12,
            r#"ok backup restored r0 {"value":2,"etag":12}"#,
            "",
        ),
        (
            "it is too old",
            10,
            r#"ok backup restored r0 {"value":0,"etag":10}"#,
            "11 was acknowledged before",
        ),
        (
            "a write is lost",
            12,
            r#"ok backup restored r0 {"value":0,"etag":10}"#,
            "expected 1 at 11",
        ),
        ("another value", 12, r#"ok backup restored r0 {"value":7,"etag":11}"#, "expected 1 at 11"),
        ("it is not there", 12, "fail backup restored r0 NOT_FOUND", "NOT_FOUND"),
        (
            "another field has changed since",
            12,
            r#"ok backup restored r0 {"value":1,"etag":99}"#,
            "",
        ),
        (
            "it was never written",
            12,
            r#"ok backup restored r1 {"value":0,"etag":9}"#,
            "restored at 9",
        ),
    ];
    for (name, revision, restored, expected) in rows {
        let key = if restored.contains("r1") { "r1" } else { "r0" };
        let made = format!(
            r#"2 invoke backup make 0
               2 ok backup make 0 {{"revision":{revision}}}
               3 invoke backup restored {key} {{"backup":"0"}}
               3 {restored}"#
        );
        check(name, &format!("{written}{made}"), expected);
    }
}

#[test]
fn queue() {
    let made = r#"1 invoke queue probe q0 {}
                  1 ok queue probe q0 {"operation":"a","etag":11}
                  1 invoke queue probe q1 {}
                  1 info queue probe q1
                  "#;
    let found = |id: &str, done: bool| {
        format!(
            r#"2 invoke queue found {id}
               2 ok queue found {id} {{"kind":"probe","is_part":false,"status":"it","done":{done},"message":""}}
               "#
        )
    };
    let rows = [
        ("it has ended", found("a", true), ""),
        ("an indeterminate one exists too", found("a", true) + &found("b", true), ""),
        ("it is lost", found("b", true), "a was acknowledged but is missing"),
        ("it never ends", found("a", false), "this probe has not ended"),
        (
            "there are too many",
            found("a", true) + &found("b", true) + &found("c", true),
            "there are 3",
        ),
    ];
    for (name, text, expected) in rows {
        check(name, &format!("{made}{text}"), expected);
    }
}

#[test]
fn lists() {
    let appended = r#"1 invoke list append l0 {"element":1,"at":0}
                      1 ok list append l0 {"etag":11}
                      1 invoke list append l0 {"element":2,"at":1}
                      1 info list append l0
                      3 invoke list append l0 {"element":3,"at":1}
                      3 fail list append l0 ETAG_MISMATCH
                      "#;
    let read = |elements: &str| format!("4 invoke list read l0\n4 ok list read l0 [{elements}]\n");
    let rows = [
        ("what was appended", read("1"), ""),
        ("an indeterminate append", read("1") + &read("1,2"), ""),
        ("it is lost", read("1,2") + &read(""), "1 was appended, but is missing later"),
        (
            "an indeterminate append is undone",
            read("1,2") + &read("1"),
            "2 was read, but is missing later",
        ),
        ("twice", read("1,2,1"), "twice"),
        ("two orders", read("1,2") + &read("2"), "no prefix"),
        ("it was refused", read("1,3"), "3 was refused, but exists"),
    ];
    for (name, text, expected) in rows {
        check(name, &format!("{appended}{text}"), expected);
    }
}

#[test]
fn vm_lifecycles() {
    let made = r#"1 invoke life create v0 {"runs":true}
                  1 ok life create v0 {"id":"a","etag":11}
                  "#;
    let rows = [
        ("it is as expected", r#"2 ok life found v0 {"id":"a","phase":"running"}"#, ""),
        ("it waits", r#"2 ok life found v0 {"id":"a","phase":"restarting"}"#, ""),
        ("it is stopped", r#"2 ok life found v0 {"id":"a","phase":"stopped"}"#, "it is stopped"),
        ("it is lost", "2 ok life found v0 {}", "at the end it is missing"),
        (
            "there is another one",
            r#"2 ok life found v0 {"id":"b","phase":"running"}"#,
            "found returned the id b, expected a",
        ),
        (
            "it runs although it was stopped",
            r#"1 invoke life stop v0
               1 ok life stop v0 {"id":"a","etag":12}
               2 ok life found v0 {"id":"a","phase":"running"}"#,
            "at the end it is running",
        ),
        (
            "the stop is indeterminate",
            r#"1 invoke life stop v0
               1 info life stop v0
               2 ok life found v0 {"id":"a","phase":"running"}"#,
            "",
        ),
        (
            "it is there although it was deleted",
            r#"1 invoke life delete v0
               1 ok life delete v0 {"id":"a","etag":12}
               2 ok life found v0 {"id":"a","phase":"stopped"}"#,
            "at the end it is stopped",
        ),
        (
            "the deletion is indeterminate",
            r#"1 invoke life delete v0
               1 info life delete v0
               2 ok life found v0 {}"#,
            "",
        ),
        (
            "it is not found although it was made",
            r#"1 invoke life stop v0
               1 fail life stop v0 NOT_FOUND
               2 ok life found v0 {"id":"a","phase":"running"}"#,
            "stop did not find it",
        ),
        (
            "a request is done again",
            r#"3 invoke life again v0 {"etag":11}
               3 ok life again v0 {"id":"a","etag":13}
               2 ok life found v0 {"id":"a","phase":"running"}"#,
            "a request took effect at 11, and again",
        ),
    ];
    for (name, text, expected) in rows {
        let text = text.replace("2 ok life found v0", "2 invoke life found v0\n2 ok life found v0");
        check(name, &format!("{made}{text}"), expected);
    }
}

#[test]
fn instances() {
    // Each row has two hosts' records of one VM, its final phase, and the expected violation.
    let instance = |host: usize, executions: &str, fences: &str| {
        format!(
            r#"7 invoke body record a
               7 ok body record a {{"host":"h{}","executions":[{executions}],"fences":[{fences}]}}"#,
            host + 1
        )
    };
    let real =
        |host: usize, executions: &str| instance(host, executions, "").replace("[]}", "null}");
    let ran =
        |begun: u64, ended: &str| format!(r#"{{"begun_ns":{begun},"ended_ns":{ended},"fence":5}}"#);
    let found = |phase: &str| {
        format!(
            r#"1 invoke life create v0 {{"runs":true}}
               1 ok life create v0 {{"id":"a","etag":11}}
               1 invoke life stop v0
               1 info life stop v0
               2 invoke life found v0
               2 ok life found v0 {{"id":"a","phase":"{phase}"}}"#
        )
    };
    let unrequested = r#"{"begun_ns":10,"ended_ns":20,"fence":null}"#;
    let rows = [
        (
            "one after the other",
            [instance(0, &ran(10, "50"), "5"), instance(1, &ran(50, "null"), "6")],
            "running",
            "",
        ),
        (
            "at one time",
            [instance(0, &ran(10, "50"), "5"), instance(1, &ran(49, "null"), "6")],
            "running",
            "h1 and h2 executed it concurrently",
        ),
        (
            "the first one never ends",
            [instance(0, &ran(10, "null"), "5"), instance(1, &ran(90, "95"), "6")],
            "running",
            "h1 and h2 executed it concurrently",
        ),
        (
            "both in the end",
            [instance(0, &ran(10, "null"), "5"), instance(1, &ran(49, "null"), "6")],
            "running",
            "2 hosts execute it",
        ),
        (
            "none in the end",
            [instance(0, &ran(10, "50"), "5"), instance(1, "", "")],
            "running",
            "0 hosts execute it",
        ),
        (
            "although it is stopped",
            [instance(0, &ran(10, "null"), "5"), instance(1, "", "")],
            "stopped",
            "1 hosts execute it",
        ),
        ("it is stopped", [instance(0, &ran(10, "50"), "5"), instance(1, "", "")], "stopped", ""),
        (
            "a real guest has no recorded fence",
            [real(0, r#"{"begun_ns":10,"ended_ns":50,"fence":null}"#), real(1, "")],
            "stopped",
            "",
        ),
        (
            "a real one at one time",
            [
                real(0, r#"{"begun_ns":10,"ended_ns":50,"fence":null}"#),
                real(1, r#"{"begun_ns":49,"ended_ns":null,"fence":null}"#),
            ],
            "running",
            "h1 and h2 executed it concurrently",
        ),
        (
            "unasked",
            [instance(0, unrequested, "5"), instance(1, "", "")],
            "stopped",
            "h1 executed it at 10 ns without a request",
        ),
        (
            "it continues under an older fence",
            [
                instance(0, &ran(10, "50"), "5"),
                instance(1, r#"{"begun_ns":60,"ended_ns":70,"fence":4}"#, "4"),
            ],
            "stopped",
            "h2 executed it under fence Some(4)",
        ),
        (
            "a fence decreases",
            [instance(0, "", "5,7"), instance(1, "", "6,5")],
            "stopped",
            "h2 acted under fence 5 after it had seen 6",
        ),
    ];
    for (name, instances, phase, expected) in rows {
        check(name, &format!("{}\n{}", instances.join("\n"), found(phase)), expected);
    }
}

#[test]
fn rentals() {
    let before = r#"1 invoke rental create m0
        1 ok rental create m0 {"id":"a"}
        2 invoke rental create m1
        2 ok rental create m1 {"id":"b"}
        1 invoke rental delete m0
        1 ok rental delete m0 {"id":"a"}
        3 invoke rental billed cloud
        3 ok rental billed cloud "#;
    let rows = [
        ("one for the VM that is left", r#"["b"]"#, "0", ""),
        ("it was forgotten", "[]", "0", "m1: machines billed for this VM: 0"),
        ("it has two", r#"["b","b"]"#, "0", "m1: machines billed for this VM: 2"),
        (
            "the deleted VM's machine has leaked",
            r#"["a","b"]"#,
            "0",
            "a: machines billed for this missing VM: 1",
        ),
        (
            "one was rented twice, and deleted again",
            r#"["b"]"#,
            "1",
            "machines rented for orders that had one: 1",
        ),
    ];
    for (name, billed, doubled, expected) in rows {
        let after = format!("\n3 invoke rental doubled cloud\n3 ok rental doubled cloud {doubled}");
        check(name, &format!("{before}{billed}{after}"), expected);
    }
}
