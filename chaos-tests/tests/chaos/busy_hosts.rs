//! A busy simulated host in a cluster of real processes, on a wall clock that the test moves.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use client::v1::{self, advisor_client::AdvisorClient, vms_client::VmsClient};
use eventually::Wait;
use jiff::{Timestamp, tz::TimeZone};
use lab::{Cluster, ClusterOptions, Hosts};

const NODES: usize = 3;

struct Test {
    cluster: Cluster,
    /// The nodes' time, minutes since 1970.
    minute: i64,
}

impl Test {
    fn run(&self, command: &str) -> Result<String> {
        self.cluster.novacron(0, &command.split(' ').collect::<Vec<_>>())
    }

    /// Moves the clock by minutes until the advice about hosts is as wanted. Returns that advice.
    async fn await_advice(
        &mut self,
        what: &str,
        is_wanted: impl Fn(&[v1::Advice]) -> bool,
    ) -> Result<Vec<v1::Advice>> {
        let client = self.cluster.client()?;
        let wait = Wait::start().every(Duration::from_millis(700));
        loop {
            let list = async |channel, it| AdvisorClient::new(channel).list_advice(it).await;
            let request = v1::ListAdviceRequest { all: true, ..Default::default() };
            let mut all = client.call(request, list).await?.advice;
            all.retain(|it| ["rebalance", "add-host"].contains(&it.kind.as_str()));
            if is_wanted(&all) {
                return Ok(all);
            }

            self.minute += i64::from(all.iter().all(|it| it.status != "applying"));
            // Half a second before a multiple of 10 s, the nodes sample twice a second.
            let now =
                Timestamp::from_second(self.minute * 60)?.to_zoned_datetime(TimeZone::system());
            for node in 0..NODES {
                self.cluster
                    .wall_clock(node)?
                    .stop_at(&now.strftime("%F %H:%M:59.50").to_string())?;
            }
            wait.try_pause(format!("expected {what} in {all:?}")).await?;
        }
    }

    async fn count_vms(&self, host: &str) -> Result<usize> {
        let list = async |channel, it| VmsClient::new(channel).list_vms(it).await;
        let vms = self.cluster.client()?.call(v1::ListVmsRequest::default(), list).await?.vms;
        ensure!(vms.iter().all(|vm| vm.phase == "running" && vm.restarts == 0), "{vms:?}");
        Ok(vms.iter().filter(|vm| vm.host == host).count())
    }
}

#[tokio::test]
async fn busy_host_gives_vms_away_and_they_rest_across_a_change_of_leader() -> Result<()> {
    if !lab::isolate_test() {
        return Ok(());
    }
    if let Err(reason) = lab::wall_clocks_are_possible() {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
        println!("SKIPPED: {reason}");
        return Ok(());
    }
    let programs = lab::built_programs();
    let options = ClusterOptions {
        movable_clocks: true,
        ..ClusterOptions::new(NODES, Hosts::Simulated, programs)
    };
    let mut test = Test { cluster: Cluster::start(options, |_| ()).await?, minute: 0 };
    test.cluster.await_voters(NODES).await?;
    let leader = test.cluster.leader().await?.context("there is no leader")?;
    let [busy, others @ ..] = [1, 2, 3].map(|offset| format!("h{}", (leader + offset) % NODES + 1));
    let load = tempfile::NamedTempFile::new()?;
    std::fs::write(&load, "#cloud-config\n# simulated-millicores: 30000\n")?;
    test.run("image create base")?;
    test.run("setting set rebalance 1")?;
    others.iter().try_for_each(|host| test.run(&format!("host cordon {host}")).map(drop))?;
    let begun = Timestamp::now().as_second() / 60;
    // They use 240 of 256 CPUs. Two must leave.
    for size in 1..=8 {
        let file = load.path().display();
        test.run(&format!(
            "vm create vm{size} --image base --vcpus 30 --memory {size}G --user-data {file}"
        ))?;
    }
    test.minute = Timestamp::now().as_second() / 60;
    test.await_advice("another host", |all| matches!(all, [it] if it.kind == "add-host")).await?;
    assert!(test.minute - begun >= 9);
    let why = test.run(&format!("host why {busy}"))?;
    assert_eq!(why.matches("no other host suits it: 2 cordoned").count(), 8, "{why}");

    others.iter().try_for_each(|host| test.run(&format!("host uncordon {host}")).map(drop))?;
    let has_two_moves = |all: &[v1::Advice]| matches!(all, [it] if it.moves.len() == 2);
    let advice = test.await_advice("two migrations", has_two_moves).await?.remove(0);
    assert_eq!((&advice.host, test.count_vms(&busy).await?), (&busy, 8));

    test.run("vm stop vm7 vm8")?;
    test.await_advice("nothing", <[_]>::is_empty).await?;
    test.run("vm start vm7 vm8")?;
    test.await_advice("two migrations", has_two_moves).await?;
    test.run("setting set rebalance 2")?;
    let applied = |all: &[v1::Advice]| all.iter().filter(|it| it.status == "applied").count();
    let first = test.await_advice("a relief", |all| applied(all) == 1).await?.remove(0);
    assert_eq!(test.count_vms(&busy).await?, 6);

    // Now only the VMs that rest could relieve the host.
    for name in (1..=8).map(|size| format!("vm{size}")) {
        match first.moves.iter().any(|it| it.vm == name) {
            true => test.run(&format!("vm migrate {name} --to {busy}"))?,
            false => test.run(&format!("vm update {name} --label no-advice=true"))?,
        };
    }
    test.cluster.kill(leader)?;
    test.cluster.start_node(leader)?;
    test.cluster.await_ready(leader).await?;
    test.minute += 220;

    let both = test.await_advice("two reliefs", |all| applied(all) == 2).await?;
    let [one, other] =
        [0, 1].map(|it| both[it].changed_at.parse::<Timestamp>().unwrap().as_second());
    assert!(one.abs_diff(other) >= 4 * 3_600, "{both:?}");
    assert_eq!(test.count_vms(&busy).await?, 6);
    Ok(())
}
