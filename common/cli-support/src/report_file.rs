//! The files to which `certify` and the drills write their reports.

use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::{Context, Result, ensure};

/// A report file, whose extension selects the format.
#[derive(Debug, Clone)]
pub struct ReportFile {
    path: PathBuf,
    pub format: ReportFormat,
}

#[derive(Debug, Clone, Copy)]
pub enum ReportFormat {
    Html,
    Json,
    Junit,
}

impl FromStr for ReportFile {
    type Err = &'static str;

    fn from_str(path: &str) -> Result<ReportFile, &'static str> {
        let path = PathBuf::from(path);
        let format = match path.extension().and_then(|it| it.to_str()) {
            Some("html") => ReportFormat::Html,
            Some("json") => ReportFormat::Json,
            Some("xml") => ReportFormat::Junit,
            _ => return Err("a report is .html, .json or .xml"),
        };
        Ok(ReportFile { path, format })
    }
}

impl ReportFile {
    /// Fails now if the file cannot be written after a long run.
    pub fn check(&self) -> Result<()> {
        check_writable(&self.path)
    }

    pub fn write(&self, text: &str) -> Result<()> {
        let path = &self.path;
        std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
    }
}

/// Fails if no file can be written at this path.
pub fn check_writable(path: &Path) -> Result<()> {
    let advice = || format!("cannot write {}: name a file in a writable folder", path.display());
    ensure!(!path.is_dir(), advice());
    let folder = path.parent().filter(|it| *it != Path::new("")).unwrap_or(Path::new("."));
    tempfile::tempfile_in(folder).map(drop).with_context(advice)
}
