//! Forecasts through the API and the CLI, from usage files that the test writes in the format of the previous release.

use std::{assert_matches, ops::Range, time::UNIX_EPOCH};

use client::v1::{self, forecasts_client::ForecastsClient};
use eventually::until;
use http::Method;

use crate::{
    harness::{Lab, create_vm, spec, wait_done},
    shell::Shell,
    transports::rest_at,
};

/// Steps of ten minutes in a day.
const DAY: u64 = 144;
const GIB: f32 = 1_073_741_824.0;

fn current_step() -> u64 {
    UNIX_EPOCH.elapsed().unwrap().as_secs() / 600
}

/// Replaces a usage file on a node, which is counted from 1.
fn seed(lab: &Lab, node: usize, file: &str, steps: Range<u64>, values: impl Fn(u64) -> [f32; 6]) {
    let mut bytes = b"novacron-series1".to_vec();
    bytes.resize(195_872, 0);
    for step in steps {
        let slot = &mut bytes[57_632 + usize::try_from(step % 4_320).unwrap() * 32..][..32];
        slot[..8].copy_from_slice(&step.to_le_bytes());
        slot[8..].copy_from_slice(values(step).map(f32::to_le_bytes).as_flattened());
    }
    let staged = lab.directory().join("staged");
    std::fs::write(&staged, bytes).unwrap();
    std::fs::rename(staged, lab.directory().join(format!("n{node}/series/{file}"))).unwrap();
}

