//! Bills, prices and budgets, through the API.
//!
//! `Lab::start(1, 1, 0)` is an in-process cluster with one node and the simulated host `host-0001`. Amounts are
//! millionths: 15_000 an hour is 0.015/h.

use std::time::Duration;

use client::{Client, v1};
use domain::cost::Month;
use eventually::{LIMIT, until};
use raft_store::Consistency;
use serde_json::{Value, json};

use crate::{
    call::{check_refusals, list, number, ok},
    compute::clouds_failing::{REGION, add_providers, spec_at},
    harness::{Lab, create_vm, get_vm, wait_done},
    identity::isolation::{delete_vm, project},
};

const GROUPINGS: [&str; 5] = ["project", "provider", "region", "label", "account"];

/// The host costs 20.00/h. This also bills it up to now.
async fn price_host(admin: &Client) {
    ok(admin, "SetHostPrices", json!({"hosts": ["host-0001"], "monthlyMicros": "14600000000"}))
        .await;
}

/// Creates a project that is billed by `team`, with a VM of the same name that has an eighth of the host's CPUs.
async fn project_with_vm(admin: &Client, name: &str, team: &str) {
    project(admin, name).await;
    ok(admin, "UpdateProject", json!({"project": name, "costLabel": "team"})).await;
    let spec = json!({"vcpus": 32, "memoryMib": 64, "image": "tiny", "labels": {"team": team}});
    let created = ok(admin, "CreateVm", json!({"project": name, "name": name, "spec": spec})).await;
    let created: v1::Outcome = serde_json::from_value(created).unwrap();
    assert_eq!(wait_done(admin, &created).await.status, "done");
}

/// Lists costs, checks that the rows and their days add up, and returns the rows.
async fn costs(client: &Client, mut request: Value) -> Vec<Value> {
    request["days"] = true.into();
    let response = ok(client, "ListCosts", request).await;
    let rows = list(&response["costs"]);
    for field in ["totalMicros", "expectedMicros"] {
        let sum: u64 = rows.iter().map(|row| number(&row[field])).sum();
        assert_eq!(sum, number(&response[field]), "{field}: {response}");
    }
    let month: Month = response["month"].as_str().unwrap().parse().unwrap();
    for row in rows {
        let (days, total) = (list(&row["dayMicros"]), number(&row["totalMicros"]));
        assert_eq!((days.len(), days.iter().map(number).sum()), (month.days(), total), "{row}");
        assert_eq!(number(&row["ownMicros"]) + number(&row["rentedMicros"]), total, "{row}");
    }
    rows.to_vec()
}

/// The sorted values of a field, with `(unused)` and `(deleted)` for such rows.
fn names(rows: &[Value], field: &str) -> Vec<String> {
    let name = |row: &Value| match (row["unused"] == true, row["deleted"] == true) {
        (true, _) => "(unused)".to_owned(),
        (false, true) => "(deleted)".to_owned(),
        (false, false) => row[field].as_str().unwrap_or_default().to_owned(),
    };
    let mut names: Vec<_> = rows.iter().map(name).collect();
    names.sort();
    names
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_add_up_and_a_project_sees_only_its_own() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    for (name, team) in [("blue", "=1+1"), ("red", "ops"), ("old", "ops")] {
        project_with_vm(&admin, name, team).await;
    }
    project(&admin, "idle").await;
    ok(&admin, "UpdateProject", json!({"project": "idle", "budget": {"budgetMicros": "5"}})).await;
    assert_eq!(ok(&admin, "ListCosts", json!({})).await["unpricedHosts"], 1);
    price_host(&admin).await;
    let spent =
        async || number(&ok(&admin, "ListCosts", json!({"project": "old"})).await["totalMicros"]);
    until("the first costs", async || spent().await > 0).await;
    price_host(&admin).await;
    delete_vm(&admin, "old").await;
    ok(&admin, "DeleteProject", json!({"project": "old"})).await;
    let tenant = lab.client_in("blue", "viewer", "looker").await.0;

    // The caller, its request, the field that names the rows, and their names.
    let cases: [(&Client, Value, &str, &[&str]); 8] = [
        (&admin, json!({}), "project", &["(deleted)", "(unused)", "blue", "idle", "red"]),
        (&admin, json!({"by": "label"}), "labelValue", &["(unused)", "=1+1", "ops"]),
        (&admin, json!({"by": "provider"}), "provider", &["", "(unused)"]),
        (&admin, json!({"project": "red"}), "project", &["red"]),
        (&admin, json!({"project": "old"}), "project", &["(deleted)"]),
        (&tenant, json!({}), "project", &["blue"]),
        (&tenant, json!({"project": "-", "by": "account"}), "project", &["blue"]),
        (&tenant, json!({"by": "label"}), "labelValue", &["=1+1"]),
    ];
    for (client, request, field, expected) in cases {
        assert_eq!(names(&costs(client, request.clone()).await, field), expected, "{request}");
    }
    for by in GROUPINGS {
        assert_eq!(costs(&admin, json!({"by": by})).await.last().unwrap()["unused"], true, "{by}");
        assert_eq!(costs(&tenant, json!({"by": by})).await.len(), 1, "{by}");
    }
    let vms = ok(&tenant, "ListCosts", json!({"by": "vm"})).await;
    assert_eq!(names(list(&vms["costs"]), "vm"), ["blue"]);
    let price = number(&vms["costs"][0]["microsPerHour"]);
    let page = json!({"filter": format!("cost_micros_per_hour={price}"), "orderBy": "cost_micros_per_hour"});
    let found = ok(&admin, "ListVms", json!({"project": "-", "page": page})).await;
    assert_eq!(names(list(&found["vms"]), "name"), ["blue", "red"]);
    check_refusals(
        &tenant,
        &[
            ("ListCosts", json!({"project": "red"}), "NOT_FOUND"),
            ("ListCosts", json!({"project": "old"}), "NOT_FOUND"),
            ("ListHostPrices", json!({}), "PERMISSION_DENIED"),
        ],
    )
    .await;
    events_have_prices_but_no_bills(&admin).await;
    lab.cluster.stop().await;
}

