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

pub use client::{exec, open};
pub use server::serve;
