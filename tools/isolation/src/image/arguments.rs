//! Translates this process's command line into the one for the container, where the files have other paths.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use bot_runner::image::ImageFlags;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args};

use super::results::Results;

/// The arguments that name a file or a folder to write.
const OUTPUTS: [&str; 4] = ["report", "json", "csv", "data"];
/// The arguments that need a connection to the host.
const NETWORKED: [&str; 2] = ["forward", "publish"];
/// It names a path that the bot may change.
const SHARED: &str = "share";
/// It names a file of the image.
const PATH_IN_IMAGE: &str = "ca_bundle";

#[derive(Default)]
pub(super) struct Arguments {
    /// From the subcommand up to `--`.
    pub(super) words: Vec<OsString>,
    /// What follows `--`.
    pub(super) command: Vec<OsString>,
    /// The inputs from outside the current folder, each with its path in the container.
    pub(super) outer_inputs: Vec<(PathBuf, PathBuf)>,
}

impl Arguments {
    pub(super) fn of_this_process(cli: &clap::Command, results: &mut Results) -> Result<Arguments> {
        let matches = cli.clone().try_get_matches()?;
        let (name, matches) = matches.subcommand().context("no command")?;
        let definition = cli.find_subcommand(name).context("an unknown command")?;
        let of_host = ImageFlags::augment_args(clap::Command::new("image"));
        let mut arguments = Arguments { words: vec![name.into()], ..Arguments::default() };
        for argument in definition.get_arguments() {
            let id = argument.get_id();
            let is_given = matches.value_source(id.as_str()) == Some(ValueSource::CommandLine);
            if is_given && of_host.get_arguments().all(|own| own.get_id() != id) {
                arguments.add(argument, matches, results)?;
            }
        }
        Ok(arguments)
    }

    fn add(&mut self, argument: &Arg, matches: &ArgMatches, results: &mut Results) -> Result<()> {
        let id = argument.get_id().as_str();
        ensure!(
            !NETWORKED.contains(&id),
            "--{id} needs a network, and the container of --image has none: use Compose (see `outcry docs guides/containers`)"
        );
        let flag = argument.get_long().map(|name| format!("--{name}"));
        if !argument.get_action().takes_values() {
            self.words.extend(flag.map(OsString::from));
            return Ok(());
        }
        let paths = matches.try_get_many::<PathBuf>(id).ok().flatten();
        let is_input = paths.is_some() && id != PATH_IN_IMAGE;
        let values: Vec<&OsStr> = match paths {
            Some(paths) => paths.map(|path| path.as_os_str()).collect(),
            None => matches.get_raw(id).into_iter().flatten().collect(),
        };
        for value in values {
            let value: OsString = if OUTPUTS.contains(&id) && value != "-" {
                results.add(value.as_ref(), id == "data")?.into()
            } else if id == SHARED {
                self.shared(value.as_ref())?.into()
            } else if is_input {
                self.input(value.as_ref())?.into()
            } else {
                value.into()
            };
            match &flag {
                Some(flag) => {
                    self.words.push([flag.as_ref(), "=".as_ref(), &*value].into_iter().collect())
                }
                None if argument.is_last_set() => self.command.push(value),
                None => self.words.push(value),
            }
        }
        Ok(())
    }

    /// Returns the path in the container. Only the current folder is mounted there for writing.
    fn shared(&mut self, path: &Path) -> Result<PathBuf> {
        let inside = self.input(path)?;
        ensure!(
            inside.is_relative(),
            "--share {}: with --image it must be in the current folder: mount it with --volume",
            path.display()
        );
        Ok(inside)
    }

    /// Returns the input's path in the container. Its name stays, because that may tell its symbol.
    fn input(&mut self, path: &Path) -> Result<PathBuf> {
        // The command itself reports a missing file. It may also be a word, such as `generated`.
        let Ok(source) = fs::canonicalize(path) else { return Ok(path.to_owned()) };
        let current = env::current_dir()?.canonicalize()?;
        let absolute = std::path::absolute(path)?;
        let named = match absolute.parent().zip(absolute.file_name()) {
            Some((folder, name)) => folder.canonicalize()?.join(name),
            None => source.clone(),
        };
        if named == source
            && let Ok(inside) = source.strip_prefix(&current)
        {
            return Ok(Path::new(".").join(inside));
        }
        if !self.outer_inputs.iter().any(|(_, target)| *target == named) {
            self.outer_inputs.push((source, named.clone()));
        }
        Ok(named)
    }
}
