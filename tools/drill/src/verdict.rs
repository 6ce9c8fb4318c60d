//! The result of a check that a drill makes besides the comparison of responses and logs.

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Check {
    pub(crate) name: &'static str,
    pub(crate) verdict: Verdict,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// With a sentence about what was seen.
    Passed(String),
    /// With a sentence for each violation.
    Failed(Vec<String>),
    /// The check did not run, for this reason.
    LeftOut(String),
}

impl Verdict {
    pub(crate) const fn as_str(&self) -> &'static str {
        match self {
            Verdict::Passed(_) => "passed",
            Verdict::Failed(_) => "failed",
            Verdict::LeftOut(_) => "left out",
        }
    }

    pub(crate) fn details(&self) -> &[String] {
        match self {
            Verdict::Passed(line) | Verdict::LeftOut(line) => std::slice::from_ref(line),
            Verdict::Failed(lines) => lines,
        }
    }

    pub fn failures(&self) -> &[String] {
        if let Verdict::Failed(lines) = self { lines } else { &[] }
    }
}

/// The reason why a check is left out if no node has the whole drill in its log.
pub(super) const NO_COMPLETE_LOG: &str =
    "retention has deleted the start of the drill from every log: raise limits.retention_bytes_max";
