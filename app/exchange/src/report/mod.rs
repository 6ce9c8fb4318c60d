//! Reports: `outcry run report`, and the same on a thread of `serve`.

pub(crate) mod backlog;
mod beginning;
pub(crate) mod serving;

use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use anyhow::{Context, Result};
use bus::Readers;
use cli_support::Signals;
use cli_support::progress::Progress;
use config::local::ReportSettings;
use history::{Directive, InitialState, ReportHost, ReportStats, Source, Target, follow};
use node::offline::{Folder, UnconfirmedPolicy};
use node::{DataDir, NodeFile, runtime_folder};
use store::segment::LogKind;
use store::{CursorKind, Cursors, Disk, Lock, Reporter};
use tracing::{info, warn};

use crate::arguments;
use crate::settings::load;

/// The report's name as a reader of the log.
pub(crate) const NAME: &str = "report";

/// Progress is shown only while at least this much remains to be read.
const PROGRESS_BYTES_MIN: u64 = 64 << 20;

/// Follows the exchange of a data folder, or reads the logs of a stopped one to their end. `None` with
/// `--forget`, which writes nothing.
pub fn run(args: &arguments::RunReport, signals: &Signals) -> Result<Option<ReportStats>> {
    let local = load(&args.settings)?.local;
    let mut settings = local.report;
    settings.url = args.url.clone().unwrap_or(settings.url);
    let data = &local.data_directory;
    let target = target(&settings, data)?;
    register_after_move(data)?;
    if args.forget {
        return forget(data, &target).map(|()| None);
    }
    let source = source(data)?;
    platform::process::lower_thread_priority();
    let name = target.name();
    match source.is_over {
        true => {
            info!("nobody serves {}: its logs are read into {name}", data.display())
        }
        false => info!("{name} follows the exchange of {}", data.display()),
    }
    let progress = Progress::new("outcry: report", true);
    let directive =
        || if signals.stop.load(Ordering::Acquire) { Directive::Stop } else { Directive::Continue };
    let done = follow(&source, &target, &mut Host { data: data.clone(), progress, directive })?;
    let ReportStats { progress, rows } = done;
    info!("{name} has all up to command {}, {rows} rows are new", progress.sequence);
    Ok(Some(done))
}

pub(crate) fn target(settings: &ReportSettings, data: &Path) -> Result<Target> {
    Ok(Target::parse(&settings.url, data, settings.certificates.as_deref())?)
}

/// Stops retention from waiting for this report.
#[allow(clippy::print_stderr, reason = "the command's output, not a log line")]
fn forget(data: &Path, target: &Target) -> Result<()> {
    let (data_dir, _) = DataDir::existing(data)?;
    let (name, path) = (target.name(), data.display());
    match store::reporters::forget(&Disk, &data_dir.reporters, name)? {
        true => eprintln!("outcry: the log of {path} waits for {name} no more"),
        false => eprintln!("outcry: the log of {path} does not wait for {name}"),
    }
    Ok(())
}

/// Registers the `report.db` of a renamed or copied data folder under its new path. Retention would wait for the old
/// one forever.
fn register_after_move(data: &Path) -> Result<()> {
    let ((data_dir, file), own) = (DataDir::existing(data)?, Target::parse("", data, None)?);
    for known in store::reporters::reporters(&Disk, &data_dir.reporters).unwrap_or_default() {
        let (old, new) = (Path::new(known.name()), Path::new(own.name()));
        let is_elsewhere = old.exists() && !old.parent().is_some_and(NodeFile::exists);
        if old != new && old.file_name() == new.file_name() && new.exists() && !is_elsewhere {
            let mut reporter = Reporter::register(
                &Disk::shared(),
                &data_dir.reporters,
                file.identity,
                own.name(),
            )?;
            reporter.set_position(
                (known.events_position, known.commands_position),
                known.sequence,
                known.stamp,
            )?;
            store::reporters::forget(&Disk, &data_dir.reporters, known.name())?;
        }
    }
    Ok(())
}

/// The logs of a data folder, whether or not a node runs on it.
fn source(data: &Path) -> Result<Source> {
    let (data_dir, file) = DataDir::existing(data)?;
    let is_served = Lock::is_held(data);
    let readers = match is_served {
        true => live_readers(data, &file)?,
        false => offline_readers(data)?,
    };
    Ok(Source {
        readers,
        identity: file.identity,
        is_over: !is_served,
        may_lag: is_served,
        in_memory: data_dir.in_memory,
        reporters: data_dir.reporters,
    })
}

fn live_readers(data: &Path, file: &NodeFile) -> Result<Readers> {
    let run = runtime_folder(data, file);
    let run = run.with_context(|| {
        format!(
            "{} is starting, or runs in another container (see `outcry docs operate/processes`): try again",
            data.display()
        )
    })?;
    Readers::open(data, &run, NAME)
}

/// Readers for the logs of a stopped exchange. Their cursors are fixed at the end of the last complete
/// command.
fn offline_readers(data: &Path) -> Result<Readers> {
    let folder = Folder::open(data)?;
    let mut end = (0, 0);
    folder.scan(LogKind::Events, &mut |frame| {
        if frame.header.flags.ends_command() {
            end = (frame.end(), frame.header.last_sequence);
        }
    })?;
    folder.warn_of_later_commands("the event log", end.1);
    let commands = folder.end(LogKind::Commands)?;
    let cursors = Cursors::anonymous()?;
    cursors.publish(CursorKind::Published, end.0, end.1);
    cursors.publish(CursorKind::Committed, commands, end.1);
    let committed = Folder::open_with(data, UnconfirmedPolicy::Exclude)?.latest()?;
    if let Some(fenced) = committed.epochs().fence {
        cursors.set_fence(fenced.sequence.0);
    }
    folder.readers(cursors.reader())
}

struct Host<D> {
    data: PathBuf,
    progress: Progress,
    /// Says whether the report goes on.
    directive: D,
}

impl<D: Fn() -> Directive> ReportHost for Host<D> {
    fn directive(&self) -> Directive {
        (self.directive)()
    }

    fn log(&mut self, text: &str) {
        warn!("{text}");
    }

    fn progress(&mut self, done: u64, all: u64, sequence: u64) {
        if all.saturating_sub(done) >= PROGRESS_BYTES_MIN {
            self.progress.show(done, all, sequence);
        } else {
            self.progress.end();
        }
    }

    fn initial_state(
        &mut self,
    ) -> Result<Option<InitialState>, Box<dyn std::error::Error + Send + Sync>> {
        Ok(beginning::find(&self.data)?)
    }
}
