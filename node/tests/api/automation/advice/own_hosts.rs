//! Advice in a cluster without a cloud. Each host has 1 TiB of memory.

use domain::{
    advice::{AdviceCommand, Needs},
    envelope::Command,
    principal::Principal,
};
use eventually::until;

use super::access::shell_as;
use crate::{harness::Lab, shell::Shell};

#[tokio::test(flavor = "multi_thread")]
async fn manifest_reverts_a_smaller_size_only_if_it_names_the_size() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.write("sized.yaml", "kind: vm\nname: db\nspec: {image: tiny, vcpus: 8}\n");
    shell.write("unsized.yaml", "kind: vm\nname: db\nspec: {image: tiny}\n");
    shell.check(&[
        ("apply -f sized.yaml", 0, ""),
        ("advice refresh", 0, "1 VM gets no advice on size yet: that takes 7 days of usage"),
    ]);
    let store = &lab.cluster.daemons[0].as_ref().unwrap().store;
    let vm = *store.view().state.vms.keys().next().unwrap();
    let needs = Needs { cpu_millicores: 1_400, memory_mib: None, days: 30, quiet_hour: Some(4) };
    let report = Command::Advice(AdviceCommand::ReportNeeds(vec![(vm, needs)]));
    store.propose(Principal::Node(store.node()), None, report).await.unwrap();
    shell.check(&[
        ("advice refresh", 0, "at most 1.4 of 8 CPUs used in 30 days"),
        ("advice get 1", 0, "04:00 UTC"),
        ("advice apply 1", 0, "VM db restarts with 2 CPUs"),
        ("vm get db -o manifest", 0, "vcpus: 2"),
        ("apply -f unsized.yaml", 0, "unchanged"),
        ("plan -f sized.yaml", 0, "vcpus"),
        ("apply -f sized.yaml", 0, ""),
        ("vm get db -o manifest", 0, "vcpus: 8"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn room_is_made_for_a_large_vm_and_projects_do_not_see_that() {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    for vm in ["a --memory 400G", "b --memory 400G", "large --memory 800G --async"] {
        shell.ok(&format!("vm create {vm} --image tiny"));
    }
    until("advice", async || shell.ok("advice refresh").out.contains("room for a large VM")).await;
    shell_as(&lab, "default", "admin", "owner")
        .await
        .check(&[("advice list --all -o json", 0, "[]"), ("advice get 1", 4, "does not exist")]);
    shell.check(&[
        ("advice list", 0, "1 move"),
        ("advice get 1", 0, "1 VM migrates away from host-000"),
        ("advice get 1", 0, "VM  PROJECT  TO"),
        ("setting set migrations-workers 0", 0, ""),
        ("advice apply 1 --timeout 2", 7, "not applied yet; it continues"),
        ("advice list", 0, "1 change in progress"),
        ("setting reset migrations-workers", 0, ""),
    ]);
    until("the large VM", async || shell.ok("vm get large").out.contains("running")).await;
    lab.cluster.stop().await;
}
