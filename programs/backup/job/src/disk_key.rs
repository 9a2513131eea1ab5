//! Gives QEMU's tools the key of an encrypted disk. The disk's name in QEMU's notation `json:{…}` refers to the key by
//! its id. The key itself goes through a pipe, so it is in no file and no argument.

use std::{
    collections::BTreeMap,
    io::{self, Write},
    path::Path,
    process::Command,
};

use serde::{Deserialize, Serialize};

/// The option of a qcow2 file that names its key.
pub const OPTION: &str = "encrypt.key-secret";

/// Keys, by their ids.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Keys(pub BTreeMap<String, String>);

impl Keys {
    /// Whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl std::fmt::Debug for Keys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}

/// QEMU's name for the key with this id.
#[must_use]
pub fn object(id: &str) -> String {
    format!("key-{id}")
}

/// The id of the key that a disk needs. `None` if it is not encrypted.
#[must_use]
pub fn id_in(disk: &Path) -> Option<&str> {
    let options = disk.to_str()?.strip_prefix("json:")?;
    Some(options.split_once(&format!("\"{OPTION}\":\"{}", object("")))?.1.split_once('"')?.0)
}

/// Gives a tool a key on its standard input. For `qemu-img`, call it after the subcommand was added.
pub fn give(command: &mut Command, id: &str, key: &str) -> io::Result<()> {
    let (reader, mut writer) = io::pipe()?;
    writer.write_all(key.as_bytes())?;
    command.arg(format!("--object=secret,id={},file=/dev/stdin", object(id))).stdin(reader);
    Ok(())
}
