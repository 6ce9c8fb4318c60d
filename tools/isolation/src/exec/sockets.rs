//! Hides the Unix sockets of databases and other servers from a tested bot, and notices when it tries one. A socket is a
//! file, so neither a network namespace nor a read-only mount hides it.
//!
//! Each is replaced by a socket of the relay, which records a connection and closes it.

use std::collections::{BTreeSet, VecDeque};
use std::ffi::OsStr;
use std::fs::{self, File, Metadata, Permissions};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::{FileTypeExt, MetadataExt, PermissionsExt, symlink};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{env, io};

use anyhow::{Context, Result, ensure};
use platform::linux::mount_over;
use platform::listeners;

use super::database_folders::{DatabaseFolders, Replaced};
use super::record::Record;

/// The sockets of the system's own services, such as those for names, logs and the display, begin with these.
const OF_SYSTEM: [&str; 24] = [
    "/dev/log",
    "/mnt/wslg/",
    "/nix/var/",
    "/run/.heim_org",
    "/run/NetworkManager/",
    "/run/acpid",
    "/run/avahi-daemon/",
    "/run/cups/",
    "/run/dbus/",
    "/run/lvm/",
    "/run/nscd/",
    "/run/nslcd/",
    "/run/nvidia-",
    "/run/pcscd/",
    "/run/rpcbind",
    "/run/samba/",
    "/run/systemd/",
    "/run/udev/",
    "/run/uuidd/",
    "/tmp/.ICE-unix/",
    "/tmp/.X11-unix/",
    "/var/lib/gssproxy/",
    "/var/lib/sss/",
    "/var/spool/postfix/",
];
/// The same in the folder of the user's session.
const OF_SESSION: [&str; 11] = [
    "at-spi/",
    "bus",
    "gcr/",
    "gnupg/",
    "gvfsd/",
    "keyring/",
    "p11-kit/",
    "pipewire-",
    "pulse/",
    "systemd/",
    "wayland-",
];
/// Each needs a descriptor in the relay, and processes usually may have 1,024.
const HIDDEN_MAX: usize = 700;
/// The most entries of a folder that are searched for the sockets of containers.
const SEARCHED_MAX: usize = 3_000;
/// The names of replacements begin with this.
const REPLACEMENT_PREFIX: &str = "outcry-replacement-";

#[derive(Default)]
pub(super) struct Sockets {
    hidden: Vec<Hidden>,
    databases: DatabaseFolders,
    /// They stay reachable, although the overlay of a socket is not.
    pub(super) of_system: Vec<PathBuf>,
}

struct Hidden {
    path: PathBuf,
    file: Metadata,
    folder: Metadata,
}

impl Sockets {
    /// Call it outside the namespaces. The daemons' sockets are hidden anyway.
    pub(super) fn find(shared: &[PathBuf], of_daemons: &BTreeSet<PathBuf>) -> Result<Sockets> {
        let mut sockets =
            Sockets { databases: DatabaseFolders::find(shared), ..Sockets::default() };
        for path in in_use() {
            if of_daemons.contains(&path) || shared.iter().any(|shared| path.starts_with(shared)) {
                continue;
            }
            if is_of_system(&path) {
                // Nothing covers that folder, and it has most of them.
                sockets.of_system.extend(Some(path).filter(|path| !path.starts_with("/run")));
            } else if let (Ok(file), Some(Ok(folder))) =
                (fs::metadata(&path), path.parent().map(fs::metadata))
            {
                sockets.hidden.push(Hidden { path, file, folder });
            }
        }
        ensure!(
            sockets.hidden.len() <= HIDDEN_MAX,
            "the bot was not started, because more than {HIDDEN_MAX} Unix sockets would have to be hidden from it: name \
             a folder with many of them in --share"
        );
        Ok(sockets)
    }

