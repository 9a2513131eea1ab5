//! A provider whose credential has a role in the whole other cluster.

use super::Site;

#[tokio::test(flavor = "multi_thread")]
async fn wide_credential_lends_no_rights() {
    let (ber, muc) = tokio::join!(Site::start(1), Site::start(1));
    let [wide, member] = ["wide.json", "member.json"].map(|it| ber.lab.directory().join(it));
    let (wide, member) = (wide.display(), member.display());
    muc.shell.ok("project create blue");
    muc.shell.ok(&format!("credential create ber --cluster --role operator --access-out {wide}"));
    ber.shell.ok(&format!(
        "credential create member --role operator --project shop --access-out {member}"
    ));
    ber.lab.create_image("tiny").await;
    let create = format!(
        "provider create muc --kind novacron --credentials {wide} --region shop --region blue --vcpus-max 8 --price-max 1/h"
    );
    let migrate =
        |to: &str| format!("vm migrate web -p shop --dry-run --access {member} --to {to}");
    ber.shell.check(&[
        (&create, 0, "warning: the credential has a role in the whole other cluster"),
        ("project update shop --rent muc=1/h,1/h", 0, ""),
        ("vm create web -p shop --image tiny --disk 8", 0, ""),
        (&migrate("muc"), 0, "can be migrated"),
        (&migrate("cluster:muc/blue"), 1, "muc/blue is not offered to project shop"),
        (&migrate("muc --map-network nat=bridge:br0"), 1, "bridge br0 is not offered"),
        ("project update shop --rent muc/green=1/h,1/h", 2, "it has blue, shop"),
        ("project update shop --rent muc/blue=1/h,1/h", 0, ""),
        ("project update shop --vms 9", 0, ""),
        ("project get shop -o wide", 0, "muc/blue="),
        (&migrate("muc"), 0, "can be migrated"),
        (&migrate("cluster:muc/shop"), 1, "muc/shop is not offered"),
        ("standby set shop --to muc/blue", 0, ""),
        ("project update shop --rent muc=1/h,1/h --accept-loss scope", 0, ""),
        ("standby get shop -o json", 0, "\"unoffered\": \"muc/blue\""),
    ]);
}
