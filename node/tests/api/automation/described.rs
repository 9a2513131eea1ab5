//! The commands for scripts: manifests of every kind, `delete`, `api`, and the exit codes of `vm exec`.

use crate::{harness::Lab, shell::Shell};

const SHOP: &str = "
- {kind: volume, name: data, project: shop, spec: {size: 16M, vm: web}}
- {kind: vm, name: web, project: shop, spec: {image: os, memory: 64M, labels: {app: web}}}
- {kind: backup-policy, name: hourly, spec: {every: 1h, labels: {app: none}}}
- {kind: territory, name: dach, spec: {countries: [de, at]}}
- {kind: image, name: os}
- {kind: project, name: shop, spec: {quota: {vms: 5}}}
";

#[tokio::test(flavor = "multi_thread")]
async fn manifest_creates_changes_and_deletes_in_the_order_of_references() {
    let lab = Lab::start(1, 2, 0).await;
    let shell = Shell::new(&lab);
    for (name, text) in [
        ("shop.yaml", SHOP),
        ("more.yaml", "{kind: territory, name: dach, spec: {countries: [CH, de]}}"),
        ("weekly.yaml", "{kind: backup-policy, name: hourly, spec: {every: 7d}}"),
        ("typo.yaml", "{kind: volume, name: data, spec: {sise: 1G}}"),
        ("new.yaml", "{kind: volume, name: other, spec: {}}"),
        ("small.yaml", "{kind: volume, name: data, project: shop, spec: {size: 8M}}"),
    ] {
        shell.write(name, text);
    }
    shell.check(&[
        ("plan -f shop.yaml", 0, "it is checked after project shop"),
        ("image get os", 4, ""),
        ("apply -f shop.yaml", 0, "volume data created"),
        ("volume get data -p shop", 0, "web"),
        ("apply -f shop.yaml", 0, "territory dach: unchanged"),
        ("apply -f more.yaml", 0, "territory dach updated"),
        ("api /v1/territories/dach", 0, r#"["CH","DE"]"#),
        ("apply -f weekly.yaml", 0, "updated"),
        ("api /v1/backup-policies/hourly", 0, r#""labels":{"app":"none"}"#),
        ("apply -f typo.yaml", 2, "sise"),
        ("apply -f new.yaml", 2, "has no `size_mib`"),
        ("apply -f small.yaml", 2, "size"),
        ("vm update web -p shop --deletion-protection true", 0, ""),
        ("delete -f shop.yaml", 1, "nothing was deleted"),
        ("vm update web -p shop --deletion-protection false", 0, ""),
        ("delete -f shop.yaml --dry-run", 0, "backup-policy"),
        ("volume get data -p shop", 0, "web"),
        ("delete -f shop.yaml", 0, "project shop deleted"),
        ("delete -f shop.yaml", 0, "image os: does not exist"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn api_and_exec_have_exit_codes_for_scripts() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = Shell::new(&lab);
    shell.write("image.json", "\u{feff}{\"name\": \"os\"}\r\n");
    shell.check(&[
        ("api /v1/images", 0, r#""images":[]"#),
        ("api /v1/images --json @image.json", 0, r#""kind":"image""#),
        ("api /v1/images --json @none.json", 1, "cannot read none.json"),
        ("api /v1/images/none", 4, "NOT_FOUND"),
        ("api v1/images", 2, "must begin with a slash"),
        ("vm create web --image os --stopped", 0, ""),
        ("api -X delete /v1/images/os", 1, "IMAGE_IN_USE"),
        ("vm exec web --failure-code 255 -- true", 255, "web"),
        ("vm exec none --failure-code 255 -- true", 255, "none"),
        ("vm exec none -- true", 4, "none"),
    ]);
    lab.cluster.stop().await;
}
