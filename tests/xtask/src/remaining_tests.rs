//! `cargo xtask test --rest`: the tests that plain `cargo test` leaves out. CI runs both commands, so that it repeats
//! only the random tests, in their long form.

use crate::cargo::call;
use crate::crates::Row;
use crate::test_programs::{TestProgram, build_tests};
use crate::{test_times, testing};
use anyhow::{Context, Result, ensure};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;
use toml::Table;

/// The names of the tests that have a long form. `test_support::short_or_long` checks that none is missing.
const LONG_FORMS: &str = "tests/support/long-forms.txt";

pub(crate) fn run(root: &Path) -> Result<()> {
    call(&mut Command::new(root.join(".ci/tools")))?;
    let programs = build_tests(root)?;
    let default_packages = default_packages(root)?;
    let listed = fs::read_to_string(root.join(LONG_FORMS))?;
    let long_forms = BTreeSet::from_iter(listed.lines());
    testing::with_skip_log(root, |skip_log| {
        let mut unseen = long_forms.clone();
        let mut commands = Vec::new();
        for program in &programs {
            let mut command = program.command(skip_log)?;
            command.env(testing::LONG, "1");
            let mut long_tests = program.list(skip_log)?;
            long_tests.retain(|name| long_forms.contains(name.as_str()));
            unseen.retain(|name| !long_tests.iter().any(|found| found == name));
            if is_in_plain_run(program, &default_packages) {
                if long_tests.is_empty() {
                    continue;
                }
                command.arg("--exact").args(long_tests);
            }
            commands.push(command);
        }
        ensure!(unseen.is_empty(), "{LONG_FORMS} names tests that do not exist: {unseen:?}");
        test_times::run(commands, testing::test_threads()?)
    })
}

fn is_in_plain_run(program: &TestProgram, default_packages: &[&str]) -> bool {
    default_packages.contains(&program.package) && program.target != "extended"
}

fn default_packages(root: &Path) -> Result<Vec<&'static str>> {
    let manifest: Table = fs::read_to_string(root.join("Cargo.toml"))?.parse()?;
    let members =
        manifest["workspace"]["default-members"].as_array().context("no list of members")?;
    let rows = members.iter().filter_map(|folder| Row::of_file(folder.as_str()?));
    Ok(rows.map(|row| row.package).collect())
}
