//! The methods of Terraform's plugin protocol.

use std::{
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use client::v1::{self, clusters_client::ClustersClient};
use futures_util::future::LocalBoxFuture;
use prost::Message;
use serde_json::Value;
use tokio::sync::watch;

use super::{
    Warning,
    apply::Apply,
    config,
    journal::Journal,
    plan::{Plan, Planner},
    plugin::{self, Diagnostic, diagnostic::Severity},
    private::{ClusterName, Private, ensure_known},
    refresh,
    run::Run,
    schema::{ACCEPT_LOSSES, FORMER_CLUSTERS, Schema, field_name, type_name},
    snapshots,
    value::has_unknown,
};
use crate::{Cluster, Connection, Kind, get, text};

/// The longest time for the work at the end of a run.
const FINISH_TIMEOUT: Duration = Duration::from_secs(60);

/// The settings of the provider's block. Without them, it finds the cluster as the command line does.
#[derive(Debug)]
pub struct Selection {
    /// The access file.
    pub access: Option<PathBuf>,
    /// The name of a context.
    pub context: Option<String>,
    /// The project of objects that name none.
    pub project: Option<String>,
    /// As in `Mutation.accept_losses`.
    pub accept_losses: Vec<String>,
}

/// Connects to the selected cluster.
pub type Connect =
    Box<dyn Fn(Selection) -> LocalBoxFuture<'static, Result<Arc<dyn Connection>>> + Send + Sync>;

/// The provider during one run of Terraform.
pub(super) struct Provider {
    connect: Connect,
    selected: OnceLock<Selected>,
    run: Run,
    stopped: watch::Sender<bool>,
}

/// The cluster that the provider's block has selected.
struct Selected {
    connection: Arc<dyn Connection>,
    name: ClusterName,
    /// The ids of the clusters whose objects it has taken over.
    former: Vec<String>,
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
    let kind = find(&request.type_name)?;
    let config = Schema::of_resource(kind).decode(request.config.as_ref())?;
    Ok(config::validate(kind, &config.values.unwrap_or_default())?)
}

/// A later release may have more attributes, and refreshes them next.
fn upgrade(request: plugin::UpgradeRequest) -> Result<plugin::StateResponse> {
    ensure_known(request.version)?;

    let schema = Schema::of_resource(find(&request.type_name)?);
    let stored = schema.read_stored(&request.state.unwrap_or_default().json, request.version)?;
    Ok(plugin::StateResponse {
        state: schema.encode(stored.values.clone(), &[&stored]),
        ..Default::default()
    })
}

fn state_response(result: Result<plugin::StateResponse>) -> Vec<u8> {
    let diagnostics = diagnostics(&result, Vec::new());
    result.unwrap_or(plugin::StateResponse { diagnostics, ..Default::default() }).encode_to_vec()
}

impl Provider {
    pub(super) fn new(connect: Connect, journal: Journal) -> Provider {
        Provider {
            connect,
            selected: OnceLock::new(),
            run: Run::new(journal),
            stopped: watch::Sender::new(false),
        }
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
            "PlanResourceChange" => {
                let planned = self.plan(Message::decode(request)?).await;
                let diagnostics = diagnostics(&planned, Vec::new());
                planned
                    .unwrap_or(plugin::PlanResponse { diagnostics, ..Default::default() })
                    .encode_to_vec()
            }
            "ApplyResourceChange" => self.apply(Message::decode(request)?).await?.encode_to_vec(),
            "StopProvider" => {
                self.stopped.send_replace(true);
                Vec::new()
            }
            "Shutdown" => {
                self.finish().await?;
                Vec::new()
            }
            _ => return Ok(None),
        }))
    }

    /// Deletes the destroyed snapshots whose VMs have stayed. An interrupted run leaves them.
    async fn finish(&self) -> Result<()> {
        if *self.stopped.borrow() {
            snapshots::cancel(&self.run);
        }

        // Another process may still destroy their VMs.
        let is_last = self.run.end()?;
        let Some(selected) = self.selected.get().filter(|_| is_last) else { return Ok(()) };

        let cluster = Cluster::new(&*selected.connection, Some(FINISH_TIMEOUT));
        tokio::time::timeout(FINISH_TIMEOUT, snapshots::delete(&self.run, &cluster, None)).await?
    }

    fn selected(&self) -> Result<&Selected> {
        self.selected.get().context("the provider is not configured")
    }

    fn connection(&self) -> Result<&dyn Connection> {
        Ok(&*self.selected()?.connection)
    }

    /// Decodes a private state, unless it is that of another cluster. An object with its name here would be a stranger.
    fn private(&self, bytes: &[u8]) -> Result<Private> {
        let Selected { name: selected, former, .. } = self.selected()?;
        let mut private = Private::decode(bytes)?;

        if let Some(ClusterName { id, name }) = private.cluster.replace(selected.clone()) {
            ensure!(
                id == selected.id || former.contains(&id),
                "the state belongs to cluster {name} ({id}), but cluster {} ({}) is selected. Select the first one or, \
                 if the objects have moved, add `{FORMER_CLUSTERS} = [\"{id}\"]` to the provider",
                selected.name,
                selected.id
            );
        }
        Ok(private)
    }

    async fn configure(&self, request: plugin::ConfigureRequest) -> Result<()> {
        let config =
            Schema::of_provider().decode(request.config.as_ref())?.values.unwrap_or_default();
        ensure!(
            !config.values().any(has_unknown),
            "the provider's settings must be known before the apply"
        );
        ensure!(
            *get(&config, "project") != "",
            "the provider's `project` is empty; name one, or leave it out"
        );

        let words =
            |name| get(&config, name).as_array().into_iter().flatten().filter_map(Value::as_str);
        let accept_losses = words(ACCEPT_LOSSES).map(str::to_owned).collect();
        let [access, context, project] = ["access", "context", "project"]
            .map(|name| Some(text(&config, name).to_owned()).filter(|it| !it.is_empty()));
        let connection = (self.connect)(Selection {
            access: access.map(PathBuf::from),
            context,
            project,
            accept_losses,
        })
        .await?;

        let request = v1::GetClusterRequest {
            freshness: Some(v1::Freshness { stale: true, ..Default::default() }),
        };
        let cluster = connection.client().call(request, async |channel, request| {
            ClustersClient::new(channel).get_cluster(request).await
        });
        let v1::Cluster { id, name, .. } = cluster.await?;
        self.run.configure(serde_json::to_string(&config)?, id.clone())?;

        let former = words(FORMER_CLUSTERS).map(str::to_lowercase).collect();
        self.selected.get_or_init(|| Selected {
            connection,
            name: ClusterName { id, name },
            former,
        });
        Ok(())
    }

    async fn read(&self, request: plugin::ReadRequest) -> Result<plugin::StateResponse> {
        let kind = find(&request.type_name)?;
        let cluster = Cluster::new(self.connection()?, None);
        let schema = Schema::of_resource(kind);
        let stored = schema.decode(request.state.as_ref())?;
        let mut old = stored.values.clone().unwrap_or_default();
        let mut private = self.private(&request.private)?;
        private.replaced = None;
        private.restore_withheld(&mut old);

        let mut warnings = Vec::new();
        let state = refresh::refresh(&cluster, kind, &old, &mut private, &mut warnings).await?;
        match &state {
            Some(new) => self.run.record_refresh(kind, new),
            None => self.run.record_ended(kind, &old),
        }

        Ok(plugin::StateResponse {
            state: schema.encode(state, &[&stored]),
            private: private.encode(),
            diagnostics: diagnostics(&Ok(()), warnings),
        })
    }

    async fn look_up(&self, request: plugin::ConfigRequest) -> Result<plugin::StateResponse> {
        let (kind, cluster) = (find(&request.type_name)?, Cluster::new(self.connection()?, None));
        let schema = Schema::of_data_source(kind);
        let key = schema.decode(request.config.as_ref())?.values.unwrap_or_default();
        let object = refresh::look_up(&cluster, kind, key).await?;

        Ok(plugin::StateResponse { state: schema.encode(Some(object), &[]), ..Default::default() })
    }

    async fn import(
        &self,
        request: plugin::ImportRequest,
    ) -> Result<plugin::import_response::Imported> {
        let (kind, cluster) = (find(&request.type_name)?, Cluster::new(self.connection()?, None));
        let mut private = self.private(&[])?;
        let state = Schema::of_resource(kind)
            .encode(Some(refresh::import(&cluster, kind, &request.id, &mut private).await?), &[]);
        Ok(plugin::import_response::Imported {
            type_name: request.type_name,
            state,
            private: private.encode(),
        })
    }

    async fn plan(&self, request: plugin::ChangeRequest) -> Result<plugin::PlanResponse> {
        let kind = find(&request.type_name)?;
        let cluster = Cluster::new(self.connection()?, None);
        let schema = Schema::of_resource(kind);
        let prior = schema.decode(request.prior.as_ref())?;
        let config = schema.decode(request.config.as_ref())?;
        let mut private = self.private(&request.private)?;

        let planner = Planner { cluster: &cluster, run: &self.run, kind, private: &private };
        let Plan { state, replaces, warnings, shown_losses, is_superseded } =
            planner.plan(prior.values.as_ref(), config.values.as_ref()).await?;
        self.run.ensure_no_conflict()?;
        private.shown_losses = shown_losses;
        private.is_superseded = is_superseded;

        // If Terraform replaces the object, it plans the successor with this private state.
        private.replaced = prior.values.clone().map(|mut key| {
            key.retain(|name, _| name == "id" || kind.key.contains(name));
            key
        });

        let path = |name: &String| plugin::Path {
            steps: vec![plugin::path::Step { attribute: field_name(name).to_owned() }],
        };
        Ok(plugin::PlanResponse {
            planned: schema.encode(state, &[&prior, &config]),
            replaces: replaces.iter().map(path).collect(),
            private: private.encode(),
            diagnostics: diagnostics(&Ok(()), warnings),
        })
    }

    async fn apply(&self, request: plugin::ChangeRequest) -> Result<plugin::ApplyResponse> {
        let kind = find(&request.type_name)?;
        let schema = Schema::of_resource(kind);
        let prior = schema.decode(request.prior.as_ref())?;
        let planned = schema.decode(request.planned.as_ref())?;
        let config = schema.decode(request.config.as_ref())?.values.unwrap_or_default();
        let state = prior.values.clone();

        // A replacement is given the private state of its predecessor.
        let mut private = self.private(if state.is_some() { &request.private } else { &[] })?;
        private.replaced = None;

        self.run.begin_apply();
        let mut apply = Apply {
            shown_losses: private.shown_losses.take(),
            connection: self.connection()?,
            run: &self.run,
            kind,
            stopped: self.stopped.subscribe(),
            state,
            private,
            warnings: Vec::new(),
        };

        let result = apply.carry_out(planned.values.clone(), &config).await;
        Ok(plugin::ApplyResponse {
            state: schema.encode(apply.state, &[&planned]),
            private: apply.private.encode(),
            diagnostics: diagnostics(&result, apply.warnings),
        })
    }
}
