use super::*;

#[test]
fn formulas_are_escaped_in_csv() {
    for (cell, expected) in [
        ("=HYPERLINK(\"x\")", "'=HYPERLINK(\"x\")"),
        ("@SUM(A1)", "'@SUM(A1)"),
        ("\t=1+1", "'\t=1+1"),
        (" =1+1", "' =1+1"),
        ("+49", "'+49"),
        ("-inf", "'-inf"),
        ("-1+1", "'-1+1"),
        ("-", "-"),
        ("-5.5", "-5.5"),
        ("web=1", "web=1"),
        ("a;=1+1", "a;'=1+1"),
        ("a;\"=1+1", "a;'\"=1+1"),
        ("stopped; start it", "stopped; start it"),
    ] {
        assert_eq!(escape_formula(cell), expected);
    }
}

#[test]
fn control_characters_are_replaced() {
    let row = serde_json::json!({
        "owner": "a\u{1b}]52;c;eA==\u{7}b",
        "labels": {"team": "x\ny"},
        "hosts": ["h\u{9b}1", "h2"],
    });
    assert_eq!(at(&row, "owner"), "a\u{fffd}]52;c;eA==\u{fffd}b");
    assert_eq!(labels(&row), "team=x y");
    assert_eq!(list(&row, "hosts"), "h\u{fffd}1,h2");
}

#[test]
fn only_prose_wraps_to_the_terminal() {
    let output = Output {
        format: Format::Table,
        columns: Vec::new(),
        no_headers: true,
        collector: None,
        message: "",
    };
    let columns = [column("ID", |row| at(row, "id")), column("WHY", |row| at(row, "why"))];
    let why = "the disk of this node is nearly full";
    for (id, why, width, expected) in [
        ("a", why, None, "a  the disk of this node is nearly full"),
        ("a", why, Some(39), "a  the disk of this node is nearly full"),
        ("a", why, Some(38), "a  the disk of this node is nearly\n   full"),
        ("2 of 3", why, Some(10), "2 of 3  the disk of this\n        node is nearly full"),
        (
            "a",
            "see the file /var/lib/novacron/identity now",
            Some(10),
            "a  see the file\n   /var/lib/novacron/identity\n   now",
        ),
    ] {
        let rows = [serde_json::json!({"id": id, "why": why})];
        assert_eq!(output.table(&rows, &columns, width), expected, "{width:?}");
    }
}
