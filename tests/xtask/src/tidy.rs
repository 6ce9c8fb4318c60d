//! Fast checks of the repository's text, for rules that no compiler or lint covers. Every rule has a test
//! below that violates it.

use crate::files::{File, Finding, tree};
use crate::source::{float_literals, words};
use crate::{coverage, cycles, dense, dependencies, structure};
use anyhow::{Result, ensure};
use std::collections::BTreeSet;
use std::path::Path;

/// The modules that may use `unsafe`: those that access mapped memory as plain bytes, the two that prefetch cache
/// lines, the calls of the operating system, a hook of SQLite, and a test's allocator.
const UNSAFE_ALLOWED: &[&str] = &[
    "common/history-files/src/file.rs",
    "common/store/src/cache.rs",
    "common/store/src/map.rs",
    "common/store/src/memory.rs",
    "common/store/src/ring.rs",
    "common/store/src/runtime/control_block.rs",
    "common/store/src/sim.rs",
    "common/store/src/snapshot.rs",
    "common/store/src/writer.rs",
    "common/store/src/writer/write_behind.rs",
    "engine/src/prefetch.rs",
    "gateway/accounts/src/prefetch.rs",
    "common/platform/",
    "reporting/history/src/sqlite/paced_writes.rs",
    "tests/system/src/serve/low_latency/allocations.rs",
];
/// The paths that may use what only one operating system has. `doctor` examines Linux, and the rest does not ship.
const SYSTEM_SPECIFIC: &[&str] = &["common/platform/", "app/doctor/", "tests/"];
const SYSTEM_WORDS: &str = "target_os target_vendor libc nix core_affinity futex eventfd epoll inotify timerfd_create \
    memfd_create pidfd_open mkfifoat mknodat pipe_with SocketFlags sched_setaffinity nice current_exe";
const SYSTEM_STRINGS: [&str; 4] = ["\"/proc", "\"/sys", "\"/dev/shm", "\"LD_PRELOAD"];
/// The paths where floats show progress or statistics, or shape a random path. Every price, quantity and amount that
/// leaves them is an integer.
const FLOATS_ALLOWED: &[&str] = &[
    "tests/xtask/",
    "tests/bench/",
    "tools/load/src/latency.rs",
    "common/sbe/src/float.rs",
    "gateway/core/src/latency/windows.rs",
    "gateway/faults/src/draw.rs",
    "gateway/admin/src/metrics.rs",
    "marketdata/generator/",
    "tools/recordings/src/path/related/",
];
/// The crates that must be pure functions of their input.
const PURE: &[&str] = &["common/protocol/src/", "engine/src/"];
/// Words that a pure crate has no use for, tests included. `std` itself is for its tests only.
const IMPURE_WORDS: &[&str] = &["Instant", "SystemTime", "RandomState", "rand", "thread_rng"];
const SLEEPS: &[&str] = &["sleep", "sleep_until", "nanosleep", "park_timeout"];
/// The only file of the tests that may sleep.
const WAITS: &str = "tests/support/src/wait.rs";
/// The output of released versions, which must stay as they wrote it.
const RELEASED_DATA: &str = "tests/releases/0.";
/// The extensions of hand-written files.
const WRITTEN: &[&str] = &["rs", "md", "toml", "sh", "py", "ts", "js", "css", "html", "yml"];

// In two halves each, so that a search of the tree for them finds only real ones.
const UNFINISHED: &[&str] = &[concat!("to", "do!"), concat!("unimple", "mented!"), "dbg!"];
const UNFINISHED_NOTES: &[&str] = &[concat!("FIX", "ME"), concat!("XX", "X")];
/// Inside an attribute, `cfg_attr` included.
const TESTS_OFF: &[&str] = &["ignore", "should_panic"];

