//! SSH, commands and files in simulated guests. The CLI asks the second node first: `near` is on its host, and `far`
//! on the first node's.

use std::{
    fs,
    io::{Read, Write},
    os::unix::fs::PermissionsExt,
    process::{Command, Stdio},
};

use client::{
    Client,
    v1::{self, guests_client::GuestsClient},
};
use drivers::guest_access::{CHUNK_BYTES, INPUT_BYTES_MAX};
use eventually::eventually;
use tempfile::TempDir;
use tonic::Code;

use crate::{
    compute::migration::migrate,
    harness::{Lab, create_vm, get_vm, spec, wait_done},
    identity::isolation::project,
    shell::{CommandOutput, captured},
};

/// Stands in for ssh, which would read the user's configuration. It prints its arguments, and then fails to log in if
/// the file `refuses` exists.
const SSH: &str = "#!/bin/sh\necho \"$*\"\n[ ! -e refuses ] || exit 255\n";

struct Fixture {
    lab: Lab,
    directory: TempDir,
}

impl Fixture {
    async fn open() -> Fixture {
        let lab = Lab::start(2, 2, 0).await;
        lab.create_image("tiny").await;
        let client = lab.client();
        for (vm, host) in [("near", "host-0002"), ("far", "host-0001")] {
            let created = create_vm(&client, vm, spec()).await.unwrap();
            wait_done(&client, &created).await;
            if get_vm(&client, vm).await.unwrap().host != host {
                let moved = migrate(&client, vm, host, 0).await.unwrap();
                assert_eq!(wait_done(&client, &moved).await.status, "done");
            }
        }
        let fixture = Fixture { lab, directory: tempfile::tempdir().unwrap() };
        let mut access = fixture.lab.cluster.access.clone();
        access.endpoints.remove(0);
        fixture.write("access.json", &serde_json::to_vec(&access).unwrap());
        fixture.write("ssh", SSH.as_bytes());
        let executable = fs::Permissions::from_mode(0o755);
        fs::set_permissions(fixture.directory.path().join("ssh"), executable).unwrap();
        for vm in ["near", "far"] {
            fixture.await_access(&client, vm).await;
        }
        fixture
    }

    /// Waits until the VM's host has reported its capabilities.
    async fn await_access(&self, client: &Client, vm: &str) {
        eventually(async || run(client, vm, &["true"]).await).await;
    }

    fn write(&self, name: &str, content: &[u8]) {
        fs::write(self.directory.path().join(name), content).unwrap();
    }

    fn read(&self, name: &str) -> Vec<u8> {
        fs::read(self.directory.path().join(name)).unwrap()
    }

    fn command(&self, line: &str) -> Command {
        let directory = self.directory.path();
        let mut command = Command::new(env!("CARGO_BIN_EXE_novacron"));
        command.args(line.split(' ')).current_dir(directory).env_remove("NOVACRON_PROJECT");
        command.env("NOVACRON_ACCESS", "access.json").env("XDG_CONFIG_HOME", directory);
        command.env("PATH", directory);
        command
    }

    /// Runs the CLI with `input` in its standard input. Each of `words` must be in its output or its errors.
    #[track_caller]
    fn check(&self, line: &str, input: &[u8], code: i32, words: &[&str]) {
        self.write("input", input);
        let input = fs::File::open(self.directory.path().join("input")).unwrap();
        let CommandOutput { code: found, out, err } =
            captured(self.command(line).stdin(input).output().unwrap());
        assert_eq!(found, Some(code), "{line}: {out}{err}");
        for word in words {
            assert!(out.contains(word) || err.contains(word), "{line}: no {word:?} in {out}{err}");
        }
    }
}

async fn run(
    client: &Client,
    vm: &str,
    command: &[&str],
) -> Result<v1::RunGuestCommandResponse, client::Error> {
    let request = v1::RunGuestCommandRequest {
        project: "default".to_owned(),
        vm: vm.to_owned(),
        command: command.iter().map(ToString::to_string).collect(),
        ..Default::default()
    };
    let call = client.call(request, async |channel, request| {
        GuestsClient::new(channel).run_guest_command(request).await
    });
    call.await
}

#[tokio::test(flavor = "multi_thread")]
async fn operators_reach_guests_through_any_node() {
    let fixture = Fixture::open().await;
    for vm in ["near", "far"] {
        commands_keep_their_streams_and_exit_code(&fixture, vm);
        files_are_copied_completely_or_not_at_all(&fixture, vm);
        ssh_is_relayed(&fixture, vm).await;
    }
    only_operators_of_the_project_get_in(&fixture).await;
    ssh_replaces_a_missing_agent(&fixture);
    fixture.lab.cluster.stop().await;
}

