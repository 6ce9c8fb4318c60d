//! `outcry standby rejoin`: turns the folder of a former primary into an empty standby. Its data moves into a
//! subfolder, and nothing is deleted.
//!
//! The data is collected in `before-rejoin.new`, which gets its final name last. While that exists the node does not
//! start, and repeating the command completes the move.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use bus::{DataDir, NODE_NAME, NodeFile};
use protocol::epoch::Epochs;
use replication::StandbyLink;
use store::reader::ReadFrom;
use store::segment::{self, LogKind};
use store::{Disk, Lock, Storage};

use super::links::credentials;
use super::messages::{Comparison, LogPoint, Message, PeerStatus};
use super::role_file::{self, RoleFile};
use crate::offline::Folder;
use crate::seal::copy_key;

pub const LOST_NAME: &str = "lost.json";
const KEPT_PREFIX: &str = "before-rejoin";
const STAGING: &str = "before-rejoin.new";
/// Everything in a data folder that belongs to its log. The node file is moved last.
const PARTS: [&str; 14] = [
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

/// `describe_lost` gets the folder and the last command that it shares with the primary, and returns the content of
/// `lost.json`. It is called before anything is moved.
pub fn rejoin(
    data: &Path,
    addresses: &[String],
    describe_lost: impl FnOnce(&Folder, u64) -> Result<String>,
) -> Result<Rejoined> {
    let staging = data.join(STAGING);
    let has_log = NodeFile::exists(data);
    ensure!(has_log || RoleFile::read(data)?.is_some(), "{} is no data folder", data.display());
    let _lock = Lock::acquire_soon(data).context("stop the exchange first")?;
    if !staging.join(LOST_NAME).exists() {
        if !has_log {
            return Ok(Rejoined::Unchanged);
        }
        let folder = Folder::open(data)?;
        let engine = folder.latest()?;
        let common = last_common_command(data, &folder, engine.epochs(), addresses)?;
        if common >= engine.last_sequence().0 && role_file::is_standby(data)? {
            return Ok(Rejoined::Unchanged);
        }
        let lost = describe_lost(&folder, common)?;
        fs::create_dir_all(&staging)?;
        let new = staging.join("lost.new");
        let mut file = File::create(&new)?;
        file.write_all(lost.as_bytes())?;
        file.sync_all()?;
        fs::rename(new, staging.join(LOST_NAME))?;
    }
    move_aside(data, &staging).map(Rejoined::Moved)
}

pub(super) fn check_not_interrupted(data: &Path) -> Result<()> {
    ensure!(
        !data.join(STAGING).exists(),
        "`outcry standby rejoin` was interrupted in {}: run it again",
        data.display()
    );
    Ok(())
}

fn move_aside(data: &Path, staging: &Path) -> Result<PathBuf> {
    RoleFile::new()?.write(data)?;
    if !staging.join("secret.key").exists() {
        copy_key(data, staging)?;
    }
    fs::copy(staging.join(LOST_NAME), data.join(LOST_NAME))?;
    if NodeFile::exists(data) {
        bring_log_home(data)?;
    }
    for name in PARTS.into_iter().filter(|name| data.join(name).exists()) {
        fs::rename(data.join(name), staging.join(name))
            .with_context(|| format!("cannot move {}", data.join(name).display()))?;
    }
    Disk.sync_directory(staging)?;
    let mut names = (1..).map(|number| data.join(format!("{KEPT_PREFIX}-{number}")));
    let kept = names.find(|path| !path.exists()).context("no free name")?;
    fs::rename(staging, &kept)?;
    Disk.sync_directory(data)?;
    Ok(kept)
}

/// Moves a log in shared memory into the data folder, because the next start would replace it there.
fn bring_log_home(data: &Path) -> Result<()> {
    let file = NodeFile::read(&Disk, data)?;
    let DataDir { log, durable, .. } = DataDir::of(data, &file);
    let Some(home) = file.memory_home() else { return Ok(()) };
    for kind in [LogKind::Commands, LogKind::Events] {
        for number in segment::list(&Disk, &log, kind)? {
            fs::copy(segment::path(&log, kind, number), segment::path(&durable, kind, number))?;
        }
    }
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
        message.context("it has sent an unknown message: upgrade this program")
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

fn last_common_command(
    data: &Path,
    folder: &Folder,
    epochs: &Epochs,
    addresses: &[String],
) -> Result<u64> {
    let end = folder.committed()?;
    let mut errors = Vec::new();
    for address in addresses {
        match Primary::connect(data, folder.node.identity.cluster, address) {
            Ok(mut primary) => {
                ensure!(
                    !epochs.replaces(&primary.status.epochs),
                    "this folder has taken over from {address}: start it, and rejoin that site instead"
                );
                let searched = search(folder, end, &mut primary)?;
                return searched.or(epochs.common_until(&primary.status.epochs).map(|last| last.0)).context(
                    "the two logs have no command in common any more, so the lost orders cannot be named: \
                     move this folder away, and start a standby with only its secret.key",
                );
            }
            Err(error) => errors.push(format!("{address}: {error:#}")),
        }
    }
    Err(anyhow!("no primary responds: {}", errors.join("; ")))
}

/// A binary search for the last frame that both logs have. `None` if retention has removed it from one of them.
fn search(folder: &Folder, end: u64, primary: &mut Primary) -> Result<Option<u64>> {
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
                common = Some(point.sequence);
                low = middle + 1;
            }
            Comparison::Missing => low = middle + 1,
            Comparison::Other | Comparison::Ahead => high = middle,
        }
    }
    Ok(common)
}
