//! `outcry standby rejoin`: turns the folder of a former primary into an empty standby. Its data moves into a
//! subfolder, and nothing is deleted.
//!
//! The data is collected in `before-rejoin.new`, which gets its final name last. While that exists the node does not
//! start, and repeating the command completes the move.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use bus::{DataDir, NODE_NAME, NodeFile};
use engine::Engine;
use protocol::epoch::{Epochs, Fenced};
use protocol::{Sequence, Stamp};
use replication::{StandbyLink, StandbyLinkError};
use store::reader::ReadFrom;
use store::segment::{self, LogKind};
use store::{Disk, Lock, Replacement, Snapshots, Storage};

use super::links::credentials;
use super::messages::{Comparison, LogPoint, Message, PeerStatus};
use super::reboots;
use super::role_file::RoleFile;
use crate::gitignore;
use crate::offline::{Folder, UnconfirmedPolicy, load};
use crate::seal::copy_key;
use crate::swap::{REJOIN_STAGING, move_durably};

pub const LOST_NAME: &str = "lost.json";
const KEPT_PREFIX: &str = "before-rejoin";
/// Everything in a data folder that belongs to its log. The node file is moved last.
const PARTS: [&str; 15] = [
    "log",
    "snapshots",
    "views",
    "archive",
    "reporters",
    "slots",
    "itch",
    "run",
    "halted",
    "fetched",
    reboots::NAME,
    "report.db",
    "report.db-wal",
    "report.db-shm",
    NODE_NAME,
];
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rejoined {
    /// The folder's data has moved there.
    Moved(PathBuf),
    /// The folder is a standby that has nothing which the primary lacks.
    Unchanged,
}

/// The log of a former primary, and the last command that it shares with the new one.
pub struct FormerPrimary {
    /// `None` if the log was in memory, and is gone.
    pub folder: Option<Folder>,
    pub last_common: u64,
    pub complete_until: Stamp,
    /// A reboot may have taken commands from the log that were acknowledged.
    pub has_rebooted: bool,
    /// It was a node of a cluster that may have traded on without it.
    pub may_be_behind: bool,
}

/// `describe_lost` returns the content of `lost.json`. It is called before anything is moved.
pub fn rejoin(
    data: &Path,
    addresses: &[String],
    describe_lost: impl FnOnce(&FormerPrimary) -> Result<String>,
) -> Result<Rejoined> {
    let staging = data.join(REJOIN_STAGING);
    let has_log = NodeFile::exists(data);
    ensure!(has_log || RoleFile::read(data)?.is_some(), "{} is no data folder", data.display());
    let _lock = Lock::acquire_soon(data).context("stop the exchange first")?;
    if staging.join(LOST_NAME).exists() {
        return move_aside(&Disk, data, &staging).map(Rejoined::Moved);
    }
    if !has_log {
        return Ok(Rejoined::Unchanged);
    }
    let file = NodeFile::read(&Disk, data)?;
    let mut primary = Primary::first_of(data, file.identity.cluster, addresses)?;
    let folder = open_whole_log(data, &file)?;
    let engine = match &folder {
        Some(folder) => folder.latest()?,
        None => newest_state(data, &file)?,
    };
    let epochs = engine.epochs();
    ensure!(
        !epochs.replaces(&primary.status.epochs),
        "this folder has taken over from that site: start it, and rejoin that site instead"
    );
    let (last_common, complete_until) = last_common_command(folder.as_ref(), epochs, &mut primary)?;
    let is_standby = RoleFile::read(data)?.is_some_and(|role| !epochs.contains(role.id));
    if is_standby && last_common >= engine.last_sequence().0 {
        return Ok(Rejoined::Unchanged);
    }
    let has_rebooted = match &folder {
        Some(folder) => {
            // The end of a log does not matter if its fence has survived, because nothing is accepted after that.
            reboots::is_recorded_since(data, complete_until)?
                || (epochs.fence.is_none() && reboots::may_have_cut_log(data, folder)?)
        }
        None => true,
    };
    let may_be_behind = file.in_cluster && epochs.fence.is_none();
    let former = FormerPrimary { folder, last_common, complete_until, has_rebooted, may_be_behind };
    let lost = describe_lost(&former)?;
    Disk.create_directory(&staging)?;
    write_lost(&Disk, &staging, lost.as_bytes())?;
    let kept = move_aside(&Disk, data, &staging)?;
    // The other nodes of a cluster could still elect a leader.
    if !is_standby && !file.in_cluster {
        primary.announce_end_of(epochs);
    }
    Ok(Rejoined::Moved(kept))
}

