//! An admin's own certificate: ordinary files work, and unusable ones are refused with their cause.

use std::{
    path::PathBuf,
    sync::Arc,
    time::{Duration, SystemTime},
};

use actors::{AlertReceiver, ReceiverKind};
use cli::CheckStatus;
use domain::{alert::Severity, name::Name};
use eventually::until;
use novacron::{config::Config, doctor::check_all};
use rcgen::{
    BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, DnType,
    ExtendedKeyUsagePurpose, IsCa, KeyPair, date_time_ymd,
};

use super::authority::connect;
use crate::{harness::Lab, monitoring::doctor::free_address, shell::Shell};

/// A company's CA, and a machine's files.
struct Company {
    root: CertifiedIssuer<'static, KeyPair>,
    intermediate: CertifiedIssuer<'static, KeyPair>,
    key: KeyPair,
    directory: tempfile::TempDir,
}

fn authority(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

fn new_key() -> KeyPair {
    KeyPair::generate().unwrap()
}

fn expire(params: &mut CertificateParams) {
    params.not_after = date_time_ymd(2020, 1, 1);
}

impl Company {
    fn new() -> Company {
        let root = CertifiedIssuer::self_signed(authority("root"), new_key()).unwrap();
        let intermediate =
            CertifiedIssuer::signed_by(authority("servers"), new_key(), &root).unwrap();
        Company { root, intermediate, key: new_key(), directory: tempfile::tempdir().unwrap() }
    }

    fn issue(&self, change: impl FnOnce(&mut CertificateParams)) -> Certificate {
        let mut params =
            CertificateParams::new(["vms.example", "127.0.0.1"].map(str::to_owned)).unwrap();
        change(&mut params);
        params.signed_by(&self.key, &self.intermediate).unwrap()
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Writes the two files, and returns a configuration file that names them.
    fn install(&self, certificate: impl AsRef<[u8]>, key: impl AsRef<[u8]>) -> PathBuf {
        std::fs::write(self.path("certificate"), certificate).unwrap();
        std::fs::write(self.path("key"), key).unwrap();

        let config = format!(
            "[cluster]\nname = \"c\"\n[node]\nname = \"n1\"\ndata_directory = {:?}\n\
             peer_address = {:?}\napi_address = {:?}\n[api]\ncertificate = {:?}\nkey = {:?}\n",
            self.path("data"),
            free_address(),
            free_address(),
            self.path("certificate"),
            self.path("key"),
        );
        std::fs::write(self.path("cluster.toml"), config).unwrap();
        self.path("cluster.toml")
    }

    /// Asserts that `config check` refuses the files with this cause.
    fn assert_refused(&self, certificate: impl AsRef<[u8]>, key: impl AsRef<[u8]>, cause: &str) {
        let error = Config::read_for_setup(&self.install(certificate, key)).err();
        let error = error.map(|error| error.to_string()).unwrap_or_default();
        assert!(error.contains(cause), "{cause}: {error}");
    }

    async fn launch(&self) -> Lab {
        Lab::launch(1, 0, |options| {
            options.api.certificate = Some(self.path("certificate"));
            options.api.key = Some(self.path("key"));
        })
        .await
    }
}

#[test]
fn unusable_certificates_are_refused_with_their_cause() {
    let company = Company::new();
    let key = company.key.serialize_pem();
    let good = company.issue(|_| {}).pem();
    let early = company.issue(|params| params.not_before = date_time_ymd(3000, 1, 1));
    let nameless = company.issue(|params| params.subject_alt_names.clear());
    let for_clients = company
        .issue(|params| params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth]);
    let mut outdated = authority("servers");
    expire(&mut outdated);
    let outdated = outdated.signed_by(&new_key(), &company.root).unwrap();

    for (certificate, cause) in [
        (company.issue(expire).pem(), "it expired on"),
        (good.clone() + &outdated.pem(), "its intermediate certificate: it expired"),
        (early.pem(), "it is not valid before"),
        (nameless.pem(), "no subjectAltName"),
        (for_clients.pem(), "serverAuth"),
        (company.root.pem(), "is not the key of"),
        (good[..200].to_owned(), "cut off"),
        (key.clone(), "it has no certificate"),
        (good.replace("CERTIFICATE", "PKCS7"), "openssl pkcs7 -in"),
    ] {
        company.assert_refused(certificate, &key, cause);
    }

    company.assert_refused(&good, key.replace("PRIVATE", "ENCRYPTED PRIVATE"), "has a password");
    company.assert_refused(&good, &good, "no unencrypted private key");
    let latin1 = [b"friendlyName: B\xfcro\n", key.as_bytes()].concat();
    company.assert_refused(&good, latin1, "save it as UTF-8");

    // The beginnings of a .pfx and a .p7b, and a key that names the curve P-521.
    company.assert_refused(b"\x30\x82\x09\xd7\x02\x01\x03\x30", &key, "openssl pkcs12");
    company.assert_refused(b"\x30\x82\x03\x36\x06\x09\x2a", &key, "openssl pkcs7 -inform der");
    let p521 =
        [&b"\x30\x50\x02\x01\x01\x04\x42"[..], &[1; 66], b"\xa0\x07\x06\x05\x2b\x81\x04\x00\x23"];
    company.assert_refused(&good, p521.concat(), "unsupported kind of key");
}

#[test]
fn ordinary_files_are_accepted() {
    let company = Company::new();
    let leaf = company.issue(|_| {});
    let key = company.key.serialize_pem();
    let both = key.clone() + &leaf.pem();
    let utf16: Vec<u8> =
        format!("\u{feff}{both}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let named = format!("friendlyName: Büro\n{both}").into_bytes();

    for file in [both.replace('\n', "\r\n    ").into_bytes(), both.into_bytes(), utf16, named] {
        Config::read_for_setup(&company.install(&file, &file)).unwrap();
    }
    Config::read_for_setup(&company.install(leaf.der(), company.key.serialize_der())).unwrap();
    Config::read_for_setup(&company.install(company.issue(expire).pem() + &leaf.pem(), key))
        .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn joined_chain_is_served_by_name_and_address_and_outlasts_an_expired_one() {
    let company = Company::new();
    let key = company.key.serialize_pem();
    let root = company.root.pem();
    // The root comes first, and each part has a byte-order mark and no final newline.
    let parts = [root.clone(), company.intermediate.pem(), company.issue(|_| {}).pem()];
    company.install(parts.map(|part| format!("\u{feff}{}", part.trim())).concat(), &key);
    let lab = company.launch().await;
    let shell = Shell::new(&lab);

    company.install(company.issue(expire).pem(), &key);
    until("the refusal", async || shell.ok("cluster status").out.contains("it expired on")).await;
    for name in ["vms.example", "127.0.0.1"] {
        connect(&lab.cluster.access.endpoints[0], name, &root, None).await.unwrap();
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn address_that_the_certificate_lacks_keeps_the_nodes_own() {
    let company = Company::new();
    let other = rcgen::SanType::IpAddress([127, 0, 0, 2].into());
    let leaf = company.issue(|params| params.subject_alt_names = vec![other]);
    company.install(leaf.pem(), company.key.serialize_pem());

    let lab = company.launch().await;
    let authority = Shell::new(&lab).ok("cluster ca --pem").out;
    connect(&lab.cluster.access.endpoints[0], "127.0.0.1", &authority, None).await.unwrap();
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_grades_the_own_certificate() {
    let company = Company::new();
    let soon = SystemTime::now() + Duration::from_secs(5 * 86_400 + 43_200);
    for (leaf, verdict, part) in [
        (company.issue(|params| params.not_after = soon.into()), CheckStatus::Warning, "in 5 days"),
        (company.issue(expire), CheckStatus::Bad, "it expired on"),
    ] {
        let file = company.install(leaf.pem(), company.key.serialize_pem());
        let receiver = format!(
            "[[audit_receiver]]\nname = \"siem\"\nurl = \"https://{}\"\nauthority = {certificate:?}\n\
             certificate = {certificate:?}\nkey = {:?}\n",
            free_address(),
            company.path("key"),
            certificate = company.path("certificate"),
        );
        std::fs::write(&file, std::fs::read_to_string(&file).unwrap() + &receiver).unwrap();

        let findings = check_all(&file, Err(String::new())).await;
        for check in ["api.certificate", "audit_receiver.certificate"] {
            let own = findings.iter().find(|finding| finding.check == check).expect(check);
            assert!(own.verdict == verdict && own.found.contains(part), "{own:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn client_certificate_of_an_audit_receiver_alerts_before_it_expires() {
    let company = Company::new();
    let soon = SystemTime::now() + Duration::from_secs(5 * 86_400);
    let leaf = company.issue(|params| params.not_after = soon.into());
    company.install(leaf.pem(), company.key.serialize_pem());

    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let receiver = AlertReceiver {
        name: Name::new("siem").unwrap(),
        kind: ReceiverKind::Webhook,
        url: format!("https://{}", listener.local_addr().unwrap()),
        bearer_token: None,
        ca_pem: None,
        client_files: Some((company.path("certificate"), company.path("key"))),
        min_severity: Severity::Info,
        failure: Arc::default(),
    };
    let lab = Lab::launch(1, 0, |options| options.upkeep.audit_receivers = [receiver].into()).await;

    let shell = Shell::new(&lab);
    until("the alert", async || shell.ok("alert list").out.contains("certificate-expires")).await;
    lab.cluster.stop().await;
}
