//! A reading of a table as text: for `market info`, and as a `--table` that a user can paste.

use super::columns::Columns;
use super::layout::{Column, Layout};
use super::records::shown;
use super::vocabulary::{Role, roles};

/// The maximum number of levels and of ignored columns that are listed.
const LEVELS_SHOWN_MAX: usize = 2;
const IGNORED_SHOWN_MAX: usize = 40;

/// The flag that states this reading. A column that was not found has a placeholder in capitals.
pub(super) fn flag(columns: &Columns) -> String {
    format!("--table '{}'", statement(columns).replace('\'', r"'\''"))
}

/// The value of that flag.
pub(super) fn statement(columns: &Columns) -> String {
    let layout = columns.layout;
    let can_be_stated = |column: Column| match column {
        Column::Id => false,
        Column::Side | Column::Price | Column::Quantity => !columns.has(Column::Action),
        _ => true,
    };
    let mut items = vec![layout.kind().to_owned()];
    items.extend(single_roles(columns, can_be_stated));
    for (index, (&level, positions)) in columns.levels.iter().enumerate() {
        // Levels that the header names need not be stated, and may be hundreds.
        let is_named = Column::QUOTE.into_iter().zip(positions).all(|(column, position)| {
            let name = columns.names.get(*position).map_or("", String::as_str);
            roles(name).iter().any(|(role, _)| *role == Role { column, level: Some(level) })
        });
        if index == 0 || !is_named || !columns.has_header {
            items.extend(level_roles(columns, level, positions));
        }
    }
    for column in columns.missing() {
        let is_level = layout == Layout::BookSnapshots && column != Column::Time;
        let word = format!("{column}{}", if is_level { "1" } else { "" });
        items.push(format!("{word}={}_COLUMN", word.to_uppercase().replace('-', "_")));
    }
    items.extend(columns.buy.iter().map(|value| format!("buy={}", shown(value))));
    items.extend(columns.dismissed.iter().map(|at| format!("ignore={}", columns.reference(*at))));
    items.join(",")
}

/// The role of each column, the ignored columns, and the guesses.
pub(super) fn lines(columns: &Columns, more_guesses: &[String]) -> Vec<String> {
    let mut items = single_roles(columns, |_| true);
    for (&level, positions) in columns.levels.iter().take(LEVELS_SHOWN_MAX) {
        items.extend(level_roles(columns, level, positions));
    }
    if columns.levels.len() > LEVELS_SHOWN_MAX {
        items.push(format!("and so on for {} levels", columns.levels.len()));
    }
    items.extend(columns.buy.iter().map(|value| format!("buy={}", shown(value))));
    let source = if columns.statement.is_some() { ", as --table states" } else { "" };
    let mut lines = vec![
        format!("  kind    {}{source}", columns.layout.kind()),
        format!("  columns {}", items.join(", ")),
        format!("  ignored {}", unused(columns)),
    ];
    let guesses = columns.guesses.iter().chain(more_guesses);
    lines.extend(guesses.map(|guess| format!("  guessed {guess}")));
    lines
}

/// Lists the columns without a role.
pub(super) fn unused(columns: &Columns) -> String {
    let unused = columns.unused();
    let listed = unused.iter().take(IGNORED_SHOWN_MAX).map(|position| columns.reference(*position));
    let listed = Vec::from_iter(listed).join(", ");
    match unused.len() {
        0 => "none".to_owned(),
        1..=IGNORED_SHOWN_MAX => listed,
        count => format!("{listed} and {} more", count - IGNORED_SHOWN_MAX),
    }
}

fn single_roles(columns: &Columns, is_wanted: impl Fn(Column) -> bool) -> Vec<String> {
    let is_single = |column: &Column| columns.levels.is_empty() || !Column::QUOTE.contains(column);
    let roles = Column::ALL.into_iter().filter(|column| is_single(column) && is_wanted(*column));
    let items = roles
        .filter_map(|role| Some(format!("{role}={}", columns.reference(columns.position(role)?))));
    items.collect()
}

fn level_roles(columns: &Columns, level: usize, positions: &[usize; 4]) -> [String; 4] {
    std::array::from_fn(|field| {
        format!("{}{level}={}", Column::QUOTE[field], columns.reference(positions[field]))
    })
}
