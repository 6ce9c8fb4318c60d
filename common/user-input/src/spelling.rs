//! Suggestions for misspelt names.

/// In a similar name, one character in this many may differ.
const CHARACTERS_PER_TYPO: usize = 4;

/// The known name with the fewest typos, if it is similar to the given one. Of equally similar names, the first wins.
pub fn nearest<'a>(given: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let similar = known.into_iter().filter_map(|name| {
        let typos_max = given.len().max(name.len()) / CHARACTERS_PER_TYPO;
        Some((typos_within(given, name, typos_max)?, name))
    });
    similar.min_by_key(|(typos, _)| *typos).map(|(_, name)| name)
}

/// The number of [`typos`], if there are at most `typos_max`.
pub fn typos_within(given: &str, known: &str, typos_max: usize) -> Option<usize> {
    // This also runs on an order thread, and the lengths rule out most names.
    if given.len().abs_diff(known.len()) > typos_max {
        return None;
    }
    Some(typos(given, known)).filter(|typos| *typos <= typos_max)
}

/// How many characters are wrong, missing, extra or transposed. Case does not count.
pub fn typos(given: &str, known: &str) -> usize {
    strsim::osa_distance(&given.to_lowercase(), &known.to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_similar_name_is_suggested() {
        let known = ["trade", "aggTrade", "idle_timeout_ms", "bot"];
        for (given, expected) in [
            ("trdae", Some("trade")),
            ("AGGTRADES", Some("aggTrade")),
            ("idle_timeout", Some("idle_timeout_ms")),
            ("bott", Some("bot")),
            ("tirad", None),
            ("", None),
        ] {
            assert_eq!(nearest(given, known), expected, "{given}");
        }
    }
}
