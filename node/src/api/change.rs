//! Turns request messages into commands and proposes them.

use std::time::Duration;

use domain::{
    Revision,
    conditional::Conditional,
    envelope::{Command, Outcome, Request},
    event::RowKey,
    id::{Digest, OperationId, RequestId},
    rejected::{Reason, Rejected},
    vm::VmCommand,
};
use futures_util::future::Either;
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};
use proto::{ChangeRequest, Pending, UpdateRequest, v1};
use raft_store::Consistency;
use tonic::{Response, Status};

use super::{
    Api,
    background::{self, BackgroundWait},
    call, cloud_init, errors,
    mask::{Keys, Mask},
    visible::{Accepted, CallerView, Run, add_consequences},
};

/// Makes a command from the caller's view and the id of its operation.
type Build<'a> = dyn Fn(&CallerView, OperationId) -> Result<Command, Rejected> + Send + Sync + 'a;

/// How often a masked update is merged again after a concurrent change of its object.
const MERGE_RETRIES: u64 = 10;
/// How long a response waits for this node to apply its change, without which it lists no losses.
const APPLY_TIMEOUT: Duration = Duration::from_secs(2);

/// Generates a UUIDv7.
pub(crate) fn new_id<K: TypedUuidKind>() -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(uuid::Uuid::now_v7())
}

