//! `api`: sends one REST request with the credential of the command line.

use std::{io::Write as _, path::Path};

use anyhow::{Context, Result};
use clap::Args;
use reqwest::{Method, Response, header};
use serde_json::Value;
use tonic::{Code, Status};

use crate::{
    Session,
    exit::Exit,
    scrape,
    text::{read_limited, read_text},
};

/// The options of `api`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "Examples:\n  novacron api /v1/projects/default/vms\n  \
    novacron api /v1/images --json '{\"name\": \"tiny\"}'\n  \
    novacron api -X DELETE /v1/images/tiny")]
pub struct Api {
    /// The path with its query, such as /v1/hosts?page.pageSize=10. docs/reference/api.md lists all.
    path: String,
    /// The HTTP method. Default: GET, or POST with --json.
    #[arg(short = 'X', long, value_name = "METHOD")]
    method: Option<String>,
    /// The request's body: JSON, @FILE, or @- for standard input.
    #[arg(long, value_name = "JSON")]
    json: Option<String>,
}

fn read_body(json: &str) -> Result<Vec<u8>> {
    match json.strip_prefix('@') {
        None => Ok(json.into()),
        Some("-") => read_limited(std::io::stdin()).context("cannot read standard input"),
        Some(file) => {
            Ok(read_text(Path::new(file)).with_context(|| format!("cannot read {file}"))?.into())
        }
    }
}

/// Prints the response's body as it arrives. An error's body is printed too.
pub(crate) async fn run(session: &Session, api: Api) -> Result<()> {
    let mut response = send(session, &api).await?;
    let (status, mut error) = (response.status(), Vec::new());
    let stalled = |_| Exit::Timeout("the response has stalled; raise --timeout".to_owned());
    while let Some(chunk) =
        tokio::time::timeout(session.timeout, response.chunk()).await.map_err(stalled)??
    {
        error.extend(chunk.iter().filter(|_| !status.is_success()));
        // A closed pipe ends a watch.
        if std::io::stdout().write_all(&chunk).and_then(|()| std::io::stdout().flush()).is_err() {
            return Ok(());
        }
    }
    println!();
    if status.is_success() {
        return Ok(());
    }
    let error: Value = serde_json::from_slice(&error).unwrap_or_default();
    let code = error["code"]
        .as_i64()
        .and_then(|it| it.try_into().ok())
        .map_or(Code::Unknown, Code::from_i32);
    let message = error["message"].as_str().map_or_else(|| status.to_string(), str::to_owned);
    Err(client::Error::Refused(Status::new(code, message).into()).into())
}

/// Sends the request to the first node that accepts a connection. It is never sent twice.
async fn send(session: &Session, api: &Api) -> Result<Response> {
    let usage = |text: &str| Exit::Usage(text.to_owned());
    if !api.path.starts_with('/') {
        return Err(usage("PATH must begin with a slash, as in /v1/hosts").into());
    }
    let method = api.method.as_deref().unwrap_or(if api.json.is_some() { "POST" } else { "GET" });
    let method: Method = method
        .to_uppercase()
        .parse()
        .map_err(|_| usage("--method: use GET, POST, PUT, PATCH or DELETE"))?;
    let (access, body) = (session.access.read()?, api.json.as_deref().map(read_body).transpose()?);
    let mut failure = anyhow::anyhow!("the access file names no node");
    for node in access.all_endpoints() {
        let request = scrape::request(&session.access, method.clone(), &node, &api.path).await;
        let mut request = match request {
            Ok(request) => request.bearer_auth(&access.bearer),
            Err(error) => {
                failure = error;
                continue;
            }
        };
        if let Some(body) = &body {
            request = request.header(header::CONTENT_TYPE, "application/json").body(body.clone());
        }
        if api.path.contains(":watch") {
            request = request.header(header::ACCEPT, "text/event-stream");
        }
        let sent = tokio::time::timeout(session.timeout, request.send()).await;
        match sent
            .map_err(|_| Exit::Timeout(format!("{node} has not responded; raise --timeout")))?
        {
            Err(error) if error.is_connect() => {
                failure = anyhow::Error::from(error).context("no node answered")
            }
            sent => return Ok(sent?),
        }
    }
    Err(failure)
}
