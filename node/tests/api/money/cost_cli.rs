//! Budgets, prices, bills and rules for places, through the CLI.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts. `Shell` runs the real CLI as an
//! admin. In the simulated cloud a small-1 costs 0.012/h, and 0.015/h with its disk and address. Exit codes: 1 other
//! error, 2 invalid input, 3 no host fits, 4 not found.

use eventually::until;

use crate::{harness::Lab, shell::Shell};

/// Runs commands in order. Each row has a command, its exit code, and a part of its output.
fn check(shell: &Shell, table: &[(&str, i32, &str)]) {
    for (line, code, expected) in table {
        let output = shell.run(line);
        let text = output.out + &output.err;
        assert!(
            output.code == Some(*code) && text.contains(expected),
            "{line}: {:?}, not {code} {expected:?}\n{text}",
            output.code
        );
    }
}

/// Starts a cluster with two hosts and the image `tiny`.
async fn start() -> (Lab, Shell) {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    (lab, shell)
}

/// Adds the provider `cloud` with a budget of 500, and offers it to the project `default`. Each test needs its own
/// endpoint.
pub async fn add_provider(shell: &Shell, endpoint: &str) {
    shell.write("token", "secret");
    shell.ok("secret init");
    shell.ok(&format!(
        "provider create cloud --kind simulator --endpoint={endpoint} --region sim-1 --credentials token --vcpus-max 8 \
         --price-max 1.00/h --budget 500"
    ));
    until("prices", async || shell.run("provider offers cloud").out.contains("small-1")).await;
    shell.ok("provider map-image cloud tiny --region sim-1 --id i-1");
    shell.ok("project update default --rent cloud=0.05/h,0.50/h");
}

