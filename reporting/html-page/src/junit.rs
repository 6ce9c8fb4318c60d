//! Reports as JUnit XML, which CI systems show as the results of tests.

use std::fmt;

use crate::{Fact, escaped};

/// One file. Its `Display` writes the XML, and escapes all texts.
#[derive(Debug, Default)]
pub struct Suite<'a> {
    /// The command without `outcry`, as in `drill failover`.
    pub command: &'a str,
    pub duration_ms: Option<u64>,
    pub facts: &'a [Fact],
    pub cases: Vec<Case>,
    pub output: String,
    pub error_output: String,
}

#[derive(Debug)]
pub struct Case {
    pub name: String,
    pub duration_ms: Option<u64>,
    pub status: Status,
    pub output: String,
}

/// The first line of a text is its summary.
#[derive(Debug)]
pub enum Status {
    Passed,
    Failed(String),
    /// The test itself could not run.
    Error(String),
    Skipped(String),
}

impl Case {
    pub fn new(name: &str, status: Status) -> Case {
        Case { name: name.to_owned(), duration_ms: None, status, output: String::new() }
    }
}

impl Status {
    /// It has passed if there are no failures.
    pub fn of_failures(failures: &[String]) -> Status {
        if failures.is_empty() { Status::Passed } else { Status::Failed(failures.join("\n")) }
    }

    /// The name and the text of its element.
    fn element(&self) -> Option<(&'static str, &str)> {
        match self {
            Status::Passed => None,
            Status::Failed(text) => Some(("failure", text)),
            Status::Error(text) => Some(("error", text)),
            Status::Skipped(text) => Some(("skipped", text)),
        }
    }
}

impl fmt::Display for Suite<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let elements = Vec::from_iter(self.cases.iter().filter_map(|case| case.status.element()));
        let count = |wanted: &str| elements.iter().filter(|(name, _)| *name == wanted).count();
        writeln!(f, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>")?;
        writeln!(
            f,
            "<testsuite name=\"outcry {}\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\"{}>",
            self.command,
            self.cases.len(),
            count("failure"),
            count("error"),
            count("skipped"),
            time_attribute(self.duration_ms)
        )?;
        if !self.facts.is_empty() {
            writeln!(f, "  <properties>")?;
            for Fact { name, text } in self.facts {
                writeln!(f, "    <property name=\"{name}\" value=\"{}\"/>", escaped(text))?;
            }
            writeln!(f, "  </properties>")?;
        }
        for case in &self.cases {
            write_case(f, self.command, case)?;
        }
        write_output(f, "system-out", &self.output)?;
        write_output(f, "system-err", &self.error_output)?;
        writeln!(f, "</testsuite>")
    }
}

fn write_case(f: &mut fmt::Formatter<'_>, class: &str, case: &Case) -> fmt::Result {
    let time = time_attribute(case.duration_ms);
    writeln!(f, "  <testcase classname=\"{class}\" name=\"{}\"{time}>", escaped(&case.name))?;
    if let Some((element, text)) = case.status.element() {
        // Some readers show only the message, and others only the content.
        let message = escaped(text.lines().next().unwrap_or_default());
        writeln!(f, "    <{element} message=\"{message}\">{}</{element}>", escaped(text))?;
    }
    write_output(f, "system-out", &case.output)?;
    writeln!(f, "  </testcase>")
}

fn write_output(f: &mut fmt::Formatter<'_>, element: &str, text: &str) -> fmt::Result {
    if text.is_empty() {
        return Ok(());
    }
    writeln!(f, "  <{element}>{}</{element}>", escaped(text))
}

fn time_attribute(duration_ms: Option<u64>) -> String {
    duration_ms.map(|ms| format!(" time=\"{}.{:03}\"", ms / 1_000, ms % 1_000)).unwrap_or_default()
}
