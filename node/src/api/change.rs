//! Turns request messages into commands and proposes them.

use domain::{
    Revision,
    envelope::{Command, Outcome, Request},
    id::{Digest, OperationId, RequestId},
    rejected::{Reason, Rejected},
};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};
use proto::{ChangeRequest, Pending, v1};
use raft_store::Consistency;
use tonic::{Response, Status};

use super::{Api, errors, visible::CallerView};

/// Makes a command from the caller's view and the id of its operation.
type Build<'a> = dyn Fn(&CallerView, OperationId) -> Result<Command, Rejected> + Send + Sync + 'a;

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
        let mutation = message.take_mutation().unwrap_or_default();
        let request = self::request(&mutation, M::DIGEST_NAME, &message);
        self.propose(mutation, request, Box::new(move |view, id| build(&message, view, id)))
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
        self.propose(mutation, request, Box::new(move |view, id| build(message, view, id)))
    }

    /// The part of a change that does not depend on its message, and is compiled only once.
    fn propose<'a>(
        &'a self,
        mutation: v1::Mutation,
        request: Result<Option<Request>, Rejected>,
        build: Box<Build<'a>>,
    ) -> Pending<'a, v1::Outcome> {
        Box::pin(async move {
            let request = request.map_err(errors::rejected)?;
            let since = Revision::from_u64(mutation.since_revision);
            let command = match self.build(since, &*build).await {
                Ok(command) => command,
                // This may be a retry that names an object which its first attempt deleted. Return the first response then.
                Err(error) => return self.stored_response(request.as_ref()).await?.ok_or(error),
            };
            if mutation.validate_only {
                let mut view = self.view(None).await?;
                return view.dry_run(request, command).map(to_response).map_err(errors::rejected);
            }
            self.store.propose(request, command).await.map(to_response)
        })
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
        self.stored_response(request.as_ref()).await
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

/// The error for an unknown name or id.
pub(crate) fn not_found(noun: &str, text: &str) -> Rejected {
    let text: String = text.chars().take(64).collect();
    Rejected::new(Reason::NotFound, format!("there is no {noun} {text}"))
}