#[tokio::test(flavor = "multi_thread")]
async fn budget_refuses_a_vm_and_the_reason_is_shown() {
    let (lab, shell) = start().await;
    add_provider(&shell, "cloud-with-a-budget").await;
    let rent = "--image tiny --rent 0.05/h --provider cloud";
    let budget = "project get default -o csv --no-headers --columns budget";
    check(
        &shell,
        &[
            ("host cordon host-0001", 0, ""),
            ("host cordon host-0002", 0, ""),
            ("provider get cloud", 0, "budget     0.00 of 500.00 USD are committed until"),
            (
                "project update default --budget 4000/h",
                2,
                "limit what runs at one time with --rent",
            ),
            ("provider update cloud --budget 9/h", 2, "at one time with --price-max"),
            ("project update default --budget 4000/month", 0, "updated"),
            ("project update default --vms 9", 0, ""),
            (budget, 0, "4000.00"),
            ("project get default", 0, "COMMITTED"),
            // A VM without an end needs 744 hours of the next month, which cost 11.16.
            ("project update default --budget 5", 0, ""),
            (&format!("vm create web {rent} --dry-run"), 3, "over the budget of project default"),
            (&format!("vm create web {rent} --async"), 0, ""),
            ("vm why web", 0, "over the budget of project default"),
            ("vm why web", 0, "budget of project default: 0.00 of 5.00 USD are committed until"),
            (&format!("vm create job {rent} --until 60d"), 2, "must be at most 28d"),
            (&format!("vm create job {rent} --until 8h"), 0, "created"),
            ("vm get job", 0, "UNTIL"),
            ("vm list -o wide", 0, "10.95"),
            ("cost list --by vm -o csv", 0, "job,default,0.015,10.95,"),
            ("provider list -o csv", 0, ",0.015/h,1,0.015000\n"),
            ("vm update job --until none", 1, "cannot run that long"),
            ("project update default --budget 0.01", 0, "warning: the budget of project default"),
            ("provider update cloud --budget 0.01", 0, "warning: the budget of provider cloud"),
            ("provider get cloud", 0, "of 8 vCPUs"),
            ("provider update cloud --budget none --accept-loss scope", 0, ""),
            ("project update default --budget none --accept-loss scope", 0, ""),
            (budget, 0, "-"),
            ("vm update job --until none", 0, "updated"),
        ],
    );
    assert!(!shell.ok("vm get job").out.contains("UNTIL"));
    assert!(!shell.ok("project get default").out.contains("COMMITTED"));
    until("the waiting VM", async || shell.ok("vm get web").out.contains("running")).await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn prices_are_entered_and_compared() {
    let (lab, shell) = start().await;
    add_provider(&shell, "cloud-with-prices").await;
    let r760 = "price host -l model=r760 --purchase 14000 --years 5 --watts 350 --monthly 50";
    check(
        &shell,
        &[
            (r760, 4, "no host matches model=r760"),
            ("host label -l name:host- model=r760 country=DE", 0, "host host-0002 changed"),
            (r760, 0, "warning: power has no price yet"),
            ("price power 0.20", 0, "a kWh: 0.00 → 0.20"),
            ("price power 0.30", 0, "a kWh costs 0.30"),
            ("price power", 0, "0.30"),
            (r760, 0, "2 hosts cost 0.4931/h (359.98/month) each; a VM with 4 CPUs and 16 GiB"),
            ("price host host-0002 --bought 2020-01-01", 0, "host host-0002 costs 0.1735/h"),
            ("price host -o csv", 0, "host-0002,14000.00,5,2020-01-01,350,50.00,"),
            ("price host --watts 100", 2, "name the hosts"),
            ("price host none --watts 100", 4, "none"),
            ("price host -l provider=cloud --watts 100", 2, "is a zone of a provider"),
            ("price host host-0002 --remove --watts 1", 2, "cannot be used with"),
            ("price host host-0002 --remove", 0, "host host-0002 has no price"),
            ("event list --kind host-price", 0, "host-0002"),
            ("price disk cloud 0.146", 0, "disk at provider cloud costs 0.146"),
            ("price address cloud 3.65/month", 0, "costs 0.005 for an hour"),
            ("price egress cloud 0.5", 0, " → 0.50"),
            ("price egress cloud 0", 0, "costs 0.00 for a GiB"),
            ("provider get cloud", 0, "disk 0.146/month a GiB (set), address 0.005/h (set)"),
            // 0.012 for the machine, 0.002 for 10 GiB and 0.005 for the address.
            ("price compare --vcpus 1 --memory 512 --disk 10G", 0, "0.019/h"),
            ("price compare --where eu", 0, "(own hosts)"),
            ("price compare --where uk", 2, "did you mean GB?"),
            ("price disk cloud none", 0, "its list price"),
            ("provider get cloud", 0, "disk 0.073/month a GiB, "),
            ("price set cloud/sim-1/small-1 12/h", 0, "warning: 12.00/h is more than 20 times"),
        ],
    );
    for (answer, code, price) in [("n\n", 1, "12.00/h"), ("y\n", 0, "0.01/h")] {
        let asked = shell.on_terminal("price set cloud/sim-1/small-1 0.01/h", answer);
        assert_eq!(asked.code, Some(code), "{}", asked.out);
        check(&shell, &[("provider get cloud", 0, &format!("in sim-1 costs {price}"))]);
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn bills_are_listed_in_every_format() {
    let (lab, shell) = start().await;
    for line in [
        "project update default --cost-label team",
        "host label host-0001 region=@home",
        "price host host-0001 --monthly 7300",
        "vm create web --image tiny --vcpus 2 --memory 2G --host host-0001 --label team==1+1",
    ] {
        shell.ok(line);
    }
    // Costs accrue up to the last log entry.
    until("costs", async || {
        shell.ok("project update default");
        shell.ok("cost list -o focus").out.contains("=1+1")
    })
    .await;
    check(
        &shell,
        &[
            ("cost list", 0, "(unused)"),
            ("cost list", 0, "(total)"),
            ("cost list", 0, "own hosts without a price are left out: 1"),
            ("cost list -o name", 0, "default\n(unused)\n"),
            ("cost list -o json", 0, "\"currency\": \"USD\""),
            ("cost list -o csv", 0, "PROJECT,OWN HOSTS,RENTED,TAKEN,BUDGET,TOTAL,"),
            ("cost list --by provider", 0, "(own hosts)"),
            ("cost list --by region -o csv", 0, "(own hosts),'@home,"),
            ("cost list --by label -o csv", 0, "\nteam,'=1+1,"),
            ("cost list --by label -o csv", 0, "LABEL,VALUE,OWN HOSTS,"),
            ("cost list --by vm", 0, "web"),
            ("cost list -o focus", 0, ",'@home,'@home,"),
            ("cost list -o focus", 0, r#""{""team"":""=1+1""}""#),
            ("cost list --month 2026-13", 2, "there is no month"),
            ("vm list -o focus", 2, "use `cost list -o focus`"),
            ("vm get web", 0, "A MONTH"),
        ],
    );
    // Without prices the bill no longer grows, so all groupings have the same sum.
    shell.ok("price host host-0001 --remove");
    let sum = |line: &str, column: usize| -> i64 {
        let micros = |row: &str| {
            let (whole, fraction) = row.split(',').nth(column).unwrap().split_once('.').unwrap();
            format!("{whole}{fraction:0<6}").parse::<i64>().unwrap()
        };
        shell.ok(line).out.lines().skip(1).map(micros).sum()
    };
    let total = sum("cost list -o focus", 1);
    assert!(total > 0);
    for by in ["project", "provider", "region", "label"] {
        assert_eq!(sum(&format!("cost list --by {by} -o csv --columns total"), 0), total, "{by}");
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn vms_run_only_where_their_rules_allow() {
    let (lab, shell) = start().await;
    let rules = "--image tiny --where dach --attested hipaa --latency frankfurt=30";
    let manifest = "kind: vm\nname: web\nspec:\n  placement:\n    where: dach\n    attested: hipaa\n    \
        latency: {frankfurt: 30}\n";
    shell.write("web.yaml", manifest);
    shell.write("anywhere.yaml", "kind: vm\nname: web\nspec: {placement: {where: []}}\n");
    check(
        &shell,
        &[
            ("territory get eu", 0, "DE"),
            ("territory get dach", 4, "there is no territory dach"),
            ("territory set dach --add de,AT,CH,FR", 0, ""),
            ("territory set dach --remove FR", 0, ""),
            ("territory list", 0, "AT,CH,DE\n"),
            (
                "vm create web --image tiny --where uk",
                2,
                "there is no country uk; did you mean GB?",
            ),
            ("vm create web --image tiny --latency paris=20", 2, "there is no location paris"),
            ("location set frankfurt --at -50.1,8.7 --ms host-0001=9 --ms host-0002=12", 0, ""),
            ("location set frankfurt --at 50.1,8.7 --ms host-0001-", 0, ""),
            ("location list", 0, "50.1,8.7"),
            ("location get frankfurt", 0, "host-0002  12  set"),
            ("host label host-0001 country=UK", 0, "warning: \"UK\" is not a country code"),
            ("host label host-0002 country=DE", 0, ""),
            ("host label -l country=DE hipaa=2020-01-01", 0, "warning: \"2020-01-01\" has passed"),
            (&format!("vm create web {rules} --dry-run"), 3, "without agreement hipaa"),
            ("host label -l country=DE hipaa=2999-12-31", 0, "host-0002"),
            (&format!("vm create web {rules} --dry-run"), 0, "frankfurt=12ms"),
            (&format!("vm create web {rules}"), 0, ""),
            ("vm get web", 0, "host-0002"),
            ("vm why web", 0, "COUNTRY"),
            ("apply -f web.yaml", 0, "VM web: unchanged"),
            ("snapshot create web one", 0, ""),
            ("vm create copy --from web/one --where none", 2, "vm update NAME --where none"),
            ("territory delete dach", 1, "dach"),
            ("territory set dach --remove DE", 0, ""),
            ("vm get web", 0, "its host is in DE instead of dach"),
            ("apply -f anywhere.yaml", 1, "may run outside dach"),
            ("apply -f anywhere.yaml --accept-loss place", 0, "updated"),
            ("territory delete dach", 0, "deleted"),
            ("vm update web --latency frankfurt- --attested none --accept-loss place", 0, ""),
            ("location delete frankfurt", 0, "deleted"),
            // The snapshot's rules name places that no longer exist.
            ("vm create copy --from web/one", 0, ""),
            ("event list --kind territory", 0, "dach"),
            ("event list -l location=frankfurt", 0, "deleted"),
        ],
    );
    shell.ok("vm update web --until 8h");
    shell.write("again.yaml", &shell.ok("vm get web -o manifest").out);
    check(&shell, &[("apply -f again.yaml", 0, "VM web: unchanged")]);
    lab.cluster.stop().await;
}
