//! Gives each run of `certify` or of a comparison a container of its own, so that it starts from the image's files.
//!
//! ```text
//! host                     first container                  container of a run
//! `Containers` ◀─ a file ─ `run-container open N` ◀─ ports ─┐
//!      └─ starts ──────────────────────────────────────────▶ `run-container serve N` ─▶ the bot
//!                          `run-container exec N` ─ command ─┘
//! ```
//!
//! All containers have one namespace of processes, so the simulated clock sees the bot. The first one has a volume as
//! its temporary folder, which the others mount elsewhere.

mod client;
pub(super) mod host;
mod messages;
mod server;

use anyhow::Result;

use crate::arguments::RunContainer;

/// Returns the exit code.
pub fn run(command: RunContainer) -> Result<u8> {
    match command {
        RunContainer::Open { number } => client::open(number).map(|()| 0),
        RunContainer::Serve { number } => server::serve(number).map(|()| 0),
        RunContainer::Exec { number, command } => client::exec(number, command),
    }
}
