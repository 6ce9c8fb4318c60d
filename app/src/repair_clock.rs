//! `outcry repair --clock`: sets log time back after a wrong clock has moved it ahead.
//!
//! Time never runs backwards within a log. So a new log begins from the last state, with its times set back.

use std::io::Write;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use bus::SavedViews;
use engine::Engine;
use node::NodeFile;
use node::offline::{Folder, load};
use protocol::{SECOND_NS, Stamp};
use replication::{Clock, SystemClock};
use store::segment::LogKind;
use store::{Disk, SnapshotFacts};

pub fn repair_clock(data: &Path, out: &mut dyn Write) -> Result<()> {
    let (now, old) =
        (Stamp(SystemClock::default().read().wall), data.join(node::BEFORE_REPAIR_NAME));
    let in_cluster = NodeFile::read(&Disk, data)?.in_cluster;
    let set_back = |folder: &Folder| {
        let (facts, engine) = last_state(folder)?;
        ensure!(
            facts.stamp > now.0 + SECOND_NS,
            "log time is not ahead of this machine's clock, so nothing is changed; set the clock right first"
        );
        writeln!(out, "log time is {} s ahead", (facts.stamp - now.0) / SECOND_NS)?;
        Ok((facts, engine.with_time_set_back(now)?))
    };
    let add_views = |new: &Path, facts: &SnapshotFacts, engine: &Engine| {
        let kept = SavedViews::after(data, facts.sequence).context(STOP_CLEANLY)?;
        let files = kept.open_files();
        ensure!(
            files.problems.is_empty(),
            "{}: start the exchange, which rebuilds that history, and stop it with SIGTERM",
            files.problems.join("; ")
        );
        let accounts =
            accounts::set_time_back(kept.parts().accounts.context(STOP_CLEANLY)?, &files, now)?;
        let mut venue = Vec::new();
        engine.describe(&mut venue);
        // A start takes the parts that are empty from the snapshot.
        let fix_sessions = kept.parts().fix_sessions.unwrap_or_default().to_vec();
        let parts = [Vec::new(), accounts, Vec::new(), Vec::new(), fix_sessions, Vec::new()];
        SavedViews::write(new, facts, parts, &venue, None)
    };
    node::restart_from_snapshot(data, set_back, add_views)?;
    writeln!(out, "log time is set back; balances, orders and each account's trades are kept")?;
    writeln!(out, "public trades and candles begin anew; the old logs are in {}", old.display())?;
    if in_cluster {
        writeln!(
            out,
            "next: run `outcry cluster begin` here, and empty the other nodes' folders except for secret.key"
        )?;
    }
    Ok(())
}

const STOP_CLEANLY: &str = "the exchange was not stopped cleanly: start it, wait until it is ready, and stop it \
                            with SIGTERM. In a cluster, stop the clients first";

/// The newest snapshot, if only ticks come after it.
fn last_state(folder: &Folder) -> Result<(SnapshotFacts, Engine)> {
    let (facts, state) =
        folder.snapshots.newest_good(u64::MAX, |_| true)?.good.context(STOP_CLEANLY)?;
    // A damaged log would seem to end early.
    folder.end(LogKind::Commands)?;
    ensure!(!folder.has_commands_after(facts.sequence)?, STOP_CLEANLY);
    Ok((facts, load(&facts, &state)?))
}
