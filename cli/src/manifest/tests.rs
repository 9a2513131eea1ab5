//! Tests of parsing manifests, and of the error messages.

use super::{file::parse, *};

/// A spec with a field of every type.
fn old() -> v1::VmSpec {
    serde_json::from_value(json!({
        "vcpus": 4, "memoryMib": 512, "image": "tiny", "rootDiskMib": 900,
        "nics": [{"network": "nat"}, {"network": "bridge:br0"}], "failover": "rebuild",
        "failoverPriority": 70, "deletionProtection": true,
        "labels": {"tier": "gold", "app.kubernetes.io/name": "web"},
        "placement": {"apartFrom": {"app": "web"}, "scoring": "pack"},
        "rent": {"priceMaxMicrosPerHour": "100000"},
    }))
    .unwrap()
}

#[test]
fn unset_fields_keep_their_values() {
    // A spec in a manifest, and the fields that it changes.
    let table = [
        ("{image: tiny}", json!({})),
        ("{image: tiny, vcpus: 4, memory_mib: 512}", json!({})),
        ("{vcpus: 2, memoryMib: 1024}", json!({"vcpus": 2, "memoryMib": 1024})),
        ("{deletion_protection: false}", json!({"deletionProtection": null})),
        ("{nics: []}", json!({"nics": null})),
        ("{vcpus: null, memory: ~}", json!({"vcpus": 1, "memoryMib": 256})),
        ("{nics: [{network: nat}]}", json!({"nics": [{"network": "nat"}]})),
        (
            "{failover: null, failoverPriority: null}",
            json!({"failover": null, "failoverPriority": null}),
        ),
        (
            "{labels: {tier: null, Env: test}}",
            json!({"labels": {"Env": "test", "app.kubernetes.io/name": "web"}}),
        ),
        ("{labels: {}}", json!({"labels": null})),
        (
            "{placement: {apart_from: {}, near: {app: db}}}",
            json!({"placement": {"near": {"app": "db"}, "scoring": "pack"}}),
        ),
        ("{placement: null}", json!({"placement": null})),
        ("{rent: {price-max: 73/month}}", json!({})),
        ("{rent: {priceMaxMicrosPerHour: 5}}", json!({"rent": {"priceMaxMicrosPerHour": "5"}})),
        ("{until: 2026-12-31T19:00:00+01:00}", json!({"until": "2026-12-31T18:00:00Z"})),
        (
            "{placement: {apartFrom: {}, where: NO, attested: [soc2], latency: {oslo: 9ms}}}",
            json!({"placement": {
                "scoring": "pack", "countries": ["NO"], "attested": ["soc2"], "latencyMs": {"oslo": 9},
            }}),
        ),
        ("{rent: null}", json!({"rent": null})),
        ("{publish: [22, 90-91:80-81/UDP]}", json!({"publish": ["22", "90:80/udp", "91:81/udp"]})),
        ("{publish: [443, 8053:53/udp]}", json!({"publish": ["443", "8053:53/udp"]})),
        (
            "{nics: [lab, {network: nat, allow: 10.0.0.9/32, bandwidth: 1gbit}]}",
            json!({"nics": [
                {"network": "lab"}, {"network": "nat", "allowed": ["10.0.0.9"], "bandwidthMbit": 1000},
            ]}),
        ),
    ];
    for (spec, changes) in table {
        let wanted = parse(format!("kind: vm\nname: web\nspec: {spec}\n").as_bytes(), "default")
            .unwrap()
            .vms;
        let mut expected = serde_json::to_value(old()).unwrap();
        for (field, value) in changes.as_object().unwrap() {
            expected.as_object_mut().unwrap().remove(field);
            if !value.is_null() {
                expected[field] = value.clone();
            }
        }
        let found = serde_json::to_value(wanted[0].spec(Some(&old())).unwrap()).unwrap();
        assert_eq!(found, expected, "{spec}");
    }
}

#[test]
fn a_new_vm_has_the_defaults_of_vm_create() {
    let wanted = parse(b"kind: vm\nname: web\nspec: {image: tiny}\n", "default").unwrap().vms;
    let expected = v1::VmSpec { image: "tiny".to_owned(), ..default_spec() };
    assert_eq!(wanted[0].spec(None).unwrap(), expected);
}

