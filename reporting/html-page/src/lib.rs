//! The frame and the styles that all HTML reports share: those of `certify`, the drills and backtests.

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
