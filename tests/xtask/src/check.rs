//! `cargo xtask check`: the quick check of the edit loop. It runs the formatter, tidy, the tests that
//! [cover the change](crate::coverage), and clippy.

use crate::cargo::{call, cargo, output};
use crate::coverage::Coverage;
use crate::crates::CORE_TESTS;
use crate::files::tree;
use crate::test_programs::{TestProgram, build_tests};
use crate::testing::SYSTEM_TARGETS;
use crate::{dependencies, testing, tidy};
use anyhow::{Context, Result, anyhow, ensure};
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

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
        let mut programs = build_tests(root)?;
        programs.sort_by_key(|program| (is_selected_by_module(program), program.package));
        for program in programs {
            run_covering_tests(&program, &coverage, skip_log, &step)?;
        }
        Ok(())
    })?;
    step("clippy");
    // On the entire workspace, because cargo checks only what changed and the crates that use it.
    for targets in ["--all-targets", "--test=extended"] {
        call(cargo(root).args(["clippy", "--workspace", targets, "--", "-D", "warnings"]))?;
    }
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

/// These take minutes, so only some of their modules run, and after the unit tests.
fn is_selected_by_module(program: &TestProgram) -> bool {
    program.package == CORE_TESTS || SYSTEM_TARGETS.contains(&program.target.as_str())
}

fn run_covering_tests(
    program: &TestProgram,
    coverage: &Coverage,
    skip_log: &Path,
    step: &dyn Fn(&str),
) -> Result<()> {
    if !is_selected_by_module(program) {
        if coverage.packages.contains(program.package) {
            step(&format!("tests of {}", program.package));
            call(program.command(skip_log)?.arg("--quiet"))?;
        }
        return Ok(());
    }
    // Full names, because a filter matches anywhere: `history` would also select `serve::history`.
    let mut selected = program.list(skip_log)?;
    selected.retain(|name| coverage.has_system_test(name));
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
