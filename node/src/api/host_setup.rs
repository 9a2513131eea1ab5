//! Serves a rented host its setup and the cluster's programs. A password of its machine opens each.

use std::{collections::BTreeMap, io, sync::Arc};

use actors::rented_host::{HostSecrets, PASSWORD_HEADER, PROGRAMS, Purpose};
use axum::{
    body::Body,
    extract::Query,
    response::{IntoResponse, Response},
};
use domain::{State, rented_host::RentedHost};
use http::{HeaderMap, StatusCode, header::CONTENT_LENGTH};
use raft_store::{Store, identity};
use tokio::{fs::File, io::AsyncReadExt};

use super::JoinSecret;
use crate::{files::IdentityFiles, sealing::Sealer};

const CHUNK_BYTES: usize = 256 << 10;

/// A stale state only makes the machine ask again, so anonymous callers cost no round of the quorum.
fn authenticate<'a>(
    state: &'a State,
    files: &IdentityFiles,
    headers: &HeaderMap,
    purpose: Purpose,
) -> Option<(HostSecrets, &'a RentedHost)> {
    let password = headers.get(PASSWORD_HEADER)?.as_bytes();
    let secrets = HostSecrets::open(state, &Sealer::new(&files.authority)).ok()?;
    let row = secrets.authenticate(state, purpose, password)?;
    Some((secrets, row))
}

/// Returns the token with which a rented host joins.
pub(crate) fn join_token(
    state: &State,
    files: &IdentityFiles,
    secrets: &HostSecrets,
    row: &RentedHost,
) -> Option<JoinSecret> {
    Some(JoinSecret {
        ca_pin: identity::pin(files.authority.keys().current.certificate_pem()).ok()?,
        addresses: state.lasting_line(row).sources.iter().map(ToString::to_string).collect(),
        secret: secrets.password(Purpose::Join, row.vm),
    })
}

pub(super) fn setup(
    store: &Store,
    files: &IdentityFiles,
    headers: &HeaderMap,
) -> Result<String, StatusCode> {
    let view = store.view();
    let (secrets, row) = authenticate(&view.state, files, headers, Purpose::Setup)
        .ok_or(StatusCode::UNAUTHORIZED)?;

    let token =
        join_token(&view.state, files, &secrets, row).ok_or(StatusCode::INTERNAL_SERVER_ERROR)?;
    Ok(secrets.setup_script(&view.state, row, &token.to_string()))
}

pub(super) async fn program(
    store: Store,
    files: Arc<IdentityFiles>,
    headers: HeaderMap,
    Query(query): Query<BTreeMap<String, String>>,
) -> Result<Response, StatusCode> {
    if authenticate(&store.view().state, &files, &headers, Purpose::Programs).is_none() {
        return Err(StatusCode::UNAUTHORIZED);
    }
    let name = query
        .get("name")
        .filter(|name| PROGRAMS.contains(&name.as_str()))
        .ok_or(StatusCode::NOT_FOUND)?;

    stream(name).await.map_err(|error| {
        tracing::error!(program = name, %error, "cannot read a program for a rented host; install it beside novacron");
        StatusCode::SERVICE_UNAVAILABLE
    })
}

async fn stream(program: &str) -> io::Result<Response> {
    let file = File::open(std::env::current_exe()?.with_file_name(program)).await?;
    let length = file.metadata().await?.len();

    let chunks = futures_util::stream::try_unfold(file, |mut file| async move {
        let mut chunk = Vec::with_capacity(CHUNK_BYTES);
        let read = file.read_buf(&mut chunk).await?;
        io::Result::Ok((read > 0).then_some((chunk, file)))
    });
    Ok(([(CONTENT_LENGTH, length.to_string())], Body::from_stream(chunks)).into_response())
}
