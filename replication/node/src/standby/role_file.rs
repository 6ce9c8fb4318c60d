//! `DIR/standby`: the folder is a standby until its log has a promotion with the epoch in this file.
//!
//! ```text
//! version 1
//! epoch 3f9c0a51d27be844
//! diverged                  only after the primary has shown another log
//! former primary fenced     only after a forced promotion, once that is known
//! ```

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use store::{Lock, Replacement, Storage};

use crate::offline::Folder;
use crate::seal::random_bytes;

pub(super) const NAME: &str = "standby";
const VERSION: &str = "version 1";
const DIVERGED: &str = "diverged";
const FORMER_FENCED: &str = "former primary fenced";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RoleFile {
    /// Names the standby, and becomes its epoch.
    pub(crate) id: u64,
    /// The folder may have commands that no other has, so no snapshot may replace its log.
    pub(super) has_diverged: bool,
    pub(super) has_fenced_former: bool,
}

impl RoleFile {
    pub(super) fn new() -> Result<RoleFile> {
        let id = u64::from_le_bytes(random_bytes()?).max(1);
        Ok(RoleFile { id, has_diverged: false, has_fenced_former: false })
    }

    pub(crate) fn read(data: &Path) -> Result<Option<RoleFile>> {
        let path = data.join(NAME);
        let text = match fs::read_to_string(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.with_context(|| format!("cannot read {}", path.display()))?,
        };
        let file = RoleFile::parse(&text).with_context(|| {
            format!(
                "{} is damaged or of a newer version: expected `{VERSION}` and `epoch HEX`",
                path.display()
            )
        })?;
        Ok(Some(file))
    }

    fn parse(text: &str) -> Option<RoleFile> {
        let mut lines = text.lines();
        if lines.next()? != VERSION {
            return None;
        }
        let id = u64::from_str_radix(lines.next()?.strip_prefix("epoch ")?, 16).ok()?;
        let has = |flag: &str| lines.clone().any(|line| line == flag);
        Some(RoleFile { id, has_diverged: has(DIVERGED), has_fenced_former: has(FORMER_FENCED) })
    }

    pub(super) fn write(&self, storage: &dyn Storage, data: &Path) -> Result<()> {
        let mut text = format!("{VERSION}\nepoch {:016x}\n", self.id);
        if self.has_diverged {
            text += &format!("{DIVERGED}\n");
        }
        if self.has_fenced_former {
            text += &format!("{FORMER_FENCED}\n");
        }
        let path = data.join(NAME);
        let written = Replacement::of(&path).public().write(storage, text);
        written.with_context(|| format!("cannot write {}", path.display()))
    }
}

/// Whether the folder is a standby that was not promoted.
fn is_standby(data: &Path) -> Result<bool> {
    let Some(role) = RoleFile::read(data)? else { return Ok(false) };
    if !bus::NodeFile::exists(data) {
        return Ok(true);
    }
    Ok(!Folder::open(data)?.latest()?.epochs().contains(role.id))
}

/// Prepares a folder for `cluster begin`. The nodes of a cluster are never standbys.
pub fn leave_standby_role(data: &Path) -> Result<()> {
    if RoleFile::read(data)?.is_none() {
        return Ok(());
    }
    let _lock = Lock::acquire_soon(data)?;
    ensure!(
        !is_standby(data)?,
        "{} is a standby: run `outcry standby promote` before it begins a cluster",
        data.display()
    );
    Ok(fs::remove_file(data.join(NAME))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_file_of_this_version_is_read() {
        let expected = RoleFile { id: 0xff, has_diverged: true, has_fenced_former: false };
        assert_eq!(RoleFile::parse("version 1\r\nepoch ff\r\ndiverged\r\n"), Some(expected));
        for text in ["", "version 1\n", "version 2\nepoch ff\n", "version 1\nepoch x\n"] {
            assert_eq!(RoleFile::parse(text), None, "{text}");
        }
    }

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_role() {
        let data = Path::new("/data");
        let role = RoleFile::new().unwrap();
        store::sim::check_replacement(&data.join(NAME), |disk| role.write(disk, data));
    }
}
