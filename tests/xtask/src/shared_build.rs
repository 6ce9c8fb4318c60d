//! Tests that `cargo run`, `cargo test` and `cargo xtask test` share one build.
//!
//! Cargo takes the features of a dependency from all selected packages, and for tests also from their
//! dev-dependencies. If that turns on one more feature, the dependency and all crates above it are compiled again.

use crate::cargo::{cargo, output, root};
use crate::crates::ROWS;
use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use toml::Table;

/// A line with its features for each package that these arguments select or need.
fn packages(arguments: &[&str]) -> BTreeSet<String> {
    let tree = ["tree", "--locked", "--prefix=none", "--format={p} [{f}]"];
    let text = output(cargo(&root()).args(tree).args(arguments)).unwrap();
    text.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

fn has(packages: &BTreeSet<String>, package: &str) -> bool {
    packages.iter().any(|line| line.split(' ').next() == Some(package))
}

#[test]
fn plain_cargo_test_selects_every_shipped_crate() {
    let shipped = packages(&["-p", "outcry", "--edges=normal"]);
    let selected = packages(&["--depth=0"]);
    for row in ROWS.iter().filter(|row| has(&shipped, row.package)) {
        assert!(has(&selected, row.package), "add {} to `default-members`", row.folder);
    }
}

#[test]
fn no_selection_of_tests_or_benchmarks_changes_a_feature_of_the_program() {
    // Build scripts have their own copy of a package, whose features could hide a difference.
    for (of_program, of_tests) in [
        ("--edges=normal,build", "--edges=normal,build,dev"),
        ("--edges=normal,no-proc-macro", "--edges=normal,dev,no-proc-macro"),
    ] {
        let program = packages(&["-p", "outcry", of_program]);
        let plain = packages(&[of_tests]);
        let workspace = packages(&["--workspace", of_tests]);
        assert_eq!(&program - &plain, BTreeSet::new());
        assert_eq!(&plain - &workspace, BTreeSet::new());
    }
}

#[test]
fn only_the_tests_and_examples_of_a_development_build_lose_their_optimization() {
    for (arguments, is_unoptimized) in [
        ("engine/src/lib.rs -C debug-assertions=on --test", true),
        ("clients/bots/examples/book.rs -C debug-assertions=on", true),
        ("engine/src/lib.rs -C debug-assertions=on", false),
        ("--crate-name replication -C debug-assertions=on --test", false),
        ("engine/src/lib.rs --test", false),
        ("clients/colo/examples/maker.rs", false),
    ] {
        let mut wrapper = Command::new(root().join(".cargo/unoptimized-tests"));
        let passed_on = output(wrapper.arg("echo").args(arguments.split(' '))).unwrap();
        let added = if is_unoptimized { " -C opt-level=0" } else { "" };
        assert_eq!(passed_on, format!("{arguments}{added}\n"));
    }
}

#[test]
fn the_tests_have_no_profile_of_their_own() {
    let manifest: Table = fs::read_to_string(root().join("Cargo.toml")).unwrap().parse().unwrap();
    assert_eq!(manifest["profile"].get("test"), None);
}
