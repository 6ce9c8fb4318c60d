//! `outcry verify`: the checks of a data folder, and of the history databases that belong to it.

use std::io::Write;
use std::path::Path;

use anyhow::Result;
use history::Target;
use inspect::verify::{print_result, verify_with};
use node::offline::Folder;
use store::Disk;

use crate::report_check::check_belongs;

/// Returns true if everything is intact. `url` names a history database outside the folder.
pub fn verify(data: &Path, url: Option<&str>, out: &mut dyn Write) -> Result<bool> {
    let opened = crate::bundle::open(data)?;
    let data = opened.folder();
    verify_with(data, |folder, out| verify_databases(data, folder, url, out), out)
}

/// Checks the named database, `report.db`, and the other SQLite files that retention waits for.
fn verify_databases(
    data: &Path,
    folder: &Folder,
    url: Option<&str>,
    out: &mut dyn Write,
) -> Result<bool> {
    let mut targets = Vec::from_iter(url.map(|it| Target::parse(it, data, None)).transpose()?);
    let own = Target::parse("", data, None)?;
    let registered = store::reporters::reporters(&Disk, &folder.data_dir.reporters)?;
    for name in registered.iter().map(|it| it.name()).chain([own.name()]) {
        let is_own = name == own.name();
        // A copied folder still names the database in the original.
        let is_of_original = !is_own
            && Path::new(name).parent().is_some_and(node::NodeFile::exists)
            && name.ends_with("/report.db");
        if is_of_original || targets.iter().any(|it| it.name() == name) {
            continue;
        }
        if Path::new(name).is_file() {
            targets.push(Target::parse(&format!("sqlite:{name}"), data, None)?);
        } else if !is_own {
            writeln!(out, "history database: {name} is not checked; name it with --database")?;
        }
    }
    let mut is_intact = true;
    for target in targets {
        let name = target.name();
        let line = match check_belongs(&target, folder) {
            // The exchange was stopped before the writer's first transaction.
            Err(error)
                if Path::new(name).is_file()
                    && matches!(
                        error.downcast_ref(),
                        Some(history::read::Error::Missing { .. })
                    ) =>
            {
                Ok(format!("{name} has no tables yet"))
            }
            checked => checked.map(|()| format!("{name} belongs to this log")),
        };
        is_intact &= print_result("history database", line, out)?;
    }
    Ok(is_intact)
}