    /// The relay's part: makes the replacements in `folder`.
    pub(super) fn listen(&self, folder: &Path) -> io::Result<Replacements> {
        fs::create_dir(folder)?;
        let watched = self.watched();
        if watched.is_empty() {
            return Ok(Replacements(Vec::new()));
        }
        // The whole path may be too long for a socket.
        let working_folder = File::open(".");
        env::set_current_dir(folder)?;
        let listen = |socket: Watched| {
            let name = replacement_name(&socket.path);
            let listener = UnixListener::bind(&name)?;
            listener.set_nonblocking(true)?;
            fs::set_permissions(name, Permissions::from_mode(0o777))?;
            Ok((listener, socket))
        };
        let listeners = watched.into_iter().map(listen).collect::<io::Result<_>>();
        if let Ok(working_folder) = working_folder {
            rustix::process::fchdir(working_folder)?;
        }
        listeners.map(Replacements)
    }

    /// The sockets that get a replacement, each once.
    fn watched(&self) -> Vec<Watched> {
        let in_use = BTreeSet::from_iter(self.hidden.iter().map(|hidden| &hidden.path));
        let mut all = in_use.clone();
        all.extend(&self.databases.sockets);
        let watched =
            |path: &PathBuf| Watched { path: path.clone(), was_in_use: in_use.contains(path) };
        all.into_iter().map(watched).collect()
    }

    /// Call it after all other mounts of a view with layers. `folder` has the replacements, and `storage` is a new path.
    pub(super) fn cover_databases(&self, folder: &Path, storage: &Path) -> Result<()> {
        let replaced =
            Vec::from_iter(self.watched().into_iter().map(|Watched { path, .. }| Replaced {
                replacement: folder.join(replacement_name(&path)),
                path,
            }));
        self.databases.cover(&replaced, storage).context(
            "the bot was not started, because the folders of databases cannot be hidden from it",
        )
    }

    /// Call it in the command's finished view, which has the replacements in `folder`.
    pub(super) fn hide(&self, folder: &Path) -> Result<()> {
        for Hidden { path, file, folder: real_folder } in &self.hidden {
            // An earlier command of the run may have replaced it, or bound its own.
            let is_original = |seen: Metadata| {
                seen.file_type().is_socket() && seen.modified().ok() == file.modified().ok()
            };
            if !fs::symlink_metadata(path).is_ok_and(is_original) {
                continue;
            }
            let replacement = folder.join(replacement_name(path));
            let is_other_folder =
                |seen: Metadata| (seen.dev(), seen.ino()) != (real_folder.dev(), real_folder.ino());
            let is_in_layer =
                path.parent().is_some_and(|seen| fs::metadata(seen).is_ok_and(is_other_folder));
            // Unlike a mount, a link can be removed by a bot that wants its own socket where the live bot has one.
            let hidden = if is_in_layer && fs::remove_file(path).is_ok() {
                symlink(&replacement, path)
            } else {
                mount_over(&replacement, path)
            };
            match hidden {
                // Its server has just ended, or another command of the run has made the link.
                Err(error)
                    if matches!(
                        error.kind(),
                        io::ErrorKind::NotFound | io::ErrorKind::AlreadyExists
                    ) => {}
                hidden => hidden.with_context(|| {
                    format!(
                        "the bot was not started, because {} cannot be hidden from it",
                        path.display()
                    )
                })?,
            }
        }
        Ok(())
    }
}

/// A socket that has a replacement.
#[derive(Clone)]
struct Watched {
    path: PathBuf,
    /// At the start of the command. Otherwise a database may begin to listen there.
    was_in_use: bool,
}

impl Watched {
    fn record_attempt(&self, record: &Record) {
        if self.was_in_use || has_listener(&self.path) {
            record.add_socket(&self.path);
        } else {
            record.add(&self.path.to_string_lossy());
        }
    }
}

/// Each listener with the socket that it replaces.
pub(super) struct Replacements(Vec<(UnixListener, Watched)>);

