//! Backup stores. The API accepts their secrets but never returns them.

mod access;

use backup_job::StoreSecret;
use domain::{
    backup::BackupCommand,
    backup_store::{AsOf, BackupStore, LockChange, NewStore, StoreCommand},
    envelope::Command,
    event::RowKey,
    label::Labels,
    name::Name,
    rejected::Rejected,
};
use proto::{convert, v1, v1::stores_server::Stores};
use tonic::{Request, Response, Status};

use crate::{
    api::{
        Api, Reply,
        background::BackgroundWait,
        change::{conditional, new_id, not_found},
        errors::{self, Refused},
        list::{LazyRow, page},
        mask,
        visible::CallerView,
    },
    backup_program::merge_secret,
    sealing::Sealer,
};
use access::{Access, Repository, open_failed, take_secret};

fn find_store<'a>(view: &'a CallerView, text: &str) -> Result<&'a BackupStore, Refused> {
    let state = view.full_state()?;
    let found = Name::new(text).ok().and_then(|name| state.backup_stores.get(&name));
    let found = found.map(|row| &**row).filter(|row| !row.deleting);
    found.ok_or_else(|| not_found("store", text).into())
}

impl Api {
    /// Waits for deleted stores, which keep their names and repositories until the catalogue has dropped their backups.
    async fn view_after_deletions(&self) -> Result<CallerView, Status> {
        let mut wait = BackgroundWait::default();
        loop {
            let view = self.view(None).await?;
            let stores = &view.full_state()?.backup_stores;
            if !stores.values().any(|store| store.deleting) || !wait.pause().await {
                return Ok(view);
            }
        }
    }
}

/// Returns the store's labels after the update, or `None` if it changes none.
fn updated_labels(
    old: &BackupStore,
    message: &v1::UpdateStoreRequest,
) -> Result<Option<Labels>, Rejected> {
    if message.set_labels.is_empty() && message.remove_labels.is_empty() {
        return Ok(None);
    }
    let mut labels = old.labels.clone();
    labels.extend(convert::labels("set_labels", message.set_labels.clone())?);
    for text in &message.remove_labels {
        let key = convert::label_key("remove_labels", text)?;
        if message.set_labels.contains_key(text) {
            return Err(convert::invalid("remove_labels", format!("{key} is also to be set")));
        }
        labels.remove(&key);
    }
    Ok(Some(labels))
}

/// The parts of an update that need the store's server. `None`: unchanged.
struct TriedUpdate {
    access: Option<Access>,
    object_lock: Option<LockChange>,
    as_of_wall_ms: Option<Option<u64>>,
}

impl Api {
    /// Opens a store as the update would leave it, if that differs in address, secret, time or locks.
    async fn try_store_update(
        &self,
        sealer: &Sealer,
        message: &v1::UpdateStoreRequest,
        secret: v1::StoreSecret,
    ) -> Result<TriedUpdate, Status> {
        let view = self.view(None).await?;
        let old = find_store(&view, &message.store)?;
        let as_of_wall_ms = match &message.as_of {
            Some(text) => convert::read_time("as_of", text).map_err(errors::rejected)?,
            None => old.as_of_wall_ms,
        };
        let had_lock = old.object_lock.is_some();
        let has_lock = message.object_lock.unwrap_or(had_lock);
        let has_new_access = !message.url.is_empty() || secret != v1::StoreSecret::default();

        let mut tried = TriedUpdate {
            access: None,
            object_lock: (had_lock && !has_lock).then_some(LockChange::Off),
            as_of_wall_ms: (as_of_wall_ms != old.as_of_wall_ms).then_some(as_of_wall_ms),
        };
        let needs_server =
            has_new_access || tried.as_of_wall_ms.is_some() || (has_lock && !had_lock);
        if !needs_server {
            return Ok(tried);
        }

        let new = Access::updated(sealer, view.full_state()?, old, &message.url, secret)?;
        let new = new.at(as_of_wall_ms)?;
        let opened = new.open(&self.backup_program, Some(&old.repository), old.append_only);
        opened.await.map_err(open_failed)?;

        // New keys or an earlier time must work even if an attacker has changed the bucket's settings.
        if has_lock && (!had_lock || new.url() != old.url) {
            tried.object_lock = Some(LockChange::On(new.lock_period(&self.backup_program).await?));
        }
        tried.access = has_new_access.then_some(new);
        Ok(tried)
    }
}

