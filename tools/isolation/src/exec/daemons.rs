//! The daemons that start programs for their clients, such as tmux and Docker. They run outside the namespaces, and
//! their sockets are files, which a network namespace does not hide. A bot that one of them starts has the real network.

use std::collections::BTreeSet;
use std::fs::{self, DirBuilder};
use std::os::unix::fs::{DirBuilderExt, FileTypeExt};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, io};

use anyhow::{Context, Result};
use platform::linux::mount_over;
use platform::neighbors;

/// The first word of each daemon's process name, in lower case. This finds sockets in unusual places.
const PROCESS_NAMES: [&str; 11] = [
    "tmux",
    "screen",
    "zellij",
    "pm2",
    "supervisord",
    "pueued",
    "dockerd",
    "containerd",
    "podman",
    "dbus-daemon",
    "dbus-broker",
];
/// Sockets, and folders of sockets. A daemon of another user can only be found by these.
const SYSTEM_PLACES: [&str; 16] = [
    WSL_FOLDER,
    "/run/docker.sock",
    "/var/run/docker.sock",
    "/run/containerd",
    "/run/docker/containerd",
    "/run/podman",
    "/run/dbus",
    "/var/run/dbus",
    "/run/systemd/private",
    "/run/systemd/io.systemd.Manager",
    "/run/supervisor.sock",
    "/tmp/supervisor.sock",
    "/run/snapd.socket",
    "/run/ssh-unix-local",
    "/var/lib/incus/unix.socket",
    "/var/snap/lxd/common/lxd/unix.socket",
];
const RUNTIME_PLACES: [&str; 5] =
    ["bus", "systemd/private", "systemd/io.systemd.Manager", "docker.sock", "podman"];
const HOME_PLACES: [&str; 4] = [".pm2", ".screen", ".docker/run", ".docker/desktop"];
/// Variables whose value has a socket's path, after a prefix such as `unix://` and before any comma.
const SOCKET_VARIABLES: [&str; 5] =
    ["TMUX", "DOCKER_HOST", "CONTAINER_HOST", "DBUS_SESSION_BUS_ADDRESS", WSL_VARIABLE];
/// Under WSL 2, a Windows program is started through the socket that this variable names, or through one in this folder.
/// Each new terminal adds one.
const WSL_VARIABLE: &str = "WSL_INTEROP";
const WSL_FOLDER: &str = "/run/WSL";
/// Variables that name the folder in which a client looks for its daemon, or starts one.
const FOLDER_VARIABLES: [&str; 3] = ["TMUX_TMPDIR", "SCREENDIR", "PM2_HOME"];
/// `at` and `crontab` reach their daemons through files in these folders.
const SPOOL_FOLDERS: [&str; 2] = ["/var/spool/cron", "/var/spool/at"];

/// Finds the sockets of the daemons. Call it outside the namespaces, where other processes can be examined.
pub(super) fn find_sockets() -> BTreeSet<PathBuf> {
    let mut paths = Vec::new();
    for place in usual_places() {
        paths.extend(entries_of(&place));
        paths.push(place);
    }
    for daemon in neighbors::all().filter(|process| is_daemon(&process.name)) {
        for path in daemon.socket_paths() {
            // supervisord binds a name that ends with its process id, and then links the real one to it.
            paths.extend([path.with_extension(""), path]);
        }
    }
    let is_socket =
        |path: &PathBuf| fs::metadata(path).is_ok_and(|file| file.file_type().is_socket());
    paths.iter().flat_map(fs::canonicalize).filter(is_socket).collect()
}

/// Finds the socket of a daemon that runs outside this container. One inside has no network either.
pub(super) fn find_outer_socket() -> Option<PathBuf> {
    let own = BTreeSet::from_iter(neighbors::own_socket_paths().iter().flat_map(|path| {
        [path.with_extension(""), path.clone()].into_iter().flat_map(fs::canonicalize)
    }));
    find_sockets().into_iter().find(|path| !own.contains(path) && UnixStream::connect(path).is_ok())
}

fn is_daemon(process_name: &str) -> bool {
    let first_word = process_name.split([' ', ':']).next().unwrap_or_default();
    PROCESS_NAMES.iter().any(|name| name.eq_ignore_ascii_case(first_word))
}

fn usual_places() -> Vec<PathBuf> {
    let user = rustix::process::geteuid().as_raw();
    let folder_in = |variable: &str| env::var_os(variable).map(PathBuf::from);
    let mut places = Vec::from(SYSTEM_PLACES.map(PathBuf::from));
    for folder in
        folder_in("XDG_RUNTIME_DIR").into_iter().chain([format!("/run/user/{user}").into()])
    {
        places.extend(RUNTIME_PLACES.map(|place| folder.join(place)));
    }
    if let Some(home) = env::home_dir() {
        places.extend(HOME_PLACES.map(|place| home.join(place)));
    }
    for folder in folder_in("TMUX_TMPDIR").into_iter().chain(["/tmp".into()]) {
        places.push(folder.join(format!("tmux-{user}")));
    }
    places.extend(["SCREENDIR", "PM2_HOME"].into_iter().filter_map(folder_in));
    // screen has a folder for each user.
    places.extend(entries_of(Path::new("/run/screen")));
    for value in SOCKET_VARIABLES.iter().flat_map(env::var) {
        let address = value.split(',').next().unwrap_or_default();
        places.extend(address.find('/').map(|start| PathBuf::from(&address[start..])));
    }
    places
}

fn entries_of(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

/// Hides the sockets from this process and its children. `folder` is a temporary one.
///
/// A script that calls tmux, screen or pm2 then gets a new daemon inside the namespaces, with its socket in that folder.
/// In the usual place, it would also start the user's later programs inside them.
pub(super) fn hide(
    sockets: &BTreeSet<PathBuf>,
    folder: &Path,
    command: &mut Command,
) -> Result<()> {
    let new_folder = |name: &str| {
        let path = folder.join(name.to_lowercase());
        DirBuilder::new().mode(0o700).create(&path).map(|()| path)
    };
    let empty_folder = new_folder("spool")?;
    let spools = SPOOL_FOLDERS
        .iter()
        .chain([&WSL_FOLDER])
        .map(|spool| (empty_folder.as_path(), Path::new(spool)));
    let sockets = sockets.iter().map(|socket| (Path::new("/dev/null"), socket.as_path()));
    for (replacement, path) in sockets.chain(spools) {
        match mount_over(replacement, path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            mounted => mounted.with_context(|| {
                format!(
                    "the bot was not started, because it could leave its isolation through {}",
                    path.display()
                )
            })?,
        }
    }
    for variable in FOLDER_VARIABLES {
        command.env(variable, new_folder(variable)?);
    }
    // These name the session in which `outcry` itself runs.
    command.env_remove("TMUX").env_remove("STY").env_remove(WSL_VARIABLE);
    Ok(())
}
