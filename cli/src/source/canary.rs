//! The disk of the built-in guest.

use std::io::Write;

use anyhow::{Context, Result, ensure};
use domain::image::FileKind;
use tempfile::NamedTempFile;

use super::{LocalFile, Source};

/// The guest's name in `image create --from`. An image with this name also turns the canaries on.
pub(crate) const NAME: &str = "canary";
pub(crate) const ORIGIN: &str = "built into NovaCron";

pub(crate) async fn disk() -> Result<LocalFile> {
    ensure!(
        !::canary::PROGRAM.is_empty(),
        "this build has no built-in guest; run the command on a node"
    );

    // Disks come in whole MiB.
    let mut file = NamedTempFile::new().context("cannot create a temporary file")?;
    file.write_all(::canary::PROGRAM)?;
    file.as_file().set_len(1 << 20)?;

    let source = Source::new(Some(FileKind::Raw), file.path().display().to_string());
    let checked = source.fetch(None).await?;
    Ok(LocalFile { _temporary: Some(file), ..checked })
}