impl Stores for Api {
    async fn create_store(&self, mut request: Request<v1::CreateStoreRequest>) -> Reply {
        let sealer = Sealer::new(&self.files.authority);
        let message = request.get_mut();
        let secret = take_secret(&sealer, &mut message.secret);
        // Read first, so that the view never has a store from an earlier attempt whose response is not found.
        let mut view = self.view_after_deletions().await?;
        if let Some(previous) = self.previous_response(message).await? {
            return Ok(previous);
        }
        let name = convert::name("name", &message.name).map_err(errors::rejected)?;
        let labels = convert::labels("labels", message.labels.clone()).map_err(errors::rejected)?;
        let access = Access::read(&message.url, merge_secret(StoreSecret::default(), secret))?;

        let as_of_wall_ms =
            convert::read_time("as_of", &message.as_of).map_err(errors::rejected)?;
        let access = access.at(as_of_wall_ms)?;
        let object_lock = match message.object_lock {
            Some(true) => Some(access.lock_period(&self.backup_program).await?),
            // A bucket's retention protects the backups only while their locks are renewed.
            None if as_of_wall_ms.is_none() => access.lock_period(&self.backup_program).await.ok(),
            Some(false) | None => None,
        };

        let (append_only, cluster_backups) = (message.append_only, !message.no_cluster_backups);
        let max_uploads = message.max_uploads;
        let command = |view: &CallerView, repository: &Repository, operation| {
            Ok(Command::BackupStore(StoreCommand::Create(Box::new(NewStore {
                name: name.clone(),
                url: access.url(),
                repository: repository.id.clone(),
                is_empty: repository.is_empty,
                secret: access.seal(&sealer, view.full_state()?, &name)?,
                append_only,
                labels: labels.clone(),
                cluster_backups,
                operation,
                max_uploads,
                object_lock,
                as_of_wall_ms,
            }))))
        };
        // A request that the cluster refuses must not leave a repository behind.
        let trial = command(&view, &Repository::UNCREATED, new_id());
        trial.and_then(|trial| view.dry_run(None, trial)).map_err(errors::rejected)?;
        let is_dry_run = message.mutation.as_ref().is_some_and(|it| it.validate_only);
        let repository = match (message.existing || as_of_wall_ms.is_some(), is_dry_run) {
            (true, _) => access.open(&self.backup_program, None, append_only).await,
            (false, true) => access.preview(&self.backup_program, append_only).await,
            (false, false) => access.open_or_create(&self.backup_program, append_only).await,
        };
        let repository = repository.map_err(open_failed)?;
        self.change(request, |_, view, operation| command(view, &repository, operation)).await
    }

    async fn get_store(&self, request: Request<v1::GetStoreRequest>) -> Reply<v1::Store> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let row = find_store(&view, &message.store)?;
        Ok(Response::new(convert::store::store(view.full_state()?, row)))
    }

    async fn list_stores(
        &self,
        request: Request<v1::ListStoresRequest>,
    ) -> Reply<v1::ListStoresResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;
        let rows = state.backup_stores.values().filter(|row| !row.deleting);
        let rows = rows.map(|row| LazyRow::new(&row.name, || convert::store::store(state, row)));
        let (stores, next_page_token) = page(message.page, "novacron.v1.Store", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListStoresResponse { stores, next_page_token, revision }))
    }

    async fn update_store(&self, mut request: Request<v1::UpdateStoreRequest>) -> Reply {
        mask::keep_named(request.get_mut(), &["store"])?;
        let sealer = Sealer::new(&self.files.authority);
        let message = request.get_mut();
        let secret = take_secret(&sealer, &mut message.secret);
        if let Some(previous) = self.previous_response(message).await? {
            return Ok(previous);
        }
        let tried = self.try_store_update(&sealer, message, secret).await?;

        // The command replaces all labels, so it starts from the newest.
        let newest = self.view(None).await?;
        self.change(request, |message, _, operation| {
            let (state, old) = (newest.full_state()?, find_store(&newest, &message.store)?);
            let secret = tried
                .access
                .as_ref()
                .map(|access| access.seal(&sealer, state, &old.name))
                .transpose()?;
            let command = Command::BackupStore(StoreCommand::Update {
                store: old.name.clone(),
                access: tried.access.as_ref().map(Access::url).zip(secret),
                append_only: message.append_only,
                labels: updated_labels(old, message)?,
                cluster_backups: message.cluster_backups,
                max_uploads: message.max_uploads,
                object_lock: tried.object_lock,
                as_of: tried.as_of_wall_ms.map(|wall_ms| AsOf { wall_ms, operation }),
            });
            conditional(command, RowKey::BackupStore(old.name.clone()), (message.etag, false))
        })
        .await
    }

    async fn confirm_store(&self, request: Request<v1::ConfirmStoreRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let store = find_store(view, &message.store)?.name.clone();
            Ok(Command::BackupStore(StoreCommand::Confirm { store }))
        })
        .await
    }

    async fn accept_store_loss(&self, request: Request<v1::AcceptStoreLossRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let store = find_store(view, &message.store)?.name.clone();
            Ok(Command::Backup(BackupCommand::AcceptLoss { store }))
        })
        .await
    }

    async fn assign_store_backups(&self, request: Request<v1::AssignStoreBackupsRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let project = convert::name("to_project", &message.to_project)?;
            let store = find_store(view, &message.store)?.name.clone();
            Ok(Command::Backup(BackupCommand::Assign { store, project }))
        })
        .await
    }

    async fn run_store_job(&self, request: Request<v1::RunStoreJobRequest>) -> Reply {
        self.change(request, |message, view, operation| {
            let job = convert::store::read_job(message, operation)?;
            let store = find_store(view, &message.store)?.name.clone();
            Ok(Command::BackupStore(StoreCommand::Run { store, job }))
        })
        .await
    }

    async fn delete_store(&self, request: Request<v1::DeleteStoreRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let store = find_store(view, &message.store)?.name.clone();
            Ok(Command::BackupStore(StoreCommand::Delete { store }))
        })
        .await
    }
}
