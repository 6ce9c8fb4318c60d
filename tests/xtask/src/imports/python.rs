//! Reads the imports of a Python file, also those in a function or under `TYPE_CHECKING`. It expects each
//! statement to begin a line, which ruff enforces.

/// One imported name.
pub(crate) struct Import<'a> {
    /// The module as it is written, with the leading dots of a relative import.
    pub(crate) module: &'a str,
    /// What `from` takes out of the module. It may be a submodule.
    pub(crate) name: Option<&'a str>,
}

pub(crate) fn imports(text: &str) -> Vec<Import<'_>> {
    let mut imports = Vec::new();
    for statement in statements(text) {
        match statement.as_slice() {
            ["import", modules @ ..] => {
                imports.extend(listed(modules).map(|module| Import { module, name: None }));
            }
            ["from", module, "import", names @ ..] => {
                imports.extend(listed(names).map(|name| Import { module, name: Some(name) }));
            }
            _ => {}
        }
    }
    imports
}

/// The entries of a list such as `a, b as c`, without their aliases.
fn listed<'a>(tokens: &[&'a str]) -> impl Iterator<Item = &'a str> {
    tokens.split(|token| *token == ",").filter_map(|entry| entry.first().copied())
}

/// The dotted names, commas and stars of each statement. Comments and strings are left out.
fn statements(text: &str) -> Vec<Vec<&str>> {
    let mut statements = Vec::new();
    let mut tokens = Vec::new();
    let mut open_parentheses = 0_usize;
    let mut rest = text;
    while !rest.is_empty() {
        let (token, after) = rest.split_at(token_length(rest));
        match token {
            "(" => open_parentheses += 1,
            ")" => open_parentheses = open_parentheses.saturating_sub(1),
            "\n" if open_parentheses == 0 => statements.push(std::mem::take(&mut tokens)),
            "," | "*" => tokens.push(token),
            _ if token.starts_with(is_in_dotted_name) => tokens.push(token),
            _ => {}
        }
        rest = after;
    }
    statements.push(tokens);
    statements
}

/// The bytes of the name, string, comment or other character with which the text begins.
fn token_length(text: &str) -> usize {
    let quotes = ["\"\"\"", "'''", "\"", "'"];
    if let Some(quote) = quotes.into_iter().find(|quote| text.starts_with(quote)) {
        return string_length(text, quote);
    }
    let end = if text.starts_with('#') {
        text.find('\n')
    } else if text.starts_with(is_in_dotted_name) {
        text.find(|letter| !is_in_dotted_name(letter))
    } else if text.starts_with("\\\n") {
        Some(2)
    } else {
        text.chars().next().map(char::len_utf8)
    };
    end.unwrap_or(text.len())
}

fn string_length(text: &str, quote: &str) -> usize {
    let mut letters = text.char_indices().skip(quote.len());
    while let Some((at, letter)) = letters.next() {
        if letter == '\\' {
            letters.next();
        } else if text[at..].starts_with(quote) {
            return at + quote.len();
        }
    }
    text.len()
}

fn is_in_dotted_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_' || letter == '.'
}