/// Checks the list, and a watch from the first price up to the deletion of a project. Both entries write bills.
async fn events_have_prices_but_no_bills(admin: &Client) {
    let events = ok(admin, "ListEvents", json!({"limit": 1000})).await;
    let events: v1::ListEventsResponse = serde_json::from_value(events).unwrap();
    let has_price = |event: &&v1::Event| event.changes.iter().any(|it| it.kind == "host price");
    let first = events.events.iter().find(has_price).unwrap();
    assert_eq!((&*first.changes[0].name, &*first.changes[0].verb), ("host-0001", "set"));
    let mut watch =
        admin.watch(v1::WatchRequest { since_revision: first.revision, ..Default::default() });
    let mut watched = Vec::new();
    while !watched.iter().any(|change: &v1::Change| change.kind == "project" && change.deleted) {
        let event = tokio::time::timeout(LIMIT, watch.next()).await;
        watched.extend(event.unwrap().unwrap().changes.iter().cloned());
    }
    for change in events.events.iter().flat_map(|event| &event.changes).chain(&watched) {
        assert!(!["bill", "charge"].contains(&change.kind.as_str()), "{change:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_months_and_prices_are_refused() {
    let lab = Lab::start(1, 1, 0).await;
    let admin = lab.client();
    ok(&admin, "UpdateProject", json!({"project": "default", "budget": {"budgetMicros": "0"}}))
        .await;
    let months = ok(&admin, "ListCosts", json!({})).await["months"].clone();
    let months: Vec<String> = serde_json::from_value(months).unwrap();
    assert_eq!(months.len(), 13);
    assert_eq!(costs(&admin, json!({"month": months[0]})).await, [Value::Null; 0]);
    let range = format!("; use one from {} to {}", months[0], months[12]);
    let [unknown, future, old] = [
        "there is no month \"2026-13\"",
        "2999-01 has not begun",
        "the bills of 2020-01 are no longer kept",
    ]
    .map(|problem| format!("month: {problem}{range}"));
    let host = |field: &str, value: Value| json!({"hosts": ["host-0001"], field: value});
    check_refusals(
        &admin,
        &[
            ("ListCosts", json!({"month": "2026-13"}), &unknown),
            ("ListCosts", json!({"month": "2999-01"}), &future),
            ("ListCosts", json!({"month": "2020-01"}), &old),
            (
                "ListCosts",
                json!({"month": months[0], "by": "vm"}),
                "month: bills are not kept by VM",
            ),
            ("ListCosts", json!({"project": "never"}), "NOT_FOUND"),
            ("ListCosts", json!({"by": "colour"}), "by: use project"),
            ("ListEvents", json!({"kinds": ["bill"]}), "is not a kind"),
            ("SetHostPrices", json!({"watts": 350}), "hosts: is empty"),
            ("SetHostPrices", host("purchaseMicros", json!("0")), "would cost nothing"),
            (
                "SetHostPrices",
                host("purchaseMicros", json!("14000000000000")),
                "it must be at most",
            ),
            ("SetHostPrices", host("boughtAt", json!("last year")), "bought_at: is not a time"),
            (
                "SetHostPrices",
                json!({"hosts": ["host-0001"], "watts": 1, "remove": true}),
                "remove: conflicts",
            ),
            ("SetPowerPrice", json!({"microsPerKwh": "300000000"}), "it must be at most"),
            ("UpdateProject", json!({"project": "default", "costLabel": "a b"}), "cost_label"),
            ("SetCurrency", json!({"code": "EUR", "dollarMicros": "920000"}), "project default"),
        ],
    )
    .await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn budget_admits_a_vm_with_an_end_and_explains_why_another_waits() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    add_providers(&admin, &[("sim", "cloud-of-costs-rs".to_owned())]).await;
    let budget = |micros: &str| json!({"budgetMicros": micros});
    ok(&admin, "UpdateProject", json!({"project": "default", "budget": budget("1000000")})).await;
    // A request without a budget keeps the budget.
    ok(&admin, "UpdateProject", json!({"project": "default", "quota": {"vms": "9"}})).await;

    // An update of the budget alone must not accept prices that were held back.
    let store = &lab.cluster.daemons[0].as_ref().unwrap().store;
    let accepted_at = async || {
        let view = store.read(Consistency::Linearizable).await.unwrap();
        view.state.providers.values().next().unwrap().updated
    };
    let before = accepted_at().await;
    ok(&admin, "UpdateProvider", json!({"provider": "sim", "budget": budget("90000000")})).await;
    assert_eq!(accepted_at().await, before);
    let rows = costs(&admin, json!({"by": "provider"})).await;
    assert_eq!(
        (names(&rows, "provider"), &rows[0]["budget"]["budgetMicros"]),
        (vec!["sim".to_owned()], &json!("90000000"))
    );

    // 8 hours cost 0.12, and the next month 11.16.
    let end = (jiff::Timestamp::now() + Duration::from_secs(8 * 3600)).to_string();
    let job = create_vm(&admin, "job", v1::VmSpec { until: end, ..spec_at("sim") }).await.unwrap();
    assert_eq!(wait_done(&admin, &job).await.status, "done");
    assert_eq!(get_vm(&admin, "job").await.unwrap().cost_micros_per_hour, Some(15_000));
    create_vm(&admin, "web", spec_at("sim")).await.unwrap();
    let message = async || get_vm(&admin, "web").await.unwrap().message;
    until("the refusal", async || message().await.contains("over the budget of project default"))
        .await;
    let why = ok(&admin, "ExplainVm", json!({"vm": "web"})).await;
    assert_eq!(
        (&why["budgets"][0]["project"], &why["budgets"][1]["provider"]),
        (&json!("default"), &json!("sim"))
    );

    // A budget below what is taken is accepted, and stops nothing.
    ok(&admin, "UpdateProject", json!({"project": "default", "budget": budget("1")})).await;
    let used = &ok(&admin, "GetProject", json!({"project": "default"})).await["budget"];
    let taken = number(&used["takenMicros"]) + number(&used["takenNextMonthMicros"]);
    assert!(used["budgetMicros"] == "1" && (100_000..=120_000).contains(&taken), "{used}");
    assert_eq!(get_vm(&admin, "job").await.unwrap().phase, "running");
    let rows = costs(&admin, json!({"project": "default", "by": "provider"})).await;
    assert_eq!((&rows[0]["provider"], &rows[0]["budget"]), (&json!("sim"), &Value::Null));

    ok(&admin, "SetExtraPrice", json!({"provider": "sim", "extra": "address", "micros": "0"}))
        .await;
    let tariff = &ok(&admin, "GetProvider", json!({"provider": "sim"})).await["tariffs"][0];
    assert_eq!((&tariff["region"], &tariff["corrected"]), (&json!(REGION), &json!(["address"])));
    let compared = ok(&admin, "ComparePrices", json!({"vcpus": 1, "memoryMib": 64})).await;
    assert_eq!(number(&compared["quotes"][0]["microsPerHour"]), 13_000, "{compared}");

    admin.accept_losses(["scope".to_owned()]);
    ok(&admin, "UpdateProject", json!({"project": "default", "budget": {}})).await;
    until("the second machine", async || get_vm(&admin, "web").await.unwrap().phase == "running")
        .await;
    lab.cluster.stop().await;
}
