//! `outcry repair` and `outcry clean`: manual versions of the repairs that start-up does automatically.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;

use anyhow::{Result, ensure};
use exchange::arguments::Settings;
use exchange::settings::{load, node_options};
use node::offline::Folder;
use node::{Node, is_event_log_damage};
use replication::SystemClock;
use store::leftovers::{self, Leftover};
use store::segment::LogKind;

/// Regenerates a damaged event log from the commands. A damaged command log is an error.
pub fn repair(data: &Path, out: &mut dyn Write) -> Result<()> {
    let folder = Folder::open(data)?;
    folder.end(LogKind::Commands)?;
    match folder.end(LogKind::Events) {
        Ok(_) => {
            folder.warn_of_unconfirmed();
            writeln!(out, "{}: both logs are intact", data.display())?;
            return Ok(());
        }
        Err(error) if is_event_log_damage(&error) => writeln!(out, "{error:#}")?,
        Err(error) => return Err(error),
    }
    ensure!(
        !folder.node.in_cluster,
        "this is a node of a cluster: start it, and it regenerates its event log"
    );
    let durability = if folder.data_dir.in_memory { "memory" } else { "async" };
    let shared = folder.node.shared_memory.display();
    let set =
        vec![format!("log.durability={durability}"), format!("data.runtime_directory={shared}")];
    let settings = Settings { config: None, data: Some(data.to_path_buf()), set };
    let mut options = node_options(&load(&settings)?.local)?;
    options.regenerates_events = true;
    let (node, recovered) = Node::open(&options, Box::new(SystemClock::default()))?;
    node.close()?;
    writeln!(out, "the event log is intact again, up to command {}", recovered.sequence)?;
    Ok(())
}

/// Removes what servers of deleted folders have left in shared memory, and the temporary folders of killed commands.
pub fn clean(shared_memory: &Path, out: &mut dyn Write) -> Result<()> {
    let mut left = leftovers::find(shared_memory);
    let parents = BTreeSet::from([shared_memory.to_owned(), std::env::temp_dir()]);
    left.extend(
        parents.iter().flat_map(|parent| platform::temporary::abandoned(parent)).map(Leftover::at),
    );
    for it in &left {
        writeln!(out, "{}: {} bytes", it.folder.display(), it.bytes)?;
    }
    leftovers::remove(&left)?;
    match left.len() {
        0 => writeln!(out, "{}: nothing was left there", shared_memory.display())?,
        removed => writeln!(out, "removed: {removed}")?,
    }
    Ok(())
}
