//! Two sites with guards, and a witness. The clock of site 0 runs a tenth slow, so its guards end guests late, and the
//! other site's locks there expire late.

use std::time::{Duration, Instant};

use novacron_lab::{ClusterOptions, Fencing, Hosts};
use tokio::{sync::watch, time::sleep};

use super::{
    add_peer, await_output,
    faults::{await_owner, check_one_site_at_a_time, create_vms},
    run,
};
use crate::{
    harness::{programs, start},
    ticking_guest::can_run,
};

const LEASE: Duration = Duration::from_secs(20);

#[derive(Clone, Copy, Debug)]
enum Fault {
    CutSites,
    CutOwnerFromWitness,
    CutStandbyFromWitness,
    KillOwnersNode,
    PowerOffOwner,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Runs {
    Undisturbed,
    AtStandby,
    Nowhere,
}

const ROUNDS: &[(&[Fault], Runs)] = &[
    (&[Fault::CutSites], Runs::Undisturbed),
    (&[Fault::CutOwnerFromWitness], Runs::Undisturbed),
    (&[Fault::CutSites, Fault::CutOwnerFromWitness], Runs::AtStandby),
    (&[Fault::PowerOffOwner], Runs::AtStandby),
    (&[Fault::KillOwnersNode], Runs::AtStandby),
    (&[Fault::CutSites, Fault::CutOwnerFromWitness, Fault::CutStandbyFromWitness], Runs::Nowhere),
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "it takes six minutes; `make long NAME=site-faults` runs it"]
async fn standby_starts_by_itself_and_never_beside_its_owner() {
    if !can_run("a standby with a witness") {
        return;
    }
    let options = |slow_clock_host| ClusterOptions {
        fencing: Fencing::Guards,
        slow_clock_host,
        ..ClusterOptions::new(1, Hosts::Real, programs())
    };
    let (mut sites, witness) =
        ([start(options(Some(0))).await, start(options(None)).await], start(options(None)).await);
    // From each site to the witness, and between the sites.
    let links = [true; 3].map(watch::Sender::new);
    for at in 0..2 {
        add_peer(&sites[at], "other", &sites[1 - at], links[2].subscribe());
        add_peer(&sites[at], "ham", &witness, links[at].subscribe());
    }
    for site in &sites {
        run(
            site,
            &format!(
                "standby set default --to other --rpo 30s --witness ham --lease {}",
                LEASE.as_secs()
            ),
        );
    }
    create_vms(&sites[0]);

    for (faults, expected) in ROUNDS {
        await_owner(&sites);
        sleep(LEASE / 4).await;
        let owner = await_owner(&sites);
        let (guests, begun) = (sites[owner].guest_pids(0), Instant::now());
        for fault in *faults {
            match fault {
                Fault::CutSites => _ = links[2].send_replace(false),
                Fault::CutOwnerFromWitness => _ = links[owner].send_replace(false),
                Fault::CutStandbyFromWitness => _ = links[1 - owner].send_replace(false),
                Fault::KillOwnersNode => _ = sites[owner].kill(0).unwrap(),
                Fault::PowerOffOwner => _ = sites[owner].power_off_host(0).unwrap(),
            }
        }
        if *expected == Runs::AtStandby {
            await_output(&sites[1 - owner], "vm list -o csv --columns phase", "running\nrunning");
        } else {
            sleep(LEASE * 3 / 2).await;
            assert!(sites[1 - owner].guest_pids(0).is_empty(), "{faults:?}");
        }
        println!("site {owner}, {faults:?}: {expected:?} after {:.1?}", begun.elapsed());
        let survivors = if *expected == Runs::Undisturbed { guests } else { Vec::new() };
        assert_eq!(sites[owner].guest_pids(0), survivors, "{faults:?}");
        match faults {
            [Fault::KillOwnersNode] => sites[owner].start_node(0).unwrap(),
            [Fault::PowerOffOwner] => sites[owner].boot_host(0).unwrap(),
            _ => {}
        }
        sites[owner].await_ready(0).await.unwrap();
        // The old owner first reaches only the witness, whose lock must not be enough.
        for link in [owner, 1 - owner, 2] {
            links[link].send_if_modified(|is_up| !std::mem::replace(is_up, true));
            sleep(Duration::from_secs(3)).await;
        }
    }
    await_owner(&sites);
    check_one_site_at_a_time(&sites);
}
