//! Serves the disk agent to rented machines, and accepts its connections. A migration's key authenticates both.

use std::sync::Arc;

use actors::DiskAgents;
use axum::{
    extract::Request,
    response::{IntoResponse, Response},
};
use disk_agent::{KEY_HEADER, PROGRAM};
use http::{
    StatusCode,
    header::{CONNECTION, UPGRADE},
};
use hyper_util::rt::TokioIo;
use raft_store::{Consistency, Store};

pub(super) async fn serve(
    agents: Arc<DiskAgents>,
    store: Store,
    mut request: Request,
) -> Result<Response, StatusCode> {
    let key = request.headers().get(KEY_HEADER).and_then(|value| value.to_str().ok());
    let (id, role) =
        key.and_then(|key| agents.authenticate(key)).ok_or(StatusCode::UNAUTHORIZED)?;
    let view =
        store.read(Consistency::Linearizable).await.map_err(|_| StatusCode::SERVICE_UNAVAILABLE)?;
    let row = view.state.cloud_migrations.get(&id).filter(|row| row.needs_agent(role));
    let row = row.ok_or(StatusCode::GONE)?.clone();
    if !request.headers().contains_key(UPGRADE) {
        return program().await;
    }
    let upgrade = hyper::upgrade::on(&mut request);
    tokio::spawn(async move {
        if let Ok(connection) = upgrade.await {
            agents.accept(&row, role, Box::new(TokioIo::new(connection))).await;
        }
    });
    Ok((StatusCode::SWITCHING_PROTOCOLS, [(CONNECTION, "upgrade"), (UPGRADE, PROGRAM)])
        .into_response())
}

async fn program() -> Result<Response, StatusCode> {
    let path = std::env::current_exe().unwrap_or_default().with_file_name(PROGRAM);
    let bytes = tokio::fs::read(path).await.map_err(|error| {
        tracing::error!(%error, "cannot read novacron-disk-agent; install it beside novacron");
        StatusCode::SERVICE_UNAVAILABLE
    });
    Ok(bytes?.into_response())
}
