//! The provider's process: a gRPC server on a Unix socket that only this user can reach.

use std::{
    convert::Infallible,
    fs::Permissions,
    io::Write as _,
    os::unix::{
        fs::{MetadataExt, PermissionsExt},
        process::parent_id,
    },
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use hyper::body::Incoming;
use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    server::conn::auto,
};
use prost::bytes::Bytes;
use rustls::{ServerConfig, pki_types::PrivateKeyDer};
use tokio::{
    net::{UnixListener, UnixStream},
    runtime::Handle,
    signal::unix::{SignalKind, signal},
    sync::Notify,
};
use tokio_rustls::TlsAcceptor;
use tonic::{Response, Status, body::Body, server::Grpc};

use super::{
    journal::Journal,
    service::{Connect, Provider},
};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The time for the response to `Shutdown` to leave.
const LINGER: Duration = Duration::from_millis(50);

struct Server {
    provider: Provider,
    shutdown: Notify,
}

/// Serves the Terraform or OpenTofu that has started this process, until that ends.
///
/// # Errors
/// If neither has started it, or the socket or the journal cannot be created.
pub async fn serve(connect: Connect) -> Result<()> {
    ensure!(
        std::env::var_os("TF_PLUGIN_MAGIC_COOKIE").is_some(),
        "only Terraform or OpenTofu starts the provider; run `novacron terraform install`"
    );
    // Ctrl-C reaches the whole process group. Terraform then calls StopProvider, and waits for the results.
    let _ignored = signal(SignalKind::interrupt())?;
    let directory =
        tempfile::Builder::new().permissions(Permissions::from_mode(0o700)).tempdir()?;
    let socket = directory.path().join("socket");
    let listener = UnixListener::bind(&socket)
        .with_context(|| format!("cannot listen on {}", socket.display()))?;
    let (acceptor, certificate) = tls()?;

    // Before the handshake, so that no other process of the run takes itself for the last one.
    let journal = Journal::open(directory.path().metadata()?.uid())?;

    let mut stdout = std::io::stdout();
    writeln!(stdout, "1|6|unix|{}|grpc|{certificate}", socket.display())
        .and_then(|()| stdout.flush())?;

    let provider = Provider::new(connect, journal);
    let server = Arc::new(Server { provider, shutdown: Notify::new() });
    let parent = parent_id();
    while parent_id() == parent {
        tokio::select! {
            accepted = listener.accept() => {
                tokio::spawn(serve_connection(server.clone(), acceptor.clone(), accepted?.0));
            }
            () = server.shutdown.notified() => break,
            () = tokio::time::sleep(Duration::from_secs(1)) => {}
        }
    }
    // Terraform kills the process soon after the response.
    drop(directory);
    tokio::time::sleep(LINGER).await;
    Ok(())
}

/// Returns an acceptor, and its new certificate as the handshake has it. It asks for no certificate of the client,
/// whose P-521 key ring lacks. The directory's mode keeps other users out.
fn tls() -> Result<(TlsAcceptor, String)> {
    let rcgen::CertifiedKey { cert, signing_key } =
        rcgen::generate_simple_self_signed(["localhost".to_owned()])?;
    let mut config = ServerConfig::builder_with_provider(plumbing::tls::server_provider())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(
            vec![cert.der().clone()],
            PrivateKeyDer::Pkcs8(signing_key.serialize_der().into()),
        )?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok((Arc::new(config).into(), STANDARD_NO_PAD.encode(cert.der())))
}

async fn serve_connection(server: Arc<Server>, acceptor: TlsAcceptor, stream: UnixStream) {
    let Ok(Ok(stream)) = tokio::time::timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await
    else {
        return;
    };
    let service = hyper::service::service_fn(move |request| route(server.clone(), request));
    // Terraform reports a broken connection.
    let _ = auto::Builder::new(TokioExecutor::new())
        .serve_connection(TokioIo::new(stream), service)
        .await;
}

async fn route(
    server: Arc<Server>,
    request: http::Request<Incoming>,
) -> Result<http::Response<Body>, Infallible> {
    let path = request.uri().path().to_owned();
    if !path.starts_with("/tfplugin6.Provider/") && path != "/plugin.GRPCController/Shutdown" {
        return Ok(Status::unimplemented("").into_http());
    }
    let method = path.rsplit('/').next().unwrap_or_default().to_owned();
    let service = tower::service_fn(move |request: tonic::Request<Bytes>| {
        respond(server.clone(), method.clone(), request.into_inner())
    });
    Ok(Grpc::new(proto::BytesCodec).unary(service, request.map(Body::new)).await)
}

async fn respond(
    server: Arc<Server>,
    method: String,
    request: Bytes,
) -> Result<Response<Bytes>, Status> {
    // The provider's futures are not `Send`. Terraform's `-parallelism` limits the threads.
    let work = move || {
        let response = Handle::current().block_on(server.provider.respond(&method, &request));
        if method == "Shutdown" {
            server.shutdown.notify_one();
        }
        response
    };

    let response = tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| Status::internal(error.to_string()))?;
    let response = response.map_err(|error| Status::internal(format!("{error:#}")))?;
    response.map(|it| Response::new(it.into())).ok_or_else(|| Status::unimplemented(""))
}
