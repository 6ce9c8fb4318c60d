//! Runs the golden stories. `UPDATE_GOLDEN=1` rewrites their files.

use std::panic::catch_unwind;
use std::{env, fs};

use model::golden::{first_difference, rerun};

#[test]
fn engine_and_model_reproduce_every_story() {
    let folder = test_support::repository_path("tests/rules/golden");
    let mut paths: Vec<_> = fs::read_dir(folder).unwrap().map(|it| it.unwrap().path()).collect();
    paths.sort();
    assert!(!paths.is_empty());
    let mut failures = Vec::new();
    for path in paths {
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let expected = fs::read_to_string(&path).unwrap();
        // A panic fails only this story.
        let actual = catch_unwind(|| rerun(&expected)).unwrap_or(Err("a panic".into()));
        match actual {
            Ok(actual) if actual == expected => {}
            Ok(actual) if env::var_os("UPDATE_GOLDEN").is_some() => {
                fs::write(&path, actual).unwrap()
            }
            Ok(actual) => {
                failures.push(format!("{name}: {}", first_difference(&expected, &actual)))
            }
            Err(wrong) => failures.push(format!("{name}: {wrong}")),
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}
