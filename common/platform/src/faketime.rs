//! libfaketime, which gives a child process a clock of its own.

use std::path::PathBuf;
use std::{env, fs};

/// The variable that names the library, or is empty to do without it.
const VARIABLE: &str = "FAKETIME_LIBRARY";
/// The first is the variant for programs with threads.
const NAMES: [&str; 2] = ["libfaketimeMT.so.1", "libfaketime.so.1"];

/// Looks for libfaketime below the prefixes of `PATH`, where distributions and conda install it.
///
/// Errors: the variable names a file that does not exist.
pub fn find_library() -> Result<Option<PathBuf>, String> {
    if let Some(named) = env::var_os(VARIABLE) {
        let missing = |_| format!("{VARIABLE} names {}, which does not exist", named.display());
        return (!named.is_empty()).then(|| fs::canonicalize(&named).map_err(missing)).transpose();
    }
    let path = env::var_os("PATH").unwrap_or_default();
    let prefixes = env::split_paths(&path).filter_map(|it| Some(it.parent()?.to_owned()));
    let prefixes =
        prefixes.filter(|it| it.is_absolute()).chain(["/usr/local".into(), "/usr".into()]);
    let multiarch = format!("lib/{}-linux-gnu", env::consts::ARCH);
    let folders = [multiarch.as_str(), "lib64", "lib"];
    let folders = prefixes.flat_map(|prefix| folders.map(|it| prefix.join(it)));
    let folders = folders.flat_map(|it| [it.join("faketime"), it.join("libfaketime"), it]);
    Ok(folders.flat_map(|folder| NAMES.map(|it| folder.join(it))).find(|it| it.is_file()))
}

/// Removes the shared memory that libfaketime leaves behind when this process does not exit by itself.
pub fn remove_shared_memory(process: u32) {
    for name in ["faketime_shm", "sem.faketime_sem"] {
        let _ = fs::remove_file(format!("/dev/shm/{name}_{process}"));
    }
}

/// False if the process has ignored the library, as a statically linked one does.
pub fn is_loaded_in(process: u32) -> bool {
    fs::read_to_string(format!("/proc/{process}/maps")).is_ok_and(|it| it.contains("libfaketime"))
}