/// Opens the log with its unconfirmed commands. `None` if the log was in memory, and is gone.
fn open_whole_log(data: &Path, file: &NodeFile) -> Result<Option<Folder>> {
    let data_dir = DataDir::of(data, file);
    if data_dir.in_memory && !data_dir.log.exists() {
        return Ok(None);
    }
    Folder::open_with(data, UnconfirmedPolicy::Include).map(Some)
}

fn newest_state(data: &Path, file: &NodeFile) -> Result<Engine> {
    let folder = DataDir::of(data, file).snapshots;
    let snapshots = Snapshots::open(Disk::shared(), &folder, file.identity)?;
    match snapshots.newest_good(u64::MAX, |_| true)?.good {
        Some((facts, state)) => load(&facts, &state),
        None => Ok(Engine::new()),
    }
}

fn write_lost(storage: &dyn Storage, folder: &Path, list: &[u8]) -> io::Result<()> {
    Replacement::of(&folder.join(LOST_NAME)).public().write(storage, list)
}

fn move_aside(disk: &dyn Storage, data: &Path, staging: &Path) -> Result<PathBuf> {
    RoleFile::new()?.write(disk, data)?;
    if !staging.join("secret.key").exists() {
        gitignore::ignore_copy(staging, &[])?;
        copy_key(data, staging)?;
    }
    write_lost(disk, data, &fs::read(staging.join(LOST_NAME))?)?;
    if NodeFile::exists(data) {
        bring_log_home(data)?;
    }
    for name in PARTS.into_iter().filter(|name| data.join(name).exists()) {
        move_durably(disk, name, data, staging)
            .with_context(|| format!("cannot move {}", data.join(name).display()))?;
    }
    let mut names = (1..).map(|number| data.join(format!("{KEPT_PREFIX}-{number}")));
    let kept = names.find(|path| !path.exists()).context("no free name")?;
    disk.rename(staging, &kept)?;
    disk.sync_directory(data)?;
    Ok(kept)
}

/// Moves a log in shared memory into the data folder, because the next start would replace it there.
fn bring_log_home(data: &Path) -> Result<()> {
    let file = NodeFile::read(&Disk, data)?;
    let DataDir { log, durable, .. } = DataDir::of(data, &file);
    let Some(home) = file.memory_home().filter(|_| log.exists()) else {
        return Ok(());
    };
    for kind in [LogKind::Commands, LogKind::Events] {
        for number in segment::list(&Disk, &log, kind)? {
            let copy = segment::path(&durable, kind, number);
            fs::copy(segment::path(&log, kind, number), &copy)?;
            fs::File::open(copy)?.sync_all()?;
        }
    }
    Disk.sync_directory(&durable)?;
    NodeFile { memory_log: Some(std::path::absolute(&durable)?), ..file.clone() }
        .write(&Disk, data)?;
    Ok(fs::remove_dir_all(home)?)
}

/// A connection to a node of the primary, for comparisons.
struct Primary {
    link: StandbyLink,
    status: PeerStatus,
}

impl Primary {
    /// Connects to the first of these nodes that is fit for a comparison.
    fn first_of(data: &Path, exchange: u128, addresses: &[String]) -> Result<Primary> {
        let mut errors = Vec::new();
        for address in addresses {
            match Primary::connect(data, exchange, address) {
                Ok(primary) => return Ok(primary),
                Err(error)
                    if matches!(error.downcast_ref(), Some(StandbyLinkError::OtherExchange)) =>
                {
                    bail!(
                        "{address} is another exchange, so it shares no command with this folder. Correct the \
                     address, or start a standby of it in a new folder that has only its secret.key"
                    )
                }
                Err(error) => errors.push(format!("{address}: {error:#}")),
            }
        }
        Err(anyhow!("no primary responds: {}", errors.join("; ")))
    }

    /// Tells the primary that the site with these epochs trades no more. If that is lost, the primary only goes on
    /// warning of it.
    fn announce_end_of(&mut self, epochs: &Epochs) {
        let fence = Fenced { sequence: Sequence(1), successor: self.status.epochs.current() };
        let epochs = Epochs { fence: Some(fence), ..epochs.clone() };
        let status = Message::Status(Box::new(PeerStatus { epochs, ..PeerStatus::default() }));
        if self.link.queue(&status.encode()).is_ok() {
            // The response shows that the status was handled.
            let _ = self.compare(LogPoint::default());
        }
    }

