//! Lists the pages of the manual for `lib.rs`, which includes their text. The internals are left out.

use std::error::Error;
use std::fmt::Write;
use std::path::Path;
use std::{env, fs};

const SECTIONS: [&str; 5] = ["start", "guides", "concepts", "operate", "reference"];
/// The files that pages tell a reader to copy, by their paths in the repository.
const EXAMPLES: [&str; 9] = [
    "clients/examples/market_maker.py",
    "clients/examples/nautilus_futures.py",
    "clients/examples/nautilus_spot.py",
    "clients/examples/obi.html",
    "clients/examples/study.py",
    "packages/deploy/alerts.yml",
    "packages/deploy/drill-cluster.toml",
    "packages/deploy/nginx.conf",
    "packages/deploy/node.toml",
];

#[allow(clippy::print_stdout, reason = "cargo reads it")]
fn main() -> Result<(), Box<dyn Error>> {
    let mut entries = String::new();
    for section in SECTIONS {
        let folder = Path::new("../../docs").join(section);
        println!("cargo::rerun-if-changed={}", folder.display());
        let mut names = Vec::new();
        for entry in fs::read_dir(&folder)? {
            names.push(entry?.file_name().to_string_lossy().into_owned());
        }
        names.sort();
        for name in names.iter().filter(|name| name.ends_with(".md") || name.ends_with(".toml")) {
            writeln!(entries, "page!({:?}),", format!("docs/{section}/{name}"))?;
        }
    }
    for path in ["CHANGELOG.md"].into_iter().chain(EXAMPLES) {
        writeln!(entries, "page!({path:?}),")?;
    }
    fs::write(Path::new(&env::var("OUT_DIR")?).join("pages.rs"), format!("&[{entries}]"))?;
    Ok(())
}
