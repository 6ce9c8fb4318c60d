//! `cargo xtask test`, and the runs of single tests that other tasks start.

use crate::cargo::{call, cargo, output, target_folder};
use crate::test_times;
use anyhow::{Context, Result, ensure};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, thread};

/// The file to which `.ci/skip` appends what was skipped.
pub(crate) const SKIP_LOG: &str = "OUTCRY_SKIP_LOG";
/// The test targets of `outcry`. Plain `cargo test` runs only the first.
pub(crate) const SYSTEM_TARGETS: [&str; 2] = ["system", "extended"];
/// Together these select all tests. Each needs its own call of cargo: `--tests` leaves out a target with
/// `test = false`, even if `--test` names it.
pub(crate) const SELECTIONS: [[&str; 2]; 2] =
    [["--workspace", "--tests"], ["--workspace", "--test=extended"]];
/// The variable with which random tests take their long form.
pub(crate) const LONG: &str = "OUTCRY_LONG";
/// Many tests wait for a server or a disk, so more of them run at once than there are cores.
const TESTS_PER_CORE: usize = 2;
const TEST_THREADS: &str = "RUST_TEST_THREADS";

/// Installs the programs that the tests need, and runs all tests in their long forms.
pub(crate) fn run(root: &Path, arguments: &[&str]) -> Result<()> {
    call(&mut Command::new(root.join(".ci/tools")))?;
    // Cargo calls a run of no tests a success.
    let separator = (!arguments.contains(&"--")).then_some("--");
    let mut selections = Vec::new();
    for selection in SELECTIONS {
        if lists_a_test(cargo_test(root)?.args(selection).args(arguments).args(separator))? {
            selections.push(selection);
        }
    }
    ensure!(!selections.is_empty(), "`cargo test {}` selects no test", arguments.join(" "));
    with_skip_log(root, |log| {
        let mut commands = Vec::new();
        for selection in selections {
            let mut tests = cargo_test(root)?;
            tests.args(selection).arg("--no-fail-fast").args(arguments);
            tests.env(SKIP_LOG, log).env(LONG, "1");
            commands.push(tests);
        }
        // An argument may change the order of the tests, their threads or their output.
        if arguments.is_empty() {
            test_times::run(commands, test_threads()?)
        } else {
            commands.iter_mut().try_for_each(call)
        }
    })
}

/// Calls `run_tests` with the file for [`SKIP_LOG`], and then prints what was skipped.
pub(crate) fn with_skip_log(
    root: &Path,
    run_tests: impl FnOnce(&Path) -> Result<()>,
) -> Result<()> {
    let log = match env::var_os(SKIP_LOG) {
        Some(log) => PathBuf::from(log),
        None => {
            let log = target_folder(root).join("skipped.txt");
            fs::write(&log, "").with_context(|| format!("cannot write {}", log.display()))?;
            log
        }
    };
    let outcome = run_tests(&log);
    println!("skipped: {}", skipped(&fs::read_to_string(&log).unwrap_or_default()));
    outcome
}

fn lists_a_test(cargo_test: &mut Command) -> Result<bool> {
    Ok(output(cargo_test.arg("--list"))?.lines().any(|line| line.ends_with(": test")))
}

fn skipped(log: &str) -> String {
    let names = Vec::from_iter(log.lines().collect::<BTreeSet<_>>());
    if names.is_empty() { "nothing".into() } else { names.join(", ") }
}

/// Where `.ci/tools` installs programs and libraries.
fn tools_folder() -> Option<PathBuf> {
    let cache = env::var_os("XDG_CACHE_HOME").filter(|folder| !folder.is_empty());
    let cache = cache.map(PathBuf::from).or_else(|| Some(env::home_dir()?.join(".cache")))?;
    Some(cache.join("outcry"))
}

/// Our PATH, followed by the programs that `.ci/tools` installs.
pub(crate) fn path_with_tools() -> Result<OsString> {
    let path = env::var_os("PATH").unwrap_or_default();
    let installed = tools_folder().map(|folder| folder.join("bin"));
    Ok(env::join_paths(env::split_paths(&path).chain(installed))?)
}

