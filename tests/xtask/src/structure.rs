//! Checks of the tree's structure: the top-level folders, unused dependencies, unit tests that do not run,
//! overflow checks for the engine, and the length of files.

use std::collections::BTreeSet;

use toml::Table;

use crate::files::{File, Finding, SYSTEM_TESTS};
use crate::source::words;

/// Longer files are split.
const FILE_LINES_MAX: usize = 800;

/// The folders at the top of the repository. New code goes into one of them.
const TOP_LEVEL: &str =
    "app clients common docs engine gateway marketdata packages replication reporting tests tools";

/// Finds files in a visible top-level folder that is not listed.
pub(crate) fn top_level(files: &[File]) -> Vec<Finding> {
    let is_stray = |file: &&File| {
        let folder = file.path.split_once('/').map(|(folder, _)| folder);
        folder.is_some_and(|it| !it.starts_with('.') && !TOP_LEVEL.split(' ').any(|top| top == it))
    };
    let what = format!("move it into one of the top-level folders: {TOP_LEVEL}");
    files.iter().filter(is_stray).map(|file| file.finding(0, &what)).collect()
}

/// The finding for a hand-written file of `lines` lines, if it is too long.
pub(crate) fn long_file(lines: usize) -> Option<String> {
    (lines > FILE_LINES_MAX).then(|| format!("{lines} lines: split the file"))
}

/// Dependencies that our macros use: the macro, and the package that its caller needs.
const THROUGH_MACROS: &[(&str, &str)] = &[("record", "rkyv"), ("part", "rkyv")];

/// Finds dependencies that a manifest lists and its crate never uses.
pub(crate) fn unused_dependencies(files: &[File]) -> Vec<Finding> {
    let folder_of = |path: &str| path.strip_suffix("Cargo.toml").map(str::to_owned);
    let folders: Vec<String> = files.iter().filter_map(|file| folder_of(&file.path)).collect();
    let mut findings = Vec::new();
    for manifest in files.iter().filter(|file| file.name() == "Cargo.toml") {
        let Some(folder) = folder_of(&manifest.path) else { continue };
        let Ok(table) = manifest.text.parse::<Table>() else { continue };
        // Crates inside of this folder have manifests of their own.
        let inner = |path: &str| {
            folders.iter().any(|it| it.len() > folder.len() && path.starts_with(it.as_str()))
        };
        let is_own = |path: &str| {
            if SYSTEM_TESTS.iter().any(|tests| path.starts_with(tests)) {
                return folder == "app/";
            }
            path.starts_with(&folder) && !inner(path)
        };
        let code = files.iter().filter(|it| is_own(&it.path));
        let mut used: BTreeSet<&str> =
            code.flat_map(|file| words(&file.code)).map(|(_, word)| word).collect();
        let written = THROUGH_MACROS.iter().filter(|(name, _)| used.contains(name));
        used.extend(written.map(|(_, package)| *package).collect::<Vec<_>>());
        for section in ["dependencies", "dev-dependencies", "build-dependencies"] {
            let named = table.get(section).and_then(|it| it.as_table()).into_iter().flatten();
            for (name, _) in
                named.filter(|(name, _)| !used.contains(name.replace('-', "_").as_str()))
            {
                let at = manifest.text.find(&format!("\n{name}")).map_or(0, |at| at + 1);
                findings.push(manifest.finding(at, format!("nothing uses `{name}`")));
            }
        }
    }
    findings
}

/// Finds unit tests that cargo would not run, because the manifest of their crate says that there are none.
pub(crate) fn unit_tests_off(files: &[File]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for manifest in files.iter().filter(|file| file.text.contains("[lib]\ntest = false\n")) {
        let Some(folder) = manifest.path.strip_suffix("Cargo.toml") else { continue };
        let source = format!("{folder}src/");
        for file in files.iter().filter(|file| file.path.starts_with(&source)) {
            if let Some(at) = file.code.find("#[cfg(test)]") {
                let what = format!("remove `test = false` from {}", manifest.path);
                findings.push(file.finding(at, what));
            }
        }
    }
    findings
}

/// Finds out whether the engine's arithmetic would wrap in a release build.
pub(crate) fn unchecked_engine(files: &[File]) -> Vec<Finding> {
    let Some(root) = files.iter().find(|file| file.path == "Cargo.toml") else { return Vec::new() };
    let manifest: Table = root.text.parse().unwrap_or_default();
    let has_checks = |name: &str| {
        let overrides = manifest.get("profile")?.get("release")?.get("package")?.get(name)?;
        overrides.get("overflow-checks")?.as_bool()
    };
    let unchecked =
        ["engine", "protocol"].into_iter().filter(|name| has_checks(name) != Some(true));
    let finding = |name| {
        root.finding(0, format!("`{name}` needs `overflow-checks` in [profile.release.package]"))
    };
    unchecked.map(finding).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages(findings: Vec<Finding>) -> Vec<String> {
        findings.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_dependency_that_no_line_names_is_found() {
        let manifest = "[dependencies]\nused-here = 1\nidle = 1\n[dev-dependencies]\ninner = 1\n";
        let files = [
            File::new("a/Cargo.toml", manifest),
            File::new("a/src/lib.rs", "use used_here::B; // idle\n"),
            File::new("a/b/Cargo.toml", "[package]\nname = \"b\"\n"),
            File::new("a/b/src/lib.rs", "use inner::C;\n"),
        ];
        let expected =
            ["a/Cargo.toml:3: nothing uses `idle`", "a/Cargo.toml:5: nothing uses `inner`"];
        assert_eq!(messages(unused_dependencies(&files)), expected);
    }

    #[test]
    fn a_unit_test_that_would_not_run_is_found() {
        let files = [
            File::new("a/Cargo.toml", "[lib]\ntest = false\n"),
            File::new("a/src/lib.rs", "#[cfg(test)]\nmod tests;\n"),
            File::new("b/Cargo.toml", "[lib]\ndoctest = false\n"),
            File::new("b/src/lib.rs", "#[cfg(test)]\nmod tests;\n"),
        ];
        let expected = "a/src/lib.rs:1: remove `test = false` from a/Cargo.toml";
        assert_eq!(messages(unit_tests_off(&files)), [expected]);
    }

    #[test]
    fn an_unlisted_top_level_folder_is_found() {
        let files = ["README.md", ".ci/run", "engine/a.md", "lab/a.md"].map(|it| File::new(it, ""));
        let paths: Vec<_> = top_level(&files).into_iter().map(|it| it.path).collect();
        assert_eq!(paths, ["lab/a.md"]);
    }

    #[test]
    fn an_engine_without_checked_sums_is_found() {
        let root = "[profile.release.package]\nprotocol = { overflow-checks = true }\n";
        let expected =
            "Cargo.toml:1: `engine` needs `overflow-checks` in [profile.release.package]";
        assert_eq!(messages(unchecked_engine(&[File::new("Cargo.toml", root)])), [expected]);
    }

    #[test]
    fn a_long_file_is_split() {
        assert_eq!(long_file(FILE_LINES_MAX), None);
        assert!(long_file(FILE_LINES_MAX + 1).is_some());
    }
}
