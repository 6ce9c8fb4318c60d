//! Checks that docs/reference/sql-tables.md lists exactly the tables that the code creates.

use std::fmt::Write;

use harness::pages::read;
use history::tables::{Column, Kind, TABLES, Table};
use test_support::root;

const TABLES_BEGIN: &str = "\n## Tables\n\n";

fn kind(kind: Kind) -> &'static str {
    match kind {
        Kind::Text => "text",
        Kind::Integer => "integer",
        Kind::Flag => "boolean",
        Kind::Number | Kind::Amount => "number",
        Kind::Time => "time",
    }
}

fn line(column: &Column) -> String {
    let or_none = if column.is_optional { ", nullable" } else { "" };
    format!("- `{}` ({}{or_none}): {}\n", column.name, kind(column.kind), column.about)
}

/// Columns that the introduction describes are only named.
fn chapter(table: &Table, introduction: &str) -> String {
    let key: Vec<_> = table.key.iter().map(|name| format!("`{name}`")).collect();
    let mut text = format!("### {}\n\n{} Key: {}.\n\n", table.name, table.about, key.join(", "));
    let (common, own): (Vec<&Column>, Vec<_>) =
        table.columns.iter().partition(|it| introduction.contains(&line(it)));
    if !common.is_empty() {
        let names: Vec<_> = common.iter().map(|it| format!("`{}`", it.name)).collect();
        writeln!(text, "- {}", names.join(", ")).unwrap();
    }
    for column in own {
        text += &line(column);
    }
    text
}

#[test]
fn the_page_lists_every_table_and_column() {
    let page = read("docs/reference/sql-tables.md");
    let (before, found) = page.split_once(TABLES_BEGIN).unwrap();
    let chapters: Vec<_> = TABLES.iter().map(|table| chapter(table, before)).collect();
    let expected = chapters.join("\n");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        let page = [before, TABLES_BEGIN, &expected].concat();
        std::fs::write(root().join("docs/reference/sql-tables.md"), page).unwrap();
        return;
    }
    assert!(
        found == expected,
        "UPDATE_GOLDEN=1 rewrites the tables of docs/reference/sql-tables.md"
    );
}
