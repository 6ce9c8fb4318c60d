//! Checks the manual against the code: its lists are complete and correct, and its commands and links are
//! valid. The target `extended` runs the examples.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use clap::error::ErrorKind;
use clap::{CommandFactory, Parser};
use harness::pages::{blocks, fits, read};
use outcry::cli::Cli;
use test_support::root;

/// All pages, by their paths from the root.
fn pages() -> Vec<String> {
    let mut pages = Vec::from(["README.md", "CHANGELOG.md"].map(str::to_owned));
    let mut folders = vec!["docs".to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root().join(&folder)).unwrap() {
            let path = format!("{folder}/{}", entry.unwrap().file_name().into_string().unwrap());
            if root().join(&path).is_dir() {
                folders.push(path);
            } else if path.ends_with(".md") {
                pages.push(path);
            }
        }
    }
    pages
}

/// A page without its blocks.
fn prose(page: &str) -> String {
    let mut is_code = false;
    let mut text = String::new();
    for line in page.lines() {
        let is_fence = line.starts_with("```");
        if !is_code && !is_fence {
            text += &format!("{line}\n");
        }
        is_code ^= is_fence;
    }
    text
}

/// The inline code spans of a page.
fn code_spans(page: &str) -> Vec<String> {
    prose(page).split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

fn chapter<'p>(page: &'p str, heading: &str) -> &'p str {
    let (_, rest) = page.split_once(&format!("\n{heading}\n")).expect(heading);
    rest.split_once("\n## ").map_or(rest, |(chapter, _)| chapter)
}

#[test]
fn the_reference_lists_every_command() {
    fn add(command: &clap::Command, name: &str, names: &mut BTreeSet<String>) {
        let mut below = command.get_subcommands().filter(|it| it.get_name() != "help").peekable();
        if below.peek().is_none() {
            names.insert(name.to_owned());
        }
        for it in below {
            add(it, &format!("{name} {}", it.get_name()), names);
        }
    }
    let mut there = BTreeSet::new();
    add(&Cli::command(), "outcry", &mut there);
    let page = read("docs/reference/commands.md");
    let rows = page.lines().filter(|line| line.starts_with("| `"));
    let cells = rows.map(|row| row.split('|').nth(1).unwrap());
    let is_name = |word: &&str| {
        word.bytes().all(|it| it.is_ascii_lowercase() || it == b'-') && !word.starts_with('-')
    };
    let spans = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2));
    let mut documented: BTreeSet<String> = spans
        .map(|span| span.split(' ').take_while(is_name).collect::<Vec<_>>().join(" "))
        .collect();
    assert!(documented.remove("outcry cluster"), "`outcry cluster --demo` is a command, too");
    let differs: Vec<_> = documented.symmetric_difference(&there).collect();
    assert!(differs.is_empty(), "on the page or in the code alone: {differs:?}");
}

#[test]
fn each_option_of_a_start_and_each_fault_of_a_drill_is_described() {
    let (command, page) = (Cli::command(), read("docs/operate/server.md"));
    let serve = command.find_subcommand("serve").unwrap();
    let documented = chapter(&page, "## Options");
    for argument in serve.get_arguments() {
        let Some(option) = argument.get_long() else { continue };
        let is_in_help = !argument.is_hide_set() && argument.get_help().is_some();
        assert!(
            is_in_help || documented.contains(&format!("`--{option}")),
            "both `serve --help` and docs/operate/server.md lack --{option}"
        );
    }
    let drill = command.find_subcommand("drill").unwrap().find_subcommand("failover").unwrap();
    let fault = drill.get_arguments().find(|it| it.get_id() == "fault").unwrap();
    let page = read("docs/operate/drills.md");
    let documented = chapter(&page, "## Faults");
    for fault in fault.get_possible_values() {
        let name = fault.get_name();
        assert!(
            documented.contains(&format!("`{name}`")),
            "docs/operate/drills.md lacks the fault {name}"
        );
    }
}

#[test]
fn every_command_line_in_the_manual_is_understood() {
    let mut lines = 0;
    for page in pages() {
        for block in blocks(&read(&page)) {
            for line in block.text.lines() {
                let Some(arguments) = command_line(line) else { continue };
                let parsed = Cli::try_parse_from(&arguments);
                let is_good = parsed.as_ref().map_or_else(
                    |error| {
                        matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion)
                    },
                    |_| true,
                );
                assert!(is_good, "{page}: {line}\n{}", parsed.unwrap_err());
                lines += 1;
            }
        }
    }
    assert!(lines > 10, "only {lines} were found");
}

