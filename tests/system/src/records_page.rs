//! The page common/protocol/RECORDS.md lists the fields of every record kind as the code declares them.

use std::collections::BTreeMap;

use engine::Engine;
use harness::pages::read;
use protocol::layout::Layout;
use protocol::record::RecordLayout;
use protocol::{Command, Event, FeedEvent};

const PAGE: &str = "common/protocol/RECORDS.md";
/// Everything from this heading on is generated.
const FIRST_HEADING: &str = "\n## Commands\n";

/// The table rows of the types that fields refer to, by type name.
#[derive(Default)]
struct Types {
    structs: BTreeMap<&'static str, String>,
    enums: BTreeMap<&'static str, String>,
    newtypes: BTreeMap<&'static str, String>,
}

impl Types {
    /// Returns the name of a type, and adds its definition.
    fn name(&mut self, layout: Layout) -> String {
        match layout {
            Layout::Primitive(name) => name.to_owned(),
            Layout::Text { capacity } => format!("Text<{capacity}>"),
            Layout::Bytes { capacity } => format!("Bytes<{capacity}>"),
            Layout::Array { element, length } => format!("[{}; {length}]", self.name(*element)),
            Layout::Newtype { name, inner } => {
                self.newtypes.insert(name, format!("| `{name}` | `{inner}` |\n"));
                name.to_owned()
            }
            Layout::Enum { name, variants } => {
                let values: Vec<_> =
                    variants.iter().enumerate().map(|(at, it)| format!("{at} `{it}`")).collect();
                self.enums.insert(name, format!("| `{name}` | {} |\n", values.join(", ")));
                name.to_owned()
            }
            Layout::Struct { name, fields } => {
                let row = format!("| `{name}` | {} | {} |\n", size(layout), self.fields(fields));
                self.structs.insert(name, row);
                name.to_owned()
            }
        }
    }

    fn fields(&mut self, fields: &[(&str, Layout)]) -> String {
        let fields: Vec<_> = fields
            .iter()
            .map(|(name, layout)| format!("`{name}: {}`", self.name(*layout)))
            .collect();
        fields.join(", ")
    }

    fn record_row(&mut self, record: &RecordLayout) -> String {
        let Layout::Struct { name, fields } = record.layout else { panic!("{record:?}") };
        assert_eq!(size(record.layout), record.length, "the fields of {name} must add up");
        format!(
            "| {:#06x} | `{name}` | {} | {} |\n",
            record.kind,
            record.length,
            self.fields(fields)
        )
    }
}

/// The size in bytes, by the rules that the page states.
fn size(layout: Layout) -> usize {
    match layout {
        Layout::Primitive("bool") | Layout::Enum { .. } => 1,
        Layout::Primitive(integer) | Layout::Newtype { inner: integer, .. } => {
            integer[1..].parse::<usize>().expect(integer) / 8
        }
        Layout::Text { capacity } => capacity + 1,
        Layout::Bytes { capacity } => capacity + 2,
        Layout::Array { element, length } => size(*element) * length,
        Layout::Struct { fields, .. } => fields.iter().map(|(_, layout)| size(*layout)).sum(),
    }
}

fn generate() -> String {
    let mut types = Types::default();
    let mut text = String::new();
    for (heading, records) in [
        ("Commands", Command::LAYOUTS),
        ("Events", Event::LAYOUTS),
        ("Snapshot records", Engine::STATE_LAYOUTS),
        ("Feed records", FeedEvent::LAYOUTS),
    ] {
        let mut records = records.to_vec();
        records.sort_by_key(|record| record.kind);
        text += &format!("\n## {heading}\n\n| kind | name | bytes | fields |\n|---|---|---|---|\n");
        text.extend(records.iter().map(|record| types.record_row(record)));
    }
    text += "\n## Structs\n\n| name | bytes | fields |\n|---|---|---|\n";
    text.extend(types.structs.into_values());
    text += "\n## Enums\n\n| name | values |\n|---|---|\n";
    text.extend(types.enums.into_values());
    text += "\n## Integer types\n\n| name | stored as |\n|---|---|\n";
    text.extend(types.newtypes.into_values());
    text
}

#[test]
fn the_page_lists_the_fields_of_every_record_kind() {
    let page = read(PAGE);
    let (introduction, found) = page.split_at(page.find(FIRST_HEADING).unwrap());
    let expected = generate();
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(test_support::root().join(PAGE), [introduction, &expected].concat())
            .unwrap();
        return;
    }
    assert!(found == expected, "UPDATE_GOLDEN=1 rewrites the tables of {PAGE}");
}
