//! Runs every cell of the table in docs/operate/modes.md, except those of the ITCH feed.

use harness::modes::{ITCH, check_features};

#[test]
fn each_feature_works_or_is_named_at_the_start() {
    check_features(|feature| feature != ITCH);
}
