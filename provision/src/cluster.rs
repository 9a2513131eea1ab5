//! Reads objects from a cluster, sends calls, and waits for their operations.

use std::time::Duration;

use anyhow::{Context, Result};
use client::{Client, Code, Error, MESSAGE_BYTES_MAX, v1};
use futures_util::future::LocalBoxFuture;
use http::uri::PathAndQuery;
use prost::Message;
use prost_reflect::DynamicMessage;
use proto::{EncodedRequest, convert::WHOLE_CLUSTER};
use serde_json::{Value, json};
use tokio::time::Instant;
use tonic::{Status, client::Grpc};

use crate::{
    Attribute, Call, Change, Invalid, Kind, Source, Unfinished, Values, attribute::to_json, get,
    text,
};

/// How long a VM waits for a host, unless the user has set a timeout.
const PLACEMENT_TIMEOUT: Duration = Duration::from_secs(20);
const PRICES_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(300);

/// The parts of the command line that this crate needs.
pub trait Connection: Send + Sync {
    /// A client for the selected cluster.
    fn client(&self) -> &Client;

    /// The project of objects that name none.
    fn project(&self) -> &str;

    /// The project that the user has chosen. It also holds for objects that could belong to the whole cluster.
    fn chosen_project(&self) -> Option<&str>;

    /// The project to which the credential is limited.
    fn caller_project(&self) -> Option<&str>;

    /// Makes an image's files, uploads them, and creates the image.
    fn create_image<'a>(&'a self, image: &'a Values) -> LocalBoxFuture<'a, Result<v1::Outcome>>;
}

/// The response to a change.
#[derive(Debug, Default)]
pub struct Sent {
    /// Its operation may still run.
    pub outcome: v1::Outcome,
    /// The whole response, which may have secrets that are returned only once.
    pub response: Values,
}

/// A cluster, with the deadline for the work on one object.
pub struct Cluster<'a> {
    connection: &'a dyn Connection,
    deadline: Instant,
    has_timeout: bool,
}

impl<'a> Cluster<'a> {
    /// Without a timeout, the work may take 20 minutes, and a VM that no host can take fails soon.
    #[must_use]
    pub fn new(connection: &'a dyn Connection, timeout: Option<Duration>) -> Cluster<'a> {
        let limit =
            timeout.unwrap_or(Duration::from_secs(20 * 60)).min(Duration::from_secs(7 * 86_400));
        Cluster { connection, deadline: Instant::now() + limit, has_timeout: timeout.is_some() }
    }

    pub(crate) fn client(&self) -> &Client {
        self.connection.client()
    }

    pub(crate) fn project(&self) -> &str {
        self.connection.project()
    }

    /// Returns the project of a new object that names none. `None` for the whole cluster, or the caller's project.
    pub(crate) fn project_of_new(&self, kind: &Kind) -> Option<&str> {
        if kind.in_project {
            return Some(self.project());
        }
        self.connection.chosen_project().filter(|_| kind.has_optional_project())
    }

    pub(crate) fn caller_project(&self) -> Option<&str> {
        self.connection.caller_project()
    }

    /// Sends a request. While its VM is busy, it waits for up to `timeout`.
    async fn exchange(&self, call: &Call, fields: Values, timeout: Duration) -> Result<Value> {
        let method = &call.method;
        let request = DynamicMessage::deserialize(method.input(), Value::Object(fields));
        let request = EncodedRequest {
            name: method.input().name().to_owned(),
            is_change: method.input().get_field_by_name("mutation").is_some(),
            bytes: request.map_err(|error| Invalid(error.to_string()))?.encode_to_vec().into(),
        };

        let path: PathAndQuery =
            format!("/{}/{}", method.parent_service().full_name(), method.name()).parse()?;
        let response = self.client().call_when_idle(request, timeout, async |channel, request| {
            let mut grpc = Grpc::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX);
            grpc.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
            grpc.unary(request.map(|encoded| encoded.bytes), path.clone(), proto::BytesCodec).await
        });
        Ok(to_json(&DynamicMessage::decode(method.output(), response.await?)?))
    }

    /// Makes a call that changes nothing.
    pub(crate) async fn ask(&self, call: &Call) -> Result<Value> {
        self.exchange(call, call.message(), Duration::ZERO).await
    }

    /// Returns all attributes of the object with this key. `None` if there is none.
    ///
    /// # Errors
    /// If the cluster refuses, or is unreachable.
    pub async fn read(&self, kind: &Kind, key: &Values) -> Result<Option<Values>> {
        let object = self.read_even_if_ended(kind, key).await?;
        Ok(object.filter(|object| !kind.has_ended(object)))
    }

