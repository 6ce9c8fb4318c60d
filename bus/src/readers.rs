//! What a reader of a node's logs needs.

use std::path::PathBuf;
use std::sync::Arc;

use store::{CursorsReader, ReaderSlot, ReaderSlots, Storage};

/// All that is needed to read a node's logs.
#[derive(Clone)]
pub struct Readers {
    /// What people call whoever reads.
    pub name: String,
    pub storage: Arc<dyn Storage>,
    pub log: PathBuf,
    pub cursors: CursorsReader,
    /// The node's number, as commands carry it.
    pub node: u8,
    /// Where readers say how far they are; none on the disk of a test.
    pub slots: Option<Arc<ReaderSlots>>,
}

impl Readers {
    /// The same for somebody else.
    pub fn named(&self, name: &str) -> Readers {
        Readers { name: name.to_owned(), ..self.clone() }
    }

    /// A slot for one reader, so that retention waits for it; none when all are taken, which
    /// takes nothing from the reader but that.
    pub fn claim(&self, position: u64) -> Option<ReaderSlot> {
        self.slots.as_ref()?.claim(position).ok().inspect(|slot| slot.call(&self.name))
    }
}
