//! `serve --stocks`: the stock exchange whose configuration is part of the program.

use std::fs::File;
use std::io::{ErrorKind, Write};

use anyhow::{Context, Result};

use crate::arguments::Serve;
use crate::logging::banner;

const FILE_NAME: &str = "stocks.toml";
const CONFIGURATION: &str = include_str!("../../../docs/reference/stocks.toml");

/// Turns the flag into `--config stocks.toml`. It writes that file unless it exists, so that the user's changes stay.
pub fn apply_flag(args: &mut Serve) -> Result<()> {
    if !std::mem::take(&mut args.stocks) {
        return Ok(());
    }
    match File::create_new(FILE_NAME).and_then(|mut file| file.write_all(CONFIGURATION.as_bytes()))
    {
        Ok(()) => banner!("wrote {FILE_NAME}, which defines this exchange"),
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
        Err(error) => {
            return Err(error).context("cannot write stocks.toml: start in a folder of your own");
        }
    }
    args.settings.config = Some(FILE_NAME.into());
    Ok(())
}
