//! Caches the nodes that each cluster has reported. An access file may list only one node, which may be down or
//! removed.

use std::{
    os::unix::fs::DirBuilderExt as _,
    path::{Path, PathBuf},
};

use anyhow::Result;
use plumbing::{Durability, Replacement};

use super::base;

/// Returns the path of a cluster's cache. It is named after the server name, so that clusters are never mixed up.
fn file(base: &Path, server_name: &str) -> Option<PathBuf> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-');
    let is_safe = !server_name.starts_with('.') && server_name.chars().all(is_plain);
    (is_safe && !server_name.is_empty())
        .then(|| base.join("nodes").join(format!("{server_name}.json")))
}

/// Returns `host:port` of each cached node's API; empty without a cache.
pub(crate) fn nodes(server_name: &str) -> Vec<String> {
    base().map(|base| read(&base, server_name)).unwrap_or_default()
}

/// Caches the nodes. Errors are ignored: the access file still has its endpoints.
pub(crate) fn store(server_name: &str, nodes: &[String]) {
    if let Ok(base) = base()
        && !nodes.is_empty()
        && read(&base, server_name) != nodes
    {
        let _ = write(&base, server_name, nodes);
    }
}

fn read(base: &Path, server_name: &str) -> Vec<String> {
    let text = file(base, server_name).and_then(|file| std::fs::read(file).ok());
    text.and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default()
}

/// Writes atomically: another command may be reading or writing the file.
fn write(base: &Path, server_name: &str, nodes: &[String]) -> Result<()> {
    let Some(file) = file(base, server_name) else { return Ok(()) };
    let directory = base.join("nodes");
    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&directory)?;
    Replacement::new(&file, Durability::Volatile)
        .concurrent()
        .mode(0o600)
        .write(&serde_json::to_vec(nodes)?)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn each_cluster_has_its_own_nodes() {
        let base = tempfile::tempdir().unwrap();
        let [one, two] = [["10.0.0.1:7400".to_owned()], ["10.0.0.2:7400".to_owned()]];
        write(base.path(), "a.novacron", &one).unwrap();
        write(base.path(), "b.novacron", &two).unwrap();
        write(base.path(), "b.novacron", &two).unwrap();
        assert_eq!(read(base.path(), "a.novacron"), one);
        assert_eq!(read(base.path(), "b.novacron"), two);
        assert!(read(base.path(), "c.novacron").is_empty());
        let cache_file = file(base.path(), "a.novacron").unwrap();
        assert_eq!(cache_file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(std::fs::read_dir(cache_file.parent().unwrap()).unwrap().count(), 2);
        // A corrupt cache counts as empty.
        std::fs::write(&cache_file, "[\"10.0.").unwrap();
        assert!(read(base.path(), "a.novacron").is_empty());
        for name in ["", "..", "../a", "a/b", ".hidden"] {
            assert!(file(base.path(), name).is_none(), "{name:?}");
        }
    }
}
