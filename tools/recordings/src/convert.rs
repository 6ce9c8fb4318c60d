//! `outcry market convert`: converts any recording to one file in the compact format.

use std::fs::{File, Permissions};
use std::io::{self, Seek, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use cli_support::escaped::Escaped;
use cli_support::open::home;
use cli_support::progress::Progress;
use feed::update::Change;

use crate::compact::Writer;
use crate::recording::Recording;
use crate::symbol::Options;

/// The output file appears only when it is complete, and never replaces an existing one.
pub fn convert(paths: &[PathBuf], options: &Options, to: &Path, out: &mut dyn Write) -> Result<()> {
    let to = home(to);
    let name = Escaped(&to.to_string_lossy()).to_string();
    ensure!(
        to.symlink_metadata().is_err(),
        "{name} is there already: remove it, or name another file"
    );
    let folder = to.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let failed = || format!("{name} is not written");
    // An anonymous file disappears if the process is interrupted.
    let mut draft = tempfile::tempfile_in(folder).with_context(failed)?;
    let options = &Options { is_futures: true, is_for_conversion: true, ..options.clone() };
    let recording = Recording::open(paths, options).with_context(failed)?;
    let steps = write_compact(&recording, &draft).with_context(failed)?;
    let bytes = publish(&mut draft, folder, &to).with_context(failed)?;
    let mut notes = recording.warnings().iter().chain(recording.notes());
    notes.try_for_each(|line| writeln!(out, "note: {line}"))?;
    let symbols = recording.listings().len();
    Ok(writeln!(out, "{name}: symbols {symbols}, updates {steps}, bytes {bytes}")?)
}

/// Returns the number of updates.
pub fn write_compact(recording: &Recording, file: &File) -> Result<u64> {
    let mut writer = Writer::new(file, recording.listings(), &recording.readings)?;
    let (mut progress, mut count) = (Progress::new("converting", true), 0);
    for update in recording.recorded_updates()? {
        let mut update = update?;
        if update.is_gap() {
            continue;
        }
        update.changes.retain(|it| !matches!(it, Change::Volume { .. }));
        writer.add(&update)?;
        count += 1;
        progress.count(count, "steps");
    }
    writer.end()?;
    Ok(count)
}

fn publish(draft: &mut File, folder: &Path, to: &Path) -> Result<u64> {
    let as_any_file = Permissions::from_mode(0o666);
    let mut named = tempfile::Builder::new().permissions(as_any_file).tempfile_in(folder)?;
    draft.rewind()?;
    let bytes = io::copy(draft, named.as_file_mut())?;
    named.as_file().sync_all()?;
    named.persist_noclobber(to).map_err(|it| it.error)?;
    Ok(bytes)
}
