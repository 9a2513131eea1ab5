//! The rotation of the CA, and a certificate of an admin's own.

use std::sync::Arc;

use domain::name::Name;
use eventually::until;
use novacron::{
    dev::Access,
    files::IdentityFiles,
    node_setup::{self, NodeSetup},
};
use tokio::{io::AsyncReadExt, net::TcpStream};
use tokio_rustls::{
    TlsConnector,
    rustls::{
        ClientConfig, RootCertStore,
        pki_types::{CertificateDer, pem::PemObject},
    },
};

use super::json;
use crate::{
    call::check_refusals,
    harness::{Lab, client},
    shell::Shell,
};

/// Connects with TLS, and trusts only `authority`. With `thief`, shows that node's certificate.
pub(super) async fn connect(
    address: &str,
    name: &str,
    authority: &str,
    thief: Option<&IdentityFiles>,
) -> std::io::Result<tokio_rustls::client::TlsStream<TcpStream>> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(authority.as_bytes()).flatten());
    let config = ClientConfig::builder_with_provider(plumbing::tls::provider());
    let config =
        config.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots);
    let config = match thief {
        Some(files) => config.with_client_cert_resolver(files.peer_identity.clone()),
        None => config.with_no_client_auth(),
    };
    let tcp = TcpStream::connect(address).await?;
    TlsConnector::from(Arc::new(config)).connect(name.to_owned().try_into().unwrap(), tcp).await
}

/// Whether the first node's port for peers accepts a node's certificate.
async fn accepts(lab: &Lab, shell: &Shell, files: &IdentityFiles) -> bool {
    let address = json(shell, "cluster status -o json")["nodes"][0]["peerAddress"].clone();
    let authority = shell.ok("cluster ca --pem").out;
    let stream = connect(
        address.as_str().unwrap(),
        &lab.cluster.access.server_name,
        &authority,
        Some(files),
    );
    // With TLS 1.3 a refusal arrives after the handshake. A server that accepts waits for a request, or closes.
    let read = async { stream.await?.read_u8().await };
    let read = tokio::time::timeout(std::time::Duration::from_secs(3), read).await;
    !matches!(read, Ok(Err(error)) if error.to_string().contains("UnknownCA"))
}

