//! The kind of API key that a bot gets.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use clap::ValueEnum;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum KeyKind {
    Hmac,
    Ed25519,
}

/// The variables that make this Ed25519 key the bot's first one.
pub fn ed25519_variables(key: &str, file: &Path) -> Result<[(&'static str, String); 3]> {
    let pem =
        fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    Ok([
        ("KEY_A", key.to_owned()),
        ("SECRET_A", pem),
        ("SECRET_FILE_A", file.display().to_string()),
    ])
}
