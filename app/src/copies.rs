//! Copies of data folders: backup, restore, and forks from a point in time.

use std::fs;
use std::io::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use exchange::start::restored;
use history::{Target, sqlite};
use inspect::point_in_time::{PointInTime, utc};
use live_feed::known_sources::KnownSources;
use node::CopyRange;
use node::offline::{Folder, Unconfirmed};
use node::seal::{Sealer, random_bytes};
use protocol::Stamp;
use sdk::Rest;
use serde_json::Value;
use store::Disk;
use store::segment::{LogKind, first_tail};
use tracing::warn;

use crate::bundle;
use crate::discovery::Exchange;
use crate::report_check::check_continues;

const READINESS_TIMEOUT: Duration = Duration::from_secs(2);

/// `outcry fork`: creates a separate exchange that continues from `at`, or from the end if that is `None`.
pub fn fork(data: &Path, at: Option<PointInTime>, into: &Path, out: &mut dyn Write) -> Result<()> {
    let opened = bundle::open(data)?;
    let (data, folder) = (opened.folder(), Folder::open(opened.folder())?);
    let last = at.map_or(Ok(u64::MAX), |at| at.command(&folder))?;
    let id = u128::from_le_bytes(random_bytes()?);
    let sequence = node::copy(&folder, data, CopyRange::up_to(last), into, id, |_| Ok(()))?;
    write_extent(&folder, into, sequence, out)?;
    if opened.is_bundle() {
        Sealer::open_or_create(into)?;
        writeln!(
            out,
            "a bundle has no API keys or secrets: set admin.token, and add new keys through the admin API"
        )?;
    }
    let into = into.display();
    Ok(writeln!(out, "`outcry serve --data {into}` goes on from there")?)
}

/// `outcry backup`: a complete copy with the same identity.
pub fn backup(data: &Path, to: &Path, out: &mut dyn Write) -> Result<()> {
    copy_whole(data, to, out)?;
    Ok(writeln!(out, "it has the API keys and secrets, so git ignores its files")?)
}

fn copy_whole(data: &Path, to: &Path, out: &mut dyn Write) -> Result<()> {
    let folder = Folder::open(data)?;
    let all = CopyRange { needs_history: true, ..CopyRange::up_to(u64::MAX) };
    // Before the copy, which ends with what the node has by then.
    if let Err(error) = check_is_current(data) {
        warn!("{error:#}");
    }
    let sequence = node::copy(&folder, data, all, to, folder.node.identity.cluster, |copy| {
        restored::mark(copy, Stamp(folder.last_tail(LogKind::Commands)?.stamp))?;
        inspect::fault_hits::copy(data, copy)?;
        tls::copy_local_ca(data, copy)?;
        KnownSources::copy(data, copy)?;
        copy_database(&folder, data, copy)
    })?;
    let copy = Folder::open(to)?;
    set_aside_unmatched_database(&copy, to)?;
    write_extent(&folder, to, sequence, out)?;
    let stamp = Stamp(copy.last_tail(LogKind::Commands)?.stamp);
    Ok(writeln!(out, "its last command is from {}", utc(stamp))?)
}

/// Copies `report.db`. One that cannot be copied stops the backup only if the log cannot replace it.
fn copy_database(folder: &Folder, data: &Path, copy: &Path) -> Result<()> {
    let database = sqlite::path_in(data);
    if !database.exists() {
        return Ok(());
    }
    let Err(error) = sqlite::copy(&database, &sqlite::path_in(copy)) else { return Ok(()) };
    let database = database.display();
    let has_whole_log = first_tail(&Disk, &folder.data_dir.log, LogKind::Events)?.position == 0;
    ensure!(
        has_whole_log,
        "cannot copy {database}, which has rows that retention has removed from the log: {error}. Keep \
         your last backup. If that file is damaged, move it away"
    );
    warn!("not copied: {database}: {error}. `outcry run report` makes it again from the log");
    Ok(())
}

/// A restored exchange could not go on with a database that does not continue in its log. It may have the only copy of
/// its rows, so it stays under another name.
fn set_aside_unmatched_database(copy: &Folder, data: &Path) -> Result<()> {
    let database = sqlite::path_in(data);
    let Err(error) = check_continues(&Target::parse("", data, None)?, copy) else { return Ok(()) };
    if !matches!(error.downcast_ref(), Some(history::read::Error::Missing { .. })) {
        let kept = database.with_extension("db.unmatched");
        fs::rename(&database, &kept)?;
        warn!("the history database is kept as {}, and is not restored: {error:#}", kept.display());
    }
    Ok(())
}

/// Fails if the node that runs on this folder may lack commands that another node or site has acknowledged.
fn check_is_current(data: &Path) -> Result<()> {
    let exchange = Exchange::at(data);
    if !exchange.is_running {
        return Ok(());
    }
    let follows_others = exchange.cluster.is_some() || exchange.start.is_standby;
    let readiness = || -> Result<Value> {
        let variables = exchange.variables()?.context("it has no address yet")?;
        let base = variables.get("BASE_HTTP").context("it has no address yet")?;
        Ok(Rest::new(base).with_timeout(READINESS_TIMEOUT).get("/readyz")?.json()?)
    };
    let advice = "so the copy may lack acknowledged orders. Back up a node that is ready";
    match readiness() {
        Ok(body)
            if body["staleness"].is_string() || follows_others && body["state"] == "starting" =>
        {
            bail!("this node is not current, {advice}. It says: {}", body["state"])
        }
        Err(error) if follows_others => {
            bail!("this node does not say whether it is current ({error:#}), {advice}")
        }
        _ => Ok(()),
    }
}

fn write_extent(source: &Folder, copy: &Path, last: u64, out: &mut dyn Write) -> Result<()> {
    write!(out, "{} has everything up to command ", copy.display())?;
    match source.unconfirmed().filter(|unconfirmed| unconfirmed.first <= last) {
        Some(Unconfirmed { first, .. }) => {
            writeln!(out, "{}, and the unconfirmed commands {first} to {last}", first - 1)?
        }
        None => writeln!(out, "{last}")?,
    }
    Ok(())
}

/// `outcry restore`: creates a data folder from a backup, which is left unchanged.
pub fn restore(from: &Path, to: &Path, out: &mut dyn Write) -> Result<()> {
    ensure!(
        from.exists(),
        "cannot restore {}: name a folder that `outcry backup` has made",
        from.display()
    );
    copy_whole(from, to, out).with_context(|| format!("cannot restore {}", from.display()))?;
    writeln!(out, "its ids skip ahead at the first start, so that none is used twice")?;
    Ok(writeln!(
        out,
        "keys and permissions that were revoked since the backup are valid again: repeat those revocations before \
         clients can reach it"
    )?)
}

/// `outcry unarchive`: extends the logs back to the beginning of their archive.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
pub fn unarchive(data: &Path, out: &mut dyn Write) -> Result<()> {
    let begins_after =
        node::unarchive(data, &mut |file| eprintln!("outcry: unpacking {}", file.display()))?;
    Ok(writeln!(out, "the log of {} begins with command {}", data.display(), begins_after + 1)?)
}