async fn get<T: serde::de::DeserializeOwned>(lab: &Lab, node: usize, path: &str) -> T {
    let (status, body) = rest_at(lab, node - 1, Method::GET, path, None).await;
    assert_eq!(status, 200, "{path}: {body}");
    serde_json::from_value(body).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn forecast_uses_the_samples_of_every_node() {
    const WEB: &str = "/v1/projects/default/vms/web/forecast";
    let mut lab = Lab::start(2, 2, 0).await;
    lab.create_image("tiny").await;
    let (client, shell) = (lab.client(), Shell::new(&lab));
    let spec = v1::VmSpec { vcpus: 8, host: "host-0002".to_owned(), ..spec() };
    let created = create_vm(&client, "web", spec).await.unwrap();
    assert_eq!(wait_done(&client, &created).await.status, "done");
    // A running guest would add samples.
    shell.ok("vm stop web");
    let (file, now) = (format!("vm-{}", created.object), current_step());
    let (quiet, spike) = ((now / 6 + 8) * 6, now - 40);
    let usage = |step: u64| {
        let cpus = match (step + DAY - quiet % DAY) % DAY {
            _ if step == spike => 7.0,
            0..6 => 0.5,
            20..40 => 4.0,
            _ => 1.0,
        };
        [cpus, GIB / 16.0, 0.0, 0.0, 1_000.0, 24.0]
    };
    seed(&lab, 2, &file, now - DAY / 2..now, usage);
    let young: v1::Forecast = get(&lab, 1, WEB).await;
    assert_eq!(young.available_at, (now - DAY / 2 + 3 * DAY) * 600);
    shell.check(&[("vm forecast web", 0, "it takes three days of measurements")]);

    // Before a gap, it ran on the other node's host.
    seed(&lab, 1, &file, now - 6 * DAY..now - DAY / 2 - 9, usage);
    for node in [1, 2] {
        let forecast: v1::Forecast = get(&lab, node, WEB).await;
        let [cpus, memory, network] = &forecast.resources[..] else { panic!("{forecast:?}") };
        let highest: Vec<_> = cpus.horizons.iter().map(|it| (it.hours, it.expected)).collect();
        assert_eq!(highest, [(1, 1.0), (4, 1.0), (24, 4.0)]);
        assert_eq!((forecast.quiet_hour, cpus.limit), (quiet * 600, 8.0));
        assert_eq!(cpus.worst_miss, Some(v1::MeasuredPoint { at: spike * 600, value: 7.0 }));
        // The guest's own short run may be a second miss.
        assert_matches!((cpus.held_percent, memory.held_percent), (Some(98 | 99), Some(100)));
        assert_eq!((network.points.len(), network.points[0].expected), (144, 1_024.0));
    }
    let host: v1::Host = get(&lab, 1, "/v1/hosts/host-0001").await;
    seed(&lab, 1, &format!("host-{}", host.id), now - 3 * DAY..now, usage);
    let of_host: v1::Forecast = get(&lab, 2, "/v1/hosts/host-0001/forecast").await;
    let cpus = &of_host.resources[0];
    assert_eq!((cpus.limit, cpus.points.len(), cpus.held_percent), (256.0, 144, None));
    shell.check(&[
        ("vm forecast web -o csv", 0, "cpus,24h,4.00,4.00,8.00"),
        ("vm forecast web", 0, "99 %"),
        ("vm forecast web -o json", 0, "quietHour"),
        ("host forecast host-0001", 0, "the quiet hour begins at 20"),
    ]);

    shell.ok("project create shop");
    for (project, is_allowed) in [("default", true), ("shop", false)] {
        let (viewer, _) = lab.client_in(project, "viewer", project).await;
        let (project, vm) = (project.to_owned(), created.object.clone());
        let request = v1::GetVmForecastRequest { project, vm, freshness: None };
        let call = viewer.call(request, async |channel, request| {
            ForecastsClient::new(channel).get_vm_forecast(request).await
        });
        assert_eq!(call.await.is_ok(), is_allowed);
    }

    lab.cluster.stop_node(1).await;
    let partial: v1::Forecast = get(&lab, 1, &format!("{WEB}?freshness.stale=true")).await;
    assert_eq!((partial.silent, partial.quiet_hour), (vec!["n2".to_owned()], quiet * 600));
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn capacity_lasts_longer_with_more_hosts_and_shorter_with_more_vms() {
    let lab = Lab::start(2, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.check(&[
        ("cluster capacity", 0, "2 hosts, 0 in reserve; there will be a forecast by"),
        ("cluster capacity --add-vms 1", 2, "give the CPUs and the memory"),
        ("cluster capacity --add-vms 2000000", 2, "must be at most 1000000"),
        ("cluster capacity --add-hosts 20000", 2, "must be at most 10000"),
        ("cluster capacity --remove-hosts 3", 2, "at most 2 of these hosts can be removed"),
        ("cluster capacity --reserve 3", 2, "must be at most 2"),
        ("cluster capacity --add-hosts 1 --remove-hosts 1", 2, "cannot be used with"),
    ]);
    shell.ok("vm create db --image tiny --vcpus 1 --memory 200G");
    // Only the second node has a history: 9 GiB more each day, up to the VM's 200. Each host has 1,024.
    let now = current_step();
    let allocated = |step| [1.0, (200.0 - (now - step) as f32 / 16.0) * GIB, 0.0, 0.0, 0.0, 0.0];
    seed(&lab, 2, "cluster", now - 20 * DAY..now, allocated);
    for (query, days, unplaceable) in [
        ("", 206, 0),
        ("reserveHosts=1", 92, 0),
        ("addHosts=-1", 92, 0),
        ("addHosts=1&likeHost=host-0002", 320, 0),
        ("addVms=4", 117, 0),
        ("addVms=3&vmMemoryMib=614400", 6, 1),
        ("addVms=10", 0, 1),
    ] {
        let found: v1::CapacityForecast = get(&lab, 1, &format!("/v1/capacity?{query}")).await;
        let full: Vec<_> = found.resources[..2].iter().map(|it| it.full_in_days).collect();
        assert_eq!((full, found.unplaceable_vms), (vec![Some(days), None], unplaceable), "{query}");
    }
    shell.check(&[
        ("cluster capacity", 0, "270.00 GiB"),
        ("cluster capacity --remove-hosts 1", 0, "92 days"),
        ("cluster capacity --add-vms 3 --memory 600G", 0, "1 of the added VMs would not fit"),
        // A cordoned host counts only with its VMs.
        ("host cordon host-0001", 0, ""),
        ("host cordon host-0002", 0, ""),
        ("cluster capacity -o csv", 0, "memory,200.00 GiB,100 %"),
    ]);

    let counts_idle_host = async || {
        let found: v1::CapacityForecast = get(&lab, 1, "/v1/capacity").await;
        found.resources[0].busy_percent == Some(10)
    };
    until("200 of 2,048 GiB to be busy", counts_idle_host).await;

    // The first node begins its own history, in the newest format.
    let own = lab.directory().join("n1/series/cluster");
    let is_newest = async || own.metadata().is_ok_and(|file| file.len() == 502_592);
    until("the first allocation", is_newest).await;
    lab.cluster.stop().await;
}