fn commands_keep_their_streams_and_exit_code(fixture: &Fixture, vm: &str) {
    let check = |options: &str, input: &[u8], code, words: &[&str]| {
        fixture.check(&format!("vm exec {vm} {options}"), input, code, words);
    };
    check("-- cat /etc/hostname", b"", 0, &[vm]);
    check("--stdin -- cat", b"typed", 0, &["typed"]);
    check("-- unknown", b"", 127, &["knows only"]);
    check("--timeout 20 -- sleep 21", b"", 7, &["within 20 s"]);
    check("--stdin -- cat", &vec![0; INPUT_BYTES_MAX + 1], 2, &["96 KiB", "--ssh"]);
}

fn files_are_copied_completely_or_not_at_all(fixture: &Fixture, vm: &str) {
    for length in [0, CHUNK_BYTES, 2 * CHUNK_BYTES + 7] {
        let content: Vec<u8> = (0..=u8::MAX).chain([0]).cycle().take(length).collect();
        fixture.write("sent", &content);
        fixture.check(&format!("vm cp sent {vm}:/tmp/"), b"", 0, &[]);
        fixture.check(&format!("vm cp {vm}:/tmp/sent back"), b"", 0, &[]);
        assert!(fixture.read("back") == content, "{length} bytes");
    }
    let before = fixture.read("back");
    fixture.write("sent", &vec![1; 9 << 20]);
    fixture.check(&format!("vm cp sent {vm}:/tmp/"), b"", 1, &["no space"]);
    fixture.check(&format!("vm cp {vm}:/tmp/sent kept"), b"", 0, &[]);
    fixture.check(&format!("vm cp {vm}:/missing back"), b"", 1, &["/missing", "no such file"]);
    assert!(fixture.read("kept") == before && fixture.read("back") == before);
    fixture.check(&format!("vm cp sent {vm}:sent"), b"", 2, &["absolute"]);

    fixture.write("text", &vec![b'a'; 2 * CHUNK_BYTES + 1]);
    fixture.check(&format!("vm cp text {vm}:/text"), b"", 0, &[]);
    fixture.check(&format!("vm exec {vm} -- cat /text"), b"", 1, &["cut after 1 MiB"]);
}

async fn ssh_is_relayed(fixture: &Fixture, vm: &str) {
    let id = get_vm(&fixture.lab.client(), vm).await.unwrap().id;
    let proxy = format!("vm ssh --stdio --project default {id}");
    let arguments = format!("{proxy} -oHostKeyAlias={id}.novacron {id}.novacron uptime -p");
    fixture.check(&format!("vm ssh {vm} -l me -- uptime -p"), b"", 0, &["-l me", &arguments]);
    fixture.check(&proxy, b"", 1, &["no SSH server"]);

    fixture.check(&format!("vm exec {vm} -- systemctl start ssh"), b"", 0, &[]);
    let mut command = fixture.command(&proxy);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let (sent, mut echoed) = (*b"\0\x1d\xff\n", [0; 4]);
    child.stdin.as_mut().unwrap().write_all(&sent).unwrap();
    child.stdout.as_mut().unwrap().read_exact(&mut echoed).unwrap();
    assert_eq!(echoed, sent);
    assert!(child.wait().unwrap().success());
}

async fn only_operators_of_the_project_get_in(fixture: &Fixture) {
    let lab = &fixture.lab;
    project(&lab.client(), "blue").await;
    for (project, role, command, expected) in [
        ("default", "operator", &["true"][..], None),
        ("default", "operator", &[], Some(Code::InvalidArgument)),
        ("default", "operator", &["echo", "\0"], Some(Code::InvalidArgument)),
        ("default", "viewer", &["true"], Some(Code::PermissionDenied)),
        ("blue", "admin", &["true"], Some(Code::NotFound)),
    ] {
        let name = format!("{role}-{}", command.len());
        let (client, _) = lab.client_in(project, role, &name).await;
        for vm in ["near", "far"] {
            let refusal = run(&client, vm, command).await.err();
            assert_eq!(refusal.and_then(|error| error.code()), expected, "{role} of {project}");
        }
    }
}

fn ssh_replaces_a_missing_agent(fixture: &Fixture) {
    fixture.check("vm exec far -- systemctl stop ssh", b"", 0, &[]);
    for vm in ["near", "far"] {
        fixture.check(&format!("vm exec {vm} -- systemctl stop qemu-guest-agent"), b"", 0, &[]);
    }
    fixture.check("vm exec near -- echo $HOME", b"", 0, &[".novacron -- echo '$HOME'"]);
    fixture.write("refuses", b"");
    fixture.check("vm exec near -- true", b"", 255, &["qemu-guest-agent", "--login"]);
    let both = ["agent: no agent runs", "qemu-guest-agent", "SSH: a simulated guest has no SSH"];
    for line in ["vm exec far -- true", "vm cp text far:/", "vm cp far:/text new"] {
        fixture.check(line, b"", 1, &both);
    }
    assert!(!fixture.directory.path().join("new").exists());
}
