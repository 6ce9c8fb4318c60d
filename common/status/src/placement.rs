//! The matching engine's thread and its CPU affinity, for the banner and the admin API.

use std::fmt;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EnginePlacement {
    /// The name and the id of its thread, as `ps -L` shows them.
    pub thread: &'static str,
    pub thread_id: u32,
    /// The cores that the kernel allows that thread, in rising order.
    pub cores: Vec<usize>,
    /// Other threads execute small batches themselves, on any of their cores.
    pub runs_inline: bool,
    /// No other thread of the process runs on these cores.
    pub is_exclusive: bool,
    /// Another exchange has reserved one of these cores too, or every core of the other threads.
    pub is_shared: bool,
}

impl EnginePlacement {
    pub fn is_pinned(&self) -> bool {
        self.cores.len() == 1 && !self.runs_inline
    }
}

impl fmt::Display for EnginePlacement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.cores[..] {
            [core] if self.is_pinned() => write!(f, "pinned to core {core}")?,
            [_] => write!(f, "not pinned")?,
            _ => write!(f, "not pinned, on any of {} cores", self.cores.len())?,
        }
        write!(f, " (thread `{}`, id {})", self.thread, self.thread_id)
    }
}