impl Replacements {
    /// Serves them on the current runtime.
    pub(super) fn spawn(self, record: &Arc<Record>) -> io::Result<Serving> {
        let mut serving = Vec::new();
        for (listener, socket) in self.0 {
            let listener = Arc::new(tokio::net::UnixListener::from_std(listener)?);
            serving.push((Arc::clone(&listener), socket.clone()));
            let record = Arc::clone(record);
            tokio::spawn(async move {
                // The connection is closed after the record, so the bot cannot fail before it.
                while let Ok(_connection) = listener.accept().await {
                    socket.record_attempt(&record);
                }
            });
        }
        Ok(Serving(serving))
    }
}

pub(super) struct Serving(Vec<(Arc<tokio::net::UnixListener>, Watched)>);

impl Serving {
    /// Records the sockets on which a connection still waits.
    pub(super) fn record_waiting(&self, record: &Record) {
        for (listener, socket) in &self.0 {
            if rustix::net::accept(&**listener).is_ok() {
                socket.record_attempt(record);
            }
        }
    }
}

/// It is the same in each command of a run.
fn replacement_name(path: &Path) -> String {
    let mut hasher = DefaultHasher::new();
    path.hash(&mut hasher);
    format!("{REPLACEMENT_PREFIX}{:016x}", hasher.finish())
}

/// The sockets on which a server listens, without links in their paths.
fn in_use() -> BTreeSet<PathBuf> {
    let mut bound = listeners::unix();
    // If runs replaced each other's replacements, each further run would double their number.
    bound.retain(|path| !path.to_string_lossy().starts_with(REPLACEMENT_PREFIX));
    let mut paths = Vec::new();
    let mut names_not_found = BTreeSet::new();
    let mut working_folders = None;
    for path in &bound {
        if path.is_relative() {
            let folders = working_folders.get_or_insert_with(listeners::working_folders);
            paths.extend(folders.iter().map(|folder| folder.join(path)));
        }
        if path.is_absolute() && is_socket(path) {
            paths.push(path.clone());
        } else {
            names_not_found.extend(path.file_name());
        }
    }
    // A server in a container has its own path for a folder that is mounted from here.
    if !names_not_found.is_empty() {
        for folder in ["/run".into(), "/tmp".into(), env::temp_dir(), ".".into()] {
            paths.extend(sockets_named(&names_not_found, folder));
        }
    }
    paths.iter().filter(|path| is_socket(path)).flat_map(fs::canonicalize).collect()
}

/// Searches the entries that are nearest to the top.
fn sockets_named(names: &BTreeSet<&OsStr>, top: PathBuf) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut waiting = VecDeque::from([top]);
    let mut remaining = SEARCHED_MAX;
    while remaining > 0
        && let Some(folder) = waiting.pop_front()
    {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten().take(remaining) {
            remaining -= 1;
            match entry.file_type() {
                Ok(kind) if kind.is_dir() => waiting.push_back(entry.path()),
                Ok(kind) if kind.is_socket() && names.contains(&*entry.file_name()) => {
                    found.push(entry.path());
                }
                _ => {}
            }
        }
    }
    found
}

/// Only the names are compared, because a server in a container has its own path for the folder.
fn has_listener(path: &Path) -> bool {
    is_socket(path) && listeners::unix().iter().any(|bound| bound.file_name() == path.file_name())
}

fn is_socket(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|file| file.file_type().is_socket())
}

fn is_of_system(path: &Path) -> bool {
    let text = path.to_string_lossy();
    let of_user = format!("/run/user/{}", rustix::process::geteuid().as_raw());
    let session = env::var("XDG_RUNTIME_DIR").unwrap_or(of_user);
    let in_session = path.strip_prefix(session).unwrap_or(path).to_string_lossy();
    OF_SYSTEM.iter().any(|start| text.starts_with(start))
        || OF_SESSION.iter().any(|start| in_session.starts_with(start))
        || env::var_os("SSH_AUTH_SOCK")
            .is_some_and(|agent| fs::canonicalize(agent).is_ok_and(|agent| agent == path))
}
