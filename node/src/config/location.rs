//! Finds a node's configuration file.

use std::path::{Path, PathBuf};

use super::ConfigError;

/// The system-wide file: `novacron init` and `join` write it, and the service reads it.
pub const SYSTEM: &str = "/etc/novacron/cluster.toml";
/// The default paths, in search order.
const DEFAULT_PATHS: [&str; 2] = ["cluster.toml", SYSTEM];

/// Returns the default configuration file: `cluster.toml` in the working directory, else the system-wide one.
///
/// # Errors
/// If neither exists. The message says what to do.
pub fn find() -> Result<PathBuf, ConfigError> {
    first_existing(&DEFAULT_PATHS.map(Path::new)).ok_or_else(|| {
        ConfigError(format!(
            "no configuration found: there is neither cluster.toml in this directory nor {SYSTEM}. `novacron init` \
             writes one for a new cluster, `novacron join TOKEN` for an existing one; --config FILE or \
             NOVACRON_CONFIG selects another file"
        ))
    })
}

fn first_existing(paths: &[&Path]) -> Option<PathBuf> {
    // An inaccessible path counts as existing, so that reading it reports the real error.
    paths.iter().find(|path| path.try_exists().unwrap_or(true)).map(|path| path.to_path_buf())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_existing_path_is_chosen() {
        let directory = tempfile::tempdir().unwrap();
        let [here, system] = ["here", "system"].map(|name| directory.path().join(name));
        let paths = [here.as_path(), system.as_path()];
        assert_eq!(first_existing(&paths), None);
        std::fs::write(&system, "").unwrap();
        assert_eq!(first_existing(&paths), Some(system.clone()));
        std::fs::write(&here, "").unwrap();
        assert_eq!(first_existing(&paths), Some(here.clone()));
    }
}
