//! `cargo xtask check`: the quick check of the edit loop. It runs the formatter, tidy, clippy, the tests of the
//! changed crates, and the tests of the engine's rules.

use crate::cargo::{call, cargo, output};
use crate::files::SYSTEM_TESTS;
use crate::{dependencies, testing, tidy};
use anyhow::{Context, Result};
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

const RULE_TESTS: &str = "rule-tests";

/// `since`: a commit. Without it the uncommitted changes count, or the last commit if there are none.
pub(crate) fn run(root: &Path, since: Option<&str>) -> Result<()> {
    let mut files = changed_files(root, since.unwrap_or("HEAD"))?;
    if files.is_empty() && since.is_none() {
        files = changed_files(root, "HEAD~").context("name a commit with --since")?;
    }
    let packages = packages_to_test(&files);
    if files.iter().any(|file| file.starts_with(SYSTEM_TESTS)) {
        println!(
            "the system tests changed and are not run here: `cargo xtask test FILTER` runs them"
        );
    }
    let mut tests: Vec<&str> = packages.iter().flat_map(|package| ["-p", package]).collect();
    if packages.contains("outcry") {
        // Leaves out the system tests, which take minutes.
        tests.extend(["--lib", "--bins"]);
    }
    // Runs on the entire workspace, because cargo checks only what changed and the crates that use it.
    let clippy = ["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"];

    let started = Instant::now();
    let step = |name: &str| println!("── {name} (after {} s)", started.elapsed().as_secs());
    step("format");
    call(cargo(root).args(["fmt", "--all", "--check"])).context("run `cargo fmt --all`")?;
    step("tidy");
    tidy::run(root)?;
    step("clippy");
    call(cargo(root).args(clippy))?;
    step(&format!("tests of {}", Vec::from_iter(packages).join(", ")));
    testing::run(root, &tests)?;
    println!("check passed in {} s", started.elapsed().as_secs());
    Ok(())
}

fn changed_files(root: &Path, since: &str) -> Result<Vec<String>> {
    let git = |arguments: &[&str]| output(Command::new("git").current_dir(root).args(arguments));
    let changed = git(&["diff", "-z", "--name-only", "--no-renames", since, "--"])?;
    let new = git(&["ls-files", "-z", "--others", "--exclude-standard"])?;
    Ok((changed + &new).split_terminator('\0').map(str::to_owned).collect())
}

/// The crates of these files, and the crates in the same top-level folder that use them: most tests of the
/// gateway's core lie in its APIs.
fn packages_to_test(files: &[String]) -> BTreeSet<&'static str> {
    let changed = files.iter().flat_map(|file| dependencies::affected_packages(file));
    changed.chain([RULE_TESTS]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_selects_its_crate_its_users_in_the_same_folder_and_the_rules() {
        for (file, expected) in [
            ("engine/src/engine.rs", "engine rule-tests"),
            ("common/store/src/ring.rs", "bus history-files rule-tests store"),
            ("replication/raft/Cargo.toml", "node replication rule-tests"),
            ("replication/node/src/lib.rs", "node rule-tests"),
            ("application.md", "rule-tests"),
        ] {
            let found = Vec::from_iter(packages_to_test(&[file.to_owned()]));
            assert_eq!(found.join(" "), expected, "{file}");
        }
    }
}
