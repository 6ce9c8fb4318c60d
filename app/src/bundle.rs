//! `outcry bundle`: packs a range of an exchange's log into one file, to reproduce it on another machine.
//!
//! A bundle is a zip file with a data folder and `bundle.json`. The folder begins at a snapshot, has stand-ins
//! for the API keys, and lacks the key for the secrets in its log. `bundle.json` names the build that packed it,
//! and the result of its replay.

use std::fs::{self, File, Permissions};
use std::io::{self, Read, Seek, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use gateway_core::secret_filter::SecretFilter;
use inspect::point_in_time::PointInTime;
use inspect::{fault_hits, replay};
use node::offline::Folder;
use node::{CopyRange, KeyStandIns};
use serde_json::{Value, json};
use tempfile::TempDir;
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

const MANIFEST: &str = "bundle.json";
/// The limit on the unpacked size of a bundle, which may come from an untrusted sender.
const UNPACKED_BYTES_MAX: u64 = 16 << 30;

/// A temporary folder that only this user can read.
fn scratch() -> Result<TempDir> {
    let made = platform::temporary::folder("outcry-bundle-");
    let folder = made.context("cannot make a temporary folder; TMPDIR names another place")?;
    fs::set_permissions(folder.path(), Permissions::from_mode(0o700))?;
    Ok(folder)
}

/// Packs the commands between two points in time. `None` means the beginning or the end of the log.
pub fn pack(
    data: &Path,
    (from, to): (Option<PointInTime>, Option<PointInTime>),
    file: &Path,
    out: &mut dyn Write,
) -> Result<()> {
    ensure!(!file.exists(), "{} exists: name another file", file.display());
    let folder = Folder::open(data)?;
    let first = from.map_or(Ok(1), |from| from.command(&folder))?;
    let last = to.map_or(Ok(u64::MAX), |to| to.command(&folder))?;
    ensure!(first <= last, "it begins with command {first} and ends with {last}");
    let scratch = scratch()?;
    let part = CopyRange { after: first - 1, last, has_key: false, needs_history: false };
    let original = scratch.path().join("original");
    node::copy(&folder, data, part, &original, folder.node.identity.cluster, |_| Ok(()))?;
    // The bundle's events are made anew, which would hide that the commands do not give those of the log.
    replay::replay(&original, u64::MAX, true, &mut io::sink())?;
    let packed = scratch.path().join("data");
    let stand_ins = node::copy_with_stand_ins(&original, &packed)?;
    copy_fault_hits(data, &stand_ins, &packed)?;
    let outcome = replay::replay(&packed, u64::MAX, true, &mut io::sink())?;
    let about = json!({ "version": env!("CARGO_PKG_VERSION"), "outcome": outcome.to_string() });
    fs::write(packed.join(MANIFEST), format!("{about:#}\n"))?;
    let made = File::create_new(file).with_context(|| format!("cannot make {}", file.display()))?;
    let written = write_zip(&packed, made);
    if written.is_err() {
        // A partial file is useless. The first error is the one to report.
        let _ = fs::remove_file(file);
    }
    written.with_context(|| format!("cannot write {}", file.display()))?;
    Ok(writeln!(out, "{}: {outcome}", file.display())?)
}

/// A hit repeats what a client has sent, and the files of earlier releases may have keys there.
fn copy_fault_hits(data: &Path, stand_ins: &KeyStandIns, into: &Path) -> Result<()> {
    let filter = SecretFilter::default();
    stand_ins.keys().for_each(|key| filter.add(key.as_bytes()));
    for (from, to) in fault_hits::paths(data).iter().zip(fault_hits::paths(into)) {
        if from.exists() {
            let hits = fs::read(from).with_context(|| format!("cannot read {}", from.display()))?;
            fs::write(to, filter.hide(&String::from_utf8_lossy(&hits)).as_bytes())?;
        }
    }
    Ok(())
}

fn write_zip(folder: &Path, file: File) -> Result<()> {
    let mut zip = ZipWriter::new(file);
    let options = SimpleFileOptions::default().large_file(true).unix_permissions(0o600);
    for path in files_in(folder)? {
        let name = path.strip_prefix(folder)?.to_string_lossy().into_owned();
        zip.start_file(name, options)?;
        io::copy(&mut File::open(path)?, &mut zip)?;
    }
    Ok(zip.finish()?.sync_all()?)
}

/// Sorted, so that equal folders give equal files.
fn files_in(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        match path.is_dir() {
            true => files.extend(files_in(&path)?),
            false => files.push(path),
        }
    }
    files.sort_unstable();
    Ok(files)
}

/// A data folder, or a bundle that is unpacked into a temporary one.
pub struct Opened {
    folder: PathBuf,
    /// The bundle's manifest.
    unpacked: Option<(TempDir, Value)>,
}

impl Opened {
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    pub fn is_bundle(&self) -> bool {
        self.unpacked.is_some()
    }
}

/// Unpacks the path if it is a file.
pub fn open(data: &Path) -> Result<Opened> {
    if !data.is_file() {
        return Ok(Opened { folder: data.to_owned(), unpacked: None });
    }
    let scratch = scratch()?;
    let about = unpack(File::open(data)?, scratch.path())
        .with_context(|| format!("{} is not an intact bundle", data.display()))?;
    Ok(Opened { folder: scratch.path().to_owned(), unpacked: Some((scratch, about)) })
}

/// Replays a data folder or a bundle, optionally as a story or quietly. Returns false if a bundle's result
/// differs from the one recorded when it was packed.
pub fn replay(
    data: &Path,
    to: Option<PointInTime>,
    (story, quiet): (bool, bool),
    out: &mut dyn Write,
) -> Result<bool> {
    let opened = open(data)?;
    let folder = opened.folder();
    let last = match to {
        None => u64::MAX,
        // A log that ends before is replayed to its end.
        Some(PointInTime::Command(last)) => last,
        Some(time) => time.command(&Folder::open(folder)?)?,
    };
    let outcome = match story {
        true => replay::replay_as_story(folder, last, out)?,
        false => replay::replay(folder, last, quiet, out)?,
    };
    let Some((_, about)) = opened.unpacked.as_ref().filter(|_| to.is_none()) else {
        return Ok(true);
    };
    let (version, expected) = (&about["version"], about["outcome"].as_str().unwrap_or_default());
    if outcome.to_string() == expected {
        return Ok(true);
    }
    writeln!(out, "it came to {expected} where outcry {version} packed it")?;
    Ok(false)
}

fn unpack(file: impl Read + Seek, into: &Path) -> Result<Value> {
    let (mut zip, mut room) = (ZipArchive::new(file)?, UNPACKED_BYTES_MAX);
    for number in 0..zip.len() {
        let packed = zip.by_index(number)?;
        let name = packed.enclosed_name().context("a name in it leads out of the folder")?;
        let path = into.join(name);
        fs::create_dir_all(path.parent().unwrap_or(into))?;
        let mut packed = packed.take(room + 1);
        room = room
            .checked_sub(io::copy(&mut packed, &mut File::create_new(&path)?)?)
            .with_context(|| format!("it takes more than {} GiB", UNPACKED_BYTES_MAX >> 30))?;
    }
    let about =
        fs::read_to_string(into.join(MANIFEST)).with_context(|| format!("no {MANIFEST}"))?;
    Ok(serde_json::from_str(&about)?)
}
