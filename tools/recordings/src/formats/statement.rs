//! The value of `--table`, with which a user states the kind of a table and its columns.

use std::fmt;
use std::str::FromStr;

use cli_support::escaped::Escaped;

use super::header::Header;
use super::layout::{Column, Layout};
use super::records::shown;
use super::vocabulary::Role;

/// As in `trades,time=ts,price=#2,side=type,buy=0`. Columns that it leaves out are found by their names.
#[derive(Debug, Clone, Default)]
pub struct TableStatement {
    text: String,
    pub(super) kind: &'static str,
    /// Each role with its column. The column is empty if none has the role.
    pub(super) roles: Vec<(Role, String)>,
    pub(super) ignored: Vec<String>,
    pub(super) buy: Option<String>,
    /// It applies only to files whose paths contain this.
    pub(super) file: String,
}

impl FromStr for TableStatement {
    type Err = String;

    fn from_str(text: &str) -> Result<TableStatement, String> {
        let mut items = text.split(',').map(str::trim);
        let first = items.next().unwrap_or_default();
        let Some(kind) = Layout::PROPOSED.map(Layout::kind).into_iter().find(|kind| *kind == first)
        else {
            return Err(
                "expected the kind first: candles, trades, quotes, books, levels, changes, \
                        bands, marks or funding, as in trades,time=ts,price=px,quantity=#3"
                    .to_owned(),
            );
        };
        let mut statement =
            TableStatement { text: text.to_owned(), kind, ..TableStatement::default() };
        for item in items {
            let Some((key, value)) = item.split_once('=') else {
                return Err(format!("expected ROLE=COLUMN, and not `{}`", shown(item.as_bytes())));
            };
            let value = value.trim().to_owned();
            match key.trim() {
                "ignore" => statement.ignored.push(value),
                "buy" => statement.buy = Some(value),
                "file" => statement.file = value,
                key => statement.add(role(key, kind)?, value)?,
            }
        }
        Ok(statement)
    }
}

impl fmt::Display for TableStatement {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        Escaped(&self.text).fmt(out)
    }
}

impl TableStatement {
    fn add(&mut self, role: Role, column: String) -> Result<(), String> {
        if self.roles.iter().any(|(other, _)| *other == role) {
            return Err(format!("`{}` is there twice: keep one", role.column));
        }
        if !column.is_empty() && self.columns().any(|other| *other == column) {
            return Err(format!(
                "`{}` has two roles: give each its own column",
                shown(column.as_bytes())
            ));
        }
        self.roles.push((role, column));
        Ok(())
    }

    /// The columns that it names.
    pub(super) fn columns(&self) -> impl Iterator<Item = &String> {
        let with_role = self.roles.iter().map(|(_, column)| column);
        with_role.chain(&self.ignored).filter(|column| !column.is_empty())
    }
}

fn role(key: &str, kind: &str) -> Result<Role, String> {
    let word = key.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let level = key[word.len()..].parse().ok();
    let word = word.replace('_', "-");
    let word = if word == "size" { Column::Quantity.as_str() } else { word.trim_end_matches('-') };
    let mut allowed = [&[Column::Time, Column::TimeOfDay][..], &Column::MARKET].concat();
    for layout in Layout::PROPOSED.into_iter().filter(|layout| layout.kind() == kind) {
        allowed.extend(layout.required().iter().chain(layout.optional()));
    }
    let roles = Column::ALL.into_iter().filter(|column| allowed.contains(column));
    match roles.clone().find(|column| column.as_str() == word) {
        Some(column) if level.is_none() || kind == "books" && Column::QUOTE.contains(&column) => {
            Ok(Role { column, level })
        }
        _ => Err(format!(
            "{kind} have no role `{}`: expected one of {}, or ignore, buy or file",
            shown(key.as_bytes()),
            Vec::from_iter(roles.map(Column::as_str)).join(", ")
        )),
    }
}

/// The position of a column that is given by its name, or by `#` and its number. `width` is that of the rows.
pub(super) fn position(column: &str, header: &Header, width: usize) -> Option<usize> {
    if let Some(Ok(number)) = column.strip_prefix('#').map(str::parse::<usize>) {
        return number
            .checked_sub(1)
            .filter(|position| *position < width.max(header.written.len()));
    }
    if column.is_empty() || !header.is_in_file {
        return None;
    }
    header.written.iter().position(|name| name.trim() == column)
}
