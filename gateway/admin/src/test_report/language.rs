//! The language of a test. Advice names the calls and options of its package.

use serde::Deserialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Language {
    Python,
    Node,
}

impl Language {
    pub fn either<T>(self, python: T, node: T) -> T {
        match self {
            Language::Python => python,
            Language::Node => node,
        }
    }

    /// Spells one of Python's names: `tick_size` is `tickSize` in Node.
    pub fn name(self, name: &str) -> String {
        if self == Language::Python {
            return name.to_owned();
        }
        let mut words = name.split('_');
        let mut spelled = words.next().unwrap_or_default().to_owned();
        for word in words {
            let mut letters = word.chars();
            spelled.extend(letters.next().map(|first| first.to_ascii_uppercase()));
            spelled.extend(letters);
        }
        spelled
    }

    /// A call whose first argument is a symbol. `rest` begins with its comma.
    pub(crate) fn call(self, function: &str, symbol: &str, rest: &str) -> String {
        let quote = self.either('"', '\'');
        format!("{}({quote}{symbol}{quote}{rest})", self.name(function))
    }
}
