//! Secrets never appear in responses, logs or files, and the recovery key alone opens those in a backup.
//!
//! Secrets are encrypted with the cluster's data key. That key is stored encrypted twice: for the cluster's certificate
//! authority, and for a recovery key that the admin gets once. `Lab::start(nodes, hosts, 0)` runs a cluster in this
//! process, with simulated hosts and no driver failures.

use std::{
    io::Write,
    path::Path,
    process::Stdio,
    sync::{Arc, Mutex},
};

use clap::Parser;
use client::{Client, Error, v1};
use domain::{codec, data_key::DataKeyCommand, event::Change, table::Row};
use novacron::{bundle, sealing::Sealer};
use raft_store::{identity::CertAuthority, offline};
use v1::{
    events_client::EventsClient, providers_client::ProvidersClient, secrets_client::SecretsClient,
};

use crate::{compute::clouds::Shell, harness::Lab};

/// The provider's credentials, which must not appear anywhere in plain text.
const MARKER: &str = "planted-4c1dd5";

#[derive(Parser)]
struct Cli {
    #[command(flatten)]
    common: cli::GlobalOptions,
}

/// Captures this process's log output.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().extend(bytes);
        Ok(bytes.len())
    }
    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Creates a data key. `replaces` is the version of the current key; 0 if there is none.
pub async fn create_key(
    client: &Client,
    replaces: u32,
) -> Result<v1::CreateDataKeyResponse, Error> {
    let mutation = client.new_mutation().await?;
    let request = v1::CreateDataKeyRequest { mutation, replaces, discard_secrets: false };
    let create = client.call(request, async |channel, request| {
        SecretsClient::new(channel).create_data_key(request).await
    });
    create.await
}

pub async fn create_provider(client: &Client, name: &str) -> Result<v1::Outcome, Error> {
    let request = v1::CreateProviderRequest {
        mutation: client.new_mutation().await?,
        name: name.to_owned(),
        kind: "simulator".to_owned(),
        regions: vec![format!("region-of-{name}")],
        credentials: MARKER.into(),
        vcpus_max: 8,
        price_max_micros_per_hour: 1_000_000,
        ..Default::default()
    };
    let create = client.call(request, async |channel, request| {
        ProvidersClient::new(channel).create_provider(request).await
    });
    create.await
}

/// All API responses that could contain a secret.
async fn api_responses(client: &Client) -> Vec<(&'static str, String)> {
    let key = client.call(v1::GetDataKeyRequest::default(), async |channel, request| {
        SecretsClient::new(channel).get_data_key(request).await
    });
    let get = v1::GetProviderRequest { provider: "first".to_owned(), ..Default::default() };
    let provider = client.call(get, async |channel, request| {
        ProvidersClient::new(channel).get_provider(request).await
    });
    let providers = client.call(v1::ListProvidersRequest::default(), async |channel, request| {
        ProvidersClient::new(channel).list_providers(request).await
    });
    let events = v1::ListEventsRequest { limit: 1_000, ..Default::default() };
    let events = client.call(events, async |channel, request| {
        EventsClient::new(channel).list_events(request).await
    });
    vec![
        ("the data key", format!("{:?}", key.await.unwrap())),
        ("a provider", format!("{:?}", provider.await.unwrap())),
        ("the list of providers", format!("{:?}", providers.await.unwrap())),
        ("events", format!("{:?}", events.await.unwrap())),
    ]
}