pub(crate) fn run(root: &Path) -> Result<()> {
    let files = tree(root)?;
    let mut findings: Vec<Finding> = files.iter().flat_map(check_file).collect();
    findings.extend(check_tree(&files));
    findings.extend(dependencies::violations(root).into_iter().map(|what| Finding {
        path: "Cargo.toml".into(),
        line: 1,
        what,
    }));
    for finding in &findings {
        println!("{finding}");
    }
    ensure!(findings.is_empty(), "{} findings in {} files", findings.len(), files.len());
    println!("tidy: {} files, nothing found", files.len());
    Ok(())
}

fn check_file(file: &File) -> Vec<Finding> {
    let mut findings = Vec::new();
    findings.extend(unfinished(file));
    findings.extend(tests_off(file));
    findings.extend(sleeping_tests(file));
    findings.extend(doc_examples(file));
    findings.extend(layout(file));
    findings.extend(unsafe_code(file));
    findings.extend(system_specific(file));
    findings.extend(floats(file));
    findings.extend(default_hashers(file));
    findings.extend(impure(file));
    findings.extend(dense::dense_forms(file));
    findings
}

fn check_tree(files: &[File]) -> Vec<Finding> {
    let mut findings = no_std_declared(files);
    findings.extend(missing_paths(
        files,
        &[UNSAFE_ALLOWED, SYSTEM_SPECIFIC, FLOATS_ALLOWED, PURE, dense::PLAIN].concat(),
    ));
    findings.extend(decisions_linked(files));
    findings.extend(broken_links(files));
    findings.extend(structure::unused_dependencies(files));
    findings.extend(cycles::cycles(files));
    findings.extend(coverage::wrong_rows(files));
    findings.extend(structure::top_level(files));
    findings.extend(structure::unchecked_engine(files));
    findings.extend(structure::unit_tests_off(files));
    findings
}

/// A rule for a path that no longer exists would check nothing.
fn missing_paths(files: &[File], listed: &[&str]) -> Vec<Finding> {
    let missing = listed.iter().filter(|path| !files.iter().any(|file| file.is_below(&[path])));
    let finding = |path| format!("a rule names `{path}`, which does not exist");
    missing.map(|path| Finding { path: file!().into(), line: 1, what: finding(path) }).collect()
}

fn unfinished(file: &File) -> Vec<Finding> {
    let mut findings = Vec::new();
    for name in UNFINISHED {
        let word = name.trim_end_matches('!');
        let calls = words(&file.code).filter(|(offset, found)| {
            *found == word && file.code[offset + found.len()..].starts_with('!')
        });
        findings.extend(calls.map(|(at, _)| file.finding(at, format!("`{name}` is here"))));
    }
    let notes = words(&file.text).filter(|(_, word)| UNFINISHED_NOTES.contains(word));
    findings.extend(notes.map(|(at, word)| file.finding(at, format!("{word}: do it or drop it"))));
    findings
}

fn tests_off(file: &File) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (at, _) in file.code.match_indices("#[") {
        let attribute = file.code[at..].split(']').next().unwrap_or("");
        for (_, word) in words(attribute).filter(|(_, word)| TESTS_OFF.contains(word)) {
            findings.push(file.finding(at, format!("`{word}`: a test runs and returns")));
        }
    }
    findings
}

fn sleeping_tests(file: &File) -> Vec<Finding> {
    words(&file.code)
        .filter(|(at, word)| SLEEPS.contains(word) && file.is_test(*at) && file.path != WAITS)
        .map(|(at, _)| file.finding(at, "a test sleeps: wait with `test_support::until`"))
        .collect()
}

/// The crates have `doctest = false`, so Rust code in a doc comment would never be compiled.
fn doc_examples(file: &File) -> Vec<Finding> {
    let (mut findings, mut is_inside, mut offset) = (Vec::new(), false, 0);
    for line in file.text.split_inclusive('\n').filter(|_| file.extension() == "rs") {
        let comment = ["///", "//!"].iter().find_map(|it| line.trim().strip_prefix(it));
        if let Some(language) = comment.and_then(|it| it.trim().strip_prefix("```")) {
            if !is_inside && !["text", "toml", "json", "sh"].contains(&language) {
                findings.push(file.finding(offset, "this example never runs: make it a test"));
            }
            is_inside = !is_inside;
        }
        offset += line.len();
    }
    findings
}

