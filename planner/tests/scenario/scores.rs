//! The tables of `make score`, for inputs whose scores can be worked out by hand.

#[path = "../../examples/score/report.rs"]
pub mod report;

use serde_json::json;

/// Two weeks and a step of a series with this value for each step.
fn series(kind: &str, value: fn(usize) -> f32) -> String {
    let values: Vec<f32> = (0..=14 * 144).map(value).collect();
    json!({"kind": kind, "vcpus": 8, "mean": values, "peak": values}).to_string()
}

#[test]
fn scores_match_known_results() {
    let flat = series("vm", |_| 1.5);
    let growing = series("vm", |step| if step < 7 * 144 { 1.5 } else { 4.0 });
    let daily = series("load", |step| if step % 144 < 72 { 10.0 } else { 20.0 });
    let hosts =
        r#"{"name":"two","hosts":[[4,8,1],[4,8,1],[4,8,1]],"vms":[[1,1,0],[1,1,0]],"bound":1}"#;
    for (input, expected) in [
        (flat.as_str(), "| 6 forecasts for 1 VMs |"),
        (&flat, "| NovaCron | 0.000 | 0.000 | 0.000 | 100.0 % |"),
        (&flat, "| NovaCron | 75.0 % | 0.0 % |"),
        (&growing, "| NovaCron | 75.0 % | 100.0 % |"),
        (&format!("\u{feff}{daily}\r\n\r\n"), "| as yesterday | 0.000 | 0.000 | 0.000 | 100.0 % |"),
        // Twice the VMs that are needed, and it shrinks one step late.
        (&daily, "| tracking 50 % | 2.01 | 0.00 % | 2.0 |"),
        (hosts, "| two | 2 | 100.00 % | 100.00 % | 100.00 % |"),
        ("\n{\"kind\":\"vm\",\"mean\":[]}", "line 2: missing field `peak`"),
        (r#"{"kind":"vm","mean":[1],"peak":[]}"#, "must have the same length"),
        (r#"{"kind":"vm","mean":[1],"peak":[1]}"#, "it has nothing to score"),
        (&hosts.replace("\"bound\":1", "\"on\":[3]"), "`on` names a host that does not exist"),
    ] {
        let (Ok(printed) | Err(printed)) = report::of(input.as_bytes());
        assert!(printed.contains(expected), "{expected} is not in:\n{printed}");
    }
}
