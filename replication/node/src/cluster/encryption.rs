//! `DIR/encrypted`: an empty file that says that the folder's cluster requires encrypted links.
//!
//! It is written only when a folder begins or joins a cluster. So a cluster that began without it goes on
//! linking to nodes that do not encrypt.

use std::path::Path;

use anyhow::{Context, Result};
use replication::Encryption;
use store::{Disk, Replacement};

const FILE_NAME: &str = "encrypted";

/// Records the policy with which this folder begins or joins a cluster.
pub(crate) fn record(data: &Path, policy: Encryption) -> Result<()> {
    let path = data.join(FILE_NAME);
    if policy == Encryption::Required {
        Replacement::of(&path).write(&Disk, "")?;
    } else if path.exists() {
        std::fs::remove_file(&path).with_context(|| format!("cannot remove {}", path.display()))?;
    }
    Ok(())
}

/// What [`Encryption::Auto`] means in this folder.
pub(crate) fn recorded(data: &Path) -> Encryption {
    if data.join(FILE_NAME).exists() { Encryption::Required } else { Encryption::Preferred }
}
