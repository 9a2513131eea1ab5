//! Carries out the plan of one resource.

use std::{collections::BTreeSet, time::Duration};

use anyhow::{Context, Result, anyhow, ensure};
use client::{Code, Error};
use serde_json::Value;
use tokio::{sync::watch, time::Instant};

use super::{
    Warning, check,
    config::{inherits_encryption, timeout, wanted},
    difference::Difference,
    identity,
    private::Private,
    refresh::as_state,
    run::Run,
    schema::SECRETS_VERSION,
    snapshots::{self, Destroyed},
    value::resolve,
    vm,
};
use crate::{Attribute, Cluster, Connection, Kind, Sent, Source, Values, get, text};

const PROTECTED_VMS_TIMEOUT: Duration = Duration::from_secs(30);

/// The user has pressed Ctrl-C.
#[derive(Debug, thiserror::Error)]
#[error("interrupted; operations that have begun continue in the cluster")]
struct Interrupted;

/// The change of one resource. Its fields are the result, also after an error.
pub(super) struct Apply<'a> {
    pub(super) connection: &'a dyn Connection,
    pub(super) run: &'a Run,
    pub(super) kind: &'static Kind,
    pub(super) stopped: watch::Receiver<bool>,
    /// At first the prior state. `None` while the object does not exist.
    pub(super) state: Option<Values>,
    pub(super) private: Private,
    /// See [`Private::shown_losses`].
    pub(super) shown_losses: Option<BTreeSet<String>>,
    pub(super) warnings: Vec<Warning>,
}

async fn until_stopped<T>(
    mut stopped: watch::Receiver<bool>,
    work: impl Future<Output = Result<T>>,
) -> Result<T> {
    tokio::select! {
        done = work => done,
        _ = stopped.wait_for(|it| *it) => Err(Interrupted.into()),
    }
}

