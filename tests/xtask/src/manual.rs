//! Limits the length of the users' manual, so that a release makes room for what it adds.

use crate::files::{File, Finding};

const INDEX: &str = "docs/README.md";
const INTERNALS: &str = "docs/internals/";
pub(crate) const GUIDES: &str = "docs/guides/";

/// 3,000 fewer than release 0.11 has.
const MANUAL_WORDS_MAX: usize = 76_752;
const GUIDE_WORDS_MAX: usize = 900;

pub(crate) fn long_manual(files: &[File]) -> Option<Finding> {
    let words: usize = files.iter().filter(|file| is_users_page(file)).map(word_count).sum();
    if words <= MANUAL_WORDS_MAX {
        return None;
    }
    let what = format!(
        "the users' pages have {words} words, and may have {MANUAL_WORDS_MAX}: remove what is said twice or \
         repeats `--help`, or move details to {INTERNALS}"
    );
    Some(Finding { path: INDEX.into(), line: 1, what })
}

pub(crate) fn long_guide(file: &File) -> Option<Finding> {
    if !file.is_below(&[GUIDES]) {
        return None;
    }
    let words = word_count(file);
    if words <= GUIDE_WORDS_MAX {
        return None;
    }
    let what = format!(
        "this guide has {words} words, and may have {GUIDE_WORDS_MAX}: move details to the reference"
    );
    Some(file.finding(0, what))
}

fn is_users_page(file: &File) -> bool {
    file.is_below(&["docs/"]) && !file.is_below(&[INTERNALS]) && file.extension() == "md"
}

/// Counts as `wc -w` does, so code and the bars of tables count too.
fn word_count(file: &File) -> usize {
    file.text.split_whitespace().count()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(path: &str, words: usize) -> File {
        File::new(path, &"word\n".repeat(words))
    }

    #[test]
    fn one_word_above_the_limit_is_found_only_on_a_users_page() {
        for (path, is_found) in [
            (INDEX, true),
            ("docs/reference/admin.md", true),
            ("docs/reference/example.toml", false),
            ("docs/internals/b.md", false),
            ("README.md", false),
        ] {
            let files = [page("docs/start/clients.md", MANUAL_WORDS_MAX), page(path, 1)];
            assert_eq!(long_manual(&files).is_some(), is_found, "{path}");
        }
    }

    #[test]
    fn a_long_guide_is_found() {
        assert!(long_guide(&page("docs/guides/backtest.md", GUIDE_WORDS_MAX)).is_none());
        assert!(long_guide(&page("docs/guides/backtest.md", GUIDE_WORDS_MAX + 1)).is_some());
        assert!(long_guide(&page("docs/reference/admin.md", GUIDE_WORDS_MAX + 1)).is_none());
    }
}
