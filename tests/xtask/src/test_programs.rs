//! Builds the programs of all tests, so that a task can run some of them. Selecting packages in cargo instead would
//! change the features of their dependencies, and compile those again.

use crate::cargo::{cargo, output};
use crate::crates::Row;
use crate::testing;
use anyhow::{Context, Result, ensure};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The variable in which cargo gives the system tests the path of the program.
const PROGRAM_VARIABLE: &str = "CARGO_BIN_EXE_outcry";

/// A program of tests that cargo has built.
pub(crate) struct TestProgram {
    pub(crate) package: &'static str,
    pub(crate) target: String,
    /// The folder of its package, in which cargo would run it.
    folder: PathBuf,
    executable: PathBuf,
    /// The path of `outcry`, which the system tests start.
    outcry: PathBuf,
}

pub(crate) fn build_tests(root: &Path) -> Result<Vec<TestProgram>> {
    let arguments = ["test", "--no-run", "--message-format=json-render-diagnostics"];
    let mut messages = Vec::new();
    for selection in testing::SELECTIONS {
        for line in output(cargo(root).args(arguments).args(selection))?.lines() {
            messages.push(serde_json::from_str::<Value>(line).context("a message of cargo")?);
        }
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
    for target in testing::SYSTEM_TARGETS {
        let is_built = programs.iter().any(|program| program.target == target);
        ensure!(is_built, "cargo has not built the tests of `{target}`");
    }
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

    pub(crate) fn command(&self, skip_log: &Path) -> Result<Command> {
        let mut command = Command::new(&self.executable);
        command.current_dir(&self.folder).env("CARGO_MANIFEST_DIR", &self.folder);
        command.env(PROGRAM_VARIABLE, &self.outcry).env(testing::SKIP_LOG, skip_log);
        testing::set_variables(&mut command)?;
        Ok(command)
    }

    /// The full names of its tests.
    pub(crate) fn list(&self, skip_log: &Path) -> Result<Vec<String>> {
        let list = output(self.command(skip_log)?.arg("--list"))?;
        Ok(list.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_owned).collect())
    }
}
