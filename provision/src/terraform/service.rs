//! The methods of Terraform's plugin protocol.

use std::{
    path::PathBuf,
    sync::{Arc, OnceLock},
};

use anyhow::{Context, Result, ensure};
use futures_util::future::LocalBoxFuture;
use prost::Message;
use tokio::sync::watch;

use super::{
    apply::Apply,
    plan::{self, Warning},
    plugin::{self, Diagnostic, diagnostic::Severity},
    private::Private,
    refresh,
    schema::{Schema, decode, field_name, type_name},
    value::has_unknown,
};
use crate::{Cluster, Connection, Kind, Values, text};

/// The settings of the provider's block. Without them, it finds the cluster as the command line does.
#[derive(Debug)]
pub struct Selection {
    /// The access file.
    pub access: Option<PathBuf>,
    /// The name of a context.
    pub context: Option<String>,
    /// The project of objects that name none.
    pub project: Option<String>,
}

/// Connects to the selected cluster.
pub type Connect =
    Box<dyn Fn(Selection) -> LocalBoxFuture<'static, Result<Arc<dyn Connection>>> + Send + Sync>;

/// The provider during one run of Terraform.
pub(super) struct Provider {
    connect: Connect,
    connection: OnceLock<Arc<dyn Connection>>,
    stopped: watch::Sender<bool>,
}

fn diagnostics<T>(result: &Result<T>, warnings: Vec<Warning>) -> Vec<Diagnostic> {
    let diagnostic = |severity: Severity, (summary, detail)| Diagnostic {
        severity: severity.into(),
        summary,
        detail,
    };
    let error = result.as_ref().err().map(|error| {
        let violations = error.downcast_ref().map(client::Error::violations).unwrap_or_default();
        let lines: Vec<_> =
            violations.iter().skip(1).map(|(field, text)| format!("{field}: {text}")).collect();
        diagnostic(Severity::Error, (format!("{error:#}"), lines.join("\n")))
    });
    warnings.into_iter().map(|it| diagnostic(Severity::Warning, it)).chain(error).collect()
}

fn find(name: &str) -> Result<&'static Kind> {
    Kind::all()
        .iter()
        .find(|kind| type_name(kind) == name)
        .with_context(|| format!("there is no {name}"))
}

fn schemas() -> plugin::SchemaResponse {
    let resources = Kind::all().iter().filter(|it| it.is_managed());
    plugin::SchemaResponse {
        provider: Some(Schema::of_provider().to_plugin()),
        resources: resources
            .map(|it| (type_name(it), Schema::of_resource(it).to_plugin()))
            .collect(),
        data_sources: Kind::all()
            .iter()
            .map(|it| (type_name(it), Schema::of_data_source(it).to_plugin()))
            .collect(),
        capabilities: Some(plugin::schema_response::Capabilities { plans_deletions: true }),
    }
}

fn validate(request: &plugin::ConfigRequest) -> Result<()> {
    let config = decode(request.config.as_ref())?.unwrap_or_default();
    Ok(plan::validate(find(&request.type_name)?, &config)?)
}

/// A later release may have more attributes, and refreshes them next.
fn upgrade(request: plugin::UpgradeRequest) -> Result<plugin::StateResponse> {
    let stored = serde_json::from_slice(&request.state.unwrap_or_default().json)?;
    Ok(plugin::StateResponse {
        state: Schema::of_resource(find(&request.type_name)?).encode(stored),
        ..Default::default()
    })
}

fn state_response(result: Result<plugin::StateResponse>) -> Vec<u8> {
    let diagnostics = diagnostics(&result, Vec::new());
    plugin::StateResponse { diagnostics, ..result.unwrap_or_default() }.encode_to_vec()
}

impl Provider {
    pub(super) fn new(connect: Connect) -> Provider {
        Provider { connect, connection: OnceLock::new(), stopped: watch::Sender::new(false) }
    }

    /// Returns the encoded response to a request. `None` if the provider lacks the method.
    pub(super) async fn respond(&self, method: &str, request: &[u8]) -> Result<Option<Vec<u8>>> {
        let checked = |result: Result<()>| plugin::Diagnostics {
            diagnostics: diagnostics(&result, Vec::new()),
        };
        Ok(Some(match method {
            "GetProviderSchema" => schemas().encode_to_vec(),
            "ValidateProviderConfig" | "ValidateDataResourceConfig" => Vec::new(),
            "ConfigureProvider" => {
                checked(self.configure(Message::decode(request)?).await).encode_to_vec()
            }
            "ValidateResourceConfig" => {
                checked(validate(&Message::decode(request)?)).encode_to_vec()
            }
            "UpgradeResourceState" => state_response(upgrade(Message::decode(request)?)),
            "ReadResource" => state_response(self.read(Message::decode(request)?).await),
            "ReadDataSource" => state_response(self.look_up(Message::decode(request)?).await),
            "ImportResourceState" => {
                let imported = self.import(Message::decode(request)?).await;
                let diagnostics = diagnostics(&imported, Vec::new());
                plugin::ImportResponse { resources: imported.into_iter().collect(), diagnostics }
                    .encode_to_vec()
            }
            "PlanResourceChange" => self.plan(Message::decode(request)?).await?.encode_to_vec(),
            "ApplyResourceChange" => self.apply(Message::decode(request)?).await?.encode_to_vec(),
            "StopProvider" => {
                self.stopped.send_replace(true);
                Vec::new()
            }
            _ => return Ok(None),
        }))
    }

