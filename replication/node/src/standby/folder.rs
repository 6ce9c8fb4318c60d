//! Checks a data folder against the standby settings before a start, and turns an empty one into a standby.

use std::path::Path;
use std::thread;

use anyhow::{Result, bail, ensure};
use bus::NodeFile;
use replication::{StandbyLink, StandbyLinkError};
use store::{Disk, Lock};
use tracing::warn;

use super::links::{REDIAL_INTERVAL, credentials};
use super::role_file::{self, RoleFile};
use super::site::StandbyConfig;
use crate::options::NodeOptions;

/// Checks that the data folder fits the settings. An empty one becomes a standby if `standby.of` is set: it waits
/// for the primary, and takes the id of its log. An error of `may_wait` ends the wait.
pub fn prepare_folder(
    options: &mut NodeOptions,
    config: &StandbyConfig,
    may_wait: impl FnMut() -> Result<()>,
) -> Result<()> {
    let data = &options.data;
    crate::swap::check_whole(data)?;
    let has_role = RoleFile::read(data)?.is_some();
    let has_log = NodeFile::exists(data);
    if options.cluster_config.is_some() {
        // After a rejoin, an empty folder may join the new primary's cluster as a member.
        if has_role && !has_log {
            std::fs::remove_file(data.join(role_file::NAME))?;
        }
        ensure!(
            !has_role || !has_log,
            "{} is or was a standby: leave cluster.node out, or run `outcry cluster begin` after its promotion",
            data.display()
        );
        return Ok(());
    }
    match (has_log, has_role, config.of.is_empty()) {
        (true, true, _) | (_, false, true) => Ok(()),
        (true, false, false) => bail!(
            "{} has a log of its own, and standby.of is set: `outcry standby rejoin` makes it a standby",
            data.display()
        ),
        (false, true, true) => {
            bail!("{} is a standby: set standby.of to the addresses of the primary", data.display())
        }
        (false, _, false) => {
            options.cluster = find_primary(data, config, may_wait)?;
            let _lock = Lock::acquire_soon(data)?;
            if has_role { Ok(()) } else { RoleFile::new()?.write(&Disk, data) }
        }
    }
}

/// Returns the id of the primary's log.
fn find_primary(
    data: &Path,
    config: &StandbyConfig,
    mut may_wait: impl FnMut() -> Result<()>,
) -> Result<u128> {
    let credentials = credentials(data, 0)?;
    let mut logged = vec![String::new(); config.of.len()];
    loop {
        for (address, logged) in config.of.iter().zip(&mut logged) {
            may_wait()?;
            match StandbyLink::dial(address, &credentials) {
                Ok(link) => return Ok(link.exchange),
                Err(StandbyLinkError::Io(error)) if *logged != error.to_string() => {
                    *logged = error.to_string();
                    warn!("standby: {address}: {error}; it keeps trying");
                }
                Err(StandbyLinkError::Io(_)) => {}
                Err(error) => bail!("standby.of names {address}, but {error}"),
            }
        }
        thread::sleep(REDIAL_INTERVAL);
    }
}
