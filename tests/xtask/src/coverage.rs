//! Selects the tests that cover a change, from the [table of crates](crate::crates).

use crate::crates::{EMBEDDED, ROWS, Row};
use crate::files::{File, Finding};
use std::collections::BTreeSet;

const SYSTEM_TEST_SOURCES: [&str; 3] =
    ["tests/core/src/", "tests/system/src/", "tests/extended/src/"];
/// The crate of helpers that the system tests share.
const HARNESS: &str = "tests/harness/";
/// The engine's rules are tested after every change, because that takes only seconds.
const RULE_TESTS: &str = "rule-tests";

#[derive(Debug, Default)]
pub(crate) struct Coverage {
    /// The packages whose own tests run.
    pub(crate) packages: BTreeSet<String>,
    /// Modules of the system tests, such as `serve::orders`.
    pub(crate) system_tests: BTreeSet<String>,
    pub(crate) suites: BTreeSet<String>,
    /// Changed files of the system tests that have no test of their own.
    pub(crate) changed_helpers: BTreeSet<String>,
}

impl Coverage {
    /// `uses` has pairs of a package and one that it uses directly. `files` is the tree after the change.
    pub(crate) fn of(changed: &[String], uses: &[(String, String)], files: &[File]) -> Coverage {
        let mut coverage = Coverage::default();
        coverage.packages.insert(RULE_TESTS.to_owned());
        for path in changed {
            if let Some(module) = module_of(path) {
                if has_tests(&module, files) {
                    coverage.system_tests.insert(module);
                } else {
                    coverage.changed_helpers.insert(path.clone());
                }
            } else if path.starts_with(HARNESS) {
                coverage.changed_helpers.insert(path.clone());
            } else if let Some(row) = Row::of_file(path) {
                let users = uses.iter().filter(|(_, used)| used == row.package);
                coverage.packages.extend(users.map(|(user, _)| user.clone()));
                coverage.packages.insert(row.package.to_owned());
                coverage
                    .system_tests
                    .extend(row.system_tests.split_whitespace().map(str::to_owned));
                coverage.suites.extend(row.suites.split_whitespace().map(str::to_owned));
            } else if let Some(suite) = suite_of(path).filter(|suite| is_suite(suite, files)) {
                coverage.suites.insert(suite.to_owned());
            }
        }
        coverage
    }

    /// Whether a system test with this full name is selected.
    pub(crate) fn has_system_test(&self, name: &str) -> bool {
        self.system_tests.iter().any(|module| is_within(name, module))
    }
}

fn is_within(name: &str, module: &str) -> bool {
    name.strip_prefix(module).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

fn module_of(path: &str) -> Option<String> {
    let file = SYSTEM_TEST_SOURCES.iter().find_map(|folder| path.strip_prefix(folder))?;
    let module = file.strip_suffix(".rs")?;
    Some(module.trim_end_matches("/mod").replace('/', "::"))
}

fn has_tests(module: &str, files: &[File]) -> bool {
    let is_inside =
        |file: &&File| module_of(&file.path).is_some_and(|name| is_within(&name, module));
    let mut inside = files.iter().filter(is_inside);
    inside.any(|file| file.code.contains("#[test]") || file.code.contains("#[tokio::test"))
}

fn suite_of(path: &str) -> Option<&str> {
    if path.starts_with("tests/releases/") {
        return Some("releases");
    }
    Some(path.strip_prefix("tests/acceptance/")?.split_once('/')?.0)
}

fn is_suite(name: &str, files: &[File]) -> bool {
    files.iter().any(|file| suite_of(&file.path) == Some(name) && file.name().starts_with("test_"))
}

/// Finds the rows that name a module or a suite without tests, and those of the product that name no module.
pub(crate) fn wrong_rows(files: &[File]) -> Vec<Finding> {
    let mut problems = Vec::new();
    for Row { folder, system_tests, suites, .. } in ROWS.iter().chain(EMBEDDED) {
        if system_tests.is_empty() && !folder.starts_with("tests/") {
            problems.push(format!("{folder}: name the system tests that cover it"));
        }
        for module in system_tests.split_whitespace().filter(|module| !has_tests(module, files)) {
            problems.push(format!("{folder}: `{module}` selects no system test"));
        }
        for suite in suites.split_whitespace().filter(|suite| !is_suite(suite, files)) {
            problems.push(format!("{folder}: `{suite}` is no acceptance suite"));
        }
    }
    let finding = |what| Finding { path: "tests/xtask/src/crates.rs".into(), line: 1, what };
    problems.into_iter().map(finding).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cargo::root;
    use crate::dependencies::direct_uses;
    use crate::files::tree;

    fn coverage_of(path: &str) -> Coverage {
        Coverage::of(&[path.to_owned()], &direct_uses(&root()).unwrap(), &tree(&root()).unwrap())
    }

    #[test]
    fn a_change_selects_its_direct_users_in_any_folder_and_its_system_tests() {
        let coverage = coverage_of("common/fix/src/lib.rs");
        for package in ["fix", "gateway-fix", "load", "rule-tests"] {
            assert!(coverage.packages.contains(package), "{package}");
        }
        assert!(!coverage.packages.contains("engine"));
        assert!(coverage.has_system_test("serve::fix_binance::any_test"));
        assert!(!coverage.has_system_test("serve::fix_binance_other::any_test"));
        assert_eq!(Vec::from_iter(coverage.suites), ["protocols"]);
    }

    #[test]
    fn a_file_belongs_to_the_innermost_crate() {
        let coverage = coverage_of("common/platform/preload/src/lib.rs");
        assert!(coverage.packages.contains("preload") && !coverage.packages.contains("store"));
    }

    #[test]
    fn a_changed_system_test_selects_its_module_and_a_helper_is_named() {
        let coverage = coverage_of("tests/system/src/history.rs");
        assert!(coverage.has_system_test("history::any_test"));
        assert!(!coverage.has_system_test("serve::history::any_test"));
        assert!(coverage_of("tests/core/src/power.rs").has_system_test("power::any_test"));
        assert!(coverage_of("tests/extended/src/capture.rs").has_system_test("capture::any_test"));
        for helper in ["tests/core/src/support.rs", "tests/harness/src/child.rs"] {
            assert_eq!(Vec::from_iter(coverage_of(helper).changed_helpers), [helper]);
        }
    }

    #[test]
    fn a_module_that_selects_no_test_is_found() {
        let mut files = tree(&root()).unwrap();
        assert_eq!(wrong_rows(&files).len(), 0);
        files.retain(|file| file.path != "tests/system/src/serve/top.rs");
        let found = Vec::from_iter(wrong_rows(&files).into_iter().map(|finding| finding.what));
        assert_eq!(found, ["tools/top: `serve::top` selects no system test"]);
    }
}
