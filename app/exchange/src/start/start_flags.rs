//! `DIR/flags`: the flags with which a site was last started, so that `standby rejoin` can print its next start. The
//! file has the line `version 1`, and then the flags as shell words. It has no secrets.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use cli_support::text::shell_word;
use config::SETTINGS;
use store::{Replacement, Storage};

use crate::arguments::{Serve, Settings};
use crate::cluster::compared;
use crate::market_flags::Markets;

const NAME: &str = "flags";
const VERSION: &str = "version 1\n";

/// The flags for a start as a standby, without `--data` and `standby.of`.
pub(crate) fn for_standby(args: &Serve, markets: &Markets, is_in_cluster: bool) -> String {
    let mut words = Vec::new();
    for (flag, value) in compared::flags(args, markets) {
        words.push(format!("--{flag}"));
        words.extend(value.as_deref().map(shell_word));
    }
    words.extend(args.listen.iter().map(|listen| format!("--listen {}", shell_word(listen))));
    // The line may be pasted into another shell, in another folder.
    let of_environment = config::environment().filter_map(|(variable, value)| {
        let setting = SETTINGS.iter().find(|setting| setting.variable() == variable)?;
        Some(format!("{}={value}", setting.key))
    });
    let mut set = Vec::from_iter(of_environment.chain(args.settings.set.clone()));
    let replaced = ["data.directory", "standby.of", "cluster."];
    set.retain(|setting| !replaced.iter().any(|key| setting.trim().starts_with(key)));
    if is_in_cluster {
        set.extend(["cluster.node=0", "cluster.nodes="].map(str::to_owned));
    }
    let config = args.settings.config.as_ref().and_then(|file| std::path::absolute(file).ok());
    words.extend(words_of(&Settings { config, data: None, set }));
    words.join(" ")
}

/// These settings as flags for a shell. A secret is replaced by its environment variable.
pub fn words_of(settings: &Settings) -> Vec<String> {
    let mut words = Vec::new();
    for (flag, path) in [("--config", &settings.config), ("--data", &settings.data)] {
        words.extend(
            path.iter().map(|path| format!("{flag} {}", shell_word(&path.to_string_lossy()))),
        );
    }
    for assignment in &settings.set {
        let (key, value) = assignment.split_once('=').unwrap_or_default();
        let setting = SETTINGS.iter().find(|setting| setting.key == key.trim());
        words.push(match setting.filter(|setting| setting.is_secret(value)) {
            Some(secret) => format!("--set {}=\"${{{}:?}}\"", secret.key, secret.variable()),
            None => format!("--set {}", shell_word(assignment)),
        });
    }
    words
}

pub(crate) fn write(storage: &dyn Storage, data: &Path, flags: &str) -> Result<()> {
    let path = data.join(NAME);
    Replacement::of(&path)
        .write(storage, format!("{VERSION}{flags}\n"))
        .with_context(|| format!("cannot write {}", path.display()))
}

/// `None` if the folder was last served by an older or a newer release.
pub fn read(data: &Path) -> Option<String> {
    let text = fs::read_to_string(data.join(NAME)).ok()?;
    Some(text.strip_prefix(VERSION)?.trim_end().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_flags() {
        let data = Path::new("/data");
        store::sim::check_replacement(&data.join(NAME), |disk| write(disk, data, "--demo"));
    }
}
