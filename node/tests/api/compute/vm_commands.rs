//! The defaults of `vm create`, and the commands that copy, rename, rebuild and describe VMs.
//!
//! `Shell` runs the real CLI as an admin. Its directory is `HOME`, and it has no SSH agent. Exit codes: 2 invalid input,
//! 4 not found.

use std::{fs::Permissions, os::unix::fs::PermissionsExt};

use client::v1;

use crate::{
    harness::{Lab, get_vm},
    shell::{Shell, captured},
};

const ZOE: &str =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA1 zoe@laptop";
const TOKEN: &str =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA2 token";
const CI: &str =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA3 ci";

async fn start() -> (Lab, Shell) {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    (lab, shell)
}

fn spec(shell: &Shell, vm: &str) -> v1::VmSpec {
    let vm: v1::Vm = serde_json::from_str(&shell.ok(&format!("vm get {vm} -o json")).out).unwrap();
    vm.spec.unwrap()
}

fn cloud_config(keys: &[&str]) -> String {
    let entries: Vec<String> = keys.iter().map(|key| format!("  - \"{key}\"\n")).collect();
    format!("#cloud-config\nssh_authorized_keys:\n{}", entries.concat())
}

#[tokio::test(flavor = "multi_thread")]
async fn typed_vms_get_memory_a_nic_and_the_users_keys() {
    let (lab, shell) = start().await;
    shell.check(&[("vm create bare --image tiny", 0, "the guest has no SSH key")]);
    shell.write(".ssh/id_ed25519.pub", ZOE);
    shell.write(".ssh/id_ed25519-cert.pub", "ssh-ed25519-cert-v01@openssh.com AAAAIHNz zoe");
    shell.write("private", "-----BEGIN OPENSSH PRIVATE KEY-----\nsecret\n");
    shell.write("ci.pub", CI);
    shell.write("user.yaml", "#cloud-config\n");
    shell.write("file.yaml", "kind: vm\nname: file\nspec: {image: tiny}\n");
    shell.check(&[
        ("vm create web --image tiny", 0, "default user: zoe@laptop from "),
        ("vm create ci --image tiny --ssh-key ci.pub", 0, "ci from ci.pub"),
        ("vm create none --image tiny --no-ssh-keys --nic none", 0, ""),
        ("vm create own --image tiny --user-data user.yaml", 0, ""),
        ("vm create x --image tiny --ssh-key private", 2, "line 1 of private is a private key"),
        ("vm create x --image tiny --ssh-key ci.pub --user-data user.yaml", 2, "cannot be used"),
        ("apply -f file.yaml", 0, ""),
        ("vm clone file copy", 0, ""),
        // The project may use no bridge.
        ("project create red --vms 1 --bridge none", 0, "project red created"),
        ("credential create ci --role operator -p red --access-out ci.json", 0, ""),
        ("vm create red --image tiny --access ci.json", 0, ""),
        ("vm create second --image tiny --access ci.json --dry-run", 2, "quota"),
    ]);

    // This `ssh-add` stands in for an agent that has the key of the file, and one more.
    shell.write("bin/ssh-add", &format!("#!/bin/sh\necho '{ZOE}'\necho '{TOKEN}'\n"));
    let mut command = shell.command("vm create agent --image tiny");
    let bin = command.get_current_dir().unwrap().join("bin");
    std::fs::set_permissions(bin.join("ssh-add"), Permissions::from_mode(0o755)).unwrap();
    command.env("PATH", &bin).env("SSH_AUTH_SOCK", bin.join("socket"));
    let output = captured(command.output().unwrap());
    assert!(output.err.contains("token from the SSH agent"), "{}", output.err);

    // The VM, its memory in MiB, its number of NICs, and its user data.
    for (vm, memory_mib, nics, user_data) in [
        ("bare", 1024, 1, String::new()),
        ("web", 1024, 1, cloud_config(&[ZOE])),
        ("red -p red", 1024, 1, cloud_config(&[ZOE])),
        ("agent", 1024, 1, cloud_config(&[ZOE, TOKEN])),
        ("ci", 1024, 1, cloud_config(&[CI])),
        ("none", 1024, 0, String::new()),
        ("own", 1024, 1, "#cloud-config\n".to_owned()),
        ("file", 256, 0, String::new()),
        ("copy", 256, 0, String::new()),
    ] {
        let spec = spec(&shell, vm);
        let found = (spec.memory_mib, spec.nics.len(), spec.user_data);
        assert_eq!(found, (memory_mib, nics, user_data), "{vm}");
    }

    shell.ok("setting set failover-by-default 1");
    // Options, the VM's failover, and the reason that the command gives.
    let cases = [
        ("--pool shared", "restart", None),
        ("--pool shared --failover stay", "stay", None),
        ("--pool shared --host host-0001", "stay", Some("--host pins it")),
        ("--stopped", "stay", Some("its disks are on its host")),
    ];
    for (n, (options, failover, reason)) in cases.into_iter().enumerate() {
        let said = shell.ok(&format!("vm create f{n} --image tiny {options}")).err;
        assert_eq!(spec(&shell, &format!("f{n}")).failover, failover, "{options}");
        assert_eq!(said.contains("does not fail over"), reason.is_some(), "{said}");
        assert!(said.contains(reason.unwrap_or_default()), "{said}");
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn vms_are_cloned_renamed_rebuilt_and_described() {
    let (lab, shell) = start().await;
    lab.create_image("next").await;
    shell.write("ci.pub", CI);
    shell.write(
        "db.yaml",
        "kind: vm\nname: db\nspec:\n  image: tiny\n  description: |\n    The shop's\n    database\n  \
         placement: {preferApartFrom: {app: web}}\n",
    );
    shell.check(&[
        ("vm create web --image tiny --label app=web --description shop", 0, ""),
        ("apply -f db.yaml", 0, "created"),
        ("vm get db", 0, "\n\nThe shop's\ndatabase\n"),
        ("vm update db --prefer-apart-from app- --description=", 0, "updated"),
        ("host update host-0001 --description rack-7", 0, ""),
        ("host get host-0001", 0, "\n\nrack-7\n"),
        ("project update default --description ours", 0, ""),
        ("project get default", 0, "\n\nours\n"),
        ("vm create lan --image tiny --nic bridge:vmbr0.100 --async", 0, ""),
        ("vm clone web web2 --memory 2G", 0, "VM web2 created"),
        ("vm clone web web2", 2, "exists already"),
        ("vm clone web web3 --vcpus 0", 2, "vcpus"),
        ("snapshot list web", 0, "nothing found"),
        ("vm rename web2 shop", 0, "renamed"),
        ("vm get web2", 4, ""),
        ("vm get shop", 0, "2048 MiB"),
    ]);
    let db = spec(&shell, "db");
    assert_eq!(db.description, "");
    assert!(db.placement.unwrap_or_default().prefer_apart_from.is_empty());

    let client = lab.client();
    let old = get_vm(&client, "web").await.unwrap();
    assert_ne!(old.host, get_vm(&client, "db").await.unwrap().host);
    for (answer, code, image) in [("n\n", 1, "tiny"), ("y\n", 0, "next")] {
        let asked = shell.on_terminal("vm rebuild web --image next --ssh-key ci.pub", answer);
        assert!(asked.out.contains("with image next? [y/N]"), "{}", asked.out);
        assert_eq!((asked.code, spec(&shell, "web").image.as_str()), (Some(code), image));
    }
    shell.ok("vm rebuild web");
    let new = get_vm(&client, "web").await.unwrap();
    assert_eq!((new.id, new.macs), (old.id, old.macs));
    assert_eq!(new.spec.unwrap().user_data, cloud_config(&[CI]));
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn clone_that_no_host_can_take_is_refused_and_leaves_nothing() {
    let (lab, shell) = start().await;
    let apart = |app: &str| format!("--image tiny --label app={app} --apart-from app={app}");
    shell.check(&[
        (&format!("vm create web {}", apart("web")), 0, ""),
        ("vm clone web x", 3, "excluded by anti-affinity to VM web"),
        ("vm clone web x --stopped", 3, "add `--apart-from app- --label app-`"),
        ("vm clone web x --apart-from app-", 3, "add `--label app-`"),
        ("vm clone web x --label app- --apart-from app- --host-label a=b", 3, "without label a=b"),
        ("vm clone web x --label app- --apart-from app- --memory 1T", 3, "without enough memory"),
        ("snapshot list web", 0, "nothing found"),
        ("vm get x", 4, ""),
        // The remedy works.
        ("vm clone web web2 --apart-from app- --label app-", 0, "VM web2 created"),
        ("vm migrate web2", 0, ""),
        ("vm update web2 --apart-from app=web --label app=web", 0, ""),
        // With a pool, the rule holds until the hosts run out.
        (&format!("vm create db {} --pool shared", apart("db")), 0, ""),
        ("vm clone db db2", 0, "VM db2 created"),
        ("vm clone db x", 3, "needs a host with pool shared"),
        ("snapshot list db", 0, "nothing found"),
        ("project create red", 0, ""),
        ("credential create ci --role operator -p red --access-out ci.json", 0, ""),
        (&format!("vm create red {} --access ci.json", apart("red")), 0, ""),
        ("snapshot create red one --access ci.json", 0, ""),
        ("vm create x --from red/one --dry-run -p red", 3, "without the snapshot"),
        ("vm create x --from red/one --dry-run --access ci.json", 3, ""),
    ]);
    let member = shell.run("vm clone red x --access ci.json");
    assert_eq!(member.code, Some(3), "{}", member.err);
    assert!(member.err.contains("--label app-"), "{}", member.err);
    assert!(!member.err.contains("excluded by"), "members do not see hosts: {}", member.err);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn update_is_refused_only_if_the_spec_has_changed_meanwhile() {
    let (lab, shell) = start().await;
    shell.write("script", "#!/bin/sh\n");
    shell.ok("vm create web --image tiny --user-data script");
    let directory = tempfile::tempdir().unwrap();
    let pipe = directory.path().join("user-data");
    assert!(std::process::Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    for (meanwhile, code) in [("snapshot create web one", 0), ("vm update web --label a=b", 5)] {
        let line = format!("vm update web --description {code} --user-data {}", pipe.display());
        let update = shell.command(&line).spawn().unwrap();
        // The command reads the VM before it opens the pipe.
        let writer = std::fs::File::create(&pipe).unwrap();
        shell.ok(meanwhile);
        std::fs::write(&pipe, "#!/bin/sh\n").unwrap();
        drop(writer);
        let output = captured(update.wait_with_output().unwrap());
        assert_eq!(output.code, Some(code), "{meanwhile}: {}", output.err);
        assert_eq!(spec(&shell, "web").description, "0");
    }
    lab.cluster.stop().await;
}
