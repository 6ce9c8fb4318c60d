//! The wheel for `pip install`: the program, and `outcry.testing`. Its metadata comes from
//! `packages/python/pyproject.toml`, which pip also uses for a build from source.

use super::archive::{Entry, read, sha256, zip};
use super::parts::{MACOS, Package, Parts, VERSION};
use crate::files::tree;
use anyhow::{Context, Result};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use std::fmt::Write;
use toml::{Table, Value};

const FOLDER: &str = "packages/python";
const LICENSES: [&str; 2] = ["LICENSE-APACHE", "LICENSE-MIT"];

pub(super) fn make(parts: &Parts<'_>) -> Result<Package> {
    let described = String::from_utf8(read(parts.root, &format!("{FOLDER}/pyproject.toml"))?)?;
    let described: Table = described.parse()?;
    let project = described.get("project").and_then(Value::as_table).context("no [project]")?;
    let readme = String::from_utf8(read(parts.root, &format!("{FOLDER}/README.md"))?)?;

    let tag = match (parts.architecture.system, parts.architecture.machine) {
        (MACOS, machine) => format!("py3-none-macosx_11_0_{}", machine.replace("aarch64", "arm64")),
        // The program needs no library: it runs with every glibc, and with musl.
        (_, machine) => format!("py3-none-manylinux_2_17_{machine}.musllinux_1_1_{machine}"),
    };
    let name = project.get("name").and_then(Value::as_str).context("no name in [project]")?;
    let stem = format!("{}-{VERSION}", name.replace('-', "_"));
    let information = format!("{stem}.dist-info");
    let mut entries = modules(parts)?;
    entries.push(Entry::program(format!("{stem}.data/scripts/outcry"), &parts.program));
    for license in LICENSES {
        let path = format!("{information}/licenses/{license}");
        entries.push(Entry::file(path, read(parts.root, license)?));
    }
    entries.push(Entry::file(format!("{information}/METADATA"), metadata(project, &readme)?));
    entries.push(Entry::file(format!("{information}/WHEEL"), wheel(&tag)));
    let points = entry_points(project);
    entries.push(Entry::file(format!("{information}/entry_points.txt"), points));
    let record = format!("{information}/RECORD");
    entries.push(Entry::file(&record, recorded(&entries, &record)));
    Ok(Package { name: format!("{stem}-{tag}.whl"), bytes: zip(&entries)? })
}

/// The files of the Python package.
fn modules(parts: &Parts<'_>) -> Result<Vec<Entry>> {
    let source = format!("{FOLDER}/src/");
    let files = tree(parts.root)?.into_iter();
    let files = files.filter_map(|file| {
        let path = file.path.strip_prefix(&source)?.to_owned();
        Some(Entry::file(path, file.text))
    });
    Ok(files.collect())
}

/// The fields of `[project]` in Python's metadata format, followed by the README.
fn metadata(project: &Table, readme: &str) -> Result<String> {
    let text = |name: &str| {
        let value = project.get(name).and_then(Value::as_str);
        value.with_context(|| format!("pyproject.toml: [project] has no text `{name}`"))
    };
    let list = |name: &str| {
        let values = project.get(name).and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
        values.iter().filter_map(Value::as_str)
    };
    let mut fields =
        format!("Metadata-Version: 2.4\nName: {}\nVersion: {VERSION}\n", text("name")?);
    writeln!(fields, "Summary: {}", text("description")?)?;
    writeln!(fields, "Keywords: {}", list("keywords").collect::<Vec<_>>().join(","))?;
    for classifier in list("classifiers") {
        writeln!(fields, "Classifier: {classifier}")?;
    }
    writeln!(fields, "License-Expression: {}", text("license")?)?;
    for license in LICENSES {
        writeln!(fields, "License-File: {license}")?;
    }
    writeln!(fields, "Requires-Python: {}", text("requires-python")?)?;
    let extras = project.get("optional-dependencies").and_then(Value::as_table);
    for (extra, packages) in extras.into_iter().flatten() {
        writeln!(fields, "Provides-Extra: {extra}")?;
        for package in packages.as_array().into_iter().flatten().filter_map(Value::as_str) {
            writeln!(fields, "Requires-Dist: {package}; extra == \"{extra}\"")?;
        }
    }
    writeln!(fields, "Description-Content-Type: text/markdown; charset=UTF-8\n\n{readme}")?;
    Ok(fields)
}

fn wheel(tag: &str) -> String {
    let mut text = "Wheel-Version: 1.0\nGenerator: outcry\nRoot-Is-Purelib: false\n".to_owned();
    let (before, platforms) = tag.rsplit_once('-').unwrap_or(("", tag));
    for platform in platforms.split('.') {
        text += &format!("Tag: {before}-{platform}\n");
    }
    text
}

fn entry_points(project: &Table) -> String {
    let groups = project.get("entry-points").and_then(Value::as_table);
    let mut text = String::new();
    for (group, points) in groups.into_iter().flatten() {
        text += &format!("[{group}]\n");
        for (name, what) in points.as_table().into_iter().flatten() {
            text += &format!("{name} = {}\n", what.as_str().unwrap_or_default());
        }
    }
    text
}

/// A line for each file, with its checksum; the list itself has none.
fn recorded(entries: &[Entry], record: &str) -> String {
    let lines = entries.iter().map(|Entry { path, bytes, .. }| {
        let sum = BASE64_URL_SAFE_NO_PAD.encode(sha256(bytes));
        format!("{path},sha256={sum},{}\n", bytes.len())
    });
    lines.chain([format!("{record},,\n")]).collect()
}
