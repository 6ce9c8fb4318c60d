//! Messages that appear among a bot's output.

use cli_support::progress_line::write_above;
use cli_support::text::one_line;

/// Prints a line above the progress bar.
pub fn notice(text: &str) {
    write_above(format!("outcry: {}\n", one_line(text, 1_000)).as_bytes());
}
