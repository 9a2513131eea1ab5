use std::{
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use domain::limit::NODES_MAX;
use raft_store::identity::CertAuthority;
use rustls::{
    RootCertStore,
    pki_types::{CertificateDer, UnixTime, pem::PemObject},
    server::WebPkiClientVerifier,
};
use tempfile::TempDir;

use super::{
    Etc, NodeId,
    certificates::{Issuer, Program},
    host_of, wall_ms,
};

const DAY_S: u64 = 86_400;

fn issuer(authority: &CertAuthority, node: NodeId) -> Issuer {
    Issuer::new(authority, node, "10.0.0.1".to_owned()).unwrap()
}

/// An /etc in which QEMU has the test's own group.
fn etc() -> (TempDir, Etc) {
    let directory = tempfile::tempdir().unwrap();
    let gid = directory.path().metadata().unwrap().gid();
    std::fs::write(directory.path().join("group"), format!("libvirt-qemu:x:{gid}:\n")).unwrap();
    let etc = Etc(directory.path().to_owned());
    (directory, etc)
}

/// The path and content of each file in a directory and below.
fn contents(directory: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let paths = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let mut all: Vec<_> = paths
        .flat_map(|path| match std::fs::read(&path) {
            Ok(bytes) => vec![(path, bytes)],
            Err(_) => contents(&path),
        })
        .collect();
    all.sort();
    all
}

fn is_admitted(authorities: &str, certificate: &str) -> bool {
    let mut roots = RootCertStore::empty();
    for authority in CertificateDer::pem_slice_iter(authorities.as_bytes()) {
        roots.add(authority.unwrap()).unwrap();
    }
    let provider = plumbing::tls::provider();
    let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider);
    let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap();
    verifier.build().unwrap().verify_client_cert(&certificate, &[], UnixTime::now()).is_ok()
}

#[test]
fn only_the_same_program_of_a_member_is_admitted() {
    use Program::{Libvirt, Qemu};
    let [cluster, restored] = ["c", "c"].map(|name| CertAuthority::create(name).unwrap());
    let issue = |authority: &CertAuthority, node, program| {
        issuer(authority, node).issue(program, &[1, 2], wall_ms() / 1_000).unwrap()
    };
    // The client's cluster, node and program, the program on node 1, and whether that admits the client.
    for (authority, node, client, server, expected) in [
        (&cluster, 1, Libvirt, Libvirt, true),
        (&cluster, 2, Libvirt, Libvirt, true),
        (&cluster, 2, Qemu, Qemu, true),
        (&cluster, 2, Qemu, Libvirt, false),
        (&cluster, 3, Libvirt, Libvirt, false),
        (&cluster, 3, Qemu, Qemu, false),
        (&restored, 2, Libvirt, Libvirt, false),
    ] {
        let certificate = issue(authority, node, client).certificate;
        let admitted = is_admitted(&issue(&cluster, 1, server).authorities, &certificate);
        assert_eq!(admitted, expected, "{client:?} of node {node} at {server:?}");
        assert!(!is_admitted(cluster.certificate_pem(), &certificate), "it opens the Raft port");
    }
}

#[test]
fn authorities_of_the_largest_cluster_fit_libvirts_limit() {
    let authority = CertAuthority::create("c").unwrap();
    let members: Vec<NodeId> = (1_u64 << 48..).take(NODES_MAX).collect();
    let credentials = issuer(&authority, 1).issue(Program::Libvirt, &members, 0).unwrap();
    assert!(credentials.authorities.len() < 63 << 10, "{}", credentials.authorities.len());
}

