use std::io::Write;

use super::*;

const KEY: &str =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

/// `part` is in the refusal, or after `doubt: ` in the doubt. It is empty for data that is read.
#[track_caller]
fn check(result: Result<Verdict, LineError>, part: &str, input: &str) {
    let found = match result {
        Ok(Verdict::Read) => String::new(),
        Ok(Verdict::Doubtful(reason)) => format!("doubt: {reason}"),
        Err(error) => error.to_string(),
    };
    assert!(found.contains(part) && found.is_empty() == part.is_empty(), "{input:?}: {found}");
    assert!(!found.contains("Winter27"), "{found}");
}

#[test]
fn format_of_user_data_is_known_by_its_beginning() {
    let gzip = |text: &str| {
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        gzip.write_all(text.as_bytes()).unwrap();
        gzip.finish().unwrap()
    };
    let table: &[(&[u8], &str)] = &[
        (b"", ""),
        (b"\n#Cloud-Config\na: 1\n", ""),
        (b"#cloud-config-archive\n- a\n", ""),
        (b"#!/bin/sh\necho [\n", ""),
        (b"#include\nhttps://example.org/a\n", ""),
        (b"## template: jinja\n#cloud-config\na: {{ b }}\n", ""),
        (b"Content-Type: multipart/mixed; boundary=b\nMIME-Version: 1.0\n\n--b--\n", ""),
        (&gzip("#cloud-config\n"), ""),
        (&gzip("#cloud-config\na: [\n"), "not valid YAML"),
        (b"\x1f\x8b\x08", "pack it again"),
        (b"packages: [nginx]\n", "begin with `#cloud-config`"),
        (b"# cloud-config\na: 1\n", "begin with `#cloud-config`"),
        (b"---\n#cloud-config\na: 1\n", "begin with `#cloud-config`"),
        (b"\xef\xbb\xbf#cloud-config\na: 1\n", "begin with `#cloud-config`"),
        (b"{\"ignition\": {}}", "doubt: cloud-init ignores"),
        (b"\x00\xff", "doubt: cloud-init ignores"),
    ];
    for (data, part) in table {
        check(check_user_data(data), part, &String::from_utf8_lossy(data));
    }
}

#[test]
fn cloud_config_that_would_be_dropped_is_refused() {
    for (text, part) in [
        ("", ""),
        ("---\r\na: 1\r\na: 2\r\n", ""),
        ("a: '\t' # \t\nb: |\n  \tc\nd: !!binary AA==\ne: x?y\n", ""),
        ("a: &a {b: 1}\nc: {<<: *a}\n", ""),
        ("hostname: {{ v1.local_hostname }}\n", "line 2: a key is in brackets"),
        ("a: 1\nhostname:\tweb\n", "line 3: there is a tab"),
        ("password: !Winter27\n", "line 2: a value begins with `!`"),
        ("runcmd:\n- [wget, http://a/?b=c]\n", "line 3: a value in brackets has `?`"),
        ("runcmd:\n- [test, a, =, b]\n", "operator"),
        ("runcmd: [\n[wget, -O, -, a],\n]\nb: \"c\nd\"\n", ""),
        ("- a\n", "needs `KEY: VALUE`"),
        ("a: \u{1b}\n", "control character"),
        ("packages: [git\n", "not valid YAML"),
        ("a: 1\nb:\u{a0}2\nc: 3\n", "line 3: there is a no-break space"),
        ("a: 1\n---\nb: 1\n", "line 3: a second document"),
        (&format!("ssh_authorized_keys: [{KEY} zoe]\n"), ""),
        (&format!("ssh_authorized_keys: {KEY}\n"), "must be a list"),
        ("ssh_authorized_keys: [~/.ssh/id.pub]\n", "line 2: this is not an SSH public key"),
        (
            "users:\n- default\n- ssh_authorized_keys: [ssh-rsa AAAA]\n",
            "line 4: this is an SSH key that was cut off",
        ),
        (
            "ssh_authorized_keys: [\"-----BEGIN OPENSSH PRIVATE KEY-----\\nWinter27\"]\n",
            "is a private key",
        ),
    ] {
        check(check_user_data(format!("#cloud-config\n{text}").as_bytes()), part, text);
    }
}

#[test]
fn network_config_that_leaves_the_guest_offline_is_refused() {
    let with_mac =
        |mac: &str| format!("version: 2\nethernets:\n  lan: {{match: {{macaddress: {mac}}}}}\n");
    for (text, part) in [
        ("", ""),
        ("version: 2\nethernets:\n  lan: {mtu: 1500, mtu: 1400}\n", ""),
        ("network:\n  version: 1\n  config: []\n", ""),
        ("network: {config: disabled}\n", ""),
        ("network: {version: 2}\n", "doubt: cloud-init before 22.2"),
        ("#cloud-config\npackages: [nginx]\n", "neither `version: 1`"),
        ("auto eth0\niface eth0 inet dhcp\n", "needs `KEY: VALUE`"),
        ("version: 2\nethernets:\n\u{a0}\u{a0}a: {}\n", "line 3: there is a no-break space"),
        (&with_mac("52:54:00:10:20:30"), "line 3: cloud-init takes this MAC address for a number"),
        (&with_mac("'52:54:00:10:20:30'"), ""),
        (&with_mac("52:54:00:10:20:60"), ""),
        (&with_mac("02:54:00:10:20:30"), ""),
    ] {
        check(check_network_config(text), part, text);
    }
}

#[test]
fn only_whole_public_keys_are_taken() {
    let limited = format!("no-pty,command=\"echo \\\"a b\\\"\" {KEY} zoe");
    for (line, expected) in [
        (KEY, Ok(KEY)),
        (&format!(" {}\r", KEY.replace(' ', "\t")), Ok(KEY)),
        (&limited, Ok(limited.as_str())),
        (&KEY.replace("ssh-ed25519", "ssh-rsa"), Err(UnusableKey::Damaged)),
        ("ssh-ed25519-cert-v01@openssh.com AAAAIHNz zoe", Err(UnusableKey::Certificate)),
        ("ssh-ed25519-cert AAAAIHNz zoe", Err(UnusableKey::Certificate)),
        ("-----BEGIN RSA PRIVATE KEY-----", Err(UnusableKey::Private)),
        ("---- BEGIN SSH2 PUBLIC KEY ----", Err(UnusableKey::Rfc4716)),
        ("The agent has no identities.", Err(UnusableKey::Other)),
    ] {
        let found = line.parse::<SshKey>().map(|key| key.to_string());
        assert_eq!(found, expected.map(str::to_owned), "{line}");
    }

    for length in 0..KEY.len() {
        assert!(KEY[..length].parse::<SshKey>().is_err(), "{length}");
    }
}
