//! Checks the tables of docs/reference/binance.md against the code: each request and stream is implemented or not as
//! its row states, and none is missing.

use std::collections::{BTreeMap, BTreeSet};

use methods::{Kind, Route};

use binance_api::request;
use binance_streams::name::Name;

const PAGE: &str =
    include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/reference/binance.md"));

/// Returns the code spans in a table's first column, and whether each row marks them as implemented.
fn rows(from: &str, to: &str) -> BTreeMap<String, bool> {
    let (_, part) = PAGE.split_once(from).expect("the chapter begins");
    let (part, _) = part.split_once(to).expect("the chapter ends");
    let mut names = BTreeMap::new();
    for row in part.lines().filter(|line| line.starts_with('|')) {
        let cells: Vec<&str> = row.trim_matches('|').split('|').map(str::trim).collect();
        let verdicts = ["yes", "differs", "no", "*ours*"];
        let Some(verdict) = cells.iter().position(|cell| verdicts.contains(cell)) else { continue };
        for name in cells[..verdict].iter().flat_map(|cell| cell.split('`').skip(1).step_by(2)) {
            let is_new = names.insert(name.to_owned(), cells[verdict] != "no").is_none();
            assert!(is_new, "`{name}` appears twice");
        }
    }
    names
}

#[test]
fn the_page_lists_every_request_and_no_other() {
    let rows = rows("\n## REST and WebSocket API\n", "\n## Streams\n");
    let mut there = BTreeSet::new();
    for endpoint in crate::SPOT.endpoints() {
        if let Some(Route { verb, path }) = endpoint.method.spot_route() {
            there.insert(format!("{verb} {}", path.strip_prefix("/api/v3/").unwrap_or(path)));
        }
        there.extend(endpoint.method.name().map(str::to_owned));
    }
    // The methods for listen keys are retired; a setting enables them.
    let session = request::session_methods().filter(|method| method.kind() != Kind::ListenKey);
    there.extend(session.map(|method| method.label().to_owned()));
    let documented = rows.iter().filter(|(_, is_there)| **is_there).map(|(name, _)| name.clone());
    let documented: BTreeSet<String> = documented.collect();
    let differs: Vec<_> = documented.symmetric_difference(&there).collect();
    assert!(differs.is_empty(), "on the page or in the code alone: {differs:?}");
}

#[test]
fn the_page_states_which_streams_have_messages() {
    let rows = rows("\n## Streams\n", "\n### Server-Sent Events\n");
    assert!(rows.len() > 20, "{rows:?}");
    for (name, is_there) in rows {
        let text = name.replace("<s>", "btcusdt").replace("<i>", "1m");
        let found = Name::parse(&text).expect("a well-formed name").stream;
        assert_eq!(found.is_some(), is_there, "{name}");
    }
}

#[test]
fn the_page_names_the_commit_that_it_was_held_against() {
    let (head, _) = PAGE.split_once("\n## ").expect("a first chapter");
    let is_commit = |text: &str| text.len() >= 7 && text.bytes().all(|it| it.is_ascii_hexdigit());
    assert!(head.split('`').skip(1).step_by(2).any(is_commit), "{head}");
}