#[test]
fn files_change_with_members_time_and_authority() {
    let (directory, etc) = etc();
    let [cluster, restored] = ["c", "c"].map(|name| CertAuthority::create(name).unwrap());
    assert!(!etc.is_managed());
    // The authority, the members, the day, and whether files are written.
    for (authority, members, day, expected) in [
        (&cluster, [1].as_slice(), 21_000, true),
        (&cluster, &[1], 21_029, false),
        (&cluster, &[1, 2], 21_029, true),
        (&cluster, &[1, 2], 21_030, true),
        (&cluster, &[1, 2], 21_000, true),
        (&restored, &[1, 2], 21_000, true),
        (&restored, &[1, 2], 21_000, false),
    ] {
        let written = etc.write(&issuer(authority, 1), members, day * DAY_S).unwrap();
        assert_eq!(written, expected, "{members:?} on day {day}");
        assert!(etc.expiry_s().unwrap().unsigned_abs() > (day + 360) * DAY_S);
    }
    for (file, mode) in [
        ("libvirt/private/serverkey.pem", 0o600),
        ("libvirt/private/clientkey.pem", 0o600),
        ("qemu/server-key.pem", 0o640),
        ("qemu/client-key.pem", 0o640),
        ("qemu", 0o755),
    ] {
        let metadata = directory.path().join("pki").join(file).metadata().unwrap();
        assert_eq!(metadata.mode() & 0o777, mode, "{file}");
    }
    assert!(etc.is_managed());
    etc.remove().unwrap();
    assert_eq!(contents(&directory.path().join("pki")), []);
}

#[test]
fn setup_of_an_admin_is_left_alone() {
    let authority = CertAuthority::create("c").unwrap();
    // The admin's file, its text, and a part of the error; empty for none.
    for (file, text, expected) in [
        ("pki/CA/cacert.pem", "mine", "cacert.pem was not written by NovaCron"),
        ("pki/qemu/server-key.pem", "", "server-key.pem was not written by NovaCron"),
        ("pki/libvirt-migrate/ca-cert.pem", "mine", "libvirt-migrate was not written"),
        ("libvirt/libvirtd.conf", " tls_no_verify_certificate=1", "sets tls_no_verify_certificate"),
        ("libvirt/libvirtd.conf", "ca_file = \"/srv/ca.pem\"", "sets ca_file"),
        ("libvirt/qemu.conf", "default_tls_x509_verify = 0", "sets default_tls_x509_verify"),
        ("libvirt/qemu.conf", "migrate_tls_x509_verify = 1 # as usual", ""),
        ("libvirt/libvirtd.conf", "#ca_file = \"/srv/ca.pem\"\nauth_tcp = \"none\"", ""),
    ] {
        for is_written_before in [false, true] {
            let (directory, etc) = etc();
            if is_written_before {
                etc.write(&issuer(&authority, 1), &[], 0).unwrap();
            }
            let path = directory.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
            let before = contents(directory.path());
            let error = etc.write(&issuer(&authority, 1), &[2], 0).err();
            let error = error.map(|error| format!("{error:#}")).unwrap_or_default();
            assert!(error.contains(expected), "{file}: {error}");
            assert_eq!(
                contents(directory.path()) != before,
                expected.is_empty(),
                "{file}: {error}"
            );
            assert!(!(file.starts_with("pki") && etc.is_managed()), "{file} would be deleted");
        }
    }
}

#[test]
fn port_with_an_admins_certificates_is_not_closed() {
    let authority = CertAuthority::create("c").unwrap();
    for (text, is_managed) in [
        ("ca_file = \"/srv/ca.pem\"", false),
        ("cert_file = \"/srv/cert.pem\"", false),
        ("key_file = \"/srv/key.pem\"", false),
        ("ca_file = \"/etc/pki/CA/cacert.pem\"", true),
        ("#ca_file = \"/srv/ca.pem\"", true),
        ("tls_no_verify_certificate = 1", true),
    ] {
        let (directory, etc) = etc();
        etc.write(&issuer(&authority, 1), &[], 0).unwrap();
        std::fs::create_dir_all(directory.path().join("libvirt")).unwrap();
        std::fs::write(directory.path().join("libvirt/libvirtd.conf"), text).unwrap();
        assert_eq!(etc.is_managed(), is_managed, "{text}");
    }
}

#[test]
fn certificate_names_the_host_of_the_uri() {
    for (uri, expected) in [
        ("qemu+tls://10.0.0.1/system", Some("10.0.0.1")),
        ("qemu+tls://[fd00::1]:16514/system", Some("fd00::1")),
        ("qemu+tcp://h1.example/system?keepalive=5", Some("h1.example")),
        ("qemu:///system", None),
        ("h1", None),
    ] {
        assert_eq!(host_of(uri).as_deref(), expected, "{uri}");
    }
}
