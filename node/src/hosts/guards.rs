//! Records on disk which guard each host is configured with. A guard is the process that kills a host's guests when its
//! lease expires. One that was removed from the configuration gets no more renewals, so the node must dismiss it.

use std::{
    os::unix::ffi::{OsStrExt, OsStringExt},
    path::{Path, PathBuf},
    sync::Arc,
};

use actors::FormerGuard;
use anyhow::{Context, Result};
use domain::name::Name;
use drivers::GuardProcess;

/// Returns the host's previous guard if it differs from `socket`. It stays on record until it has been dismissed.
pub(super) fn former_guard(
    data: &Path,
    host: &Name,
    socket: Option<&Path>,
) -> Result<Option<FormerGuard>> {
    let file = data.join("guards").join(host.as_str());
    let record_current = {
        let (file, socket) = (file.clone(), socket.map(Path::to_owned));
        move || match &socket {
            Some(socket) => {
                std::fs::create_dir_all(file.parent().unwrap_or(&file))?;
                std::fs::write(&file, socket.as_os_str().as_bytes())
            }
            None => std::fs::remove_file(&file),
        }
    };
    let recorded = match std::fs::read(&file) {
        Ok(bytes) => Some(PathBuf::from(std::ffi::OsString::from_vec(bytes))),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => None,
        Err(error) => return Err(error).with_context(|| format!("cannot read {}", file.display())),
    };
    match recorded {
        Some(recorded) if Some(&*recorded) != socket => {
            let forget = Box::new(move || {
                if let Err(error) = record_current() {
                    tracing::warn!(file = %file.display(), %error, "cannot update the record of a replaced guard; the guard is dismissed again after a restart");
                }
            });
            Ok(Some(FormerGuard::new(Arc::new(GuardProcess::new(recorded)), forget)))
        }
        None if socket.is_some() => {
            record_current().with_context(|| format!("cannot write {}", file.display()))?;
            Ok(None)
        }
        Some(_) | None => Ok(None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaced_guard_is_remembered_until_dismissed() {
        let data = tempfile::tempdir().unwrap();
        let host = Name::new("h1").unwrap();
        let has_former = |socket: Option<&str>| {
            former_guard(data.path(), &host, socket.map(Path::new)).unwrap().is_some()
        };
        let steps = [(None, false), (Some("/a"), false), (Some("/a"), false), (Some("/b"), true)];
        for (socket, is_former) in steps {
            assert_eq!(has_former(socket), is_former, "{socket:?}");
        }
        // The first guard has not been dismissed yet.
        assert!(has_former(None));
        assert!(!has_former(Some("/a")));
    }
}
