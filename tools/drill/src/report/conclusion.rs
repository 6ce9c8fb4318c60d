//! The verdict of a whole drill, which all formats share.

use crate::traders::Load;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Conclusion {
    /// With what was shown.
    Passed(&'static str),
    Violated,
    MissedTarget,
    /// With the reason why the drill proves less than it should.
    Incomplete(String),
}

impl Conclusion {
    pub(crate) const fn is_passed(&self) -> bool {
        matches!(self, Conclusion::Passed(_))
    }

    /// The last line in the terminal.
    pub(crate) fn line(&self, load: &Load) -> String {
        let line = format!("{}: {}", self.word().to_lowercase(), self.reason());
        match load.shortfall() {
            Some(shortfall) => format!("{line}; {shortfall}"),
            None => line,
        }
    }

    /// The top of a page.
    pub(crate) fn heading(&self, load: &Load) -> String {
        let class = match self {
            Conclusion::Passed(_) => "good",
            Conclusion::Violated => "bad",
            Conclusion::MissedTarget | Conclusion::Incomplete(_) => "late",
        };
        let mut sentences = self.reason() + ".";
        sentences[..1].make_ascii_uppercase();
        if let Some(shortfall) = load.shortfall() {
            let link = if self.is_passed() { "But" } else { "Also," };
            sentences += &format!(" {link} {shortfall}.");
        }
        format!("<p class=\"state {class}\">{}</p>\n<h1>{sentences}</h1>\n", self.word())
    }

    const fn word(&self) -> &'static str {
        match self {
            Conclusion::Passed(_) => "Passed",
            Conclusion::Violated | Conclusion::MissedTarget => "Failed",
            Conclusion::Incomplete(_) => "Incomplete",
        }
    }

    fn reason(&self) -> String {
        match self {
            Conclusion::Passed(shown) => (*shown).to_owned(),
            Conclusion::Violated => "a guarantee was violated".to_owned(),
            Conclusion::MissedTarget => "a target was missed".to_owned(),
            Conclusion::Incomplete(reason) => {
                format!("{reason}; what was checked violated no guarantee")
            }
        }
    }
}