fn layout(file: &File) -> Vec<Finding> {
    let mut findings = Vec::new();
    let written = WRITTEN.contains(&file.extension());
    let lines = file.text.lines().count();
    if let Some(what) = structure::long_file(lines).filter(|_| written) {
        findings.push(file.finding(file.text.len(), what));
    }
    if file.extension() == "json" || file.is_below(&[RELEASED_DATA]) || file.text.is_empty() {
        return findings; // Captured responses of other venues stay as they came.
    }
    for (index, line) in file.text.split('\n').enumerate() {
        if line.ends_with([' ', '\t', '\r']) {
            let (path, line) = (file.path.clone(), index + 1);
            findings.push(Finding { path, line, what: "white space ends the line".into() });
        }
    }
    if !file.text.ends_with('\n') || file.text.ends_with("\n\n") {
        findings.push(file.finding(file.text.len(), "a file ends with one line feed"));
    }
    findings
}

fn unsafe_code(file: &File) -> Vec<Finding> {
    if file.is_below(UNSAFE_ALLOWED) {
        return Vec::new();
    }
    let found = words(&file.code).filter(|(_, word)| *word == "unsafe");
    found.map(|(at, _)| file.finding(at, format!("unsafe outside {UNSAFE_ALLOWED:?}"))).collect()
}

fn system_specific(file: &File) -> Vec<Finding> {
    if file.is_below(SYSTEM_SPECIFIC) || file.extension() != "rs" {
        return Vec::new();
    }
    let listed = Vec::from_iter(SYSTEM_WORDS.split(' '));
    let calls = words(&file.code).filter(|(_, word)| listed.contains(word));
    let strings = SYSTEM_STRINGS.into_iter().flat_map(|it| file.text.match_indices(it));
    let found = calls.chain(strings).filter(|(at, _)| !file.is_test(*at));
    found
        .map(|(at, text)| {
            file.finding(at, format!("`{text}` depends on the system: move it to common/platform"))
        })
        .collect()
}

fn floats(file: &File) -> Vec<Finding> {
    if file.is_below(FLOATS_ALLOWED) {
        return Vec::new();
    }
    let is_type = |word: &str| {
        matches!(word, "f32" | "f64") || word.ends_with("_f32") || word.ends_with("_f64")
    };
    let types = words(&file.code).filter(|(_, word)| is_type(word)).map(|(at, _)| at);
    let what = "a float: prices, quantities and money are integers";
    types.chain(float_literals(&file.code)).map(|at| file.finding(at, what)).collect()
}

/// In a pure crate a map names its hasher: `HashMap<K, V, S>`, `HashSet<T, S>`.
fn default_hashers(file: &File) -> Vec<Finding> {
    if !file.is_below(PURE) {
        return Vec::new();
    }
    let mut findings = Vec::new();
    for (at, word) in words(&file.code) {
        let parameters = match word {
            "HashMap" => 3,
            "HashSet" => 2,
            _ => continue,
        };
        let rest = file.code[at + word.len()..].trim_start();
        let rest = rest.strip_prefix("::").unwrap_or(rest).trim_start();
        let constructs = ["new(", "with_capacity(", "from("].iter().any(|it| rest.starts_with(it));
        let default = match rest.strip_prefix('<') {
            Some(inside) => generic_count(inside) < parameters,
            None => constructs,
        };
        if default {
            findings.push(file.finding(at, format!("a `{word}` with the default hasher")));
        }
    }
    findings
}

/// Counts the parameters up to the `>` that closes the list.
fn generic_count(inside: &str) -> usize {
    let (mut depth, mut count, mut open) = (0, 0, false);
    let mut before = ' ';
    for character in inside.chars() {
        match character {
            '>' if before == '-' => {} // An arrow.
            '>' if depth == 0 => break,
            '<' | '(' | '[' => depth += 1,
            '>' | ')' | ']' => depth -= 1,
            ',' if depth == 0 => open = false,
            _ => {}
        }
        if !open && !character.is_whitespace() && character != ',' {
            (open, count) = (true, count + 1);
        }
        before = character;
    }
    count
}