impl Api {
    /// Proposes the command that `build` makes from the request and the caller's view. `build` may run twice.
    pub(super) fn change<'a, M: ChangeRequest + 'a>(
        &'a self,
        request: tonic::Request<M>,
        build: impl Fn(&M, &CallerView, OperationId) -> Result<Command, Rejected> + Send + Sync + 'a,
    ) -> Pending<'a, v1::Outcome> {
        let mut message = request.into_inner();
        call::note_subject(message.subject());
        let mutation = message.take_mutation().unwrap_or_default();
        let request = self::request(&mutation, M::DIGEST_NAME, &message);
        self.propose(mutation, request, 0, Box::new(move |view, id| build(&message, view, id)))
    }

    /// Like [`Api::change`], for a request that replaces whole values. With a mask, `build` gets the result of
    /// `unchanged` with the named fields; see [`Mask::apply`].
    pub(super) fn update<'a, M: UpdateRequest + 'a>(
        &'a self,
        request: tonic::Request<M>,
        keys: Keys,
        unchanged: fn(&M, &CallerView) -> Result<M, Rejected>,
        build: fn(&M, &CallerView) -> Result<Command, Rejected>,
    ) -> Pending<'a, v1::Outcome> {
        let mut message = request.into_inner();
        call::note_subject(message.subject());
        let mutation = message.take_mutation().unwrap_or_default();
        let request = self::request(&mutation, M::DIGEST_NAME, &message);
        let mask = Mask::read(&message, keys);
        let retries = if message.update_mask().is_empty() { 0 } else { MERGE_RETRIES };
        let build = move |view: &CallerView, _| match mask.as_ref().map_err(Rejected::clone)? {
            Some(mask) => build(&mask.apply(&unchanged(&message, view)?)?, view),
            None => build(&message, view),
        };
        self.propose(mutation, request, retries, Box::new(build))
    }

    /// Like [`Api::change`], for calls that share a request message. The digest of `name` and `message` distinguishes a
    /// retry from another request with the same id. Digests are stored, so neither may change between releases.
    pub(super) fn change_with_digest<'a, M: prost::Message>(
        &'a self,
        name: &str,
        mutation: Option<v1::Mutation>,
        message: &'a M,
        build: impl Fn(&M, &CallerView, OperationId) -> Result<Command, Rejected> + Send + Sync + 'a,
    ) -> Pending<'a, v1::Outcome> {
        let mutation = mutation.unwrap_or_default();
        let request = request(&mutation, name, message);
        self.propose(mutation, request, 0, Box::new(move |view, id| build(message, view, id)))
    }

    /// The part of a change that does not depend on its message, and is compiled only once. After an etag mismatch, the
    /// command is built again up to `retries` times. It is also built again after a wait for background work.
    fn propose<'a>(
        &'a self,
        mutation: v1::Mutation,
        request: Result<Option<Request>, Rejected>,
        retries: u64,
        build: Box<Build<'a>>,
    ) -> Pending<'a, v1::Outcome> {
        call::note(|facts| facts.is_change = !mutation.validate_only);
        Box::pin(async move {
            let request = self.with_since(request.map_err(errors::rejected)?)?;
            let accepted = Accepted::read(&mutation.accept_losses).map_err(errors::rejected)?;
            let mut since = Revision::from_u64(mutation.since_revision);
            let mut failures = 0;
            let mut wait = BackgroundWait::default();

            loop {
                let command = match self.build(since, &*build).await {
                    Ok(command) => command,
                    // This may be a retry that names an object which its first attempt deleted. Return the first response then.
                    Err(error) => {
                        return self.stored_response(request.as_ref()).await?.ok_or(error);
                    }
                };

                // Some commands are not refused while a VM is busy, but do less. They must wait beforehand.
                if let Command::Vm(command) = &command {
                    while self.store.latest()?.should_delay(command) && wait.pause().await {}
                }

                let done = match mutation.validate_only {
                    true => {
                        let mut view = self.view(None).await?;
                        let outcome = view.preview(request.clone(), command);
                        self.store.keep_dry_run(view);
                        outcome.map_err(errors::rejected)
                    }
                    false if mutation.fingerprint != 0 => {
                        let confirmed = mutation.fingerprint;
                        Box::pin(self.commit_confirmed(request.clone(), command, confirmed)).await
                    }
                    false if accepted.is_all() || !may_lose(&command) => {
                        self.commit(request.clone(), command).await
                    }
                    false => {
                        Box::pin(self.commit_accepted(request.clone(), command, &accepted)).await
                    }
                };
                match done {
                    Err(error)
                        if failures < retries
                            && errors::has_reason(&error, Reason::EtagMismatch) =>
                    {
                        failures += 1;
                        tokio::time::sleep(Duration::from_millis(fastrand::u64(..20 * failures)))
                            .await;
                    }
                    Err(error) if background::may_have_caused(&error) => {
                        Box::pin(self.await_background(
                            &mut wait,
                            request.as_ref(),
                            &*build,
                            error,
                        ))
                        .await?;
                    }
                    done => return done.map(|outcome| Response::new(accepted.mark(outcome))),
                }

                since = Revision::from_u64(self.view(None).await?.revision());
            }
        })
    }

    /// Returns when a command that got `refusal` is worth another attempt. Dry runs find that out, so that waiting adds
    /// nothing to the log.
    async fn await_background(
        &self,
        wait: &mut BackgroundWait,
        request: Option<&Request>,
        build: &Build<'_>,
        refusal: Status,
    ) -> Result<(), Status> {
        // The first view must be at least as new as the refusal.
        let mut view = self.view(None).await?;
        let mut has_paused = false;

        loop {
            let result =
                build(&view, new_id()).and_then(|command| view.dry_run(request.cloned(), command));
            let busy = result.err().filter(|error| background::REASONS.contains(&error.reason));
            let Some(busy) = busy else {
                // Each attempt pauses at least once, which limits their number.
                return if has_paused || wait.pause().await { Ok(()) } else { Err(refusal) };
            };

            has_paused = busy.is_background && wait.pause().await;
            if !has_paused {
                return Err(errors::rejected(busy));
            }
            view = self.store.latest()?;
        }
    }

    /// Proposes a command if its dry run still has the `confirmed` fingerprint. The command has ids, so a later rename
    /// cannot lead it to another object.
    async fn commit_confirmed(
        &self,
        request: Option<Request>,
        command: Command,
        confirmed: u64,
    ) -> Result<v1::Outcome, Status> {
        let checked = self.view(None).await?.preview(request.clone(), command.clone());
        if checked.map_err(errors::rejected)?.fingerprint == confirmed {
            return self.commit(request, command).await;
        }

        // A retry finds nothing left to change.
        let stored = self.stored_response(request.as_ref()).await?;
        let message = "nothing was changed: since you confirmed it, a name has come to mean another object, or the \
                       change has other losses; check it, and try again";
        let refusal = || errors::rejected(Rejected::new(Reason::EtagMismatch, message));
        stored.map(Response::into_inner).ok_or_else(refusal)
    }

    /// Proposes a command unless it has a loss that the request must accept, and does not.
    async fn commit_accepted(
        &self,
        request: Option<Request>,
        command: Command,
        accepted: &Accepted,
    ) -> Result<v1::Outcome, Status> {
        // Terraform deletes a VM's two firewalls at once, and each check must see the other deletion.
        let _turn = if protects_vms(&command) {
            Either::Left(self.loss_checks.write().await)
        } else {
            Either::Right(self.loss_checks.read().await)
        };

        let checked =
            self.view(None).await?.ensure_accepted(request.clone(), command.clone(), accepted);
        call::note(|facts| facts.refusal = checked.as_ref().err().map(|error| error.reason));

        // A refused command is not proposed: the state may change before it is applied, and it would then succeed unchecked.
        checked.map_err(errors::rejected)?;
        self.commit(request, command).await
    }

    /// Proposes a command, and lists what it has taken away.
    async fn commit(
        &self,
        request: Option<Request>,
        command: Command,
    ) -> Result<v1::Outcome, Status> {
        // Locks and new VMs are the most frequent changes. After a change of nodes, this one may get no more entries.
        let takes_nothing = matches!(command, Command::Lock(_) | Command::Node(_));
        let mut before = (!takes_nothing).then(|| self.store.latest()).transpose()?;
        if let Command::Vm(VmCommand::Create { project, name, spec, .. }) = &command {
            let may_warn = spec.pool.is_some()
                || spec.rent.is_some()
                || !spec.failover_after.is_empty()
                || cloud_init::doubt(spec, None).is_some();
            before = before.filter(|view| may_warn || view.has_vm_group(project, name));
        }
        let mut outcome = v1::Outcome::from(self.store.propose(request, command).await?);
        if let Some(before) = before {
            let after = self.store.read(Consistency::AtLeast(Revision::from_u64(outcome.revision)));
            if let Ok(Ok(after)) = tokio::time::timeout(APPLY_TIMEOUT, after).await {
                let found = after.consequences(&before, &outcome, Run::Real);
                add_consequences(&mut outcome, found);
            }
        }
        Ok(outcome)
    }

    /// Dates a request without `since_revision` to now. The cluster refuses an undated one once it has forgotten any.
    fn with_since(&self, mut request: Option<Request>) -> Result<Option<Request>, Status> {
        if let Some(Request { since: since @ None, .. }) = &mut request {
            *since = Some(Revision::from_u64(self.store.latest()?.revision()));
        }
        Ok(request)
    }

    /// Returns the stored response if the request is a retry. For handlers that do other work, such as calling a cloud,
    /// before [`Api::change`].
    pub(super) async fn previous_response<M: ChangeRequest>(
        &self,
        message: &M,
    ) -> Result<Option<Response<v1::Outcome>>, Status> {
        let mut message = message.clone();
        let mutation = message.take_mutation().unwrap_or_default();
        let request = request(&mutation, M::DIGEST_NAME, &message).map_err(errors::rejected)?;
        self.stored_response(self.with_since(request)?.as_ref()).await
    }

    async fn stored_response(
        &self,
        request: Option<&Request>,
    ) -> Result<Option<Response<v1::Outcome>>, Status> {
        let Some(request) = request else { return Ok(None) };
        Ok(self.view(None).await?.stored_outcome(request)?.map(to_response))
    }

    /// Builds the command, resolving names in a view at least as new as the client has seen. If that fails, tries again
    /// in the newest view.
    async fn build(&self, since: Revision, build: &Build<'_>) -> Result<Command, Status> {
        let operation = new_id();
        if let Ok(view) = self.store.read(Consistency::AtLeast(since)).await
            && let Ok(command) = build(&view, operation)
        {
            return Ok(command);
        }
        build(&self.view(None).await?, operation).map_err(errors::rejected)
    }
}