/// The arguments of a line that runs `outcry`, with or without a prompt.
pub(crate) fn command_line(line: &str) -> Option<Vec<String>> {
    let line = line.split_once("$ ").map_or(line, |(_, line)| line);
    let line = line.replace("cargo run -- ", "outcry ");
    let is_command = line.strip_prefix("outcry ")?.starts_with(|it: char| it.is_ascii_lowercase());
    let line = line.split(" #").next().unwrap_or(&line).trim_end_matches(" &");
    // The output of `outcry` also begins with its name, followed by a version or a sentence.
    let is_called = is_command && !line.contains(": ");
    let is_argument = |word: &String| word != ">" && word != "|";
    is_called.then(|| words(line).into_iter().take_while(is_argument).collect())
}

/// Splits a line into words as a shell does, respecting quotes.
fn words(line: &str) -> Vec<String> {
    let (mut words, mut until) = (vec![String::new()], None);
    for letter in line.chars() {
        match until {
            Some(end) if letter == end => until = None,
            None if ['\'', '"'].contains(&letter) => until = Some(letter),
            None if letter.is_whitespace() => words.push(String::new()),
            _ => words.last_mut().unwrap().push(letter),
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

/// `verb path`, with `*` in place of each parameter.
pub(crate) fn admin_routes() -> Vec<(String, Vec<String>)> {
    let code = ["gateway/admin/src/admin/mod.rs", "gateway/faults/src/admin.rs"].map(read).concat();
    let arms = code.lines().filter_map(|line| line.trim().strip_prefix("(\""));
    let routes = arms.filter_map(|arm| {
        let (verb, rest) = arm.split_once("\", [")?;
        let (path, _) = rest.split_once(']')?;
        let parts = path.split(", ").map(|it| match it.strip_prefix('"') {
            Some(word) => word.trim_end_matches('"').to_owned(),
            None => "*".to_owned(),
        });
        Some((verb.to_owned(), parts.collect()))
    });
    routes.collect()
}

#[test]
fn the_page_of_the_admin_api_lists_every_route() {
    let routes = admin_routes();
    assert!(routes.len() > 30, "{routes:?}");
    let verbs = ["GET", "POST", "PUT", "DELETE"];
    let page = ["docs/reference/admin.md", "docs/reference/faults.md"].map(read).concat();
    let documented: Vec<(String, Vec<String>)> = code_spans(&page)
        .iter()
        .filter_map(|span| span.split_once(' '))
        .filter(|(verb, path)| verbs.contains(verb) && !path.starts_with('/'))
        .map(|(verb, path)| (verb.to_owned(), path.split('/').map(str::to_owned).collect()))
        .collect();
    let fits = |route: &(String, Vec<String>), documented: &(String, Vec<String>)| {
        let is_name = |word: &String| word.bytes().any(|it| it.is_ascii_uppercase());
        let mut pairs = route.1.iter().zip(&documented.1);
        route.0 == documented.0
            && route.1.len() == documented.1.len()
            && pairs.all(
                |(it, documented)| if it == "*" { is_name(documented) } else { it == documented },
            )
    };
    for route in &routes {
        assert!(
            documented.iter().any(|it| fits(route, it)),
            "docs/reference/admin.md lacks {route:?}"
        );
    }
    for it in &documented {
        assert!(routes.iter().any(|route| fits(route, it)), "there is no {it:?}");
    }
}

#[test]
fn the_page_of_the_admin_api_lists_every_status() {
    let page = read("docs/reference/admin.md");
    let rows = page.lines().filter_map(|line| line.strip_prefix("| ")?.split(" |").next());
    let documented: BTreeSet<&str> = rows.flat_map(|cell| cell.split(", ")).collect();
    for entry in fs::read_dir(root().join("gateway/admin/src/admin")).unwrap() {
        let code = fs::read_to_string(entry.unwrap().path()).unwrap();
        for start in ["refusal(", "with_status("] {
            let given = code.split(start).skip(1).map(|it| it.trim_start());
            let numbers = given.filter_map(|it| it.get(..3));
            for number in numbers.filter(|it| it.bytes().all(|it| it.is_ascii_digit())) {
                assert!(documented.contains(number), "docs/reference/admin.md lacks {number}");
            }
        }
    }
}

#[test]
fn codes_that_the_page_about_binance_names_are_given_somewhere() {
    fn add(folder: &Path, text: &mut String) {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            match path.is_dir() {
                true => add(&path, text),
                false if path.extension().is_some_and(|it| it == "rs") => {
                    *text += &fs::read_to_string(path).unwrap();
                }
                false => {}
            }
        }
    }
    let mut code = String::new();
    for folder in ["gateway/core/src", "gateway/binance", "gateway/admin/src", "gateway/server/src"]
    {
        add(&root().join(folder), &mut code);
    }
    let pages = ["reference/binance.md", "reference/extensions.md", "internals/binance-details.md"];
    let page = pages.map(|page| read(&format!("docs/{page}"))).concat();
    let numbers = page.split('-').skip(1).filter_map(|it| it.get(..4));
    let is_code =
        |it: &&str| it.starts_with(['1', '2']) && it.bytes().all(|it| it.is_ascii_digit());
    let codes: BTreeSet<&str> = numbers.filter(is_code).collect();
    assert!(codes.len() > 30, "{codes:?}");
    for it in codes {
        assert!(
            code.contains(&format!("-{it}")),
            "one of {pages:?} names -{it}, the code does not"
        );
    }
}

fn printed_page(name: &str) -> String {
    let mut docs = std::process::Command::new(env!("CARGO_BIN_EXE_outcry"));
    let output = docs.args(["docs", name]).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_program_prints_each_file_that_a_page_asks_it_for() {
    let mut names = BTreeSet::new();
    for page in pages() {
        let text = read(&page);
        let cited = text.split("outcry docs ").skip(1);
        let words = cited.filter_map(|rest| rest.split([' ', '`', '\n']).next());
        names.extend(words.filter(|word| word.contains('.')).map(str::to_owned));
    }
    assert!(names.contains("nginx.conf"), "{names:?}");
    for name in names {
        assert!(!printed_page(&name).is_empty(), "{name}");
    }
    assert_eq!(printed_page("nginx.conf"), read("packages/deploy/nginx.conf"));
}

#[test]
fn the_index_links_to_every_page() {
    let index = read("docs/README.md");
    for page in pages().iter().filter_map(|page| page.strip_prefix("docs/")) {
        // ARCHITECTURE.md lists the decisions, and tidy checks that.
        let is_exempt = page == "README.md" || page.starts_with("internals/decisions/");
        assert!(is_exempt || index.contains(&format!("]({page})")), "docs/README.md lacks {page}");
    }
}

#[test]
fn links_lead_to_headings_that_are_there() {
    for page in pages() {
        let text = prose(&read(&page));
        for link in text.split("](").skip(1).filter_map(|it| it.split(')').next()) {
            let Some((path, anchor)) = link.split_once('#') else { continue };
            if path.contains("://") {
                continue;
            }
            let to = match path {
                "" => PathBuf::from(&page),
                path => Path::new(&page).parent().unwrap().join(path),
            };
            let to = fs::read_to_string(root().join(&to)).unwrap();
            let is_there = anchors(&to).contains(anchor);
            assert!(is_there, "{page}: there is no heading for {link}");
        }
    }
}

/// The anchors of a page's headings: lowercase letters, digits, `-` and `_`, with `-` for a space.
fn anchors(page: &str) -> BTreeSet<String> {
    let text = prose(page);
    let headings = text.lines().filter(|line| line.starts_with('#'));
    let kept = |it: char| it.is_alphanumeric() || ['-', '_', ' '].contains(&it);
    let anchor = |line: &str| {
        let words = line.trim_start_matches('#').trim().to_lowercase();
        words.chars().filter(|it| kept(*it)).collect::<String>().replace(' ', "-")
    };
    headings.map(anchor).collect()
}

#[test]
fn what_is_shown_is_compared_with_the_output() {
    for (output, shown, is_about, expected) in [
        ("{\"a\": 12}\n", "{\"a\":12}", false, true),
        ("{\"a\":13}", "{\"a\":12}", false, false),
        ("{\"a\":137.5}", "{\"a\":12.25}", true, true),
        ("abcde", "a…c…e", false, true),
        ("abcde", "a…", false, true),
        ("abcde", "…b…c", false, false),
        ("abcde", "a…x…e", false, false),
        ("abcdef", "abcde", false, false),
    ] {
        assert_eq!(fits(output, shown, is_about), expected, "{output} {shown}");
    }
}
