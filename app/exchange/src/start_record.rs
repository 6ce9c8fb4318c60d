//! The file `started` in a data folder: the facts of its last start by which commands choose an exchange.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::{Value, json};
use store::{Replacement, Storage};

const NAME: &str = "started";

#[derive(Debug, Clone, Default)]
pub struct StartRecord {
    /// The folder from which the exchange was started.
    pub working_folder: Option<PathBuf>,
    /// The setting `data.private`.
    pub is_private: bool,
    pub is_standby: bool,
    /// Another site has taken over.
    pub is_fenced: bool,
    /// Its configuration file, as a canonical path.
    pub config: Option<PathBuf>,
}

impl StartRecord {
    /// A folder that an earlier release has started has no record, and gets the defaults.
    pub fn read(data: &Path) -> StartRecord {
        let bytes = fs::read(data.join(NAME)).unwrap_or_default();
        let record: Value = serde_json::from_slice(&bytes).unwrap_or_default();
        StartRecord {
            working_folder: record["workingFolder"].as_str().map(PathBuf::from),
            is_private: record["isPrivate"] == true,
            is_standby: record["isStandby"] == true,
            is_fenced: record["isFenced"] == true,
            config: record["config"].as_str().map(PathBuf::from),
        }
    }

    pub(crate) fn write(&self, storage: &dyn Storage, data: &Path) -> Result<()> {
        let record = json!({
            "workingFolder": self.working_folder.as_deref().and_then(Path::to_str),
            "isPrivate": self.is_private,
            "isStandby": self.is_standby,
            "isFenced": self.is_fenced,
            "config": self.config.as_deref().and_then(Path::to_str),
        });
        let path = data.join(NAME);
        Replacement::of(&path)
            .write(storage, format!("{record}\n"))
            .with_context(|| format!("cannot write {}", path.display()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_record() {
        let data = Path::new("/data");
        store::sim::check_replacement(&data.join(NAME), |disk| {
            StartRecord::default().write(disk, data)
        });
    }
}
