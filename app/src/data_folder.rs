//! The data folder that a command works on: the one that is named, that of the running exchange, or that of the newest run.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::{Result, bail};
use clap::Args;
use cli_support::open::path_parser;
use tracing::info;

use crate::running::{self, Kind, RunningExchange};

/// Where `serve` keeps its data by default. A recorded market takes the next free one of `-2`, `-3` and so on.
const DEFAULT: &str = "outcry-data";
/// Files that a start or a running exchange writes.
const WRITTEN: [&str; 3] = ["node", "demo.env", "log/durable"];

/// A data folder, named by position or with `--data`.
#[derive(Debug, Clone, Args)]
pub struct DataFolder {
    /// Data folder; default: that of the running exchange, or of the newest run here
    #[arg(value_name = "DATA", value_parser = path_parser())]
    folder: Option<PathBuf>,
    /// The same as DATA
    #[arg(long, value_name = "DIR", value_parser = path_parser(), conflicts_with = "folder")]
    data: Option<PathBuf>,
}

impl DataFolder {
    pub fn path(self) -> PathBuf {
        self.folder.or(self.data).unwrap_or_else(find)
    }

    /// For a command that changes the folder, which it cannot do while the exchange runs.
    pub fn path_to_change(self) -> PathBuf {
        self.folder.or(self.data).unwrap_or_else(newest)
    }
}

/// A data folder as in [`DataFolder`], and one more argument after it.
///
/// They are one list, because clap cannot tell an optional first argument from the second if a flag follows it.
#[derive(Debug, Clone, Args)]
pub struct DataFolderAnd {
    #[arg(required = true, value_parser = path_parser())]
    arguments: Vec<PathBuf>,
    /// The same as DATA; default: that of the running exchange, or of the newest run here
    #[arg(long, value_name = "DIR", value_parser = path_parser())]
    data: Option<PathBuf>,
}

impl DataFolderAnd {
    /// Returns the folder and the other argument.
    pub fn split(self) -> Result<(PathBuf, PathBuf)> {
        match (&self.arguments[..], self.data) {
            ([other], data) => Ok((data.unwrap_or_else(find), other.clone())),
            ([folder, other], None) => Ok((folder.clone(), other.clone())),
            _ => bail!("too many arguments: name the data folder once, and see --help"),
        }
    }
}

/// The folder for a command that reads logs. A stopped run in the working directory comes before an exchange elsewhere,
/// because a script that makes its backup must not get the data of another exchange.
pub(crate) fn find() -> PathBuf {
    let mut exchanges = running::exchanges(Kind::SingleNode);
    // For these commands, `--data` is the folder of one node.
    exchanges.iter_mut().for_each(|exchange| exchange.folder.clone_from(&exchange.data));
    let stopped = newest_in(Path::new("."));
    if let Some(elsewhere) = exchanges.first()
        && !exchanges.iter().any(RunningExchange::is_here)
        && stopped.exists()
    {
        let flag = running::data_flag(&elsewhere.data);
        info!("using {}; for the exchange that runs elsewhere, add {flag}", stopped.display());
        return stopped;
    }
    running::choose(&exchanges).map_or_else(newest, |exchange| exchange.data.clone())
}

/// Returns the default data folder that was written last. It names the folder if that is not the usual one.
pub(crate) fn newest() -> PathBuf {
    let newest = newest_in(Path::new("."));
    if !newest.ends_with(DEFAULT) {
        info!("using {}, the data folder of the newest run", newest.display());
    }
    newest
}

fn newest_in(parent: &Path) -> PathBuf {
    let is_default = |name: &str| {
        let number = name.strip_prefix(DEFAULT).and_then(|it| it.strip_prefix('-'));
        name == DEFAULT || number.is_some_and(|it| it.parse::<u32>().is_ok())
    };
    let written = |folder: &Path| -> Option<SystemTime> {
        WRITTEN.iter().filter_map(|it| fs::metadata(folder.join(it)).ok()?.modified().ok()).max()
    };
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    let folders = entries.filter(|it| it.file_name().to_str().is_some_and(is_default));
    let newest = folders.filter_map(|it| Some((written(&it.path())?, it.path()))).max();
    newest.map_or_else(|| parent.join(DEFAULT), |it| it.1)
}

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::time::Duration;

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
        let split = |line: &str| Line::parse_from(line.split(' ')).data.split().ok();
        for line in ["explain d 7 --json", "explain d --json 7", "explain 7 --data d"] {
            assert_eq!(split(line), Some(("d".into(), "7".into())), "{line}");
        }
        assert_eq!((split("explain d 7 8"), split("explain d 7 --data e")), (None, None));
    }

    #[test]
    fn the_default_follows_the_newest_run() {
        let parent = tempfile::tempdir().unwrap();
        let check = |folder: &str, file: &str, second: u64, expected: &str| {
            fs::create_dir_all(parent.path().join(folder)).unwrap();
            let file = File::create(parent.path().join(folder).join(file)).unwrap();
            file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(second)).unwrap();
            assert_eq!(newest_in(parent.path()), parent.path().join(expected));
        };
        check("outcry-data-backup", "node", 9, "outcry-data");
        check("outcry-data", "node", 1, "outcry-data");
        check("outcry-data-2", "node", 2, "outcry-data-2");
        check("outcry-data-3", "notes.txt", 3, "outcry-data-2");
        check("outcry-data", "demo.env", 4, "outcry-data");
    }
}