pub(crate) fn cargo_test(root: &Path) -> Result<Command> {
    let mut command = cargo(root);
    set_variables(command.arg("test"))?;
    Ok(command)
}

/// Sets the environment variables that the tests need.
pub(crate) fn set_variables(command: &mut Command) -> Result<()> {
    command.env("PATH", path_with_tools()?);
    let faketime = tools_folder().map(|folder| folder.join("libfaketimeMT.so.1"));
    let faketime = faketime.filter(|library| library.exists());
    if let Some(library) = faketime.filter(|_| env::var_os("FAKETIME_LIBRARY").is_none()) {
        command.env("FAKETIME_LIBRARY", library);
    }
    command.env(TEST_THREADS, test_threads()?.to_string());
    Ok(())
}

pub(crate) fn test_threads() -> Result<usize> {
    match env::var(TEST_THREADS) {
        Ok(threads) => threads.parse().with_context(|| format!("{TEST_THREADS} must be a number")),
        Err(_) => Ok(thread::available_parallelism()?.get() * TESTS_PER_CORE),
    }
}

/// The tests of one crate whose names contain `filter`. For `outcry` these are the system tests of both targets.
#[derive(Clone, Copy)]
pub(crate) struct Selection {
    pub(crate) package: &'static str,
    pub(crate) filter: &'static str,
}

impl Selection {
    /// Runs them with these variables, and shows their output. It is an error if no test is selected: cargo
    /// alone would call that a success.
    pub(crate) fn run(self, root: &Path, profile: &str, variables: &[(&str, &str)]) -> Result<()> {
        let Selection { package, filter } = self;
        let mut arguments = vec!["-p", package];
        if package == "outcry" {
            arguments.extend(SYSTEM_TARGETS.into_iter().flat_map(|target| ["--test", target]));
        } else {
            arguments.push("--lib");
        }
        arguments.extend(["--profile", profile, filter, "--"]);
        let is_found = lists_a_test(cargo_test(root)?.args(&arguments))?;
        ensure!(is_found, "no test of `{package}` has `{filter}` in its name");
        call(cargo_test(root)?.args(arguments).arg("--nocapture").envs(variables.iter().copied()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ci_runs_the_test_command_of_the_readme() {
        let read = |name| fs::read_to_string(crate::cargo::root().join(name)).unwrap();
        assert!(read("README.md").contains("\ncargo test\n"));
        assert!(read(".ci/run").contains(" step \"tests\" cargo test --no-fail-fast\n"));
    }

    #[test]
    fn ci_rebuilds_a_changed_or_reverted_file_and_nothing_else() {
        let folder = tempfile::tempdir().unwrap();
        let [copy, target] = ["copy", "target"].map(|it| folder.path().join(it));
        // Returns whether cargo compiled the program, and what the program prints.
        let build_clone = |word: &str| {
            let clone = tempfile::tempdir().unwrap();
            let manifest =
                "[package]\nname = 'a'\nedition = '2024'\n[[bin]]\nname = 'a'\npath = 'a.rs'";
            let source = format!("fn main() {{ print!({word:?}) }}");
            for (name, text) in [("Cargo.toml", manifest), ("a.rs", &source), (word, "")] {
                let path = clone.path().join(name);
                fs::write(&path, text).unwrap();
                fs::File::open(path).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
            }
            call(Command::new("git").args(["init", "--quiet"]).current_dir(&clone)).unwrap();
            let script = test_support::root().join(".ci/copy");
            call(Command::new(script).arg(&copy).current_dir(&clone)).unwrap();
            let ran = cargo(&copy).args(["run", "--target-dir"]).arg(&target).output().unwrap();
            let has_compiled = String::from_utf8_lossy(&ran.stderr).contains("Compiling");
            (has_compiled, String::from_utf8(ran.stdout).unwrap())
        };
        for (word, has_compiled) in [("old", true), ("old", false), ("new", true), ("old", true)] {
            assert_eq!(build_clone(word), (has_compiled, word.to_owned()));
        }
        assert!(copy.join("old").exists() && !copy.join("new").exists());
    }

    #[test]
    fn each_skip_is_named_once() {
        assert_eq!(skipped("promtool\nDocker\npromtool\n"), "Docker, promtool");
        assert_eq!(skipped(""), "nothing");
    }
}
