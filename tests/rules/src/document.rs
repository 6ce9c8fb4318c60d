//! Tests that docs/internals/rules.md and the pages that continue it list exactly the reject reasons that exist.

use std::fs;

use protocol::RejectReason;

/// The text that precedes the number of each section.
const SECTION: &str = "\n## ";

/// The numbers of the sections that name this reason.
fn sections_of(name: &str, rules: &str) -> Vec<String> {
    let quoted = format!("`{name}`");
    let sections = rules.split(SECTION).skip(1).filter(|section| section.contains(&quoted));
    let number = |section: &str| section.split('.').next().and_then(|it| it.parse::<u32>().ok());
    let mut numbers: Vec<u32> = sections.filter_map(number).collect();
    numbers.sort_unstable();
    numbers.into_iter().map(|number| format!("§{number}")).collect()
}

/// Returns the names in `reason` columns that are not reject reasons.
fn unknown_reasons(rules: &str) -> Vec<String> {
    let cells = |row: &str| -> Vec<String> {
        row.trim().trim_matches('|').split('|').map(|cell| cell.trim().to_owned()).collect()
    };
    let (mut column, mut unknown) = (None, Vec::new());
    for line in rules.lines() {
        if !line.trim_start().starts_with('|') {
            column = None;
            continue;
        }
        let row = cells(line);
        match column {
            // The first row of a table names its columns.
            None => column = Some(row.iter().position(|name| name == "reason")),
            Some(Some(at)) => {
                let names = row.get(at).map_or("", String::as_str).split('`').skip(1).step_by(2);
                let is_known = |name: &&str| {
                    RejectReason::ALL.iter().any(|reason| format!("{reason:?}") == **name)
                };
                unknown.extend(names.filter(|name| !is_known(name)).map(str::to_owned));
            }
            Some(None) => {}
        }
    }
    unknown
}

#[test]
fn the_rules_say_when_each_reason_is_given() {
    let docs = test_support::repository_path("docs/internals");
    let rules = [
        "rules.md",
        "rules-venue.md",
        "rules-futures.md",
        "rules-trading-days.md",
        "rules-stocks.md",
        "rules-short-sales.md",
    ]
    .map(|it| fs::read_to_string(docs.join(it)).unwrap())
    .concat();
    for reason in RejectReason::ALL {
        let name = format!("{reason:?}");
        assert!(!sections_of(&name, &rules).is_empty(), "no rule rejects with `{name}`");
    }
    assert_eq!(unknown_reasons(&rules), [""; 0]);
}

#[test]
fn a_reason_that_does_not_exist_is_found() {
    let table = "| no. | reason |\n|---|---|\n| 1 | `NoGenesis`, `NoSuchReason` |\n";
    assert_eq!(unknown_reasons(table), ["NoSuchReason"]);
    assert_eq!(unknown_reasons("| no. | event |\n|---|---|\n| 1 | `OrderClosed` |\n"), [""; 0]);
    assert_eq!(sections_of("NoGenesis", "a\n## 1. A\n`NoGenesis`\n## 2. B\n"), ["§1"]);
}
