//! The output of the program for DNS is for the cluster's admins.

use std::time::Duration;

use actors::ProgramCall;

use super::Site;
use crate::harness::Lab;

#[tokio::test(flavor = "multi_thread")]
async fn project_does_not_see_why_the_program_failed() {
    let arguments = ["-c", "echo token=hunter2 >&2; exit 1"].map(str::to_owned).into();
    let call = ProgramCall { program: "/bin/sh".into(), arguments };
    let lab = Lab::launch(1, 1, |it| it.standby_program = Some((call, Duration::from_secs(30))));
    let (mut ber, lab) = tokio::join!(Site::start(1), lab);
    let muc = Site::of(lab);
    ber.add_peer("muc", &muc);
    muc.add_peer("ber", &ber);
    ber.lab.create_image("tiny").await;
    ber.shell.ok("vm create db -p shop --image tiny --nic none");
    ber.shell.ok("standby set shop --to muc");
    muc.await_output("standby list -o csv --columns state,vms", "ok,1").await;
    ber.lab.cluster.stop_node(0).await;
    muc.shell.run("standby failover shop --source-is-off --force");
    muc.await_output("standby report shop", "hunter2").await;
    muc.shell.ok("credential create viewer --role viewer -p shop --access-out viewer.json");
    for line in ["standby report shop", "standby get shop", "event list", "alert list"] {
        let seen = muc.shell.ok(&format!("{line} -o json --access viewer.json")).out;
        assert!(!seen.contains("hunter2"), "{line}: {seen}");
    }
    muc.shell.check(&[(
        "standby report shop --access viewer.json",
        0,
        "the program for DNS failed",
    )]);
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}