#[tokio::test(flavor = "multi_thread")]
async fn old_keys_open_nothing_after_a_rotation_and_clients_go_on() {
    let mut lab = Lab::start(4, 3, 0).await;
    let shell = Shell::new(&lab);
    lab.await_voters(4).await;
    shell.check(&[
        ("secret init", 0, ""),
        ("image create tiny", 0, ""),
        ("vm create web --image tiny --memory 64", 0, ""),
        ("credential create early --cluster --access-out early.json", 0, ""),
        ("credential create late --cluster --access-out late.json", 0, ""),
        ("cluster rotate-ca --finish", 4, "not being rotated"),
        ("cluster transfer-leader n2", 0, ""),
    ]);
    let thief = IdentityFiles::load(&lab.directory().join("n4")).unwrap();
    lab.cluster.stop_node(3).await;
    // A rotation waits for every node, and can be cancelled until they use the new CA.
    let id = shell.ok("cluster rotate-ca --async").out;
    until("the wait", async || shell.ok("cluster ca").out.contains("step: n4\n")).await;
    shell.run(&format!("operation cancel {}", id.trim()));
    shell.check(&[("cluster ca", 0, "rotation   none"), ("cluster remove n4", 0, "rotate-ca")]);
    assert!(accepts(&lab, &shell, &thief).await);

    shell.check(&[
        ("cluster rotate-ca", 0, "late"),
        ("--access early.json vm list", 0, "web"),
        ("cluster ca", 0, "without the new CA: late\n"),
        ("cluster rotate-ca", 1, "CLUSTER_BUSY"),
    ]);
    assert!(!accepts(&lab, &shell, &thief).await);
    lab.cluster.stop_node(2).await;
    lab.cluster.start_node(2).await.unwrap();
    shell.check(&[
        ("cluster rotate-ca --finish", 0, "by hand"),
        ("--access early.json vm list", 0, "web"),
        ("--access late.json vm list --timeout 2s", 1, "certificate"),
        ("secret status", 0, "ready"),
        ("vm migrate web", 0, ""),
        ("vm logs web", 0, ""),
    ]);
    let proof = serde_json::json!({ "reason": "theft", "until_ms": u64::MAX }).to_string();
    let proof =
        novacron::sealing::Sealer::new(&thief.authority).seal_token(proof.as_bytes(), "emergency");
    let access =
        Access { authority: shell.ok("cluster ca --pem").out, ..lab.cluster.access.clone() };
    let attempt =
        ("CreateEmergencyCredential", serde_json::json!({ "proof": proof }), "not created by root");
    check_refusals(&client(&access), &[attempt]).await;

    shell.check(&[
        ("cluster rotate-ca --compromised", 0, "ncr."),
        ("--access early.json vm list --timeout 2s", 1, ""),
    ]);
    for node in 0..3 {
        lab.cluster.stop_node(node).await;
        lab.cluster.start_node(node).await.unwrap();
    }
    shell.check(&[
        ("secret status", 0, "ready"),
        ("vm create next --image tiny --memory 64", 0, ""),
    ]);
    assert!(
        accepts(&lab, &shell, &IdentityFiles::load(&lab.directory().join("n2")).unwrap()).await
    );
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn node_joins_during_a_rotation_once_the_others_use_the_new_ca() {
    let mut lab = Lab::start(2, 1, 0).await;
    let shell = Shell::new(&lab);
    lab.await_voters(2).await;
    shell.check(&[("secret init", 0, ""), ("setting set voters-max 1", 0, "")]);
    lab.await_voters(1).await;
    let old = json(&shell, "cluster status -o json")["nodes"][1].clone();
    lab.cluster.stop_node(1).await;
    // A new machine takes the directory and the addresses of n2.
    let directory = lab.directory().join("n2");
    std::fs::remove_dir_all(&directory).unwrap();
    let setup = NodeSetup {
        directory: &directory,
        name: Name::new("n3").unwrap(),
        peer_address: old["peerAddress"].as_str().unwrap(),
        api_address: old["apiAddress"].as_str().unwrap(),
        hosts: Vec::new(),
    };
    let join = async || {
        let token = json(&shell, "token create -o json")["token"].clone();
        node_setup::join(&setup, token.as_str().unwrap(), None)
            .await
            .map_err(|it| format!("{it:#}"))
    };
    shell.ok("cluster rotate-ca --async");
    let refusal = join().await.unwrap_err();
    assert!(refusal.contains("the nodes are changing their CA"), "{refusal}");
    shell.ok("cluster remove n2");
    until("the step wait", async || json(&shell, "cluster ca -o json")["step"] == "wait").await;
    join().await.unwrap();
    lab.cluster.start_node(1).await.unwrap();
    shell.check(&[("cluster rotate-ca --finish", 0, ""), ("setting set voters-max 2", 0, "")]);
    lab.cluster.stop_node(1).await;
    lab.cluster.start_node(1).await.unwrap();
    until("its vote", async || shell.run("cluster transfer-leader n3").code == Some(0)).await;
    shell.check(&[("secret rotate", 0, "ncr."), ("secret status", 0, "ready")]);
    let authority = shell.ok("cluster ca --pem").out;
    connect(setup.api_address, &lab.cluster.access.server_name, &authority, None).await.unwrap();
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn own_certificate_is_served_for_its_name_and_reloaded() {
    let files = tempfile::tempdir().unwrap();
    let [certificate, key] = ["chain.pem", "key.pem"].map(|name| files.path().join(name));
    let issue = |days: u64| {
        let (own_key, mut params) = (
            rcgen::KeyPair::generate().unwrap(),
            rcgen::CertificateParams::new(["vms.example".to_owned()]).unwrap(),
        );
        params.not_after =
            (std::time::SystemTime::now() + std::time::Duration::from_secs(days * 86_400)).into();
        let pem = params.self_signed(&own_key).unwrap().pem();
        std::fs::write(&certificate, &pem).unwrap();
        std::fs::write(&key, own_key.serialize_pem()).unwrap();
        pem
    };
    let first = issue(3);
    let lab = Lab::launch(1, 0, |it| {
        (it.api.certificate, it.api.key) = (Some(certificate.clone()), Some(key.clone()))
    })
    .await;
    let (shell, address) = (Shell::new(&lab), &lab.cluster.access.endpoints[0]);
    connect(address, "vms.example", &first, None).await.unwrap();
    until("the alert", async || shell.ok("alert list").out.contains("certificate-expires")).await;
    let second = issue(90);
    until("the reload", async || connect(address, "vms.example", &second, None).await.is_ok())
        .await;
    shell.ok("cluster status");
    lab.cluster.stop().await;
}
