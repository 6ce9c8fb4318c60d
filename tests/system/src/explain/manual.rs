//! Runs the examples of docs/guides/explain.md, and compares their output with the page.

use std::fs;

use clap::Parser;
use harness::pages::{blocks, fits, read};
use outcry::cli::{Cli, Command};
use outcry::which_exchange::Purpose;

use super::{ExplainOptions, explain};
use crate::manual::command_line;

#[test]
fn the_page_shows_what_its_examples_say() {
    let folder = tempfile::tempdir().unwrap();
    let (data, shared) = (folder.path().join("data"), folder.path().join("shm"));
    fs::create_dir(&shared).unwrap();
    let mut explained = 0;
    for block in blocks(&read("docs/guides/explain.md")) {
        for example in block.text.split("$ ").filter(|it| it.starts_with("outcry ")) {
            let (line, shown) = example.split_once('\n').unwrap();
            let mut arguments = command_line(line).unwrap();
            let name = arguments.iter_mut().find(|it| *it == "DIR").expect("a data folder");
            *name = data.to_str().unwrap().to_owned();
            let mut out = Vec::new();
            match Cli::parse_from(&arguments).command {
                Command::Simulate(mut args) => {
                    let setting = format!("data.runtime_directory={}", shared.display());
                    args.settings.set.push(setting);
                    outcry::commands::simulate(&args, &Default::default()).unwrap();
                }
                Command::Explain { data, all, json } => {
                    let (data, order) = data.split(Purpose::ReadLogs).unwrap();
                    explain(&data, order.to_str().unwrap(), ExplainOptions { all, json }, &mut out)
                        .unwrap();
                    explained += 1;
                }
                other => panic!("not run by this test: {other:?}"),
            }
            let out = String::from_utf8(out).unwrap();
            assert!(fits(&out, shown, false), "docs/guides/explain.md: {line} says\n{out}");
        }
    }
    assert_eq!(explained, 2);
}
