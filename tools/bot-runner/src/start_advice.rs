//! The next step if a bot's command cannot be started.

use std::ffi::OsString;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::{Context, Result, bail};
use cli_support::text::{command_line, shell_word};
use rustix::io::Errno;

const INTERPRETERS: [(&str, &str); 6] = [
    ("py", "python3"),
    ("js", "node"),
    ("mjs", "node"),
    ("sh", "sh"),
    ("rb", "ruby"),
    ("jar", "java -jar"),
];

pub(crate) fn require_program(words: &[OsString]) -> Result<()> {
    let program = words.first().context("no command")?;
    let cause = match platform::process::find_program(program.into()) {
        Some(file) if is_program(&file) => return Ok(()),
        Some(file) if file.exists() => Errno::ACCESS,
        _ => Errno::NOENT,
    };
    bail!("cannot start {}: {cause}; {}", program.display(), of(words))
}

pub fn of(words: &[OsString]) -> String {
    let program = words.first().map(|word| word.to_string_lossy()).unwrap_or_default();
    let path = Path::new(&*program);
    let quoted = shell_word(&program);
    if !path.is_file() {
        return if words.len() == 1 && program.contains(' ') {
            format!("a command in quotes needs a shell: write `-- sh -c {quoted}`")
        } else if program.contains('=') {
            "a variable needs a program that sets it: begin the command with `env`".to_owned()
        } else if program == "python" {
            format!("write `-- python3 {}`", command_line(&words[1..]))
        } else {
            "check the command after `--`: it must be on the PATH, or begin with its folder"
                .to_owned()
        };
    }
    if let Some(interpreter) = interpreter_of(path) {
        format!("a script needs its interpreter: write `-- {interpreter} {}`", command_line(words))
    } else if !is_program(path) {
        format!("the file is not executable: run `chmod +x {quoted}`")
    } else if !program.contains('/') {
        format!("the current folder is not on the PATH: write `-- ./{}`", command_line(words))
    } else {
        "the file exists: check the interpreter in its first line, or the system for which it was built".to_owned()
    }
}

pub fn interpreter_of(script: &Path) -> Option<&'static str> {
    let extension = script.extension()?;
    INTERPRETERS.iter().find(|(known, _)| extension == *known).map(|(_, interpreter)| *interpreter)
}

pub fn is_program(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
}
