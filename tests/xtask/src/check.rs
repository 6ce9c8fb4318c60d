//! `cargo xtask check`: the quick check of the edit loop. It runs the formatter, tidy, the tests that
//! [cover the change](crate::coverage), and clippy.

use crate::cargo::{call, cargo, output};
use crate::coverage::Coverage;
use crate::crates::{CORE_TESTS, Row};
use crate::files::tree;
use crate::testing::SYSTEM_TARGETS;
use crate::{dependencies, testing, tidy};
use anyhow::{Context, Result, anyhow, ensure};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

/// The variable in which cargo gives the system tests the path of the program.
const PROGRAM_VARIABLE: &str = "CARGO_BIN_EXE_outcry";

/// A program of tests that cargo has built.
struct TestProgram {
    package: &'static str,
    target: String,
    /// The folder of its package, in which cargo would run it.
    folder: PathBuf,
    executable: PathBuf,
    /// The path of `outcry`, which the system tests start.
    outcry: PathBuf,
}

/// `since`: a commit. Without it the uncommitted changes count, or the last commit if there are none.
pub(crate) fn run(root: &Path, since: Option<&str>) -> Result<()> {
    let mut changed = changed_files(root, since.unwrap_or("HEAD"))?;
    if changed.is_empty() && since.is_none() {
        changed = changed_files(root, "HEAD~").context("name a commit with --since")?;
    }
    let uses = dependencies::direct_uses(root).map_err(|error| anyhow!(error))?;
    let coverage = Coverage::of(&changed, &uses, &tree(root)?);

    let started = Instant::now();
    let step = |name: &str| println!("── {name} (after {} s)", started.elapsed().as_secs());
    step("format");
    call(cargo(root).args(["fmt", "--all", "--check"])).context("run `cargo fmt --all`")?;
    step("tidy");
    tidy::run(root)?;
    testing::with_skip_log(root, |skip_log| {
        step("build the tests");
        for program in build_tests(root)? {
            run_covering_tests(&program, &coverage, skip_log, &step)?;
        }
        Ok(())
    })?;
    step("clippy");
    // On the entire workspace, because cargo checks only what changed and the crates that use it.
    call(cargo(root).args(["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]))?;
    println!("check passed in {} s", started.elapsed().as_secs());
    if !coverage.changed_helpers.is_empty() {
        let helpers = listed(&coverage.changed_helpers);
        println!("not run: the system tests that use {helpers}; `cargo xtask test` runs them");
    }
    if !coverage.suites.is_empty() {
        let suites = listed(&coverage.suites);
        println!("not run: the acceptance suites {suites}; `.ci/run acceptance` runs them");
    }
    Ok(())
}

fn changed_files(root: &Path, since: &str) -> Result<Vec<String>> {
    let git = |arguments: &[&str]| output(Command::new("git").current_dir(root).args(arguments));
    let changed = git(&["diff", "-z", "--name-only", "--no-renames", since, "--"])?;
    let new = git(&["ls-files", "-z", "--others", "--exclude-standard"])?;
    Ok((changed + &new).split_terminator('\0').map(str::to_owned).collect())
}

fn build_tests(root: &Path) -> Result<Vec<TestProgram>> {
    let arguments = ["test", "--no-run", "--message-format=json-render-diagnostics"];
    // `--tests` leaves out a target with `test = false`.
    let targets = ["--workspace", "--tests", "--test=extended"];
    let mut messages = Vec::new();
    for line in output(cargo(root).args(arguments).args(targets))?.lines() {
        messages.push(serde_json::from_str::<Value>(line).context("a message of cargo")?);
    }
    let is_test = |message: &&Value| message["profile"]["test"] == true;
    let outcry = messages
        .iter()
        .filter(|message| !is_test(message) && message["target"]["name"] == "outcry")
        .find_map(|message| message["executable"].as_str())
        .context("cargo has not built outcry")?;
    let mut programs = Vec::new();
    for message in messages.iter().filter(is_test) {
        let program = TestProgram::of(root, message, Path::new(outcry));
        programs.push(program.with_context(|| format!("cargo said {message}"))?);
    }
    programs.sort_by_key(|program| (program.is_selected_by_module(), program.package));
    Ok(programs)
}

impl TestProgram {
    fn of(root: &Path, artifact: &Value, outcry: &Path) -> Option<TestProgram> {
        let manifest = Path::new(artifact["manifest_path"].as_str()?);
        Some(TestProgram {
            package: Row::of_file(manifest.strip_prefix(root).ok()?.to_str()?)?.package,
            target: artifact["target"]["name"].as_str()?.to_owned(),
            folder: manifest.parent()?.to_owned(),
            executable: artifact["executable"].as_str()?.into(),
            outcry: outcry.to_owned(),
        })
    }

    /// These take minutes, so only some of their modules run, and after the unit tests.
    fn is_selected_by_module(&self) -> bool {
        self.package == CORE_TESTS || SYSTEM_TARGETS.contains(&self.target.as_str())
    }

    fn command(&self, skip_log: &Path) -> Result<Command> {
        let mut command = Command::new(&self.executable);
        command.current_dir(&self.folder).env("CARGO_MANIFEST_DIR", &self.folder);
        command.env(PROGRAM_VARIABLE, &self.outcry).env(testing::SKIP_LOG, skip_log);
        testing::set_variables(&mut command)?;
        Ok(command)
    }
}

fn run_covering_tests(
    program: &TestProgram,
    coverage: &Coverage,
    skip_log: &Path,
    step: &dyn Fn(&str),
) -> Result<()> {
    if !program.is_selected_by_module() {
        if coverage.packages.contains(program.package) {
            step(&format!("tests of {}", program.package));
            call(program.command(skip_log)?.arg("--quiet"))?;
        }
        return Ok(());
    }
    // Full names, because a filter matches anywhere: `history` would also select `serve::history`.
    let list = output(program.command(skip_log)?.arg("--list"))?;
    let names = list.lines().filter_map(|line| line.strip_suffix(": test"));
    let selected = Vec::from_iter(names.filter(|name| coverage.has_system_test(name)));
    // Tidy has checked that each module has tests in one of these programs.
    if selected.is_empty() {
        return Ok(());
    }
    step(&format!("{} tests of {}", selected.len(), program.target));
    let status = program.command(skip_log)?.args(["--quiet", "--exact"]).args(selected).status()?;
    ensure!(status.success(), "{status} of the tests of {}", program.target);
    Ok(())
}

fn listed(names: &BTreeSet<String>) -> String {
    Vec::from_iter(names.iter().map(String::as_str)).join(", ")
}
