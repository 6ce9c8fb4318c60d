//! The arguments that name a data folder.

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use cli_support::open::path_parser;

use crate::which_exchange::{Purpose, choose};

/// A data folder, named by position or with `--data`.
#[derive(Debug, Clone, Args)]
pub struct DataFolder {
    /// Data folder; default: the working folder's
    #[arg(value_name = "DATA", value_parser = path_parser())]
    folder: Option<PathBuf>,
    /// The same as DATA
    #[arg(long, value_name = "DIR", value_parser = path_parser(), conflicts_with = "folder")]
    data: Option<PathBuf>,
}

impl DataFolder {
    pub fn path(self, purpose: Purpose) -> Result<PathBuf> {
        named_or_chosen(self.folder.or(self.data), purpose)
    }
}

/// A data folder as in [`DataFolder`], and one more argument after it.
///
/// They are one list, because clap cannot tell an optional first argument from the second if a flag follows it.
#[derive(Debug, Clone, Args)]
pub struct DataFolderAnd {
    #[arg(required = true, value_parser = path_parser())]
    arguments: Vec<PathBuf>,
    /// The same as DATA; default: the working folder's
    #[arg(long, value_name = "DIR", value_parser = path_parser())]
    data: Option<PathBuf>,
}

impl DataFolderAnd {
    /// Returns the folder and the other argument.
    pub fn split(self, purpose: Purpose) -> Result<(PathBuf, PathBuf)> {
        match (&self.arguments[..], self.data) {
            ([other], data) => Ok((named_or_chosen(data, purpose)?, other.clone())),
            ([folder, other], None) => Ok((folder.clone(), other.clone())),
            _ => bail!("too many arguments: name the data folder once, and see --help"),
        }
    }
}

/// A named path is taken as it is, because it may be a bundle.
pub(crate) fn named_or_chosen(named: Option<PathBuf>, purpose: Purpose) -> Result<PathBuf> {
    match named {
        Some(path) => Ok(path),
        None => Ok(choose(None, purpose)?.data),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[test]
    fn flags_may_stand_anywhere_between_the_folder_and_the_other_argument() {
        #[derive(Parser)]
        struct Line {
            #[command(flatten)]
            data: DataFolderAnd,
            #[arg(long)]
            json: bool,
        }
        let split =
            |line: &str| Line::parse_from(line.split(' ')).data.split(Purpose::ReadLogs).ok();
        for line in ["explain d 7 --json", "explain d --json 7", "explain 7 --data d"] {
            assert_eq!(split(line), Some(("d".into(), "7".into())), "{line}");
        }
        assert_eq!((split("explain d 7 8"), split("explain d 7 --data e")), (None, None));
    }
}
