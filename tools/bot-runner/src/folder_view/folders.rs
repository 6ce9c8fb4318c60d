//! The folders that a command may write in its view: the current one, its script's, the home and the temporary one.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::{env, fs};

use platform::namespaces::SYSTEM_FOLDERS;

use crate::image::MOUNTED_PROGRAM;
use crate::start_advice::interpreter_of;

/// How much of a folder is examined and copied where an overlay cannot do the work.
#[derive(Debug, Clone, Copy)]
pub(super) struct CopyLimits {
    pub(super) entries: usize,
    pub(super) bytes: u64,
    pub(super) file_bytes: u64,
}

const OF_BOT: CopyLimits = CopyLimits { entries: 10_000, bytes: 256 << 20, file_bytes: 16 << 20 };
/// Most files of the home and the temporary folder belong to other programs.
const OF_USER: CopyLimits = CopyLimits { entries: 2_000, bytes: 32 << 20, file_bytes: 1 << 20 };

/// The usual places of programs' state in the home. Without layers each has limits of its own, because those of the home
/// are often used up before a copy gets that deep.
const STATE_FOLDERS: [&str; 9] = [
    ".cache",
    ".config",
    ".local/share",
    ".local/state",
    "Library",
    "Library/Application Support",
    "Library/Caches",
    "Library/Logs",
    "Library/Preferences",
];
/// They may name other places for the first four.
pub(super) const STATE_VARIABLES: [&str; 4] =
    ["XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME"];
/// These are treated in the same way, except on macOS. It asks the user before a program lists them, and reading a file
/// may download it from iCloud.
const DOCUMENT_FOLDERS: [&str; 3] = ["Desktop", "Documents", "Downloads"];

#[derive(Debug, Clone)]
pub(super) struct PrivateFolder {
    /// It has no links.
    pub(super) path: PathBuf,
    pub(super) limits: CopyLimits,
}

/// Each folder comes before those inside it.
pub(super) fn of_command(
    working_folder: &Path,
    command: &[OsString],
    has_layers: bool,
) -> Vec<PrivateFolder> {
    let mut of_bot = vec![working_folder.to_owned()];
    of_bot.extend(command.iter().flat_map(script_folders));
    let mut of_user = Vec::new();
    // Each container of --image has its own.
    if sdk::this_program() != Path::new(MOUNTED_PROGRAM) {
        // A user without a home may have `/` as one.
        of_user.extend(env::home_dir().filter(|home| home != Path::new("/")));
        of_user.push(env::temp_dir());
        if !has_layers {
            of_user.extend(state_folders());
        }
    }
    // Programs use it in spite of TMPDIR. Only a mount can take its place.
    if has_layers {
        of_user.push("/tmp".into());
    }
    let mut folders = Vec::new();
    for (paths, limits) in [(of_bot, OF_BOT), (of_user, OF_USER)] {
        let paths = paths.iter().flat_map(fs::canonicalize);
        let paths = paths.filter(|path| path.is_dir() && !is_of_system(path));
        folders.extend(paths.map(|path| PrivateFolder { path, limits }));
    }
    folders.sort_by(|one, other| one.path.cmp(&other.path));
    folders.dedup_by(|later, earlier| later.path == earlier.path);
    folders
}

fn state_folders() -> Vec<PathBuf> {
    let named = STATE_VARIABLES.iter().filter_map(env::var_os).map(PathBuf::from);
    let mut folders = Vec::from_iter(named.filter(|path| path.is_absolute()));
    if let Some(home) = env::home_dir() {
        folders.extend(STATE_FOLDERS.map(|name| home.join(name)));
        if env::consts::OS != "macos" {
            folders.extend(DOCUMENT_FOLDERS.map(|name| home.join(name)));
        }
    }
    folders
}

pub(super) fn is_of_system(folder: &Path) -> bool {
    SYSTEM_FOLDERS.iter().any(|system| folder == Path::new(system))
}

/// The folders of the files that a word names. The word may be the script of `sh -c`. A link counts with both ends.
fn script_folders(word: &OsString) -> Vec<PathBuf> {
    let text = word.to_string_lossy();
    let parts = text.split(|letter: char| letter.is_whitespace() || "'\";&|()".contains(letter));
    let paths = parts.map(Path::new).chain([Path::new(word)]);
    let scripts = paths.filter(|path| is_script(path));
    let ends = scripts.flat_map(|script| [std::path::absolute(script), fs::canonicalize(script)]);
    ends.flatten().filter_map(|file| Some(file.parent()?.to_owned())).collect()
}

/// Any file may be the bot's, except for an installed program such as its interpreter, and the system's own.
pub(super) fn is_script(path: &Path) -> bool {
    let Some(folder) = path.parent() else { return false };
    let is_installed = folder.ends_with("bin") || folder.ends_with("sbin");
    let is_system_file = SYSTEM_FOLDERS.iter().chain(&["/etc"]).any(|top| path.starts_with(top));
    path.is_file() && (interpreter_of(path).is_some() || !is_installed && !is_system_file)
}
