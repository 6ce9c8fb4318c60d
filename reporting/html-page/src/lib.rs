//! The shared parts of `--report` files: the frame and the styles of a page, its charts, and the writer of JUnit XML.

pub mod chart;
pub mod junit;

use base64::prelude::{BASE64_STANDARD, Engine};
use protocol::text::is_hidden;

const STYLE: &str = include_str!("page.css");
const FONT: &[u8] = include_bytes!("../../../gateway/web/inter.woff2");
const LOGO: &str = "<svg viewBox=\"0 0 24 24\" width=\"22\" height=\"22\" aria-hidden=\"true\">\
    <path class=\"ring\" d=\"M7.4 1.5h9.2l5.9 5.9v9.2l-5.9 5.9H7.4l-5.9-5.9V7.4z\"/>\
    <path d=\"M9.3 6.3h5.4l3 3v5.4l-3 3H9.3l-3-3V9.3z\"/></svg>";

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

/// One of the conditions under which a report was made, such as its date.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fact {
    pub name: &'static str,
    pub text: String,
}

impl Fact {
    pub fn new(name: &'static str, text: &str) -> Fact {
        Fact { name, text: text.to_owned() }
    }
}

/// The section "What was tested" of a page; empty without facts.
pub fn fact_list(facts: &[Fact]) -> String {
    if facts.is_empty() {
        return String::new();
    }
    let item = |fact: &Fact| format!("<dt>{}<dd>{}", fact.name, escaped(&fact.text));
    let items = String::from_iter(facts.iter().map(item));
    format!("<h2>What was tested</h2>\n<dl class=\"facts\">{items}</dl>\n")
}

/// A box with these lines, if there are any. `class` is `good`, `late`, `bad` or `plain`.
pub fn notice(class: &str, title: &str, lines: impl IntoIterator<Item = impl ToString>) -> String {
    // A unit stays with its number.
    let item = |line: String| format!("<li>{}", escaped(&line).replace(" ms", "&nbsp;ms"));
    let items = String::from_iter(lines.into_iter().map(|line| item(line.to_string())));
    if items.is_empty() {
        return items;
    }
    format!("<section class=\"list {class}\"><h2>{title}</h2><ul>{items}</ul></section>\n")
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
