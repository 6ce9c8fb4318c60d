//! Finds four dense forms of code in the folders that are kept free of them.

use crate::files::{File, Finding};
use crate::source::words;

/// The judge decides whether a user's bot is called broken, so anyone must be able to check it.
pub(crate) const PLAIN: &[&str] = &["tools/certify/src/judge/"];

pub(crate) fn dense_forms(file: &File) -> Vec<Finding> {
    if !file.is_below(PLAIN) {
        return Vec::new();
    }
    let mut findings = Vec::new();
    for (at, word) in words(&file.code).filter(|(at, _)| !file.is_test(*at)) {
        let rest = file.code[at + word.len()..].trim_start();
        let advice = match word {
            "it" => "`it` says nothing: name the value",
            "let" if is_packed(rest) => "this `let` binds unrelated values: give each its own",
            "true" | "false" if rest.starts_with("=>") => "a `match` on a bool: use `if`",
            "filter" if rest.starts_with("(|_|") => "this filter ignores its value: use `if`",
            _ => continue,
        };
        findings.push(file.finding(at, advice));
    }
    findings
}

/// Whether the code after a `let` takes apart a tuple that it builds itself.
fn is_packed(code: &str) -> bool {
    let value = code.split_once('=').map_or("", |(_, value)| value.trim_start());
    code.starts_with('(') && value.starts_with('(')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dense_forms_are_found_in_the_judge() {
        let count = |folder, text| dense_forms(&File::new(&format!("{folder}a.rs"), text)).len();
        for dense in ["a.map(|it| 1)", "let (a, b) =\n (1, 2);", "true => 1,", "a.filter(|_| b)"] {
            assert_eq!([count(PLAIN[0], dense), count("app/src/", dense)], [1, 0], "{dense}");
        }
        for plain in ["// it", "let (a, b) = pair();", "A => true,", "a.filter(|(_, b)| b)"] {
            assert_eq!(count(PLAIN[0], plain), 0, "{plain}");
        }
    }
}
