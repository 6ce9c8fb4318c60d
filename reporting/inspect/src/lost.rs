//! Builds `lost.json`: everything that a former primary has and the new one lacks.

mod changes;

use anyhow::Result;
use node::offline::{Commands, Folder, ReplayStart};
use node::{EventsHash, FormerPrimary};
use protocol::{Event, Records};
use serde_json::{Value, json};
use store::ReadFrom;
use store::segment::{self, LogKind};

use crate::point_in_time::utc;
use changes::LostChanges;

pub use changes::LISTS;

const VERSION: u32 = 1;

const LOG_WAS_IN_MEMORY: &str = "the log was in memory, and is gone. Nothing can be listed: compare the clients' own \
                                 records with the new primary";
const POWER_FAILURE: &str = "the machine has restarted without a clean stop of the exchange. Unless log.durability was \
                             `sync`, the newest acknowledged commands before that may be missing from the log";
const OTHER_NODES: &str = "this is one node of a cluster, and another may have later commands. Run `outcry standby rejoin` \
                           on their folders too";

pub fn describe(former: &FormerPrimary) -> Result<Value> {
    let mut lost = LostChanges::default();
    let mut gaps = Vec::new();
    let mut last_command = former.last_common;
    if let Some(folder) = &former.folder {
        let start = folder.at_or_after(former.last_common)?;
        lost.learn_names(&start.engine);
        let first_replayed = start.engine.last_sequence().0 + 1;
        if first_replayed > former.last_common + 1 {
            let first_listed = add_logged_events(folder, former.last_common, &start, &mut lost)?;
            if first_listed > former.last_common + 1 {
                gaps.push(format!(
                    "retention has removed the commands {} to {}. If log.archive has kept them, `outcry unarchive` \
                     brings them back into the old data, where `outcry replay` prints them",
                    former.last_common + 1,
                    first_listed - 1
                ));
            }
        }
        last_command = add_replayed_events(folder, start, &mut lost)?;
        if former.has_rebooted {
            gaps.push(POWER_FAILURE.to_owned());
        }
    } else {
        gaps.push(LOG_WAS_IN_MEMORY.to_owned());
    }
    if former.may_be_behind {
        gaps.push(OTHER_NODES.to_owned());
    }
    let unconfirmed = former.folder.as_ref().and_then(Folder::unconfirmed);
    // The new primary has only committed commands.
    let first_unconfirmed = unconfirmed
        .map(|unconfirmed| unconfirmed.first.max(former.last_common + 1))
        .filter(|first| *first <= last_command);
    Ok(json!({
        "version": VERSION,
        "lastCommonCommand": former.last_common,
        "completeUntil": utc(former.complete_until),
        "lastCommand": last_command,
        "firstUnconfirmedCommand": first_unconfirmed,
        "isComplete": gaps.is_empty(),
        "gaps": gaps,
        "accounts": lost.accounts,
        "exchange": lost.exchange,
        "marketUpdates": lost.market_updates,
    }))
}

/// Adds the commands before the oldest snapshot, which cannot be replayed. Returns the first that is listed in full.
fn add_logged_events(
    folder: &Folder,
    last_common: u64,
    start: &ReplayStart,
    lost: &mut LostChanges,
) -> Result<u64> {
    let first =
        segment::first_tail(folder.storage.as_ref(), &folder.data_dir.log, LogKind::Events)?;
    let last = start.engine.last_sequence().0;
    let end = folder.end(LogKind::Events)?;
    let mut reader = folder.reader(LogKind::Events, ReadFrom::Start, end)?;
    // The log may begin within a command.
    let mut sequence = 0;
    while sequence <= last
        && let Some(frame) = reader.next(end)?
    {
        for view in Records::new(frame.payload) {
            let event = Event::decode(&view?)?;
            if let Event::CommandBegan(began) = &event {
                sequence = began.sequence.0;
            }
            if (last_common + 1..=last).contains(&sequence) {
                lost.add(&event);
            }
        }
    }
    Ok(first.last_begun().min(last) + 1)
}

/// Returns the last command. The event log is not used here, because a crash may have cut it short.
fn add_replayed_events(folder: &Folder, start: ReplayStart, lost: &mut LostChanges) -> Result<u64> {
    let ReplayStart { mut engine, facts } = start;
    let mut commands = Commands::of(folder, facts.commands_position)?;
    let mut hash = EventsHash::after(0);
    while commands.next_frame(|input| {
        if input.sequence > engine.last_sequence() {
            hash.apply_and_decode(&mut engine, input).iter().for_each(|event| lost.add(event));
        }
        Ok(())
    })? {}
    Ok(engine.last_sequence().0)
}