fn impure(file: &File) -> Vec<Finding> {
    if !file.is_below(PURE) {
        return Vec::new();
    }
    let mut findings = Vec::new();
    for (at, word) in words(&file.code) {
        if IMPURE_WORDS.contains(&word) {
            findings.push(file.finding(at, format!("`{word}` in a pure crate")));
        }
        if word == "std" {
            let rest = &file.code[at..];
            let clock_or_thread =
                ["std::time", "std::thread"].iter().any(|it| rest.starts_with(it));
            if clock_or_thread || !file.is_test(at) {
                findings.push(file.finding(at, "`std` in a crate that builds without it"));
            }
        }
    }
    findings
}

fn no_std_declared(files: &[File]) -> Vec<Finding> {
    let roots = files
        .iter()
        .filter(|file| PURE.iter().any(|prefix| file.path.strip_prefix(prefix) == Some("lib.rs")));
    roots
        .filter(|file| !file.code.contains("#![no_std]"))
        .map(|file| file.finding(0, "the crate must say `#![no_std]`"))
        .collect()
}

fn decisions_linked(files: &[File]) -> Vec<Finding> {
    let index = files.iter().find(|file| file.path == "docs/internals/ARCHITECTURE.md");
    let index = index.map_or("", |file| file.text.as_str());
    files
        .iter()
        .filter(|file| file.path.starts_with("docs/internals/decisions/"))
        .filter(|file| !index.contains(&format!("(decisions/{})", file.name())))
        .map(|file| file.finding(0, "docs/internals/ARCHITECTURE.md has no link to this decision"))
        .collect()
}

/// Links between our own pages. What points to the network is not looked up.
fn broken_links(files: &[File]) -> Vec<Finding> {
    let paths: BTreeSet<&str> = files.iter().map(|file| file.path.as_str()).collect();
    let exists = |target: &str| {
        paths.contains(target) || paths.iter().any(|path| path.starts_with(&format!("{target}/")))
    };
    let mut findings = Vec::new();
    for file in files.iter().filter(|file| file.extension() == "md") {
        for (at, link) in links(&file.text) {
            let page = link.split('#').next().unwrap_or("");
            if !page.is_empty() && !page.contains(':') && !exists(&resolve(&file.path, page)) {
                findings.push(file.finding(at, format!("a link to `{link}`, which is not there")));
            }
        }
    }
    findings
}

/// The targets of `[text](target)` outside code.
fn links(text: &str) -> Vec<(usize, &str)> {
    let (mut found, mut offset, mut in_code) = (Vec::new(), 0, false);
    for line in text.split_inclusive('\n') {
        if line.trim_start().starts_with("```") {
            in_code = !in_code;
        }
        for (at, _) in line.match_indices("](").filter(|_| !in_code) {
            let target = &line[at + 2..];
            if let Some(length) = target.find(')') {
                found.push((offset + at, &target[..length]));
            }
        }
        offset += line.len();
    }
    found
}

