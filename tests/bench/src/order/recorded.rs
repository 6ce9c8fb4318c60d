//! The file of recorded totals, with which CI compares a build.

use std::fs;
use std::path::Path;

use crate::Result;

const TOLERANCE_PERCENT: u64 = 2;
/// What the name of a count with the request log has more. It is compared with the count without, and not recorded.
pub(super) const LOGGED: &str = "-logged";
const LOGGED_PERCENT_MAX: u64 = 150;
const HEADING: &str = "\
# Instructions per order of the packaged program on x86-64 Linux. CI fails if a total is 2 % above its line.
# After an intended change: cargo xtask package && cargo xtask bench order --program dist/outcry --record FILE
";

pub(super) fn write(file: &Path, totals: &[(String, u64)]) -> Result<()> {
    let lines = String::from_iter(totals.iter().map(|(name, total)| format!("{name} {total}\n")));
    Ok(fs::write(file, HEADING.to_owned() + &lines)?)
}

pub(super) fn check(
    file: &Path,
    totals: &[(String, u64)],
    print: &mut dyn FnMut(&str),
) -> Result<()> {
    let text = fs::read_to_string(file).map_err(|error| format!("{}: {error}", file.display()))?;
    compare(&text, totals, print).map_err(|problem| format!("{}: {problem}", file.display()).into())
}

/// Prints each logged total as a multiple of its unlogged one, and returns whether all are within the limit.
pub(super) fn compare_logged(
    logged: &[(String, u64)],
    unlogged: &[(String, u64)],
    print: &mut dyn FnMut(&str),
) -> bool {
    let mut is_cheap = true;
    for (name, total) in logged {
        let base_name = name.replace(LOGGED, "");
        let Some((_, base)) = unlogged.iter().find(|(other, _)| *other == base_name) else {
            continue;
        };
        let percent = (100 * total).div_ceil(*base);
        print(&format!("{name}: {percent} % of {base_name}; the limit is {LOGGED_PERCENT_MAX}"));
        is_cheap &= percent <= LOGGED_PERCENT_MAX;
    }
    is_cheap
}

fn compare(
    text: &str,
    totals: &[(String, u64)],
    print: &mut dyn FnMut(&str),
) -> Result<(), String> {
    let mut too_high = Vec::new();
    for (name, total) in totals {
        let line =
            text.lines().find_map(|line| line.strip_prefix(name.as_str())?.strip_prefix(' '));
        let recorded: u64 = line
            .and_then(|count| count.trim().parse().ok())
            .ok_or(format!("no total for {name}: write the file with --record"))?;
        print(&format!("{name}: {:.3} times the recorded total", *total as f64 / recorded as f64));
        if 100 * total >= (100 + TOLERANCE_PERCENT) * recorded {
            too_high.push(name.as_str());
        }
    }
    if too_high.is_empty() {
        return Ok(());
    }
    Err(format!(
        "{} rose by {TOLERANCE_PERCENT} % or more. `cargo xtask bench order` shows the stages; if the cost is \
         intended, write the file again with --record",
        too_high.join(", ")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_logged_order_may_cost_half_as_much_again() {
        let unlogged = [("json-1".to_owned(), 5_000), ("json-64".to_owned(), 1_000)];
        for (total, is_cheap) in [(1_500, true), (1_501, false)] {
            let logged = [("json-logged-64".to_owned(), total)];
            assert_eq!(compare_logged(&logged, &unlogged, &mut |_| {}), is_cheap);
        }
    }

    #[test]
    fn a_total_fails_from_two_percent_above_its_line_or_without_one() {
        let text = format!("{HEADING}json-1 5000\njson-64 1000\n");
        for (name, total, passes) in [
            ("json-64", 1_019, true),
            ("json-64", 1_020, false),
            ("json-1", 900, true),
            ("json-6", 1, false),
        ] {
            let result = compare(&text, &[(name.to_owned(), total)], &mut |_| {});
            assert_eq!(result.is_ok(), passes, "{name} {total}");
        }
    }
}
