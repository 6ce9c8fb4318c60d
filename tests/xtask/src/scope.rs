//! The packages and targets that a run of the tests selects.

use crate::crates::CORE_TESTS;

/// The engine, the store, recovery and Raft.
const CORE: [&str; 9] = [
    "protocol",
    "engine",
    "store",
    "bus",
    "sequencer",
    "replication",
    "node",
    "rule-tests",
    CORE_TESTS,
];

/// Each of these compiles a crate with the same features as plain `cargo test`, so they share their builds.
#[derive(Clone, Copy)]
pub(crate) enum Scope {
    Core,
    Workspace,
}

impl Scope {
    /// The arguments of `cargo test`.
    pub(crate) fn arguments(self) -> Vec<&'static str> {
        match self {
            Scope::Core => [core_packages(), vec!["--lib", "--test=*"]].concat(),
            Scope::Workspace => vec!["--workspace"],
        }
    }
}

fn core_packages() -> Vec<&'static str> {
    CORE.into_iter().chain(["features"]).flat_map(|package| ["-p", package]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cargo::{cargo, output, root};
    use crate::crates::ROWS;
    use std::collections::BTreeSet;

    /// A line with its features for each package that these arguments select or need.
    fn packages(arguments: &[&str]) -> BTreeSet<String> {
        let tree = ["tree", "--locked", "--prefix=none", "--format={p} [{f}]"];
        let text = output(cargo(&root()).args(tree).args(arguments)).unwrap();
        text.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
    }

    /// The packages that get other features with these arguments than in the whole workspace.
    fn with_other_features(arguments: &[&str]) -> BTreeSet<String> {
        let mut differing = BTreeSet::new();
        // Build scripts have their own copy of a package, whose features could hide a difference.
        for edges in ["--edges=normal,build,dev", "--edges=normal,dev,no-proc-macro"] {
            let selected = packages(&[arguments, &[edges]].concat());
            differing.extend(&selected - &packages(&["--workspace", edges]));
        }
        differing
    }

    fn name(line: &str) -> &str {
        line.split(' ').next().unwrap()
    }

    fn has(packages: &BTreeSet<String>, package: &str) -> bool {
        packages.iter().any(|line| name(line) == package)
    }

    #[test]
    fn plain_cargo_test_selects_every_shipped_crate() {
        let shipped = packages(&["-p", "outcry", "--edges=normal"]);
        let selected = packages(&["--depth=0"]);
        for row in
            ROWS.iter().filter(|row| has(&shipped, row.package) || CORE.contains(&row.package))
        {
            assert!(has(&selected, row.package), "add {} to `default-members`", row.folder);
        }
    }

    #[test]
    fn plain_cargo_build_gives_the_program_no_feature_for_tests() {
        let program = packages(&["-p", "outcry", "--edges=no-dev"]);
        assert_eq!(program.iter().find(|line| line.ends_with("testing]")), None);
        assert_eq!(program.difference(&packages(&["--edges=no-dev"])).next(), None);
    }

    #[test]
    fn the_benchmarks_measure_the_program_of_a_plain_build() {
        let edges = "--edges=normal,no-proc-macro";
        let program = packages(&["-p", "outcry", edges]);
        let measured = packages(&["-p", "outcry", "-p", "bench", edges]);
        assert_eq!(&program - &measured, BTreeSet::new());
    }

    #[test]
    fn plain_cargo_test_has_the_features_of_the_workspace() {
        assert_eq!(with_other_features(&[]), BTreeSet::new());
    }

    #[test]
    fn the_core_builds_without_the_gateway_and_has_the_features_of_the_workspace() {
        let built = packages(CORE.map(|package| ["-p", package]).as_flattened());
        let mut gateway = ROWS.iter().filter(|row| row.folder.starts_with("gateway/"));
        assert_eq!(gateway.find(|row| has(&built, row.package)).map(|row| row.folder), None);

        let differing = with_other_features(&core_packages());
        assert_eq!(differing.iter().find(|line| has(&built, name(line))), None);
    }
}
