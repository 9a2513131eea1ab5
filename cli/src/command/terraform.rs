//! `terraform`: installs and runs the provider. Also connects the crate `provision` to a session.

use std::{fs, os::unix::fs::PermissionsExt, path::PathBuf, sync::Arc, time::Duration};

use anyhow::{Context, Result};
use clap::Subcommand;
use client::{Client, v1};
use futures_util::future::LocalBoxFuture;
use provision::{
    Cluster, Connection, Kind, Values,
    terraform::{SOURCE, Selection, render_docs, serve},
};

use super::compute::image;
use crate::{AccessOptions, Exit, GlobalOptions, Session, TIMEOUT};

/// Lock files pin the version and the checksum of the plugin, so no release may change either.
const VERSION: &str = "1.0.0";
const PLUGIN: &str = "#!/bin/sh\nexec novacron terraform serve\n";
/// The time for each call. It outlasts the election of a new leader.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// Subcommands for the provider.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Make the provider known to Terraform and OpenTofu. The Debian package has done that for all users.
    Install {
        /// The directory of plugins. Default: ~/.terraform.d/plugins.
        #[arg(long, value_name = "DIRECTORY")]
        directory: Option<PathBuf>,
    },
    /// Print the attributes of resources and data sources, which manifests have too.
    Docs {
        /// A kind, such as vm or backup-policy. Default: all.
        kind: Option<String>,
    },
    /// Run the provider. Only Terraform and OpenTofu call this.
    Serve,
}

pub(crate) async fn run(verb: &Verb, common: GlobalOptions) -> Result<()> {
    match verb {
        Verb::Install { directory } => install(directory.clone()),
        Verb::Docs { kind } => print_docs(kind.as_deref()),
        Verb::Serve => {
            serve(Box::new(move |selection| Box::pin(connect(common.clone(), selection)))).await
        }
    }
}

fn install(directory: Option<PathBuf>) -> Result<()> {
    let home = || Some(PathBuf::from(std::env::var_os("HOME")?).join(".terraform.d/plugins"));
    let platform = if cfg!(target_arch = "aarch64") { "linux_arm64" } else { "linux_amd64" };
    let directory = directory.or_else(home).context("HOME is not set; use --directory")?;
    let directory = directory.join(SOURCE).join(VERSION).join(platform);
    let file = directory.join("terraform-provider-novacron");
    fs::create_dir_all(&directory)
        .and_then(|()| fs::write(&file, PLUGIN))
        .and_then(|()| fs::set_permissions(&file, fs::Permissions::from_mode(0o755)))
        .with_context(|| format!("cannot write {}", file.display()))?;
    eprintln!("provider installed; its source is \"{SOURCE}\"");
    let path = std::env::var_os("PATH").unwrap_or_default();
    if !std::env::split_paths(&path).any(|it| it.join("novacron").is_file()) {
        eprintln!("warning: the provider runs `novacron`, which is not in PATH; add its directory");
    }
    Ok(())
}

fn print_docs(name: Option<&str>) -> Result<()> {
    let name = name.map(|it| it.to_lowercase().trim_start_matches("novacron_").replace('_', "-"));
    let kinds: Vec<_> =
        Kind::all().iter().filter(|it| name.as_ref().is_none_or(|name| it.name == *name)).collect();
    if kinds.is_empty() {
        let names: Vec<_> = Kind::all().iter().map(|it| it.name.as_str()).collect();
        return Err(
            Exit::Usage(format!("there is no such kind; use one of {}", names.join(", "))).into()
        );
    }
    print!("{}", render_docs(&kinds));
    Ok(())
}

async fn connect(mut common: GlobalOptions, selection: Selection) -> Result<Arc<dyn Connection>> {
    let Selection { access, context, project, accept_losses } = selection;
    common.accept_loss.extend(accept_losses);
    if access.is_some() || context.is_some() {
        common.access = AccessOptions::new(access, context);
    }
    let mut session = Session::connect(common, TIMEOUT).await?;
    session.client = session.client.with_timeout(CALL_TIMEOUT);
    if let Some(project) = project.or_else(|| std::env::var("NOVACRON_PROJECT").ok()) {
        anyhow::ensure!(
            !project.is_empty(),
            "NOVACRON_PROJECT is empty; give it a value, or unset it"
        );
        session.chosen_project.get_or_init(|| project);
    }
    Ok(Arc::new(session))
}

impl Session {
    /// Returns the cluster for the work on one object.
    pub(crate) fn cluster(&self) -> Cluster<'_> {
        Cluster::new(self, self.has_timeout.then_some(self.timeout))
    }
}

impl Connection for Session {
    fn client(&self) -> &Client {
        &self.client
    }

    fn project(&self) -> &str {
        self.chosen_project.get().map_or(Session::project(self), String::as_str)
    }

    fn chosen_project(&self) -> Option<&str> {
        self.chosen_project.get().map(String::as_str)
    }

    fn caller_project(&self) -> Option<&str> {
        self.own_project.as_deref()
    }

    fn create_image<'a>(&'a self, image: &'a Values) -> LocalBoxFuture<'a, Result<v1::Outcome>> {
        Box::pin(image::create_described(self, image))
    }
}