impl Apply<'_> {
    pub(super) async fn carry_out(
        &mut self,
        planned: Option<Values>,
        config: &Values,
    ) -> Result<()> {
        let stopped = self.stopped.clone();
        match (self.state.clone(), planned) {
            (None, Some(planned)) => self.create(planned, config).await,
            (Some(prior), Some(planned)) => {
                until_stopped(stopped, self.update(&prior, planned, config)).await
            }
            (Some(prior), None) => {
                let deleted = until_stopped(stopped, self.delete(&prior)).await;
                deleted.inspect_err(|_| self.warnings.extend(snapshots::cancel(self.run)))
            }
            (None, None) => Ok(()),
        }
    }

    /// Makes room for a new snapshot. Returns whether it exists already, because an unknown name or VM has turned out equal.
    async fn prepare_snapshot(&self, cluster: &Cluster<'_>, wanted: &Values) -> Result<bool> {
        let Some(vm) = identity::read_vm(cluster, wanted, get(wanted, "vm")).await else {
            return Ok(false);
        };

        snapshots::delete(self.run, cluster, Some(text(&vm, "id"))).await?;
        Ok(self.run.keeps_snapshot(text(&vm, "id"), text(wanted, "name")))
    }

    async fn create(&mut self, planned: Values, config: &Values) -> Result<()> {
        let kind = self.kind;
        let mut wanted = wanted(kind, &planned, config);
        if inherits_encryption(config) && self.run.was_encrypted(kind, &wanted) {
            wanted.insert("encrypt".to_owned(), true.into());
        }

        let cluster = Cluster::new(self.connection, timeout(&planned, "create")?);
        let exists = kind.name == "snapshot" && self.prepare_snapshot(&cluster, &wanted).await?;

        // Only a download is interrupted. The state must learn of every object that a call creates.
        let created = match kind.needs_files(&wanted) {
            _ if exists => Ok(Sent::default()),
            true => until_stopped(self.stopped.clone(), cluster.create(kind, &wanted)).await,
            false => cluster.create(kind, &wanted).await,
        };
        let created =
            created.map_err(|error| match error.downcast_ref().and_then(Error::code) {
                Some(Code::AlreadyExists) => {
                    anyhow!(
                        "{error}. To manage the existing object, import it. With `create_before_destroy`, give the new one \
                         another name"
                    )
                }
                _ => error,
            })?;
        let key = created.key(kind, &wanted);
        let finished = until_stopped(self.stopped.clone(), async {
            let outcome = cluster.finish_creation(kind, &wanted, &created).await?;
            vm::await_ready(&cluster, kind, &key, &planned).await.map(|()| outcome)
        });
        let finished = finished.await;
        let mut object = cluster.read(kind, &key).await.ok().flatten().unwrap_or(key);
        object.extend(created.response.into_iter().filter(|(name, _)| is_in_response(kind, name)));
        let taken = kind.creation(&wanted).map(|call| call.attributes).unwrap_or_default();
        let written: Vec<_> =
            kind.inputs().filter(|it| finished.is_ok() || taken.contains(&it.name)).collect();
        for (path, _) in kind.inputs().flat_map(Attribute::secrets) {
            self.private.record_secret(&path, &wanted);
        }
        self.private.record_configuration(kind, config);
        identity::record(&cluster, kind, (&wanted, &object), &mut self.private).await;
        self.store(planned, &object, &written);
        self.run.record_applied();
        match finished {
            Ok(outcome) => self.warnings.extend(check::warnings(&cluster, &outcome)),
            // An error would make the next run replace the object.
            Err(error) if error.is::<Interrupted>() => {
                self.warnings.push((
                    format!("Stopped waiting for {}", kind.describe(&wanted)),
                    error.to_string(),
                ));
            }
            Err(error) => return Err(error),
        }
        let lost = kind
            .attributes
            .iter()
            .find(|it| it.source == Source::Response && text(&object, &it.name).is_empty());
        lost.map_or(Ok(()), |it| {
            Err(anyhow!("the response with `{}` was lost; apply again", it.name))
        })
    }

    async fn update(&mut self, prior: &Values, mut planned: Values, config: &Values) -> Result<()> {
        let kind = self.kind;
        let wanted = wanted(kind, &planned, config);
        let cluster = Cluster::new(self.connection, timeout(&planned, "update")?);
        let key = identity::key(kind, prior, &self.private);
        let read = async || {
            let object = cluster.read(kind, &key).await?;
            object.with_context(|| was_deleted(kind, prior))
        };

        let private = self.private.clone();
        let difference =
            Difference { kind, prior, config, state: &planned, wanted: &wanted, private: &private };
        let changed = difference.attributes(&cluster, self.run).await;
        let current = read().await?;
        let mut pending = difference.pending(&cluster, &current, &changed).await;
        let unasked = difference.take_unasked(&current, &mut pending);
        if !unasked.is_empty() {
            return Err(difference.refusal(&unasked).into());
        }
        ensure!(
            vm::may_rebuild(&planned)
                || !pending.iter().any(|attribute| vm::rebuilds(&planned, attribute)),
            "{} would be rebuilt, which the plan did not show; plan again",
            kind.describe(prior)
        );
        self.run.record_applied();

        // The VM stays, and its destroyed snapshots may be in the way of the change.
        if kind.name == "vm" {
            snapshots::delete(self.run, &cluster, Some(text(&current, "id"))).await?;
        }

        // Another volume of that host may have sent the VM there meanwhile.
        if let Some((migration, _)) = difference.migration(&cluster, &current).await
            && let Err(error) = cluster.run(&[migration]).await
            && difference.migration(&cluster, &current).await.is_some()
        {
            return Err(error);
        }

        let mut outcome = cluster.run(&difference.calls(&current, &pending)).await?;

        if vm::may_restart(&planned) {
            outcome.warnings.retain(|warning| warning.what != "restart_needed");
        }
        self.warnings.extend(check::warnings(&cluster, &outcome));

        // Record the secrets before any wait, or an interrupted run would rebuild the VM again.
        for path in changed.iter().flat_map(|attribute| difference.configured_secrets(attribute)) {
            self.private.record_secret(&path, &wanted);
        }

        if !changed.is_empty() || vm::allows_restart_now(prior, &planned) {
            vm::restart(&cluster, kind, &read().await?, &planned).await?;
            vm::await_ready(&cluster, kind, &current, &planned).await?;
        }

        let secrets_version = difference.secrets_version(&changed);

        // The next refresh must find the changes by others again that have stayed.
        let changed: Vec<_> =
            changed.into_iter().filter(|row| !difference.keeps_part_of(row)).collect();

        let object = read().await?;
        self.private.is_imported = false;
        self.private.record_configuration(kind, config);
        self.private
            .drift
            .retain(|name, _| changed.iter().all(|attribute| attribute.name != *name));
        if vm::may_rebuild(&planned) {
            planned.insert(SECRETS_VERSION.to_owned(), secrets_version);
        }
        self.store(planned, &object, &changed);
        Ok(())
    }

    async fn delete(&mut self, prior: &Values) -> Result<()> {
        let cluster = Cluster::new(self.connection, timeout(prior, "delete")?);
        let key = identity::key(self.kind, prior, &self.private);
        if let Some(current) = cluster.read(self.kind, &key).await? {
            if self.kind.name == "snapshot" {
                if !identity::is_namesake(&current, &self.private) {
                    self.destroy_snapshot(&cluster, key).await?;
                }
            } else if !self.private.is_superseded {
                self.ensure_as_planned(&cluster, &current).await?;
                self.run.record_applied();
                self.await_protected_vms(&cluster, &current).await?;
                cluster.delete(self.kind, &current).await?;
                self.run.record_deleted(self.kind, &current);
            }
        }
        self.state = None;
        Ok(())
    }

    /// Gives the VMs of a firewall or a policy time to go. Only labels tie them to it, so Terraform destroys all at once.
    async fn await_protected_vms(&self, cluster: &Cluster<'_>, current: &Values) -> Result<()> {
        if !["firewall", "backup-policy"].contains(&self.kind.name.as_str()) {
            return Ok(());
        }

        let deadline = Instant::now() + PROTECTED_VMS_TIMEOUT;
        while Instant::now() < deadline {
            let losses = cluster.dry_run(&self.kind.deletion(current), None).await?.outcome.losses;
            let Some(loss) = losses.iter().find(|loss| cluster.client().is_refused_for(loss))
            else {
                break;
            };
            cluster.pause(|| loss.message.clone()).await?;
        }
        Ok(())
    }

    /// Refuses a deletion that would lose more data than its plan has shown. A saved plan may be days old.
    async fn ensure_as_planned(&self, cluster: &Cluster<'_>, current: &Values) -> Result<()> {
        let Some(shown) = &self.shown_losses else { return Ok(()) };
        let lost = check::lost_data(cluster, self.kind, current).await?.unwrap_or_default();

        let more = Vec::from_iter(&lost - shown).join(", ");
        ensure!(
            more.is_empty(),
            "{} was not deleted, since the plan did not show the loss of {more}; plan again",
            self.kind.describe(current)
        );
        Ok(())
    }

    async fn destroy_snapshot(&mut self, cluster: &Cluster<'_>, mut key: Values) -> Result<()> {
        let vm = identity::read_vm(cluster, &key, get(&key, "vm")).await;
        key.extend(vm.map(|vm| ("vm".to_owned(), get(&vm, "id").clone())));

        // At the end of the run, Terraform shows no more errors. So refusals, and the wait for a busy VM, come here.
        if !self.private.is_superseded {
            let deletion = self.kind.deletion(&key);
            while let Some(refusal) = cluster.dry_run(&deletion, None).await?.refusals.pop() {
                if refusal.is_certain {
                    return Err(refusal.error.into());
                }
                cluster.pause(|| refusal.error.to_string()).await?;
            }

            let summary = format!("snapshot {} is deleted for good", text(&key, "name"));
            self.warnings
                .push((summary, "If its VM is destroyed too, it stays with that.".to_owned()));
        }
        self.run.add_snapshot(Destroyed { key, stays: self.private.is_superseded });
        Ok(())
    }

    /// Makes the plan the state, and records what the cluster has made of the `written` attributes.
    fn store(&mut self, planned: Values, object: &Values, written: &[&Attribute]) {
        let mut actual = as_state(self.kind, object);
        for (name, value) in
            actual.iter().filter(|(name, _)| written.iter().any(|it| it.name == **name))
        {
            self.private.record_returned(name, value);
        }
        self.private.observe_secrets(self.kind, object);
        let returned_once = self.kind.attributes.iter().filter(|it| it.source == Source::Response);
        actual.extend(returned_once.map(|it| (it.name.clone(), get(object, &it.name).clone())));
        let mut state = Value::Object(planned);
        resolve(&mut state, &actual.into());
        self.state = state.as_object().cloned();
    }
}

fn was_deleted(kind: &Kind, prior: &Values) -> String {
    let subject = kind.describe(prior);
    if *get(prior, "delete_with_vm") == true {
        return format!(
            "{subject} was deleted with its VM. `novacron vm undelete` brings both back; the next apply creates an empty one"
        );
    }
    format!("{subject} was deleted; plan again")
}

fn is_in_response(kind: &Kind, name: &str) -> bool {
    kind.attributes.iter().any(|it| it.source == Source::Response && it.name == name)
}
