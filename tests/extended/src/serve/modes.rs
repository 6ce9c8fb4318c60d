//! Runs the cells of the ITCH feed in the table of docs/operate/modes.md.

use harness::modes::{ITCH, check_features};

#[test]
fn the_itch_feed_works_or_is_named_at_the_start() {
    check_features(|feature| feature == ITCH);
}