    pub(crate) async fn read_even_if_ended(
        &self,
        kind: &Kind,
        key: &Values,
    ) -> Result<Option<Values>> {
        match self.ask(&kind.call(kind.get.clone(), key)).await {
            Ok(object) => Ok(kind.flatten(object)),
            Err(error) if error.downcast_ref().and_then(Error::code) == Some(Code::NotFound) => {
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Whether two normalized values are equal, or are the id and the name of one object.
    pub async fn is_same(&self, attribute: &Attribute, project: &str, [a, b]: [&Value; 2]) -> bool {
        if attribute.name == "project"
            && [a, b].iter().all(|it| it.is_null() || **it == WHOLE_CLUSTER)
        {
            return true;
        }

        let is_id =
            |value: &Value| value.as_str().is_some_and(|it| it.parse::<uuid::Uuid>().is_ok());
        let (id, name) = if is_id(a) { (a, b) } else { (b, a) };
        let kind = Kind::named(&attribute.input.refers)
            .filter(|_| is_id(id) && name.is_string() && a != b);
        let Some(kind) = kind else { return a == b };
        let key = Values::from_iter([
            ("project".to_owned(), project.into()),
            ("name".to_owned(), id.clone()),
        ]);
        self.read(kind, &key).await.ok().flatten().is_some_and(|it| get(&it, "name") == name)
    }

    /// Returns those of the `candidates` that the object does not have yet. Unreadable ones always count.
    pub async fn pending<'k>(
        &self,
        kind: &Kind,
        (current, wanted): (&Values, &Values),
        candidates: Vec<&'k Attribute>,
    ) -> Vec<&'k Attribute> {
        let (old, mut pending) = (kind.complete(current), Vec::new());
        for attribute in candidates {
            let values = [&old, wanted].map(|it| get(it, &attribute.name));
            let is_readable = attribute.source == Source::Object;
            if !is_readable || !self.is_same(attribute, text(current, "project"), values).await {
                pending.push(attribute);
            }
        }
        pending
    }

    pub(crate) async fn send(&self, call: &Call, is_dry_run: bool) -> Result<Sent> {
        let mutation = self.client().new_mutation().await?;
        let mutation = mutation.map(|it| v1::Mutation { validate_only: is_dry_run, ..it });
        let mut fields = call.message();
        fields.insert("mutation".to_owned(), serde_json::to_value(mutation)?);
        let timeout = if is_dry_run { Duration::ZERO } else { self.time_left() };
        let response = self.exchange(call, fields, timeout).await?;
        let outcome: v1::Outcome =
            serde_json::from_value(response.get("outcome").unwrap_or(&response).clone())?;
        if !is_dry_run {
            self.client().record_revision(outcome.revision);
        }
        Ok(Sent { outcome, response: serde_json::from_value(response)? })
    }

    /// Makes the calls one after the other, each to the end of its operation. Returns the last outcome, with all losses and
    /// warnings.
    ///
    /// # Errors
    /// If a call is refused, or its operation fails. Earlier calls stay in effect.
    pub async fn run(&self, calls: &[Call]) -> Result<v1::Outcome> {
        let mut last = v1::Outcome::default();
        for call in calls {
            let outcome = self.send(call, false).await?.outcome;
            self.wait(&outcome.operation).await?;
            last = v1::Outcome {
                losses: [last.losses, outcome.losses].concat(),
                warnings: [last.warnings, outcome.warnings].concat(),
                ..outcome
            };
        }
        Ok(last)
    }

    /// Sends the call that creates an object. [`Cluster::finish_creation`] must follow.
    ///
    /// # Errors
    /// If it is refused, or would replace an object.
    pub async fn create(&self, kind: &Kind, wanted: &Values) -> Result<Sent> {
        if kind.needs_files(wanted) {
            return Ok(Sent {
                outcome: self.connection.create_image(wanted).await?,
                ..Sent::default()
            });
        }
        let may_replace = kind.create == kind.update && !kind.is_only_set();
        if may_replace && self.read(kind, wanted).await?.is_some() {
            let status =
                Status::already_exists(format!("{} exists already", kind.describe(wanted)));
            return Err(Error::Refused(status.into()).into());
        }
        self.send(&kind.creation(wanted).context("this kind can only be read")?, false).await
    }

    /// Waits for a new object, and gives it the values that its creation did not take.
    ///
    /// # Errors
    /// If an operation fails. The object may exist then.
    pub async fn finish_creation(
        &self,
        kind: &Kind,
        wanted: &Values,
        created: &Sent,
    ) -> Result<v1::Outcome> {
        self.wait(&created.outcome.operation).await?;
        let current = self.read(kind, &created.key(kind, wanted)).await?;
        let current =
            current.with_context(|| format!("{} was deleted at once", kind.describe(wanted)))?;
        let taken = kind.creation(wanted).map(|call| call.attributes).unwrap_or_default();
        let is_left = |it: &&Attribute| {
            let is_open = it.input.chosen && get(wanted, &it.name).is_null();
            it.source == Source::Object
                && it.input.change != Change::Never
                && !is_open
                && !taken.contains(&it.name)
        };
        let left =
            self.pending(kind, (&current, wanted), kind.inputs().filter(is_left).collect()).await;
        let losses = self.run(&kind.changes(&current, wanted, &left)).await?.losses;
        self.await_prices(kind, current).await?;
        Ok(v1::Outcome {
            losses: [created.outcome.losses.clone(), losses].concat(),
            ..created.outcome.clone()
        })
    }

    /// Gives a new provider time to fetch its prices, which commitments need.
    async fn await_prices(&self, kind: &Kind, mut object: Values) -> Result<()> {
        let deadline = self.deadline.min(Instant::now() + PRICES_TIMEOUT);
        let is_fetching = |provider: &Values| {
            let mut zones = get(provider, "zones").as_array().into_iter().flatten();
            zones.any(|zone| zone["priced_at"] == "" && zone["offers_failure"] == "")
        };
        while kind.name == "provider" && is_fetching(&object) && Instant::now() < deadline {
            tokio::time::sleep(POLL_INTERVAL).await;
            object = self.read(kind, &object).await?.unwrap_or_default();
        }
        Ok(())
    }

    /// Deletes an object, and waits until nothing of it is left that needs other objects.
    ///
    /// # Errors
    /// If a call is refused, or its operation fails.
    pub async fn delete(&self, kind: &'static Kind, current: &Values) -> Result<v1::Outcome> {
        let mut remains = self.members(kind, current).await?;
        let outcome = self.run(&kind.deletion(current)).await?;
        remains.extend((!kind.is_only_set()).then(|| (kind, current.clone())));
        for (kind, object) in remains {
            while self.read(kind, &object).await?.is_some() {
                self.pause(|| format!("{} is still being deleted", kind.describe(&object))).await?;
            }
        }
        Ok(outcome)
    }

    /// Returns the VMs of a VM group, which are deleted after it.
    async fn members(&self, kind: &Kind, group: &Values) -> Result<Vec<(&'static Kind, Values)>> {
        let Some(vm) = Kind::named("vm").filter(|_| kind.name == "vm-group") else {
            return Ok(Vec::new());
        };
        let mut list = vm.verb("ListVms", group).context("the API has no ListVms")?;
        list.fields.remove("name");
        let page = json!({"filter": format!("group={}", text(group, "name")), "page_size": 1000});
        let listed = self.ask(&list.with("page", page).with("omit_secrets", true)).await?;
        let members = listed["vms"].as_array().into_iter().flatten().filter_map(Value::as_object);
        Ok(members.map(|it| (vm, it.clone())).collect())
    }

    fn time_left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }

    /// Sleeps between two polls. After the deadline it fails, and `describe` says what has not happened.
    pub(crate) async fn pause(&self, describe: impl FnOnce() -> String) -> Result<(), Unfinished> {
        if self.time_left().is_zero() {
            return Err(Unfinished(format!("the timeout has expired: {}", describe())));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        Ok(())
    }

    async fn wait(&self, operation: &str) -> Result<()> {
        let mut placeable_at = Instant::now();
        if operation.is_empty() {
            return Ok(());
        }
        loop {
            let mut last = v1::Operation::default();
            match self
                .client()
                .wait(operation, Duration::from_secs(1), |it| last = it.clone())
                .await
            {
                Ok(ended) if ended.status == "done" => return Ok(()),
                Ok(_) | Err(Error::Timeout(_)) => {}
                Err(error) => return Err(error.into()),
            }
            let v1::Operation { status, message, done, ready, .. } = last;
            if status != "queued" || ready || message.is_empty() || message.contains("being woken")
            {
                placeable_at = Instant::now();
            }
            let has_no_host = !self.has_timeout && placeable_at.elapsed() > PLACEMENT_TIMEOUT;
            if done || has_no_host || self.time_left().is_zero() {
                let status = status.replace('_', " ");
                return Err(
                    Unfinished(format!("operation {operation} is {status}: {message}")).into()
                );
            }
        }
    }
}

impl Sent {
    /// Returns the key of the object that this call has created, with its id if it has one.
    #[must_use]
    pub fn key(&self, kind: &Kind, wanted: &Values) -> Values {
        let mut key = wanted.clone();
        if kind.attributes.iter().any(|it| it.name == "id") {
            key.insert("id".to_owned(), self.outcome.object.as_str().into());
        }
        key
    }
}
