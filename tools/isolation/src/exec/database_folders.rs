//! Covers the folders in which databases have their sockets. The replacement of a single socket ends when its server
//! removes it, so a database that starts or restarts during a run would be reachable.
//!
//! A mount on a folder also ends when that is removed, as systemd does with a service's folder in `/run`. So the bot
//! gets a `/run` of its own, with a link for each other entry of the real one.

use std::os::unix::fs::{FileTypeExt, symlink};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use platform::namespaces::MountTree;

const RUN: &str = "/run";
/// In the bot's `/run`, the links lead into this folder, which shows the real one.
const REAL_RUN: &str = ".real";
/// Each folder with the usual names of its sockets.
const KNOWN: [(&str, &[&str]); 10] = [
    ("/run/mariadb", &["mariadb.sock"]),
    ("/run/memcached", &["memcached.sock"]),
    ("/run/mongodb", &["mongodb-27017.sock"]),
    ("/run/mysql", &["mysql.sock"]),
    ("/run/mysqld", &["mysqld.sock"]),
    ("/run/pgbouncer", &[".s.PGSQL.6432"]),
    ("/run/postgresql", &[".s.PGSQL.5432", ".s.PGSQL.5433", ".s.PGSQL.6432"]),
    ("/run/redis", &["redis.sock", "redis-server.sock"]),
    ("/run/valkey", &["valkey.sock", "valkey-server.sock"]),
    ("/var/lib/mysql", &["mysql.sock"]),
];

/// A socket's path, and the path of the socket that takes its place.
pub(super) struct Replaced {
    pub(super) path: PathBuf,
    pub(super) replacement: PathBuf,
}

#[derive(Default)]
pub(super) struct DatabaseFolders {
    /// They have no links, and some may not exist yet.
    folders: Vec<PathBuf>,
    /// The sockets that the existing folders have, or usually get.
    pub(super) sockets: Vec<PathBuf>,
}

impl DatabaseFolders {
    /// Call it outside the namespaces. A folder with a shared path stays the real one, so that the bot reaches a shared
    /// database after a restart too.
    pub(super) fn find(shared: &[PathBuf]) -> DatabaseFolders {
        let working_folder = env::current_dir().unwrap_or_default();
        let mut found = DatabaseFolders::default();
        for (known, usual_names) in KNOWN {
            let folder = fs::canonicalize(known).unwrap_or_else(|_| known.into());
            let is_shared =
                shared.iter().any(|path| path.starts_with(&folder) || folder.starts_with(path));
            // Two known names may lead to one folder.
            if is_shared || working_folder.starts_with(&folder) || found.folders.contains(&folder) {
                continue;
            }
            if folder.is_dir() {
                found.sockets.extend(usual_names.iter().map(|name| folder.join(name)));
                found.sockets.extend(sockets_in(&folder));
            }
            found.folders.push(folder);
        }
        found
    }

    /// Call it after all other mounts of the command. The covers are made in `storage`, which must not exist yet.
    pub(super) fn cover(&self, sockets: &[Replaced], storage: &Path) -> io::Result<()> {
        let working_folder = env::current_dir()?;
        let run = Path::new(RUN);
        let cover_of_run = storage.join("run");
        fs::create_dir_all(&cover_of_run)?;
        for (number, folder) in self.folders.iter().enumerate() {
            if !folder.is_dir() {
                continue;
            }
            if folder.parent() == Some(run) {
                let name = folder.file_name().unwrap_or_default();
                link_sockets(folder, sockets, &cover_of_run.join(name))?;
            } else {
                let cover = storage.join(number.to_string());
                link_sockets(folder, sockets, &cover)?;
                MountTree::of(&cover)?.read_only()?.show_at(folder)?;
            }
        }
        if fs::symlink_metadata(run).is_ok_and(|file| file.is_dir()) {
            let at_top = sockets.iter().filter(|socket| socket.path.parent() == Some(run));
            link_sockets(run, at_top, &cover_of_run)?;
            self.cover_run(&cover_of_run)?;
        }
        // It may lie in /run, and must then have the same real path as the files in it.
        env::set_current_dir(working_folder)
    }

    fn cover_run(&self, cover: &Path) -> io::Result<()> {
        let run = Path::new(RUN);
        fs::create_dir_all(cover.join(REAL_RUN))?;
        for entry in fs::read_dir(run)? {
            let name = entry?.file_name();
            let real = run.join(&name);
            let link = cover.join(&name);
            if self.folders.contains(&real) || fs::symlink_metadata(&link).is_ok() {
                continue;
            }
            // A link keeps its own target, which may be relative to /run.
            let target = fs::read_link(&real).unwrap_or_else(|_| Path::new(REAL_RUN).join(&name));
            symlink(target, link)?;
        }
        let real = MountTree::of(run)?;
        MountTree::of(cover)?.read_only()?.show_at(run)?;
        real.show_at(&run.join(REAL_RUN))
    }
}

/// Makes the cover of a folder, with a link to the replacement of each of these sockets that lies in it.
fn link_sockets<'a>(
    folder: &Path,
    sockets: impl IntoIterator<Item = &'a Replaced>,
    cover: &Path,
) -> io::Result<()> {
    fs::create_dir_all(cover)?;
    for Replaced { path, replacement } in sockets {
        let Ok(inner_path) = path.strip_prefix(folder) else { continue };
        let link = cover.join(inner_path);
        fs::create_dir_all(link.parent().unwrap_or(cover))?;
        symlink(replacement, link)?;
    }
    Ok(())
}

fn sockets_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let sockets = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_socket()));
    sockets.map(|entry| entry.path()).collect()
}
