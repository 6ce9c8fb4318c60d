//! `outcry itch export`: replays a log into files like NASDAQ's, in which each message follows its length.

use std::fs;
use std::io::{BufWriter, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::progress::Progress;
use itch::{Message, MessageSink, Session, Translator};
use node::offline::{Commands, Folder, ReplayStart};
use protocol::date::day_text;
use protocol::{DAY_NS, Stamp};
use tempfile::NamedTempFile;
use tracing::warn;

/// Writes a file for each day, or only for `day`. `translator_of` gets the state with which the log begins.
pub fn export(
    data: &Path,
    into: &Path,
    day: Option<u64>,
    translator_of: fn(&engine::Engine) -> Translator,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<()> {
    let folder = Folder::open(data)?;
    let ReplayStart { mut engine, facts } = folder.beginning()?;
    fs::create_dir_all(into).with_context(|| format!("cannot make {}", into.display()))?;
    let (mut translator, mut commands) =
        (translator_of(&engine), Commands::of(&folder, facts.commands_position)?);
    let mut files = DayFiles {
        folder: into,
        only: day,
        has_written: false,
        days: None,
        open: None,
        out,
        failure: None,
        block: Vec::new(),
    };
    let (mut progress, mut events) = (Progress::new("export", true), Vec::new());
    let mut apply = |engine: &mut engine::Engine, input: &protocol::Sequenced<'_>| {
        events.clear();
        engine.apply_to_vec(input, &mut events);
        // A file has no session name.
        events
            .iter()
            .try_for_each(|event| translator.apply(event, || Session::of_hash(0), &mut files))?;
        files.failure.take().map_or(Ok(()), Err)
    };
    while commands.apply_frame(&mut engine, &mut apply)? {
        ensure!(!signals.stop.load(Ordering::Acquire), "interrupted");
        let (done, all) = commands.progress();
        progress.show(done, all, engine.last_sequence().0);
    }
    progress.end();
    let (first, last) = files.days.context("the log has no commands")?;
    files.close()?;
    if let Some(day) = files.only.filter(|_| !files.has_written) {
        anyhow::bail!(
            "the log has no command on {}; it runs from {} to {}",
            day_text(day),
            day_text(first),
            day_text(last)
        );
    }
    let left_out = translator.take_left_out();
    if let Some(stock) = left_out.stock {
        warn!(
            "{} orders and trades of the log do not fit into ITCH's 32 bits and are left out, some of {stock}",
            left_out.count
        );
    }
    Ok(())
}

/// Writes each session into a file, which gets its name when it is complete.
struct DayFiles<'a> {
    folder: &'a Path,
    /// The day of `--day`.
    only: Option<u64>,
    has_written: bool,
    /// The first and the last day so far.
    days: Option<(u64, u64)>,
    /// The current file, its final path and its number of messages.
    open: Option<(BufWriter<NamedTempFile>, PathBuf, u64)>,
    out: &'a mut dyn Write,
    failure: Option<anyhow::Error>,
    block: Vec<u8>,
}

impl DayFiles<'_> {
    fn begin(&mut self, day: u64) -> Result<()> {
        self.close()?;
        self.days = Some((self.days.map_or(day, |it| it.0), day));
        if self.only.is_none_or(|only| only == day) {
            let path = self.folder.join(format!("{}.itch50", day_text(day)));
            ensure!(
                !path.exists(),
                "{} exists: remove it, or name another folder with --out",
                path.display()
            );
            let file = tempfile::Builder::new()
                .permissions(fs::Permissions::from_mode(0o666))
                .tempfile_in(self.folder);
            let file =
                file.with_context(|| format!("cannot write into {}", self.folder.display()))?;
            self.open = Some((BufWriter::new(file), path, 0));
        }
        Ok(())
    }

    fn close(&mut self) -> Result<()> {
        let Some((file, path, messages)) = self.open.take() else { return Ok(()) };
        let file = file.into_inner().map_err(|error| error.into_error());
        let kept = file.and_then(|file| file.persist(&path).map_err(|error| error.error));
        kept.with_context(|| format!("cannot write {}", path.display()))?;
        self.has_written = true;
        Ok(writeln!(self.out, "{}: {messages} messages", path.display())?)
    }
}

impl MessageSink for DayFiles<'_> {
    fn begin_session(&mut self, _: Session, stamp: Stamp) {
        if self.failure.is_none() {
            self.failure = self.begin(stamp.0 / DAY_NS).err();
        }
    }

    fn message(&mut self, message: &Message) {
        let Some((file, path, messages)) = self.open.as_mut().filter(|_| self.failure.is_none())
        else {
            return;
        };
        self.block.clear();
        message.encode_block(&mut self.block);
        *messages += 1;
        self.failure = file
            .write_all(&self.block)
            .with_context(|| format!("cannot write {}", path.display()))
            .err();
    }
}
