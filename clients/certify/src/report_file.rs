//! Report files, and the parts that the reports of `certify` and of the drills have in common.

use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use protocol::text::is_hidden;

const STYLE: &str = include_str!("report.css");
const FONT: &[u8] = include_bytes!("../../../gateway/web/inter.woff2");
const LOGO: &str = "<svg viewBox=\"0 0 24 24\" width=\"22\" height=\"22\" aria-hidden=\"true\">\
    <path class=\"ring\" d=\"M7.4 1.5h9.2l5.9 5.9v9.2l-5.9 5.9H7.4l-5.9-5.9V7.4z\"/>\
    <path d=\"M9.3 6.3h5.4l3 3v5.4l-3 3H9.3l-3-3V9.3z\"/></svg>";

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
    pub(crate) fn check(&self) -> Result<()> {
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

/// A self-contained page in the web UI's design. `style` adds to the common styles.
pub fn html_page(title: &str, style: &str, body: &str) -> String {
    format!(
        "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <title>{title}</title>\n<style>\n@font-face {{ font-family: Inter; \
         font-weight: 400 600; src: url(data:font/woff2;base64,{}); }}\n{STYLE}{style}</style>\n\
         <header>{LOGO}<strong>Open Outcry</strong><span>{title}</span></header>\n\
         <main>\n{body}</main>\n</html>\n",
        BASE64_STANDARD.encode(FONT),
    )
}

/// Escapes text for HTML and XML, including attributes.
pub fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => safe += "&amp;",
            '<' => safe += "&lt;",
            '>' => safe += "&gt;",
            '"' => safe += "&quot;",
            '\'' => safe += "&#39;",
            '\n' | '\t' => safe.push(character),
            // XML cannot represent control characters and these two. Other hidden ones can reorder text.
            it if is_hidden(it) || matches!(it, '\u{fffe}' | '\u{ffff}') => safe.push('\u{fffd}'),
            it => safe.push(it),
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_have_the_colours_of_the_web_ui() {
        let web = include_str!("../../../gateway/web/style.css");
        let declarations = STYLE.split([';', '{']).map(str::trim);
        let colours =
            Vec::from_iter(declarations.filter(|it| it.starts_with("--") && it.contains('#')));
        assert_eq!(colours.len(), 22, "eleven for each theme");
        for colour in colours {
            assert!(web.contains(&format!("{colour};")), "gateway/web/style.css lacks {colour}");
        }
    }
}
