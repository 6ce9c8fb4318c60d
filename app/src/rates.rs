//! The value of `outcry load --rate`.

use std::str::FromStr;

/// Rates that were given in one word, separated by commas.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rates(pub Vec<u64>);

impl FromStr for Rates {
    type Err = String;

    fn from_str(text: &str) -> Result<Rates, String> {
        let parts = Vec::from_iter(text.split(','));
        let rates = parts.iter().map(|part| rate(part)).collect::<Result<_, _>>()?;
        if let Some(joined) = without_thousands_separators(&parts) {
            return Err(format!(
                "a comma can separate rates or thousands here: write --rate {joined}, or --rate {}",
                parts.join(" --rate ")
            ));
        }
        Ok(Rates(rates))
    }
}

/// A leading zero is the rest of a number such as `1,050`.
fn rate(text: &str) -> Result<u64, &'static str> {
    let rate = text.parse().ok().filter(|_| !text.starts_with('0')).filter(|rate| *rate > 0);
    rate.ok_or("expected whole numbers above 0 without thousands separators, as in 1000,5000")
}

/// Reads `1,500,2,500` as `1500,2500`. `None` if the list is not written like that: it has a number of four digits,
/// a short number that no three digits follow, or only numbers of three digits.
fn without_thousands_separators(parts: &[&str]) -> Option<String> {
    let mut numbers: Vec<String> = Vec::new();
    let mut has_separator = false;
    for group in parts.chunk_by(|_, next| next.len() == 3) {
        match group.first()?.len() {
            1 | 2 if group.len() > 1 => {
                has_separator = true;
                numbers.push(group.concat());
            }
            3 => numbers.push(group.join(",")),
            _ => return None,
        }
    }
    has_separator.then(|| numbers.join(","))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_that_reads_like_thousands_is_rejected() {
        for (text, advice) in [
            ("1,500", "write --rate 1500, or --rate 1 --rate 500"),
            ("12,500", "write --rate 12500,"),
            ("1,250,500", "write --rate 1250500,"),
            ("500,1,500,2,500", "write --rate 500,1500,2500,"),
            ("1,050", "without thousands separators"),
            ("100,000", "without thousands separators"),
            ("0", "above 0"),
        ] {
            let error = text.parse::<Rates>().unwrap_err();
            assert!(error.contains(advice), "{text}: {error}");
        }
    }

    #[test]
    fn other_lists_are_several_rates() {
        for (text, rates) in [
            ("500", &[500][..]),
            ("60,30", &[60, 30]),
            ("100,200,400", &[100, 200, 400]),
            ("10,50,100", &[10, 50, 100]),
            ("10,100,1000", &[10, 100, 1_000]),
        ] {
            assert_eq!(text.parse::<Rates>().unwrap().0, rates);
        }
    }
}
