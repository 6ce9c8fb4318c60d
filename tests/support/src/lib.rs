//! Helpers for the tests and benchmarks of all crates: paths in the repository, recordings, skips, seeds
//! and waiting.

pub mod exchange_info;
pub mod fake_venue;
pub mod nats;
pub mod wait;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, thread};

pub use wait::{TIMEOUT, pause, until, with_growing_timeout};

/// The seed of random tests unless `OUTCRY_SEED` sets another.
const DEFAULT_SEED: u64 = 1;
/// The names of the tests that have a long form.
const LONG_FORMS: &str = "tests/support/long-forms.txt";
const SKIP_SCRIPT: &str = ".ci/skip";

/// The root of the repository.
pub fn root() -> &'static Path {
    let mut folders = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    let root = folders.find(|folder| folder.join(SKIP_SCRIPT).is_file());
    root.expect("the tests were built in a clone that no longer exists: run `cargo clean`")
}

/// A file or folder of the repository, named from its root.
///
/// # Panics
/// If it does not exist.
#[track_caller]
pub fn repository_path(relative: &str) -> PathBuf {
    let path = root().join(relative);
    assert!(path.exists(), "the repository has no {relative}");
    path
}

/// The folder of recordings: `OUTCRY_CAPTURES`, or else `test-data/captures`. They may not be redistributed,
/// so they are not in the repository.
pub fn recordings_folder() -> PathBuf {
    env::var_os("OUTCRY_CAPTURES").map_or_else(|| root().join("test-data/captures"), PathBuf::from)
}

/// A file or folder among the recordings. If it is missing, the calling test is [skipped](skip).
#[track_caller]
pub fn recording(name: &str) -> Option<PathBuf> {
    let path = recordings_folder().join(name);
    if path.exists() {
        return Some(path);
    }
    skip(&format!("recording {name}"), &format!("{} does not exist", path.display()));
    None
}

/// Reports that the calling test cannot run without `what`. The test runner does not hide the report.
///
/// # Panics
/// With `CI=true`, unless `.ci/skip` allows it.
#[track_caller]
pub fn skip(what: &str, reason: &str) {
    let status = Command::new(root().join(SKIP_SCRIPT)).args([what, reason]).status();
    assert!(status.is_ok_and(|status| status.success()), "missing: {what}: {reason}");
}

/// Whether `cargo xtask soak` runs this test, which then takes all of its cases and not just a few.
pub fn is_soak() -> bool {
    env::var_os("OUTCRY_SOAK").is_some()
}

/// Whether a random test takes its long form, as in `cargo xtask test`. Plain `cargo test` runs the short one.
///
/// # Panics
/// If [`LONG_FORMS`] does not name the calling test, because CI would then never run its long form.
#[track_caller]
pub fn is_long() -> bool {
    let thread = thread::current();
    let test = thread.name().unwrap_or("the test; call this on its own thread");
    let listed = fs::read_to_string(repository_path(LONG_FORMS)).expect("it is a text file");
    assert!(listed.lines().any(|line| line == test), "{LONG_FORMS} lacks {test}");
    env::var_os("OUTCRY_LONG").is_some() || is_soak()
}

/// Chooses the size of a random test by [`is_long`].
#[track_caller]
pub fn short_or_long<T>(short: T, long: T) -> T {
    if is_long() { long } else { short }
}

/// The seed of a random test. It is the same in every run unless `OUTCRY_SEED` sets it, as
/// `cargo xtask soak` does. A test that fails shows it.
#[allow(clippy::print_stdout, reason = "the test runner shows this when the test fails")]
pub fn seed() -> u64 {
    let seed = match env::var("OUTCRY_SEED") {
        Ok(text) => text.parse().expect("OUTCRY_SEED must be a whole number"),
        Err(_) => DEFAULT_SEED,
    };
    println!("OUTCRY_SEED={seed}");
    seed
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a copy of the script in a clone of its own. Returns whether it passed, and its log.
    fn run_script(what: &str, ci: &str, has_data: bool) -> (bool, String) {
        let folder = tempfile::tempdir().unwrap();
        let (script, log) = (folder.path().join("clone/.ci/skip"), folder.path().join("log"));
        fs::create_dir_all(script.parent().unwrap()).unwrap();
        fs::copy(repository_path(SKIP_SCRIPT), &script).unwrap();
        if has_data {
            for name in ["captures", "schemas"] {
                fs::create_dir_all(folder.path().join("clone/test-data").join(name)).unwrap();
            }
        }
        let mut command = Command::new("bash");
        command.env_remove("OUTCRY_CAPTURES").env_remove("OUTCRY_SCHEMAS");
        command.arg(script).args([what, "a reason"]).env("CI", ci).env("OUTCRY_SKIP_LOG", &log);
        (command.output().unwrap().status.success(), fs::read_to_string(log).unwrap_or_default())
    }

    #[test]
    fn in_ci_only_what_the_list_allows_may_be_missing() {
        for (what, ci, has_data, passes) in [
            ("promtool", "", true, true),
            ("promtool", "true", true, false),
            ("promtool", "true", false, false),
            ("recording a.gz", "true", true, false),
            ("recording a.gz", "true", false, true),
            ("schema file a.xml", "true", true, false),
            ("schema file a.xml", "true", false, true),
            ("Docker", "true", true, true),
            ("advisory database", "true", true, true),
        ] {
            let logged = if passes { format!("{what}\n") } else { String::new() };
            assert_eq!(run_script(what, ci, has_data), (passes, logged), "{what}, CI={ci}");
        }
    }

    #[test]
    fn the_root_is_the_workspace() {
        let manifest = fs::read_to_string(repository_path("Cargo.toml")).unwrap();
        assert!(manifest.contains("[workspace]"));
    }
}
