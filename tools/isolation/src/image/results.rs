//! Brings reports and kept folders from the container to the host, so that they belong to the host's user.
//!
//! The command writes them to the container's temporary folder. Its first process then copies them to a mounted folder
//! that everybody may change, and the host copies them from there.

use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use anyhow::{Context, Result, ensure};
use bot_runner::run_files;
use cli_support::report_file::check_writable;
use tempfile::TempDir;

pub(super) const TEMPORARY_FOLDER: &str = "/tmp";
pub(super) const SHARED_FOLDER: &str = "/outcry/results";
const RESULT_PREFIX: &str = "outcry-result-";
/// These get the same path on the host: the folders of `certify`'s failed runs, the output of a bot that has crashed,
/// and the files that a bot has written.
const KEPT_PREFIXES: [&str; 3] = ["outcry-certify-", "outcry-bot-", run_files::FOLDER_PREFIX];

/// The permissions of copied folders and files.
type Modes = (u32, u32);
const FOR_EVERYBODY: Modes = (0o777, 0o666);
/// A data folder has secrets.
const FOR_OWNER: Modes = (0o700, 0o600);

pub(super) struct Results {
    folder: TempDir,
    /// The name of each result in the container, and its path on the host.
    wanted: Vec<(String, PathBuf)>,
}

impl Results {
    /// Its folder is in the current one if possible, because an engine in a virtual machine sees only some folders.
    pub(super) fn new() -> Result<Results> {
        let mut builder = tempfile::Builder::new();
        builder.prefix(".outcry-").permissions(fs::Permissions::from_mode(FOR_OWNER.0));
        let folder = builder.tempdir_in(env::current_dir()?).or_else(|_| builder.tempdir());
        let folder = folder.context("cannot make a temporary folder: set TMPDIR")?;
        let results = Results { folder, wanted: Vec::new() };
        make_folder(&results.shared_folder(), FOR_EVERYBODY)?;
        Ok(results)
    }

    /// A name that no other run has.
    pub(super) fn name(&self) -> String {
        let name = self.folder.path().file_name().unwrap_or_default().to_string_lossy();
        name.trim_start_matches('.').to_owned()
    }

    pub(super) fn private_folder(&self) -> &Path {
        self.folder.path()
    }

    pub(super) fn shared_folder(&self) -> PathBuf {
        self.folder.path().join("results")
    }

    /// Returns the path in the container for a result. Fails now if it could not be written after a long run.
    pub(super) fn add(&mut self, path: &Path, is_folder: bool) -> Result<PathBuf> {
        ensure!(!is_folder || !path.exists(), "{} exists: name a new folder", path.display());
        check_writable(path)?;
        let own_name = path.file_name().unwrap_or_default().to_string_lossy();
        let name = format!("{RESULT_PREFIX}{}-{own_name}", self.wanted.len() + 1);
        let inside = Path::new(TEMPORARY_FOLDER).join(&name);
        self.wanted.push((name, path.to_owned()));
        Ok(inside)
    }

    /// Copies what the container has handed over. If that fails, it stays where it is.
    pub(super) fn collect(mut self) -> Result<()> {
        self.folder.disable_cleanup(true);
        for (name, source) in entries(&self.shared_folder())? {
            let wanted = self.wanted.iter().find(|(known, _)| *known == name);
            let is_kept = KEPT_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
            let kept = is_kept.then(|| Path::new(TEMPORARY_FOLDER).join(&name));
            let kind = fs::symlink_metadata(&source)?;
            let (target, copied) = match (wanted, &kept) {
                (Some((_, target)), _) if kind.is_file() => {
                    (target, fs::read(&source).and_then(|content| fs::write(target, content)))
                }
                (Some((_, target)), _) | (None, Some(target)) if kind.is_dir() => {
                    (target, copy(&source, target, FOR_OWNER))
                }
                (None, Some(target)) if kind.is_file() => {
                    (target, copy_to_new_file(&source, target))
                }
                _ => continue,
            };
            copied.with_context(|| {
                format!("cannot write {}: take it from {}", target.display(), source.display())
            })?;
        }
        self.folder.disable_cleanup(false);
        Ok(())
    }
}

/// The container's part, after its command has ended.
pub fn hand_over() -> Result<()> {
    for (name, source) in entries(TEMPORARY_FOLDER.as_ref())? {
        if KEPT_PREFIXES.iter().chain(&[RESULT_PREFIX]).any(|prefix| name.starts_with(prefix)) {
            copy(&source, &Path::new(SHARED_FOLDER).join(name), FOR_EVERYBODY)
                .with_context(|| format!("cannot bring {} to the host", source.display()))?;
        }
    }
    Ok(())
}

fn entries(folder: &Path) -> io::Result<Vec<(String, PathBuf)>> {
    let named =
        |entry: fs::DirEntry| (entry.file_name().to_string_lossy().into_owned(), entry.path());
    fs::read_dir(folder)?.map(|entry| entry.map(named)).collect()
}

fn make_folder(path: &Path, (mode, _): Modes) -> io::Result<()> {
    fs::create_dir(path)?;
    fs::set_permissions(path, fs::Permissions::from_mode(mode))
}

/// The container has chosen the name, so no file of the host is overwritten.
fn copy_to_new_file(source: &Path, target: &Path) -> io::Result<()> {
    let mut file =
        fs::File::options().write(true).create_new(true).mode(FOR_OWNER.1).open(target)?;
    io::copy(&mut fs::File::open(source)?, &mut file).map(drop)
}

/// Links are left out, because on the host they would lead to other files.
fn copy(source: &Path, target: &Path, modes: Modes) -> io::Result<()> {
    let kind = fs::symlink_metadata(source)?;
    if kind.is_dir() {
        make_folder(target, modes)?;
        for (name, inner) in entries(source)? {
            copy(&inner, &target.join(name), modes)?;
        }
    } else if kind.is_file() {
        fs::copy(source, target)?;
        fs::set_permissions(target, fs::Permissions::from_mode(modes.1))?;
    }
    Ok(())
}