/// Reads all files under a directory, recursively.
fn read_all_files(directory: &Path, all: &mut Vec<(String, Vec<u8>)>) {
    for entry in std::fs::read_dir(directory).unwrap().flatten() {
        let path = entry.path();
        if path.is_dir() {
            read_all_files(&path, all);
        } else if let Ok(bytes) = std::fs::read(&path) {
            all.push((path.display().to_string(), bytes));
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn secret_never_appears_in_plain_text() {
    let log = Log::default();
    let writer = log.clone();
    let logs = tracing_subscriber::fmt().with_max_level(tracing::Level::DEBUG);
    let _ = logs.with_writer(move || writer.clone()).try_init();
    let lab = Lab::start(1, 1, 0).await;
    let client = lab.client();
    let early = create_provider(&client, "first").await.unwrap_err();
    assert_eq!(early.reason(), "SECRETS_LOCKED");
    assert!(early.to_string().contains("novacron secret init"), "{early}");

    let first = create_key(&client, 0).await.unwrap().recovery_key;
    assert_eq!(create_key(&client, 0).await.unwrap_err().reason(), "ETAG_MISMATCH");
    create_provider(&client, "first").await.unwrap();
    let second = create_key(&client, 1).await.unwrap().recovery_key;
    create_provider(&client, "second").await.unwrap();

    let directory = tempfile::tempdir().unwrap();
    let [backup, access_file] = ["backup", "access.json"].map(|name| directory.path().join(name));
    client.back_up(&backup, |_, _| ()).await.unwrap();
    let state = offline::read_backup(&backup).unwrap();
    let live = lab.cluster.daemons[0].as_ref().unwrap().store.view().state.clone();
    let access = &lab.cluster.access;
    let text = serde_json::json!({
        "endpoints": access.endpoints, "authority": access.authority,
        "server_name": access.server_name, "bearer": access.bearer,
    });
    std::fs::write(&access_file, text.to_string()).unwrap();
    let cli = Cli::parse_from([Path::new("x"), Path::new("--access"), &access_file]);
    let bundle = bundle::collect(&directory.path().join("none.toml"), &cli.common).await;

    let mut outputs: Vec<(String, Vec<u8>)> = Vec::new();
    outputs.extend(
        api_responses(&client).await.into_iter().map(|(what, text)| (what.into(), text.into())),
    );
    outputs.extend(state.rows().map(|row| ("the backup".into(), codec::encode(&row))));
    outputs.extend(bundle.into_iter().map(|part| (part.name, part.text.into())));
    read_all_files(lab.directory(), &mut outputs);
    outputs.push(("the log".into(), log.0.lock().unwrap().clone()));
    for secret in [MARKER, &first, &second] {
        for (what, bytes) in &outputs {
            let is_leaked = bytes.windows(secret.len()).any(|part| part == secret.as_bytes());
            assert!(!is_leaked, "{secret} is in {what}");
        }
    }

    // The secret is in the backup, sealed: the current recovery key opens it.
    let sealer = Sealer::new(&CertAuthority::create("another").unwrap().into());
    assert_eq!(sealer.status(&state), "locked");
    // The first recovery key became invalid when the data key was replaced.
    assert!(sealer.unlock(&state, &first).is_err());
    let DataKeyCommand::Wrap { version, by_authority } = sealer.unlock(&state, &second).unwrap()
    else {
        panic!("unlocking must not create a key");
    };
    // Nor do the backup's events have the first data key.
    let first_key = live.events.iter().flat_map(|event| &event.changes).find_map(|change| {
        let Change::DataKey(Row::Put(key)) = change else { return None };
        Some(key.by_recovery.clone())
    });
    let first_key = first_key.unwrap();
    let bytes: Vec<u8> = state.records().flat_map(|record| codec::encode(&record)).collect();
    assert!(!bytes.windows(first_key.len()).any(|part| part == first_key));
    // Applies the unlock command by hand, as a restored cluster would.
    let mut state = state;
    let mut key = domain::data_key::DataKey::clone(&state.data_keys[&version]);
    key.by_authority = by_authority;
    state.data_keys.insert(version, key.into());
    assert_eq!(state.providers.len(), 2);
    for provider in state.providers.values() {
        let text = sealer.open(&state, &provider.credentials, &provider.id.to_string()).unwrap();
        assert!(String::from_utf8_lossy(&text).contains(MARKER));
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recovery_key_is_printed_or_reported_as_lost() {
    let lab = Lab::start(1, 1, 0).await;
    create_key(&lab.client(), 0).await.unwrap();
    let shell = Shell::of(&lab);
    let full = || Stdio::from(std::fs::File::options().write(true).open("/dev/full").unwrap());
    let closed = || Stdio::from(std::io::pipe().unwrap().1);
    for (format, printed) in [
        ("table", "ncr."),
        ("json", "\"recoveryKey\": \"ncr."),
        ("ndjson", "\"recoveryKey\":\"ncr."),
        ("yaml", "recoveryKey: ncr."),
    ] {
        shell.check(&format!("secret rotate -o {format}"), 0, printed).await;
        for stdout in [full(), closed()] {
            let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_novacron"));
            command.args(["secret", "rotate", "-o", format]);
            command.env("NOVACRON_ACCESS", shell.file("access.json"));
            let child = command.stdout(stdout).stderr(Stdio::piped()).spawn().unwrap();
            let output = child.wait_with_output().await.unwrap();
            let message = String::from_utf8_lossy(&output.stderr);
            assert_eq!(output.status.code(), Some(1), "{format}: {message}");
            assert!(message.contains("its recovery key is lost"), "{format}: {message}");
        }
    }
    lab.cluster.stop().await;
}
