//! Files of variables (`demo.env`), as a shell would read them.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result, bail};

/// The largest file of variables.
const VARIABLES_BYTES_MAX: u64 = 1 << 20;

/// `NAME=value` lines, with or without `export` and quotes; `#` begins a comment.
pub struct Variables {
    file: String,
    pub values: BTreeMap<String, String>,
    /// The line of each value that goes on in the next one. The file may hold other programs' values, such as a PEM key.
    unfinished: BTreeMap<String, usize>,
}

impl Variables {
    /// The error does not include the file's name.
    pub fn read(path: &Path) -> Result<Variables> {
        let text = super::text(path, VARIABLES_BYTES_MAX)?;
        let mut values = BTreeMap::new();
        let mut unfinished = BTreeMap::new();
        for (line, number) in text.lines().zip(1..) {
            let Some((name, value)) = assignment(line) else { continue };
            if let Some(words) = shlex::split(value) {
                values.insert(name.to_owned(), words.join(" "));
            } else {
                unfinished.insert(name.to_owned(), number);
            }
        }
        Ok(Variables { file: path.display().to_string(), values, unfinished })
    }

    /// Fails if the file has this variable, but its value cannot be read.
    pub fn check(&self, name: &str) -> Result<()> {
        let Some(line) = self.unfinished.get(name) else { return Ok(()) };
        bail!(
            "{}, line {line}: {name} has an unclosed quote or ends in a backslash: close the value on that line",
            self.file
        )
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    pub fn need(&self, name: &str) -> Result<&str> {
        self.check(name)?;
        self.get(name).with_context(|| format!("{} has no {name}", self.file))
    }
}

fn assignment(line: &str) -> Option<(&str, &str)> {
    let line = line.trim();
    let line = line.strip_prefix("export ").unwrap_or(line);
    let (name, value) = line.split_once('=')?;
    let name = name.trim();
    if name.starts_with('#') {
        return None;
    }
    Some((name, value))
}
