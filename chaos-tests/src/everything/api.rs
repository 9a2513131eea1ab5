//! Makes any call of the API by its name, over REST.

use std::{cell::Cell, collections::BTreeMap, fmt, net::SocketAddr, time::Duration};

use anyhow::{Context, Result};
use lab::Cluster;
use prost_reflect::{DescriptorPool, MethodDescriptor};
use serde_json::Value;

const TIMEOUT: Duration = Duration::from_secs(10);

/// The calls of the public API, by name.
pub(super) struct Calls(BTreeMap<String, MethodDescriptor>);

impl Calls {
    pub(super) fn from_descriptors() -> Result<Calls> {
        let pool = DescriptorPool::decode(proto::DESCRIPTORS)?;
        let mut calls = BTreeMap::new();
        for service in pool.services().filter(|it| it.package_name() == "novacron.v1") {
            calls.extend(service.methods().map(|method| (method.name().to_owned(), method)));
        }
        Ok(Calls(calls))
    }

    pub(super) fn get(&self, name: &str) -> Result<&MethodDescriptor> {
        self.0.get(name).with_context(|| format!("there is no call {name}"))
    }

    /// The names of the calls that change the cluster: their requests have a `mutation`.
    pub(super) fn changes(&self) -> impl Iterator<Item = &str> {
        let is_change = |it: &&MethodDescriptor| it.input().get_field_by_name("mutation").is_some();
        self.0.values().filter(is_change).map(MethodDescriptor::name)
    }
}

/// A call over REST.
pub(super) struct Request {
    verb: reqwest::Method,
    /// With the query.
    path: String,
    body: Option<String>,
}

impl Request {
    /// `default` returns the values of the path's fields that the message lacks.
    pub(super) fn new(
        method: &MethodDescriptor,
        mut message: Value,
        default: impl Fn(&str) -> String,
    ) -> Result<Request> {
        let annotation = method.parent_pool().get_extension_by_name("google.api.http");
        let (annotation, options) = (annotation.context("no annotation")?, method.options());
        let rule = options.get_extension(&annotation);
        let rule = rule.as_message().context("no rule")?;
        let mut verbs = ["get", "put", "post", "delete", "patch"].into_iter();
        let verb = verbs.find(|verb| rule.has_field_by_name(verb)).context("it has no route")?;
        let path = rule.get_field_by_name(verb).context("no path")?;
        let mut path = path.as_str().context("no path")?.to_owned();
        let fields = message.as_object_mut().context("a message must be an object")?;
        for field in method.input().fields() {
            let placeholder = format!("{{{}}}", field.name());
            if path.contains(&placeholder) {
                let given = fields.remove(field.json_name()).as_ref().map(text);
                path = path.replace(&placeholder, &given.unwrap_or_else(|| default(field.name())));
            }
        }
        let has_body = rule.has_field_by_name("body");

        // The stories take protections away on purpose.
        if method.input().get_field_by_name("mutation").is_some() {
            if has_body {
                fields.entry("mutation").or_insert(Value::Null)["acceptLosses"] = ["all"].into();
            } else {
                fields.insert("mutation.acceptLosses".to_owned(), "all".into());
            }
        }

        if !has_body && !fields.is_empty() {
            let pair = |(key, value): (&String, &Value)| {
                format!("{key}={}", text(value).replace('=', "%3D"))
            };
            path = format!("{path}?{}", fields.iter().map(pair).collect::<Vec<_>>().join("&"));
        }
        let body = has_body.then(|| message.to_string());
        Ok(Request { verb: verb.to_uppercase().parse()?, path, body })
    }
}

pub(super) enum Reply {
    Accepted(Value),
    Refused {
        reason: String,
        message: String,
    },
    /// It is unknown whether the call has taken effect.
    Unknown(String),
}

impl Reply {
    pub(super) fn accepted(self) -> Option<Value> {
        if let Reply::Accepted(response) = self { Some(response) } else { None }
    }

    pub(super) fn has_reason(&self, wanted: &str) -> bool {
        matches!(self, Reply::Refused { reason, .. } if reason == wanted)
    }
}

impl fmt::Display for Reply {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reply::Accepted(_) => write!(out, "accepted"),
            Reply::Refused { reason, message } => write!(out, "{reason}: {message}"),
            Reply::Unknown(error) => write!(out, "unknown: {error}"),
        }
    }
}

/// An admin's client of one cluster.
pub(crate) struct Api {
    http: reqwest::Client,
    origins: Vec<String>,
    bearer: String,
    /// The node to ask. It changes after each call without a response.
    node: Cell<usize>,
}

impl Api {
    pub(crate) fn new(cluster: &Cluster) -> Result<Api> {
        plumbing::tls::install_provider();
        let access = &cluster.access;
        let nodes = access.endpoints.iter().map(|it| it.parse::<SocketAddr>());
        let nodes = nodes.collect::<Result<Vec<_>, _>>()?;
        let http = reqwest::Client::builder()
            .tls_certs_only([reqwest::Certificate::from_pem(access.authority.as_bytes())?])
            .resolve(&access.server_name, nodes[0])
            .timeout(TIMEOUT)
            .http1_only()
            .no_proxy()
            .build()?;
        let origin = |node: &SocketAddr| format!("https://{}:{}", access.server_name, node.port());
        let origins = nodes.iter().map(origin).collect();
        Ok(Api { http, origins, bearer: access.bearer.clone(), node: Cell::new(0) })
    }

    /// Returns a node's metrics, in Prometheus's text format.
    pub(crate) async fn metrics(&self, node: usize) -> Result<String> {
        let request = self.http.get(format!("{}/metrics", self.origins[node]));
        Ok(request.bearer_auth(&self.bearer).send().await?.error_for_status()?.text().await?)
    }

    pub(super) async fn send(&self, Request { verb, path, body }: &Request) -> Reply {
        let node = self.node.get();
        let url = format!("{}{path}", self.origins[node]);
        let mut request = self.http.request(verb.clone(), url).bearer_auth(&self.bearer);
        if let Some(body) = body {
            request = request.header("content-type", "application/json").body(body.clone());
        }
        let exchange = async {
            let response = request.send().await?;
            let status = response.status();
            anyhow::Ok((status, serde_json::from_slice::<Value>(&response.bytes().await?)?))
        };
        let error = match exchange.await {
            Ok((status, body)) if status.is_success() => return Reply::Accepted(body),
            Ok((status, body)) if status.is_client_error() => {
                let reason = text(&body["details"][0]["reason"]);
                return Reply::Refused { reason, message: text(&body["message"]) };
            }
            Ok((_, body)) => text(&body["message"]),
            Err(error) => error.root_cause().to_string(),
        };
        self.node.set((node + 1) % self.origins.len());
        Reply::Unknown(error)
    }
}

/// Returns a string as it is, nothing for a missing value, and JSON for any other.
pub(super) fn text(value: &Value) -> String {
    let json = || if value.is_null() { String::new() } else { value.to_string() };
    value.as_str().map_or_else(json, str::to_owned)
}

/// Returns the rows of a list's response.
pub(super) fn rows(response: &Value) -> &[Value] {
    let lists = response.as_object().into_iter().flat_map(|it| it.values());
    let mut lists = lists.filter_map(Value::as_array);
    lists.find(|it| it.first().is_some_and(Value::is_object)).map_or(&[], Vec::as_slice)
}
