//! The files to which commands write their reports.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::builder::{TypedValueParser, ValueParser, ValueParserFactory};

use crate::open::path_parser;

/// The value of `--report`. Its extension selects the format.
#[derive(Debug, Clone)]
pub struct ReportFile {
    pub path: PathBuf,
    pub format: ReportFormat,
}

#[derive(Debug, Clone, Copy)]
pub enum ReportFormat {
    Html,
    Json,
    Junit,
}

impl ValueParserFactory for ReportFile {
    type Parser = ValueParser;

    fn value_parser() -> ValueParser {
        ValueParser::new(path_parser().try_map(ReportFile::of_path))
    }
}

impl ReportFile {
    fn of_path(path: PathBuf) -> Result<ReportFile, String> {
        let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
        let format = match extension.to_str() {
            Some("html" | "htm") => ReportFormat::Html,
            Some("json") => ReportFormat::Json,
            Some("xml") => ReportFormat::Junit,
            _ => {
                return Err(format!(
                    "a report is .html, .json or .xml: write --report {}",
                    path.with_extension("html").display()
                ));
            }
        };
        Ok(ReportFile { path, format })
    }

    /// Fails now if the file cannot be written after a long run.
    pub fn check(&self) -> Result<()> {
        check_writable(&self.path)
    }

    pub fn write(&self, text: &str) -> Result<()> {
        self.write_with(|out| out.write_all(text.as_bytes()))
    }

    pub fn write_with(&self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<()> {
        let written = File::create(&self.path).map(BufWriter::new).and_then(|mut file| {
            write(&mut file)?;
            file.flush()
        });
        written.with_context(|| format!("cannot write {}", self.path.display()))
    }
}

/// Fails if no file can be written at this path.
pub fn check_writable(path: &Path) -> Result<()> {
    let advice = || format!("cannot write {}: name a file in a writable folder", path.display());
    ensure!(!path.is_dir(), advice());
    let folder = path.parent().filter(|it| *it != Path::new("")).unwrap_or(Path::new("."));
    tempfile::tempfile_in(folder).map(drop).with_context(advice)
}
