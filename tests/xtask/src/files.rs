//! The files of the repository, and findings in them.

use crate::source::{code_of, line_of, test_regions};
use anyhow::{Context, Result, bail, ensure};
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::{fmt, fs};

/// The folders of the system tests, which are test targets of `app`.
pub(crate) const SYSTEM_TESTS: [&str; 2] = ["tests/system/", "tests/extended/"];

pub(crate) struct File {
    pub(crate) path: String,
    pub(crate) text: String,
    /// The text of a Rust file without comments and strings; empty for others.
    pub(crate) code: String,
}

pub(crate) struct Finding {
    pub(crate) path: String,
    pub(crate) line: usize,
    pub(crate) what: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}:{}: {}", self.path, self.line, self.what)
    }
}

impl File {
    pub(crate) fn new(path: &str, text: &str) -> File {
        let code = if path.ends_with(".rs") { code_of(text) } else { String::new() };
        File { path: path.into(), text: text.into(), code }
    }

    pub(crate) fn finding(&self, offset: usize, what: impl Into<String>) -> Finding {
        Finding { path: self.path.clone(), line: line_of(&self.text, offset), what: what.into() }
    }

    pub(crate) fn is_below(&self, prefixes: &[&str]) -> bool {
        prefixes.iter().any(|prefix| self.path.starts_with(prefix))
    }

    pub(crate) fn extension(&self) -> &str {
        Path::new(&self.path).extension().and_then(|it| it.to_str()).unwrap_or("")
    }

    pub(crate) fn name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or("")
    }

    /// Whether the offset lies in a test: in a file of tests, or in a region of them.
    pub(crate) fn is_test(&self, offset: usize) -> bool {
        // Benchmarks, fuzzers, the fault tests and xtask are programs, with tests of their own.
        let programs = ["tests/bench/", "tests/fuzz/", "tests/soak/", "tests/xtask/"];
        let path = programs.iter().find_map(|it| self.path.strip_prefix(it)).unwrap_or(&self.path);
        path.split('/').any(|part| part == "tests" || part == "tests.rs")
            || test_regions(&self.code).iter().any(|region| region.contains(&offset))
    }
}

/// The text files that git tracks or would add. Binary files are not checked.
pub(crate) fn tree(root: &Path) -> Result<Vec<File>> {
    let listed = Command::new("git")
        .current_dir(root)
        .args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"])
        .output()
        .context("cannot start git")?;
    if !listed.status.success() {
        bail!("git ls-files: {}", String::from_utf8_lossy(&listed.stderr).trim());
    }
    let paths = String::from_utf8(listed.stdout).context("a path that is not UTF-8")?;
    let paths: BTreeSet<&str> = paths.split('\0').filter(|path| !path.is_empty()).collect();
    let mut files = Vec::new();
    for path in paths {
        let at = root.join(path);
        if !at.is_file() {
            continue; // Removed, and git does not know it yet.
        }
        let bytes = fs::read(&at).with_context(|| format!("cannot read {path}"))?;
        if let (false, Ok(text)) = (bytes.contains(&0), str::from_utf8(&bytes)) {
            files.push(File::new(path, text));
        }
    }
    ensure!(!files.is_empty(), "git lists no file");
    Ok(files)
}
