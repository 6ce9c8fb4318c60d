//! `DIR/halted`: the command that has made the engine panic.
//!
//! The command is in the log, so every start would panic at it again. The panic hook writes this file, and the
//! next start stops before that command instead. The file names the program too: another build tries again.

use std::cell::{Cell, RefCell};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{Arc, Once};

use tracing::error;

const NAME: &str = "halted";

thread_local! {
    /// The command that this thread is executing, and the data folder if it does so for a live node.
    static SEQUENCE: Cell<u64> = const { Cell::new(0) };
    static FOLDER: RefCell<Option<Arc<Path>>> = const { RefCell::new(None) };
}

#[inline(always)]
pub(crate) fn note_command(sequence: u64) {
    SEQUENCE.set(sequence);
}

/// A panic during `execute` is recorded in this data folder.
pub(crate) fn recording_in<T>(data: Option<&Arc<Path>>, execute: impl FnOnce() -> T) -> T {
    FOLDER.set(data.cloned());
    SEQUENCE.set(0);
    let outcome = execute();
    FOLDER.set(None);
    outcome
}

pub(crate) fn install_hook() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let print = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            if let (Some(data), sequence @ 1..) = (FOLDER.take(), SEQUENCE.get()) {
                let text = format!("{sequence}\n{}\n{panic}\n", program());
                match fs::write(data.join(NAME), text) {
                    Ok(()) => error!(
                        "command {sequence} has made the engine panic: start again, and the \
                         node halts before it"
                    ),
                    Err(error) => error!("cannot record command {sequence}: {error}"),
                }
            }
            // Last, because it may end the process.
            print(panic);
        }));
    });
}

/// Identifies this build by the size and modification time of its executable.
fn program() -> String {
    let file = fs::metadata(platform::process::this_program());
    file.map(|file| format!("program {} {}", file.len(), file.mtime())).unwrap_or_default()
}

/// The command at which this program has panicked in that folder.
pub(crate) fn recorded(data: &Path) -> Option<u64> {
    let text = fs::read_to_string(data.join(NAME)).ok()?;
    let mut lines = text.lines();
    let sequence = lines.next()?.parse().ok()?;
    (lines.next()? == program()).then_some(sequence)
}

pub(crate) fn clear(data: &Path) {
    // If this fails, the file names a command that the node has passed, which a start ignores.
    let _ = fs::remove_file(data.join(NAME));
}

/// Makes the copy of a halted folder halt too.
pub(crate) fn copy(from: &Path, to: &Path) -> std::io::Result<()> {
    fs::read(from.join(NAME)).map_or(Ok(()), |text| fs::write(to.join(NAME), text))
}