/// Whether a command must be tried first. The frequent ones that have no loss to accept save that time.
const fn may_lose(command: &Command) -> bool {
    !matches!(
        command,
        Command::Lock(_)
            | Command::Vm(
                VmCommand::Create { .. } | VmCommand::Start { .. } | VmCommand::Stop { .. }
            )
    )
}

/// Whether a command changes a row that protects any number of VMs.
fn protects_vms(command: &Command) -> bool {
    if let Command::Conditional(conditional) = command {
        return protects_vms(conditional.command());
    }
    matches!(command, Command::Firewall(_) | Command::BackupPolicy(_))
}

fn request(
    mutation: &v1::Mutation,
    name: &str,
    message: &impl prost::Message,
) -> Result<Option<Request>, Rejected> {
    if mutation.request_id.is_empty() {
        return Ok(None);
    }
    let id: RequestId = if raft_store::InjectedBug::ForgetsRequests.is_active() {
        proto::convert::id("mutation.request_id", &uuid::Uuid::now_v7().to_string())?
    } else {
        proto::convert::id("mutation.request_id", &mutation.request_id)?
    };
    let digest = Digest::of(&[name.as_bytes(), &message.encode_to_vec()]);
    let since = (mutation.since_revision > 0).then(|| Revision::from_u64(mutation.since_revision));
    Ok(Some(Request { id, digest, since }))
}

/// Converts an outcome to the response for gRPC and REST.
pub(crate) fn to_response(outcome: Outcome) -> Response<v1::Outcome> {
    Response::new(outcome.into())
}

/// Reads an etag; 0 matches any version.
pub(crate) fn etag(etag: u64) -> Option<Revision> {
    (etag > 0).then(|| Revision::from_u64(etag))
}

/// Makes a command depend on its row, if the request has an etag or `create_only`.
pub(super) fn conditional(
    command: Command,
    row: RowKey,
    (etag, create_only): (u64, bool),
) -> Result<Command, Rejected> {
    Ok(match (self::etag(etag), create_only) {
        (None, false) => command,
        (None, true) => Command::Conditional(Conditional::IfAbsent(row.into(), command.into())),
        (Some(etag), false) => {
            Command::Conditional(Conditional::IfUnchanged(row.into(), etag, command.into()))
        }
        (Some(_), true) => {
            return Err(proto::convert::invalid(
                "create_only",
                "conflicts with etag; use one of them",
            ));
        }
    })
}

/// Responds with the object that a `Get…` call has found.
pub(crate) fn found<M>(object: Option<M>, noun: &str, text: &str) -> proto::Reply<M> {
    object.map(Response::new).ok_or_else(|| errors::rejected(not_found(noun, text)))
}

/// The error for an unknown name or id.
pub(crate) fn not_found(noun: &str, text: &str) -> Rejected {
    let text: String = text.chars().take(64).collect();
    Rejected::new(Reason::NotFound, format!("there is no {noun} {text}"))
}
