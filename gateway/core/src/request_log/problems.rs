//! Counters for the problems of clients, such as unknown routes, wrong keys and repeated rejections.

use tracing::warn;

/// Further problems are not counted. A bot that scans hundreds of unknown symbols has one cause for all of them.
const PROBLEMS_MAX: usize = 200;
/// The most entries for rejections with one text. The last of them also counts all further causes.
const CAUSES_MAX: usize = 4;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// One word for programs, such as `route`.
    pub kind: &'static str,
    /// What happened. It identifies the problem.
    pub text: String,
    /// The next step.
    pub advice: String,
    pub count: u64,
}

impl Problem {
    pub(super) fn new(kind: &'static str, text: String, advice: impl Into<String>) -> Problem {
        Problem { kind, text, advice: advice.into(), count: 0 }
    }
}

#[derive(Debug, Default)]
pub(super) struct Problems {
    /// Each with the count from which it is listed.
    all: Vec<(Problem, u64)>,
    warns: bool,
}

impl Problems {
    pub(super) fn new(warns: bool) -> Problems {
        Problems { all: Vec::new(), warns }
    }

    pub(super) fn count(&mut self, mut problem: Problem, listed_from: u64) {
        if problem.kind == "rejection" {
            problem.text = self.text_for_cause(&problem);
        }
        let index = self.all.iter().position(|(known, _)| known.text == problem.text);
        let index = index.unwrap_or(self.all.len());
        if let Some((known, _)) = self.all.get_mut(index) {
            // The advice may quote a request, and the bot may have been changed since the first one.
            known.advice = problem.advice;
        } else if index < PROBLEMS_MAX {
            self.all.push((problem, listed_from));
        }
        let Some((problem, listed_from)) = self.all.get_mut(index) else { return };
        problem.count += 1;
        if self.warns && problem.count == *listed_from {
            warn!("your bot: {}: {}", one_line(&problem.text), one_line(&problem.advice));
        }
    }

    /// One response can have several causes, and the first often explains the later ones. Clients identify a problem
    /// by its text, so each further cause gets a number there.
    fn text_for_cause(&self, problem: &Problem) -> String {
        let mut text = problem.text.clone();
        for number in 2..=CAUSES_MAX {
            let known = self.all.iter().find(|(known, _)| known.text == text);
            if known.is_none_or(|(known, _)| is_same_advice(&known.advice, &problem.advice)) {
                break;
            }
            text = format!("{}, cause {number}", problem.text);
        }
        text
    }

    pub(super) fn has(&self, text: &str) -> bool {
        self.all.iter().any(|(known, _)| known.text == text)
    }

    pub(super) fn forget(&mut self, kind: &str) {
        self.all.retain(|(problem, _)| problem.kind != kind);
    }

    pub(super) fn listed(&self) -> Vec<Problem> {
        let listed = self.all.iter().filter(|(problem, listed_from)| problem.count >= *listed_from);
        listed.map(|(problem, _)| problem.clone()).collect()
    }
}

/// Numbers, assets and quoted parameters do not count, because they may differ in each order.
fn is_same_advice(one: &str, other: &str) -> bool {
    fn wording(advice: &str) -> impl Iterator<Item = char> {
        let words = advice.split(' ').filter(|word| !word.contains('='));
        words.flat_map(str::chars).filter(char::is_ascii_lowercase)
    }
    one == other || wording(one).eq(wording(other))
}

/// A client's text must not steer the terminal, or forge a line of the log.
fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cause_of_a_rejection_is_kept_up_to_the_limit() {
        let mut problems = Problems::default();
        let all =
            ["lacks 5 A: id=x", "halted", "lacks 7.25 B: id=y side=BUY", "late", "big", "small"];
        for advice in all {
            problems.count(Problem::new("rejection", "rejected".to_owned(), advice), 1);
        }
        let line =
            |problem: &Problem| format!("{} ({}): {}", problem.text, problem.count, problem.advice);
        let expected = [
            "rejected (2): lacks 7.25 B: id=y side=BUY",
            "rejected, cause 2 (1): halted",
            "rejected, cause 3 (1): late",
            "rejected, cause 4 (2): small",
        ];
        assert_eq!(Vec::from_iter(problems.listed().iter().map(line)), expected);
    }
}