    fn connection(&self) -> Result<&dyn Connection> {
        self.connection.get().map(|it| &**it).context("the provider is not configured")
    }

    async fn configure(&self, request: plugin::ConfigureRequest) -> Result<()> {
        let config = decode(request.config.as_ref())?.unwrap_or_default();
        ensure!(
            !config.values().any(has_unknown),
            "the provider's settings must be known before the apply"
        );
        let [access, context, project] = ["access", "context", "project"]
            .map(|name| Some(text(&config, name).to_owned()).filter(|it| !it.is_empty()));
        let connection =
            (self.connect)(Selection { access: access.map(PathBuf::from), context, project })
                .await?;
        self.connection.get_or_init(|| connection);
        Ok(())
    }

    async fn read(&self, request: plugin::ReadRequest) -> Result<plugin::StateResponse> {
        let (kind, cluster) = (find(&request.type_name)?, Cluster::new(self.connection()?, None));
        let (old, mut private) = (
            decode(request.state.as_ref())?.unwrap_or_default(),
            Private::decode(&request.private),
        );
        let state = Schema::of_resource(kind)
            .encode(refresh::refresh(&cluster, kind, &old, &mut private).await?);
        Ok(plugin::StateResponse { state, private: private.encode(), diagnostics: Vec::new() })
    }

    async fn look_up(&self, request: plugin::ConfigRequest) -> Result<plugin::StateResponse> {
        let (kind, cluster) = (find(&request.type_name)?, Cluster::new(self.connection()?, None));
        let object =
            refresh::look_up(&cluster, kind, decode(request.config.as_ref())?.unwrap_or_default())
                .await?;
        Ok(plugin::StateResponse {
            state: Schema::of_data_source(kind).encode(Some(object)),
            ..Default::default()
        })
    }

    async fn import(
        &self,
        request: plugin::ImportRequest,
    ) -> Result<plugin::import_response::Imported> {
        let (kind, cluster) = (find(&request.type_name)?, Cluster::new(self.connection()?, None));
        let mut private = Private::decode(&[]);
        let state = Schema::of_resource(kind)
            .encode(Some(refresh::import(&cluster, kind, &request.id, &mut private).await?));
        Ok(plugin::import_response::Imported {
            type_name: request.type_name,
            state,
            private: private.encode(),
        })
    }

    async fn plan(&self, request: plugin::ChangeRequest) -> Result<plugin::PlanResponse> {
        let (kind, cluster) = (find(&request.type_name)?, Cluster::new(self.connection()?, None));
        let (prior, config) = (decode(request.prior.as_ref())?, decode(request.config.as_ref())?);
        let private = Private::decode(&request.private);
        let mut planned =
            plan::plan(&cluster, kind, (prior.as_ref(), config.as_ref()), &private).await;
        let plan::Plan { state, replaces, warnings } =
            planned.as_mut().map(std::mem::take).unwrap_or_default();
        let path = |name: &String| plugin::Path {
            steps: vec![plugin::path::Step { attribute: field_name(name).to_owned() }],
        };
        Ok(plugin::PlanResponse {
            planned: Schema::of_resource(kind).encode(state),
            replaces: replaces.iter().map(path).collect(),
            private: request.private,
            diagnostics: diagnostics(&planned, warnings),
        })
    }

    async fn apply(&self, request: plugin::ChangeRequest) -> Result<plugin::ApplyResponse> {
        let (kind, state) = (find(&request.type_name)?, decode(request.prior.as_ref())?);
        // A replacement is given the private state of its predecessor.
        let private = Private::decode(if state.is_some() { &request.private } else { &[] });
        let (connection, stopped) = (self.connection()?, self.stopped.subscribe());
        let mut apply = Apply { connection, kind, stopped, state, private, warnings: Vec::new() };
        let config: Values = decode(request.config.as_ref())?.unwrap_or_default();
        let result = apply.run(decode(request.planned.as_ref())?, &config).await;
        Ok(plugin::ApplyResponse {
            state: Schema::of_resource(kind).encode(apply.state),
            private: apply.private.encode(),
            diagnostics: diagnostics(&result, apply.warnings),
        })
    }
}
