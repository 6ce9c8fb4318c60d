//! The GitHub action in `packages`.

use std::fs;
use std::process::Command;

use tempfile::TempDir;
use test_support::repository_path;

/// A fake of `python3 -m venv DIR`, of the `pip` and `outcry` in that folder, and of `sudo`.
const FAKE_PYTHON: &str = r#"#!/bin/sh
case "${0##*/}" in
python3) mkdir -p "$3/bin" && for name in python pip outcry; do cp "$0" "$3/bin/$name"; done ;;
sudo) echo "$*" >"$RUNNER_TEMP/as-root"; exit 1 ;;
outcry)
    mkdir "$6" && echo KEY_A=key >"$6/demo.env" && echo '"http://127.0.0.1:1"' >"$8"
    exec tail --pid="$PPID" -f /dev/null ;;
esac
"#;

/// Runs the action on this kind of runner, and returns the folder with its files.
fn run_action(runner: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str| folder.path().join(name);
    // A child of another test may inherit a file that this process writes, and then it cannot be executed.
    fs::write(file("script"), FAKE_PYTHON).unwrap();
    for name in ["python3", "sudo"] {
        assert!(
            Command::new("install").args([file("script"), file(name)]).status().unwrap().success()
        );
    }
    let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap());
    let done = Command::new(repository_path("packages/action/start"))
        .envs([("PATH", path.as_str()), ("PACKAGE", "a.whl"), ("SERVE_OPTIONS", "")])
        .envs([("GITHUB_ENV", file("env")), ("GITHUB_PATH", file("added"))])
        .env("RUNNER_TEMP", folder.path())
        .env("RUNNER_ENVIRONMENT", runner)
        .output()
        .unwrap();
    assert!(done.status.success(), "{done:?}");
    folder
}

#[test]
fn the_action_allows_namespaces_only_on_githubs_own_runners() {
    let as_root = |runner| fs::read_to_string(run_action(runner).path().join("as-root")).ok();
    let setting = "-n sysctl -e -w kernel.apparmor_restrict_unprivileged_userns=0\n";
    assert_eq!(as_root("github-hosted").as_deref(), Some(setting));
    assert_eq!(as_root("self-hosted"), None);
    assert_eq!(as_root(""), None);
}

#[test]
fn the_action_adds_only_outcry_to_the_path() {
    let folder = run_action("self-hosted");
    let added = fs::read_to_string(folder.path().join("added")).unwrap();
    let programs = added.lines().flat_map(|folder| fs::read_dir(folder).unwrap());
    let programs: Vec<_> = programs.map(|program| program.unwrap().path()).collect();
    assert!(
        matches!(&programs[..], [it] if it.ends_with("outcry") && it.is_file()),
        "{programs:?}"
    );
}
