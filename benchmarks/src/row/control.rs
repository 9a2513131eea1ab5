//! Row 15: the control plane alone, compared with Incus, using the same clients over REST and TLS. No guest is started:
//! Incus creates empty containers, and NovaCron stopped VMs on simulated hosts.

use std::path::Path;

use anyhow::{Result, ensure};
use async_trait::async_trait;
use reqwest::Method;
use serde_json::{Value, json};

use crate::{
    book::{Aim, Book},
    field::Extent,
    incus::Incus,
    load::{Asker, Askers, Seen, drive},
    ours::{IMAGE, Ours},
    rest::Rest,
};

/// The kind of request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// Create an instance and wait for the operation.
    Create,
    /// Change a label of an instance.
    Label,
    /// Read an instance.
    Get,
}

/// The numbers of concurrent clients to measure.
const CLIENTS: [usize; 2] = [1, 16];

pub(crate) async fn measure(programs: &Path, extent: &Extent, book: &mut Book) -> Result<()> {
    let (ours, incus) = (Ours::start(programs.to_owned()).await?, Incus::start().await?);
    for clients in CLIENTS {
        for (kind, case) in [
            (Kind::Create, "create an instance"),
            (Kind::Label, "change a label"),
            (Kind::Get, "read an instance"),
        ] {
            let (mut of_ours, mut of_incus) = (Vec::new(), Vec::new());
            for round in 0..extent.rounds {
                let prefix = format!("{}-{clients}-{round}", format!("{kind:?}").to_lowercase());
                let askers = askers(&rests(&ours, clients).await?, kind, &prefix, false).await?;
                of_ours.push(drive(askers, extent.lasting).await?);
                // Only NovaCron is suspended. Incus keeps running, since its members would consider each other lost.
                ours.pause()?;
                tokio::time::sleep(extent.settle).await;
                let askers = self::askers(&incus.clients(clients)?, kind, &prefix, true).await?;
                of_incus.push(drive(askers, extent.lasting).await?);
                ours.resume(extent.settle).await?;
            }
            let case = format!("{case}, {clients} clients");
            let all = |figure: fn(&Seen) -> f64| {
                (of_ours.iter().map(figure).collect(), of_incus.iter().map(figure).collect())
            };
            book.beside(15, &case, "per s", all(|seen| seen.per_s), "Incus", Aim::Told);
            book.beside(15, &case, "ms, p50", all(|seen| seen.p50_ms), "Incus", Aim::Told);
            book.beside(15, &case, "ms, p99", all(|seen| seen.p99_ms), "Incus", Aim::Told);
        }
    }
    Ok(())
}

/// Returns clients of the leader.
async fn rests(ours: &Ours, count: usize) -> Result<Vec<Rest>> {
    let endpoint = ours.leading_endpoint().await?;
    (0..count).map(|_| Rest::with_credential(&endpoint, &ours.cluster.access)).collect()
}

/// Returns a load generator for each client, and first creates its instance unless `kind` is `Create`.
async fn askers(rests: &[Rest], kind: Kind, prefix: &str, incus: bool) -> Result<Askers> {
    let mut askers: Askers = Vec::new();
    for (number, rest) in rests.iter().enumerate() {
        let (name, turn) = (format!("{prefix}-{number}"), 0);
        let rest = rest.clone();
        let asker = Instance { rest, kind, name, turn, incus };
        if kind != Kind::Create {
            asker.create(&asker.name).await?;
        }
        askers.push(Box::new(asker));
    }
    Ok(askers)
}

/// Sends one kind of request to NovaCron or Incus.
struct Instance {
    rest: Rest,
    kind: Kind,
    name: String,
    turn: u64,
    incus: bool,
}

#[async_trait]
impl Asker for Instance {
    async fn ask(&mut self) -> Result<()> {
        self.turn += 1;
        match self.kind {
            Kind::Create => self.create(&format!("{}-{}", self.name, self.turn)).await,
            Kind::Label => self.label().await,
            Kind::Get => {
                self.rest.ask(Method::GET, &self.path(&self.name), &Value::Null).await.map(drop)
            }
        }
    }
}

impl Instance {
    fn path(&self, name: &str) -> String {
        match self.incus {
            true => format!("/1.0/instances/{name}"),
            false => format!("/v1/projects/default/vms/{name}"),
        }
    }

    async fn create(&self, name: &str) -> Result<()> {
        if self.incus {
            let wanted = json!({"name": name, "type": "container", "source": {"type": "none"}});
            return self.ended(self.rest.ask(Method::POST, "/1.0/instances", &wanted).await?).await;
        }
        let wanted =
            json!({"name": name, "stopped": true, "spec": spec(0), "mutation": mutation()});
        let answer = self.rest.ask(Method::POST, "/v1/projects/default/vms", &wanted).await?;
        let operation = answer["operation"].as_str().unwrap_or_default();
        let wait = json!({"timeoutMs": 50_000});
        let path = format!("/v1/operations/{operation}:wait");
        let ended = self.rest.ask(Method::POST, &path, &wait).await?;
        ensure!(ended.to_string().contains("\"done\""), "a VM was not created: {ended}");
        Ok(())
    }

    async fn label(&self) -> Result<()> {
        let path = self.path(&self.name);
        if self.incus {
            let change = json!({"config": {"user.turn": self.turn.to_string()}});
            return self.ended(self.rest.ask(Method::PATCH, &path, &change).await?).await;
        }
        let change = json!({"spec": spec(self.turn), "mutation": mutation()});
        self.rest.ask(Method::PATCH, &path, &change).await.map(drop)
    }

    /// Waits for the asynchronous Incus operation in a response, if any.
    async fn ended(&self, answer: Value) -> Result<()> {
        let operation = answer["operation"].as_str().unwrap_or_default();
        let Some(path) = operation.split('?').next().filter(|path| !path.is_empty()) else {
            return Ok(());
        };
        let path = format!("{path}/wait?timeout=50");
        let ended = self.rest.ask(Method::GET, &path, &Value::Null).await?;
        ensure!(ended["metadata"]["status_code"] == 200, "Incus: {ended}");
        Ok(())
    }
}

fn spec(turn: u64) -> Value {
    json!({"vcpus": 1, "memoryMib": 16, "image": IMAGE, "labels": {"turn": turn.to_string()}})
}

fn mutation() -> Value {
    json!({"requestId": uuid::Uuid::new_v4().to_string()})
}
