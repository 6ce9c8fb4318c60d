//! The files in which a gateway logs the hits of its fault rules (docs/reference/faults.md).

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::Value;

/// Returns the older and the current file of a data folder.
pub fn paths(data: &Path) -> [PathBuf; 2] {
    ["faults.1.jsonl", "faults.jsonl"].map(|name| data.join(name))
}

/// Copies the files that exist into another data folder.
pub fn copy(data: &Path, into: &Path) -> Result<()> {
    for (from, to) in paths(data).iter().zip(paths(into)).filter(|it| it.0.exists()) {
        fs::copy(from, to).with_context(|| format!("cannot copy {}", from.display()))?;
    }
    Ok(())
}

/// Returns the hits that concern an order, oldest first. A line that a crash has cut short is skipped.
pub(crate) fn of_orders(data: &Path) -> Result<Vec<Value>> {
    let mut hits = Vec::new();
    for path in paths(data) {
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            read => read.with_context(|| format!("cannot read {}", path.display()))?,
        };
        let text = String::from_utf8_lossy(&bytes);
        let lines = text
            .lines()
            .filter(|it| it.contains("\"orderId\"") || it.contains("\"clientOrderId\""));
        hits.extend(lines.filter_map(|line| serde_json::from_str::<Value>(line).ok()));
    }
    Ok(hits)
}
