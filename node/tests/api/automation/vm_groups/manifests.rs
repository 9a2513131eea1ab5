//! VM groups and schedules in manifests.

use crate::{harness::Lab, shell::Shell};

const SHOP: &str = "
- kind: vm-group
  name: web
  spec:
    min: 0
    max: 4
    target: load=2.50
    schedule: 'mon,tue,wed 07:00-20:00=1'
    drain: 2m
    template: {image: tiny, nics: [shop], publish: ['8080:80'], userData: '#cloud-config'}
- {kind: network, name: shop}
- {kind: vm, name: dev, spec: {image: tiny}, schedule: {times: 'mon-fri 07:00-20:00'}}
";

#[tokio::test(flavor = "multi_thread")]
async fn groups_and_schedules_are_planned_applied_and_exported() {
    let lab = Lab::start_with_networks(1, 2).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    let check = |verb: &str, text: &str, code, part: &str| {
        shell.write("file.yaml", text);
        shell.check(&[(&format!("{verb} -f file.yaml"), code, part)]);
    };
    check("plan", SHOP, 0, "vm-group  web   create");
    shell.check(&[("vm-group get web", 4, "")]);
    check("apply", SHOP, 0, "VM group web created");
    shell.check(&[("vm-group scale web 1", 0, ""), ("vm-group wait web", 0, "")]);
    let [groups, vms] =
        ["vm-group", "vm"].map(|noun| shell.ok(&format!("{noun} list -o manifest")).out);
    assert!(vms.contains("mon-fri 7-20") && !vms.contains("web-"), "{vms}");
    for text in [SHOP, &groups, &vms] {
        shell.write("file.yaml", text);
        let actions = shell.ok("plan -f file.yaml --columns action --no-headers").out;
        assert!(actions.lines().all(|action| action == "unchanged"), "{text}\n{actions}");
    }
    shell.ok("vm-group delete web");
    check("apply", &groups, 0, "created");
    assert_eq!(shell.ok("vm-group get web -o manifest").out, groups);

    for (name, spec, code, part) in [
        ("web", "{max: 6}", 0, "max 4 → 6\n"),
        ("web", "{drain: null}", 0, "drain_seconds 120 → 30"),
        ("web", "{template: {publish: 81}}", 0, "→ [\"81\"]\n"),
        ("web", "{template: {memory: 1G}}", 0, "template.memory_mib 256 → 1024; replaces"),
        ("web", "{template: {userData: '#!/bin/sh'}}", 0, "template.user_data changes;"),
        ("web", "{min: 7}", 2, "nothing was changed"),
        ("web", "{image: tiny}", 2, "belongs under `template`"),
        ("web", "{template: {userData: \"#cloud-config\\na: [\"}}", 2, "user_data: line "),
        ("new", "{template: {image: tiny}}", 2, "has no `max`"),
        ("new", "{max: 1}", 2, "has no `template.image`"),
    ] {
        check("apply", &format!("{{kind: vm-group, name: {name}, spec: {spec}}}"), code, part);
    }
    for (schedule, code, part) in [
        ("{times: sat 9-12, timeZone: Asia/Tokyo}", 0, "mon-fri 7-20 UTC → sat 9-12 Asia/Tokyo"),
        ("{times: nights}", 2, "vms[0].schedule: "),
        ("null", 0, "schedule of VM dev removed"),
    ] {
        check(
            "apply",
            &format!("{{kind: vm, name: dev, spec: {{}}, schedule: {schedule}}}"),
            code,
            part,
        );
    }
    lab.cluster.stop().await;
}
