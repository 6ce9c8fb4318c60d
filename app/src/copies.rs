//! Copies of data folders: backup, restore, and forks from a point in time.

use std::io::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use inspect::point_in_time::{PointInTime, utc};
use node::CopyRange;
use node::offline::{Folder, Unconfirmed};
use node::seal::{Sealer, random_bytes};
use protocol::Stamp;
use sdk::Rest;
use serde_json::Value;
use store::segment::LogKind;
use tracing::warn;

use crate::bundle;
use crate::discovery::Exchange;

const READINESS_TIMEOUT: Duration = Duration::from_secs(2);

/// `outcry fork`: creates a separate exchange that continues from `at`, or from the end if that is `None`.
pub fn fork(data: &Path, at: Option<PointInTime>, into: &Path, out: &mut dyn Write) -> Result<()> {
    let opened = bundle::open(data)?;
    let (data, folder) = (opened.folder(), Folder::open(opened.folder())?);
    let last = at.map_or(Ok(u64::MAX), |at| at.command(&folder))?;
    let id = u128::from_le_bytes(random_bytes()?);
    let sequence = node::copy(&folder, data, CopyRange::up_to(last), into, id)?;
    node::ignore_in_git(into);
    write_extent(&folder, into, sequence, out)?;
    if opened.is_bundle() {
        Sealer::open_or_create(into)?;
        writeln!(
            out,
            "a bundle has no API secrets: set admin.token, and add new keys through the admin API"
        )?;
    }
    let into = into.display();
    Ok(writeln!(out, "`outcry serve --data {into}` goes on from there")?)
}

/// `outcry backup`: a complete copy with the same identity.
pub fn backup(data: &Path, to: &Path, out: &mut dyn Write) -> Result<()> {
    let folder = Folder::open(data)?;
    let all = CopyRange { needs_history: true, ..CopyRange::up_to(u64::MAX) };
    // Before the copy, which ends with what the node has by then.
    if let Err(error) = check_is_current(data) {
        warn!("{error:#}");
    }
    let sequence = node::copy(&folder, data, all, to, folder.node.identity.cluster)?;
    inspect::fault_hits::copy(data, to)?;
    tls::copy_local_ca(data, to)?;
    write_extent(&folder, to, sequence, out)?;
    let stamp = Stamp(Folder::open(to)?.last_tail(LogKind::Commands)?.stamp);
    Ok(writeln!(out, "its last command is from {}", utc(stamp))?)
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
    anyhow::ensure!(
        from.exists(),
        "cannot restore {}: name a folder that `outcry backup` has made",
        from.display()
    );
    backup(from, to, out).with_context(|| format!("cannot restore {}", from.display()))?;
    node::ignore_in_git(to);
    Ok(())
}

/// `outcry unarchive`: extends the logs back to the beginning of their archive.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
pub fn unarchive(data: &Path, out: &mut dyn Write) -> Result<()> {
    let begins_after =
        node::unarchive(data, &mut |file| eprintln!("outcry: unpacking {}", file.display()))?;
    Ok(writeln!(out, "the log of {} begins with command {}", data.display(), begins_after + 1)?)
}
