//! A list in a report, with its heading.

pub(crate) const LINES_SHOWN: usize = 10;

/// Returns nothing for an empty list.
pub(crate) fn section(heading: &str, lines: &[String]) -> Vec<String> {
    let heading = match lines.len() {
        0 => return Vec::new(),
        1..=LINES_SHOWN => format!("{heading}:"),
        count => format!("{heading}, the last {LINES_SHOWN} of {count}:"),
    };
    let shown = lines.iter().skip(lines.len().saturating_sub(LINES_SHOWN));
    [heading].into_iter().chain(shown.map(|line| format!("  {line}"))).collect()
}