    fn connect(data: &Path, exchange: u128, address: &str) -> Result<Primary> {
        let link = StandbyLink::dial(address, &credentials(data, exchange)?)?;
        let mut primary = Primary { link, status: PeerStatus::default() };
        let Message::Status(status) = primary.receive()? else { bail!("it has sent no status") };
        ensure!(!status.is_standby(), "it is a standby: promote it first");
        ensure!(status.is_trading(), "it is fenced: name the site that has taken over");
        ensure!(status.is_current, "it has no leader, or is catching up");
        primary.status = *status;
        Ok(primary)
    }

    fn receive(&mut self) -> Result<Message> {
        let bytes = self.link.receive(RESPONSE_TIMEOUT, RESPONSE_TIMEOUT)?;
        let message = Message::decode(&bytes.context("it does not respond")?);
        message.context("it has sent an unknown message: upgrade the older site")
    }

    fn compare(&mut self, point: LogPoint) -> Result<Comparison> {
        self.link.queue(&Message::Compare(point).encode())?;
        self.link.flush()?;
        loop {
            if let Message::Compared(comparison) = self.receive()? {
                return Ok(comparison);
            }
        }
    }
}

/// Returns the command and its time.
fn last_common_command(
    folder: Option<&Folder>,
    epochs: &Epochs,
    primary: &mut Primary,
) -> Result<(u64, Stamp)> {
    if let Some(folder) = folder
        && let Some(point) = search(folder, primary)?
    {
        return Ok((point.sequence, Stamp(point.stamp)));
    }
    let promoted = epochs.first_difference(&primary.status.epochs).context(
        "the two logs have no command in common any more, so the lost orders cannot be named: \
         move this folder away, and start a standby with only its secret.key",
    )?;
    Ok((promoted.sequence.0 - 1, promoted.complete_until))
}

/// A binary search for the last frame that both logs have. `None` if retention has removed it from one of them.
fn search(folder: &Folder, primary: &mut Primary) -> Result<Option<LogPoint>> {
    let end = folder.commands_end()?;
    // The end of the frame with this index, or that of the log.
    let point_after = |index: u64| {
        let reader =
            folder.reader(LogKind::Commands, ReadFrom::Index(index.saturating_add(1)), end)?;
        anyhow::Ok(LogPoint::of(reader.tail()))
    };
    let first =
        segment::first_tail(folder.storage.as_ref(), &folder.data_dir.log, LogKind::Commands)?;
    let mut low = first.index;
    let mut high = point_after(u64::MAX)?.index + 1;
    let mut common = None;
    while low < high {
        let middle = low.midpoint(high);
        let point = point_after(middle)?;
        match primary.compare(point)? {
            Comparison::Same => {
                common = Some(point);
                low = middle + 1;
            }
            Comparison::Missing | Comparison::Removed => low = middle + 1,
            Comparison::Other | Comparison::Ahead => high = middle,
        }
    }
    Ok(common)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::swap::check_whole;
    use crate::swap::tests::{FailingDisk, fill, has};

    #[test]
    fn no_node_starts_until_an_interrupted_move_is_repeated() {
        let text = "cluster 7\nnode 1\nlog disk\nshared /memory\n";
        for steps in 0.. {
            let folder = tempfile::tempdir().unwrap();
            let data = folder.path();
            let staging = data.join(REJOIN_STAGING);
            fill(data, text).unwrap();
            fs::create_dir(&staging).unwrap();
            write_lost(&Disk, &staging, b"[]").unwrap();
            let is_complete = move_aside(&FailingDisk::after(steps), data, &staging).is_ok();
            if check_whole(data).is_err() {
                rejoin(data, &[], |_| panic!("the losses are known")).unwrap();
            }
            assert!(has(&data.join("before-rejoin-1"), text), "{steps}");
            assert!(check_whole(data).is_ok() && RoleFile::read(data).unwrap().is_some());
            if is_complete {
                break;
            }
        }
    }

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_list_of_losses() {
        let data = Path::new("/data");
        store::sim::check_replacement(&data.join(LOST_NAME), |disk| write_lost(disk, data, b"[]"));
    }
}
