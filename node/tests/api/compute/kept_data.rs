//! The commands that change an object in place, or keep its data. Each row is a command, its exit code and a part of
//! its output.

use crate::{harness::Lab, shell::Shell};

#[tokio::test(flavor = "multi_thread")]
async fn data_are_deleted_only_on_request() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = Shell::new(&lab);
    shell.write("token", "secret");

    shell.check(&[
        ("image create tiny", 0, ""),
        ("vm create db --image tiny --memory 64", 0, ""),
        ("volume create data --size 8", 0, ""),
        ("vm attach db data", 0, ""),
        ("volume rename data logs", 0, "renamed"),
        ("vm detach db logs", 0, ""),
        ("volume delete logs", 0, "`novacron volume undelete logs` brings it back"),
        ("volume get logs", 4, ""),
        ("volume list --deleted", 0, "logs"),
        ("volume create logs --size 8", 0, ""),
        ("volume undelete logs", 5, "--name"),
        ("volume undelete logs --name old", 0, "volume old undeleted"),
        ("volume delete old --now", 0, ""),
        ("volume undelete old", 4, ""),
    ]);
    shell.check(&[
        ("image delete tiny", 1, "novacron image retire"),
        ("image retire tiny", 0, "image tiny retired"),
        ("image list", 0, "RETIRED"),
        ("vm create web --image tiny --memory 64", 2, "image tiny is retired"),
        ("image create tiny", 0, ""),
        ("vm create web --image tiny --memory 64", 0, ""),
        ("image create spare", 0, ""),
        ("image retire spare", 0, "image spare deleted"),
    ]);
    shell.check(&[
        ("secret init", 0, ""),
        ("provider create sim --kind simulator --region kept-north --credentials token --vcpus-max 8 --price-max 1.00/h", 0, ""),
        ("provider map-image sim tiny --region kept-north --id tiny", 0, ""),
        ("provider update sim --add-region kept-south", 0, "kept-south"),
        ("provider map-image sim tiny --region kept-south --id tiny", 0, ""),
        ("provider update sim --remove-region west", 2, "has no region west"),
        ("provider update sim --remove-region kept-north", 0, ""),
        ("provider map-image sim tiny --region kept-north --id tiny", 2, "has no region kept-north"),
        ("provider update sim --remove-region kept-south", 2, "needs a region"),
    ]);

    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn images_and_limits_go_only_as_announced() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = Shell::new(&lab);
    for (name, text) in [
        ("gold.yaml", "{kind: image, name: gold, project: shop}"),
        ("spare.yaml", "{kind: image, name: spare}"),
        (
            "labels.yaml",
            "{kind: credential, name: ci, project: shop, spec: {only: exec, labels: null}}",
        ),
        ("project.yaml", "{kind: credential, name: ci, project: null, spec: {role: admin}}"),
        ("db.yaml", "{kind: vm, name: db, project: shop, spec: {deletion_protection: false}}"),
        ("web.yaml", "{kind: vm-group, name: web, spec: {template: {vcpus: 2}}}"),
    ] {
        shell.write(name, text);
    }

    shell.check(&[
        ("project create shop", 0, ""),
        ("image create tiny", 0, ""),
        ("image create spare", 0, ""),
        ("image delete spare -p shop", 4, "project shop has no image spare"),
        ("image retire spare -p shop", 4, "project shop has no image spare"),
        ("delete -f spare.yaml --dry-run", 0, "image spare of all projects is deleted for good"),
        ("vm create db -p shop --image tiny --memory 64 --deletion-protection true", 0, ""),
        ("image create gold -p shop --from-vm db", 0, ""),
        ("image undelete gold -p shop", 4, "is not retired"),
        ("delete -f gold.yaml", 0, "is the only copy of a disk"),
        ("image undelete gold -p shop", 0, "image gold undeleted"),
    ]);
    shell.check(&[
        ("project update shop --vms 5", 0, ""),
        ("project update shop --vms unlimited", 1, "project shop loses its quota of VMs"),
        ("plan -f labels.yaml", 0, "`labels` of credential ci is null"),
        ("apply -f labels.yaml", 1, "`--accept-loss scope`"),
        ("apply -f project.yaml", 2, "whole cluster"),
        ("apply -f db.yaml --no-losses", 1, "loses its deletion protection"),
        ("vm-group create web --image tiny --memory 64 --min 1 --max 1", 0, ""),
        ("vm-group wait web", 0, ""),
        ("apply -f web.yaml --no-losses", 1, "VM group web replaces its VMs"),
    ]);

    lab.cluster.stop().await;
}
