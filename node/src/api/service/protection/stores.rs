//! Backup stores. The API accepts their secrets but never returns them.

mod access;

use backup_job::StoreSecret;
use domain::{
    backup::BackupCommand,
    backup_store::{BackupStore, NewStore, StoreCommand},
    envelope::Command,
    event::RowKey,
    label::Labels,
    name::Name,
    rejected::Rejected,
};
use proto::{convert, v1, v1::stores_server::Stores};
use tonic::{Request, Response};

use crate::{
    api::{
        Api, Reply,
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

impl Stores for Api {
    async fn create_store(&self, mut request: Request<v1::CreateStoreRequest>) -> Reply {
        let sealer = Sealer::new(&self.files.authority);
        let message = request.get_mut();
        let secret = take_secret(&sealer, &mut message.secret);
        // Read first, so that the view never has a store from an earlier attempt whose response is not found.
        let mut view = self.view(None).await?;
        if let Some(previous) = self.previous_response(message).await? {
            return Ok(previous);
        }
        let name = convert::name("name", &message.name).map_err(errors::rejected)?;
        let labels = convert::labels("labels", message.labels.clone()).map_err(errors::rejected)?;
        let access = Access::read(&message.url, merge_secret(StoreSecret::default(), secret))?;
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
            }))))
        };
        // A request that the cluster refuses must not leave a repository behind.
        let trial = command(&view, &Repository::UNCREATED, new_id());
        trial.and_then(|trial| view.dry_run(None, trial)).map_err(errors::rejected)?;
        let is_dry_run = message.mutation.as_ref().is_some_and(|it| it.validate_only);
        let repository = match (message.existing, is_dry_run) {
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
        let mut access = None;
        if !message.url.is_empty() || secret != v1::StoreSecret::default() {
            let view = self.view(None).await?;
            let old = find_store(&view, &message.store)?;
            let new = Access::updated(&sealer, view.full_state()?, old, &message.url, secret)?;
            let opened = new.open(&self.backup_program, Some(&old.repository), old.append_only);
            opened.await.map_err(open_failed)?;
            access = Some(new);
        }
        // The command replaces all labels, so it starts from the newest.
        let newest = self.view(None).await?;
        self.change(request, |message, _, _| {
            let (state, old) = (newest.full_state()?, find_store(&newest, &message.store)?);
            let secret =
                access.as_ref().map(|it| it.seal(&sealer, state, &old.name)).transpose()?;
            let command = Command::BackupStore(StoreCommand::Update {
                store: old.name.clone(),
                access: access.as_ref().map(Access::url).zip(secret),
                append_only: message.append_only,
                labels: updated_labels(old, message)?,
                cluster_backups: message.cluster_backups,
                max_uploads: message.max_uploads,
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