#[test]
fn errors_name_the_field_and_a_remedy() {
    let vm = |spec: &str| format!("kind: vm\nname: a\nspec: {spec}\n");
    let other = |kind: &str, spec: &str| format!("{{kind: {kind}, name: a, spec: {spec}}}\n");
    let table = [
        (other("network", "{prefix: 10.0.0.1/24}"), "networks[0].spec.prefix: \"10.0.0.1/24\""),
        (other("network", "{vlan: 20}"), "needs both fields"),
        (other("network", "{image: tiny}"), "use one of private, prefix"),
        (other("firewall", "{to: {app: db}}"), "firewalls[0].spec: would accept everything"),
        (other("firewall", "{from: ~, ports: ~}"), "`from` is empty, which would accept"),
        (other("firewall", "{from: {app: ~}}"), "a label has no value"),
        (other("firewall", "{from: {}, ports: [null]}"), "`ports` is empty, which would open"),
        (other("firewall", "{ports: [~, ~]}"), "`ports` is empty, which would open"),
        (other("firewall", "{fromPrefixes: [null], ports: 22}"), "`fromPrefixes` is empty"),
        (
            other("provider", "{credentials: 'key = hunter2'}"),
            "credentials: its value is not valid",
        ),
        (other("store", "{secret: hunter2}"), "secret: its value is not valid"),
        (other("firewall", "{ports: http}"), "use 443, 53/udp"),
        (other("address", "{ip: fd00::1}"), "use an IPv4 address"),
        ([other("network", "{}"), other("network", "~")].join("---\n"), "network a of project"),
        (vm("{publish: [80-900]}"), "vms[0].spec.publish[0]: \"80-900\" is not valid"),
        (vm("{vcpu: 1}"), "line 3: vms[0].spec.vcpu: is not a field; did you mean `vcpus`?"),
        (vm("{ram: 1}"), "use one of image, vcpus, memoryMib, memory"),
        (vm("{near: {app: db}}"), "belongs under `placement`"),
        (vm("{rent: {priceMax: cheap}}"), "per hour or month, as in `priceMax: 0.10/h`"),
        (vm("{placement: {rack: a}}"), "vms[0].spec.placement.rack: is not a field"),
        (vm("\n  image: tiny\n  memory: 2X"), "line 5: vms[0].spec.memory: \"2X\""),
        (vm("{memory: 1.0001G}"), "use a number of MiB"),
        (vm("{vcpus: 2.5}"), "use a whole number, as in `vcpus: 2`"),
        (vm("{until: 8h}"), "not a duration, as in `until: 2026-12-31T18:00:00Z`"),
        (vm("{placement: {where: [~]}}"), "placement.where[0]: has no value, which would lift"),
        (vm("{where: eu}"), "belongs under `placement`"),
        (vm("{placement: {latency: {oslo: near}}}"), "latency.oslo: \"near\" is not valid"),
        (vm("{vcpus: -1}"), "use a whole number"),
        (vm("{labels: {tier: [a, b]}}"), "labels.tier: has several values; use one text"),
        (vm("{failover: never}"), "use one of stay, rebuild, restart"),
        (vm("{deletionProtection: 2}"), "use true or false"),
        (vm("{userDataBytes: ä}"), "use base64"),
        (vm("{memoryMib: 1, memory_mib: 2}"), "twice"),
        (vm("{memoryMib: 1, memory: 2G}"), "twice"),
        (vm("{vcpus: 1, vcpus: 2}"), "line 3: `vcpus` appears twice"),
        (vm("tiny"), "names and values"),
        (vm(""), "vms[0].spec: is missing"),
        ("kind: picture\nname: a\nspec: {}".to_owned(), "use one of vm, address,"),
        ("kind: vm\nname: \"\"\nspec: {}".to_owned(), "vms[0].name: is missing"),
        ("name: a\nspec: {}".to_owned(), "add `kind: vm`"),
        ("kind: vm\nname: a\nimage: tiny".to_owned(), "belongs under `spec`"),
        (format!("{}---\n{}", vm("{}"), vm("{}")), "document 2, vms[1]: VM a of project"),
        (format!("{}---\n{}", vm("{}"), vm("{vcpus: x}")), "line 7: document 2, vms[1].spec"),
        (
            "phase: running\netag: \"7\"\nname: a".to_owned(),
            "use that of `vm get NAME -o manifest`",
        ),
        (
            "kind:\u{a0} vm\nname: a\nspec: {}".to_owned(),
            "line 1: there is a no-break space after `kind:`",
        ),
        (
            "kind: vm\nname: a\nspec:\n\u{a0}image: a".to_owned(),
            "line 4: there is a no-break space at",
        ),
        ("kind: vm\nname: [a".to_owned(), "not valid YAML"),
        (
            (1..100)
                .fold("- &a0 x\n".to_owned(), |text, n| format!("{text}- &a{n} [*a{}]\n", n - 1)),
            "line 65: values are nested more than 64",
        ),
        ("a: &a [*a]".to_owned(), "line 1: "),
        (String::new(), "contains no VM"),
        ("# later\n---\n".to_owned(), "contains no VM"),
    ];
    for (text, words) in table {
        let error = parse(text.as_bytes(), "default").unwrap_err();
        assert!(error.contains(words), "{text}\n{error}");
        for word in ["untagged", "struct", "Option", "novacron."] {
            assert!(!error.contains(word), "{text}\n{error}");
        }
    }
    let error = parse(vm("{vcpu: 1, memry: 2}").as_bytes(), "default").unwrap_err();
    assert_eq!(error.lines().count(), 3, "{error}");
}

