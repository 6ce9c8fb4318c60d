//! Files of variables (`demo.env`), as a shell would read them.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result};

/// The largest file of variables.
const VARIABLES_BYTES_MAX: u64 = 1 << 20;

/// `NAME=value` lines, with or without `export` and quotes; `#` begins a comment.
pub struct Variables {
    file: String,
    pub values: BTreeMap<String, String>,
}

impl Variables {
    /// The error does not include the file's name.
    pub fn read(path: &Path) -> Result<Variables> {
        let text = super::text(path, VARIABLES_BYTES_MAX)?;
        let mut values = BTreeMap::new();
        for (line, number) in text.lines().zip(1..) {
            let Some((name, value)) = assignment(line) else { continue };
            let words = shlex::split(value).with_context(|| {
                format!(
                    "line {number}: {name} has an unclosed quote or ends in a backslash: close the value on that line"
                )
            })?;
            values.insert(name.to_owned(), words.join(" "));
        }
        Ok(Variables { file: path.display().to_string(), values })
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    pub fn need(&self, name: &str) -> Result<&str> {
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