/// Resolves a link on a page to a path from the root.
fn resolve(page: &str, link: &str) -> String {
    let mut parts: Vec<&str> = page.split('/').collect();
    parts.pop();
    for part in link.trim_end_matches('/').split('/') {
        match part {
            "." | "" => {}
            ".." => drop(parts.pop()),
            _ => parts.push(part),
        }
    }
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lines on which a rule finds something.
    fn lines(rule: fn(&File) -> Vec<Finding>, path: &str, text: &str) -> Vec<usize> {
        rule(&File::new(path, text)).into_iter().map(|finding| finding.line).collect()
    }

    #[track_caller]
    fn check(rule: fn(&File) -> Vec<Finding>, path: &str, text: &str, expected: &[usize]) {
        assert_eq!(lines(rule, path, text), expected, "{path}: {text}");
    }

    #[test]
    fn unfinished_work_is_found_in_code_and_in_notes() {
        for name in UNFINISHED {
            check(unfinished, "app/src/a.rs", &format!("a\n{name}()"), &[2]);
            check(unfinished, "app/src/a.rs", &format!("// {name}\n\"{name}\""), &[]);
            check(unfinished, "app/src/a.rs", &format!("my_{name}()"), &[]);
        }
        for note in UNFINISHED_NOTES {
            check(unfinished, "app/src/a.rs", &format!("// a\n// {note}: b"), &[2]);
            check(unfinished, "docs/a.md", note, &[1]);
            check(unfinished, ".ci/run", &format!("mktemp /a/{note}{note}"), &[]);
        }
    }

    #[test]
    fn tests_that_are_switched_off_are_found() {
        for attribute in TESTS_OFF {
            check(tests_off, "tests/a.rs", &format!("#[{attribute} = 1]\nfn a() {{}}"), &[1]);
            check(tests_off, "app/src/a.rs", &format!("a\n#[cfg_attr(b, {attribute})]"), &[2]);
            check(tests_off, "tests/a.rs", &format!("// #[{attribute}]\n{attribute}[0]"), &[]);
        }
    }

    #[test]
    fn only_tests_may_not_sleep() {
        let text = "thread::sleep(a);\n#[cfg(test)]\nmod tests {\nfn a() { thread::sleep(b) }\n}";
        check(sleeping_tests, "app/src/a.rs", text, &[4]);
        check(sleeping_tests, "tests/a.rs", text, &[1, 4]);
        check(sleeping_tests, "common/store/src/tests.rs", text, &[1, 4]);
        check(sleeping_tests, "tests/a.rs", "fn no_sleep_here() {} // sleep", &[]);
        check(sleeping_tests, "tests/a.rs", "thread::park_timeout(a)", &[1]);
        check(sleeping_tests, WAITS, text, &[]);
    }

    #[test]
    fn rust_code_in_a_doc_comment_is_found() {
        check(doc_examples, "a.rs", "/// ```\n/// a()\n/// ```\n  //! ```rust\n//! ```", &[1, 4]);
        check(doc_examples, "a.rs", "//! ```text\n//! a\n//! ```\n// ```", &[]);
    }

    #[test]
    fn layout_is_looked_at_in_every_text() {
        check(layout, "app/src/a.rs", "a\nb\n", &[]);
        check(layout, "app/src/a.rs", "a \nb\n", &[1]);
        check(layout, "docs/a.md", "a\nb\t\n", &[2]);
        check(layout, "docs/a.md", "a\r\nb\n", &[1]);
        check(layout, "Makefile", "a\nb", &[2]);
        check(layout, "docs/a.md", "a\n\n", &[3]);
        check(layout, "tests/data/a.json", "{} ", &[]);
        check(layout, "app/src/a.rs", &"a\n".repeat(800), &[]);
        check(layout, "app/src/a.rs", &"a\n".repeat(801), &[802]);
        check(layout, "tests/rules/golden/a.txt", &"a\n".repeat(801), &[]);
    }

    #[test]
    fn unsafe_stays_in_its_modules() {
        check(unsafe_code, "common/store/src/log.rs", "a\nunsafe { b }", &[2]);
        check(unsafe_code, "common/store/src/map.rs", "unsafe { b }", &[]);
        check(unsafe_code, "common/store/src/log.rs", "#![deny(unsafe_code)] // unsafe", &[]);
    }

    #[test]
    fn what_depends_on_the_system_stays_in_its_crate() {
        let source = "futex::wait()\n// futex\nread(\"/proc/self\")";
        check(system_specific, "common/store/src/log.rs", source, &[1, 3]);
        check(system_specific, "common/platform/src/linux.rs", source, &[]);
    }

    #[test]
    fn floats_are_found_as_types_methods_and_literals() {
        check(floats, "app/src/a.rs", "let a: f64 = b;\nlet c = 1.5;", &[1, 2]);
        check(floats, "gateway/server/src/a.rs", "a.as_secs_f64()", &[1]);
        check(floats, "tests/a.rs", "let price = 30000.95999999;", &[1]);
        check(floats, "app/src/a.rs", "// f64\n\"1.5\"; 0..5; a.0.1; 0xf64", &[]);
        check(floats, "tests/bench/src/main.rs", "1.5", &[]);
    }

    #[test]
    fn a_map_of_the_engine_names_its_hasher() {
        for (text, found) in [
            ("HashMap<u64, Order>", 1),
            ("HashMap<u64, (A, B)>", 1),
            ("HashMap<u64, Vec<(A, B)>, Keyed>", 0),
            ("HashMap<\n u64,\n Order,\n Keyed,\n>", 0),
            ("HashSet<u64>", 1),
            ("HashSet<u64, Keyed>", 0),
            ("HashMap<u64, fn(A) -> B>", 1),
            ("HashMap::new()", 1),
            ("HashMap::<u64, Order>::new()", 1),
            ("HashMap::with_hasher(keyed)", 0),
            ("use hashbrown::HashMap;", 0),
        ] {
            check(default_hashers, "engine/src/a.rs", text, &[1][..found]);
            check(default_hashers, "app/src/a.rs", text, &[]);
        }
    }

    #[test]
    fn the_engine_knows_no_clock_no_thread_no_chance_and_no_std() {
        for text in [
            "use std::collections::BTreeMap;",
            "std::time::Duration",
            "fn a(b: Instant) {}",
            "SystemTime::now()",
            "rand::random()",
            "#[cfg(test)] mod tests { use std::thread; }",
        ] {
            check(impure, "engine/src/a.rs", text, &[1]);
            check(impure, "common/protocol/src/a/b.rs", text, &[1]);
            check(impure, "common/store/src/a.rs", text, &[]);
        }
        let tests = "#[cfg(test)] extern crate std;\n#[cfg(test)] mod tests { use std::vec; }";
        check(impure, "engine/src/a.rs", tests, &[]);
        check(impure, "engine/src/a.rs", "#![no_std] // std\nuse core::mem; operand(a)", &[]);
    }

    #[test]
    fn a_rule_for_a_path_that_does_not_exist_is_found() {
        let files = [File::new("engine/src/lib.rs", "")];
        assert_eq!(missing_paths(&files, &["engine/src/", "engine/src/lib.rs"]).len(), 0);
        assert_eq!(missing_paths(&files, &["engine/src/", "common/protocol/src/"]).len(), 1);
    }

    #[test]
    fn pure_crates_declare_it() {
        let without = [File::new("engine/src/lib.rs", "// #![no_std]\n")];
        assert_eq!(no_std_declared(&without).len(), 1);
        let with =
            [File::new("engine/src/lib.rs", "#![no_std]\n"), File::new("app/src/lib.rs", "")];
        assert_eq!(no_std_declared(&with).len(), 0);
    }

    #[test]
    fn a_decision_without_a_link_is_found() {
        let decision = || File::new("docs/internals/decisions/0001-a.md", "a");
        let linked = File::new("docs/internals/ARCHITECTURE.md", "[a](decisions/0001-a.md)");
        assert_eq!(decisions_linked(&[decision()]).len(), 1);
        assert_eq!(decisions_linked(&[decision(), linked]).len(), 0);
    }

    #[test]
    fn a_link_to_a_page_that_is_not_there_is_found() {
        let page = |text: &str| {
            broken_links(&[File::new("docs/a.md", text), File::new("README.md", "b")]).len()
        };
        assert_eq!(page("[b](../README.md#c) [d](https://e.f) [g](#h) [i](../docs/)"), 0);
        assert_eq!(page("[b](README.md)"), 1);
        assert_eq!(page("```\na[0](b)\n```\n"), 0);
    }
}
