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
