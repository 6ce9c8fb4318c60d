//! Finds out whether a program that a benchmark measures is a development build.

use std::fs;
use std::path::Path;

use crate::Result;
use crate::sandbox::outcry;

/// The line with which `program` names itself a development build. A release build has none, nor does 0.12 or older.
pub fn notice_of(program: &Path) -> Result<Option<String>> {
    // `--version` does not name the build, so this asks for the cheapest result with a time.
    let folder = tempfile::tempdir()?;
    let no_operations = folder.path().join("empty.ops");
    fs::write(&no_operations, [&b"OPSF0001"[..], &[0; 24]].concat())?;
    let mut command = outcry(Some(program))?;
    command.args(["bench", "engine", "--book-only", "--ops"]).arg(no_operations);
    let ended =
        command.output().map_err(|error| format!("cannot start {}: {error}", program.display()))?;
    let printed = String::from_utf8_lossy(&ended.stdout);
    Ok(printed.lines().find(|line| line.starts_with("development build")).map(str::to_owned))
}
