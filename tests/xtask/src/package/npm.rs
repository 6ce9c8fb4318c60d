//! The archive that `npm install` takes: the program, and `outcry/testing`. `packages/npm/package.json`
//! describes it; version and processor are added here.

use super::archive::{Entry, gzip, read, tar};
use super::parts::{Package, Parts, VERSION};
use anyhow::{Context, Result};
use serde_json::{Value, json};

const FOLDER: &str = "packages/npm";

pub(super) fn make(parts: &Parts<'_>) -> Result<Package> {
    let mut described: Value =
        serde_json::from_slice(&read(parts.root, &format!("{FOLDER}/package.json"))?)?;
    described["version"] = VERSION.into();
    described["os"] = json!([parts.architecture.system]);
    described["cpu"] = json!([parts.architecture.node]);
    let files = described["files"].as_array().context("package.json names no `files`")?;

    let described = serde_json::to_vec_pretty(&described)?;
    let mut entries = vec![Entry::file("package/package.json", described)];
    for name in files.iter().filter_map(Value::as_str).chain(["README.md"]) {
        let bytes = read(parts.root, &format!("{FOLDER}/{name}"))?;
        entries.push(Entry::file(format!("package/{name}"), bytes));
    }
    for license in ["LICENSE-APACHE", "LICENSE-MIT"] {
        entries.push(Entry::file(format!("package/{license}"), read(parts.root, license)?));
    }
    entries.push(Entry::program("package/bin/outcry", &parts.program));
    Ok(Package { name: format!("outcry-{VERSION}.tgz"), bytes: gzip(&tar(&entries)?)? })
}
