//! The report as one page that loads nothing. Its size is limited, however long the run was.

pub(crate) mod charts;
pub(crate) mod heat;
mod tables;

use html_page::{chart, escaped, notice};

use crate::outcome::Outcome;

pub(crate) const STYLE: &str = include_str!("page.css");
/// The most recordings that are named.
const RECORDINGS_MAX: usize = 5;

pub(crate) fn html(outcome: &Outcome) -> String {
    let limits = outcome.limits().into_iter().map(|it| format!("<li>{}", escaped(it)));
    let parts = [
        head(outcome),
        charts::charts(outcome),
        format!("<h2>Figures</h2>\n{}", figures(outcome)),
        tables::parts(outcome),
        heat::months(outcome),
        tables::symbols(outcome),
        tables::liquidations(outcome),
        tables::trades(outcome),
        tables::fills(outcome),
        tables::rejections(outcome),
        format!("<h2>Settings</h2>\n{}", settings(outcome)),
        format!(
            "<h2>What this result cannot know</h2>\n<ul class=\"limits\">{}</ul>\n",
            limits.collect::<String>()
        ),
    ];
    chart::page(&format!("Backtest of {}", escaped(&outcome.title())), STYLE, &parts.concat())
}

fn head(outcome: &Outcome) -> String {
    let (class, state) = match outcome.problems.is_empty() {
        true => ("good", "Complete"),
        false => ("bad", "Incomplete"),
    };
    let figures = outcome.figures().concat();
    let last = match outcome.summary.futures {
        Some(_) => ["Funding", "Liquidations"],
        None => ["Trades", "Win rate"],
    };
    let shown = [
        &[
            "Profit",
            "Impact not charged",
            "Return",
            "Buy and hold",
            "Maximum drawdown",
            "Revalued profit",
        ][..],
        &last,
    ]
    .concat();
    let totals =
        figures.iter().filter(|it| shown.contains(&it.0)).map(|(label, number, remark)| {
            format!("<div><dt>{label}<dd>{number} <span>{}</span></div>", escaped(remark))
        });
    let warnings = outcome.all_warnings().chain(outcome.summary.caveats());
    format!(
        "<p class=\"state {class}\">{state}</p>\n<h1>{}, {}</h1>\n<p class=\"command\"><code>{}</code></p>\n\
         {}{}{}{}<dl class=\"totals\">{}</dl>\n",
        escaped(&outcome.title()),
        with_whole_dates(&outcome.played()),
        escaped(&outcome.command),
        notice("bad", "These are not the figures of a whole run", outcome.problems.iter()),
        notice("late", "Warnings", warnings),
        notice("plain", "Data", outcome.notes.iter()),
        notice(
            "plain",
            "Files",
            outcome.run_files.as_deref().map(bot_runner::run_files::kept_text).iter()
        ),
        totals.collect::<String>()
    )
}

/// A browser would break a line at the hyphen of a date.
fn with_whole_dates(text: &str) -> String {
    let whole = |word: &str| {
        if word.matches('-').count() == 2 {
            format!("<time>{word}</time>")
        } else {
            word.to_owned()
        }
    };
    Vec::from_iter(text.split(' ').map(whole)).join(" ")
}

fn figures(outcome: &Outcome) -> String {
    let groups = outcome.figures().map(|group| {
        let rows = group.iter().map(|(label, number, remark)| {
            let remark = with_whole_dates(&escaped(remark));
            format!("<div><dt>{label}<dd>{number} <span>{remark}</span></div>")
        });
        format!("<dl>{}</dl>", rows.collect::<String>())
    });
    format!("<div class=\"figures\">{}</div>\n", groups.concat())
}

fn settings(outcome: &Outcome) -> String {
    let kinds = Vec::from_iter(outcome.kinds.iter().map(|it| it.as_str()));
    let mut rows = vec![
        ("recording", format!("{} ({})", recordings_text(&outcome.recordings), kinds.join(", "))),
        ("mode", format!("{}, because {}", outcome.mode.as_str(), outcome.mode_reason)),
    ];
    let shifted =
        "The bot saw the recording shifted to the present. This report has the recorded dates.";
    rows.extend((outcome.shift_ms != 0).then(|| ("dates", shifted.to_owned())));
    let rows = rows.iter().chain(&outcome.settings);
    let rows = rows.map(|(name, value)| format!("<dt>{}<dd>{}", label(name), escaped(value)));
    format!("<dl class=\"settings\">{}</dl>\n", rows.collect::<String>())
}

pub(crate) fn recordings_text(all: &[String]) -> String {
    let mut named = Vec::from_iter(all.iter().take(RECORDINGS_MAX).cloned());
    for path in named.iter_mut().filter(|path| recordings::sample::is_sample(path.as_ref())) {
        *path = format!("{path}, {}", recordings::sample::NOTE);
    }
    let more = all.len() - named.len();
    named.extend((more > 0).then(|| format!("and {more} more")));
    named.join(", ")
}

/// Converts `rateLimits` to `Rate limits`.
fn label(name: &str) -> String {
    let word = |(at, it): (usize, char)| match it {
        _ if at == 0 => it.to_uppercase().to_string(),
        'A'..='Z' => format!(" {}", it.to_lowercase()),
        _ => it.to_string(),
    };
    name.char_indices().map(word).collect()
}
