//! Counters for the problems of clients, such as unknown routes, wrong keys and repeated rejections.

use tracing::warn;

/// Further problems are not counted. A bot that scans hundreds of unknown symbols has one cause for all of them.
const PROBLEMS_MAX: usize = 200;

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

    pub(super) fn count(&mut self, problem: Problem, listed_from: u64) {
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

/// A client's text must not steer the terminal, or forge a line of the log.
fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}