#[test]
fn yaml_and_json_spellings_give_the_same_spec() {
    let expected = v1::VmSpec {
        vcpus: 2,
        memory_mib: 2048,
        image: "tiny".to_owned(),
        disks: vec![v1::Disk { size_mib: 20_480 }],
        nics: vec![crate::spec::nic::on("nat")],
        labels: [("site", "01"), ("rev", "1.10"), ("backup", "yes")]
            .map(|(label, value)| (label.to_owned(), value.to_owned()))
            .into(),
        ..Default::default()
    };
    let yaml = "kind: VM\r\nname: web\r\nspec:\r\n  image: tiny\r\n  vcpus: 2\r\n  memory: 2G\r\n  \
        disk: 20G\r\n  nics: [nat]\r\n  labels: {site: 01, rev: 1.10, backup: yes}\r\n";
    let json = r#"[{"kind": "vm", "name": "web", "spec": {"image": "tiny", "vcpus": 2.0, "memory_mib": 2048.0,
        "disks": [{"sizeMib": "20480"}], "nics": [{"network": "nat"}],
        "labels": {"site": "01", "rev": "1.10", "backup": "yes"}}}]"#;
    let list = "- &web\n  kind: vm\n  name: web\n  spec: &spec\n    {image: tiny, vcpus: 2, memory: 2 GiB, \
        disks: [{size: 20Gi}], nic: nat, labels: {site: '01', rev: 1.10, backup: yes}}\n\
        - {<<: *web, name: db, spec: {<<: *spec}}\n";
    for text in [yaml, json, list] {
        let wanted = parse(text.as_bytes(), "default").unwrap().vms;
        for vm in &wanted {
            assert_eq!(vm.spec(None).unwrap(), expected, "{text}");
        }
        assert_eq!(wanted.len(), if text == list { 2 } else { 1 });
    }
}

#[test]
fn written_manifests_parse_to_the_same_spec() {
    let long = "x y  ".repeat(50);
    let data = [
        "#cloud-config\nruncmd:\n  - [ls, \"a: b\"]\n\n",
        "#!/bin/sh\r\necho\t1 \r\n",
        "  #include\n ü",
        "#cloud-config",
        &long,
        "",
    ];
    for user_data in data {
        let mut spec = old();
        user_data.clone_into(&mut spec.user_data);
        spec.labels.extend(
            [("a", "01"), ("b", "no"), ("c", "null"), ("d", "~"), ("e", ""), ("f", "#: x")]
                .map(|(label, value)| (label.to_owned(), value.to_owned())),
        );
        let vm = v1::Vm {
            name: "007".to_owned(),
            project: "no".to_owned(),
            spec: Some(spec.clone()),
            ..Default::default()
        };
        let other = v1::Vm { name: "db".to_owned(), ..vm.clone() };
        let text = write(&[vm, other]).unwrap();
        let wanted =
            parse(text.as_bytes(), "default").unwrap_or_else(|error| panic!("{text}\n{error}")).vms;
        let names: Vec<_> = wanted.iter().map(|vm| (&*vm.project, &*vm.name)).collect();
        assert_eq!(names, [("no", "007"), ("no", "db")]);
        for old in [None, Some(&spec)] {
            assert_eq!(wanted[0].spec(old).unwrap(), spec, "{text}");
        }
    }
}

#[test]
fn written_firewalls_parse_to_the_same_spec() {
    for spec in [
        json!({}),
        json!({"from": {}}),
        json!({"to": {"a": "no"}, "from": {"labels": {"b": "01"}}, "ports": ["443", "53/udp"]}),
        json!({"fromPrefixes": ["10.0.0.0/8", "fd00::1"]}),
    ] {
        let firewall = json!({"name": "web", "project": "red", "spec": spec});
        let firewall: v1::Firewall = serde_json::from_value(firewall).unwrap();
        let text = dialect::export("firewall", &[&firewall]).unwrap();
        let read = parse(text.as_bytes(), "default").unwrap_or_else(|it| panic!("{text}\n{it}"));

        let mut values = read.objects[0].wanted(None);
        values.retain(|name, value| !value.is_null() && name != "name" && name != "project");
        assert_eq!(Some(serde_json::from_value(values.into()).unwrap()), firewall.spec, "{text}");
    }
}

#[test]
fn aliases_cannot_exhaust_the_memory() {
    // Few values of much text, and many values of little text.
    for (text, levels) in [("x".repeat(1 << 20), 3), ("x".to_owned(), 8)] {
        let lists = (1..=levels).map(|level| {
            format!("a{level}: &a{level} [{}]\n", vec![format!("*a{}", level - 1); 10].join(", "))
        });
        let manifest = format!("a0: &a0 {text}\n{}", lists.collect::<String>());
        let error = parse(manifest.as_bytes(), "default").unwrap_err();
        assert!(error.contains("aliases repeat too much"), "{levels} levels: {error}");
    }
}
