//! `cargo xtask sbe`: writes the tables of `common/sbe` from Binance's schema files, without their descriptions.
//!
//! `common/sbe/src/schema.rs` describes the format of a table.

use anyhow::{Context, Result, bail};
use std::fs;
use std::path::Path;

/// The schema files and their tables.
const TABLES: [(&str, &str); 3] = [
    ("spot_3_5.xml", "common/sbe/tables/spot.txt"),
    ("stream_1_0.xml", "common/sbe/tables/streams.txt"),
    ("spot-fixsbe-1_1.xml", "common/sbe/tables/fix.txt"),
];
const LINE_LENGTH_MAX: usize = 120;

pub(crate) fn run(root: &Path, schemas: &Path) -> Result<()> {
    for (schema, path) in TABLES {
        fs::write(root.join(path), table(&schemas.join(schema))?)?;
    }
    Ok(())
}

fn table(path: &Path) -> Result<String> {
    let xml =
        fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
    let elements = Element::parse_children(&mut xml.as_str())?;
    let schema = elements.first().context("the schema file is empty")?;
    let types = schema.children.iter().find(|it| it.kind == "types").context("no types")?;
    let mut table = String::from("// Written by `cargo xtask sbe`. Do not edit.\n");
    table += &format!("schema {}:{}\n", schema.attribute("id"), schema.attribute("version"));
    for choices in types.children.iter().filter(|it| matches!(it.kind, "enum" | "set")) {
        if choices.attribute("name") != "boolEnum" {
            append_wrapped(&mut table, &choice_words(choices));
        }
    }
    for message in schema.children.iter().filter(|it| it.kind == "message") {
        let msg_type = message.get("semanticType").unwrap_or("-");
        let head = ["message", message.attribute("id"), message.attribute("name"), msg_type];
        let mut words = head.map(str::to_owned).to_vec();
        block_words(message, types, msg_type != "-", &mut words)?;
        append_wrapped(&mut table, &words);
    }
    Ok(table)
}

fn choice_words(choices: &Element<'_>) -> Vec<String> {
    let encoding = primitive(choices.attribute("encodingType"));
    let head = format!("{} {} {encoding} {{", choices.kind, choices.attribute("name"));
    let values =
        choices.children.iter().map(|it| format!("{}={}", it.json_value(), it.text.trim()));
    [head].into_iter().chain(values).chain(["}".to_owned()]).collect()
}

fn block_words(
    block: &Element<'_>,
    types: &Element<'_>,
    has_tags: bool,
    words: &mut Vec<String>,
) -> Result<()> {
    words.push("{".to_owned());
    for field in &block.children {
        let (name, type_name) = (field.attribute("name"), type_name(field, types)?);
        let is_optional = field.get("presence") == Some("optional")
            || field.attribute("type").starts_with("optional");
        let stem = |it: &str| it[..it.len() - "exponent".len()].to_owned();
        // The schema omits that JSON has these values without an object around them.
        let is_bare = matches!(name, "response" | "subscriptions");
        let path = if is_bare { Some("..") } else { field.get("jsonPath") };
        let default = match field.get("valueRef").and_then(|it| it.split_once('.')) {
            Some((choices, value)) => Some(types.child(choices)?.child(value)?.json_value()),
            None => field.get("jsonDefaultValue"),
        };
        let marks = [
            Some(name.to_owned()),
            (type_name != "i64").then_some(type_name),
            is_optional.then(|| "?".to_owned()),
            field.get("exponent").map(|it| format!("^{}", stem(it))),
            path.map(|it| format!("@{it}")),
            has_tags.then(|| format!("#{}", field.attribute("id"))),
            default.map(|it| format!("={it}")),
        ];
        words.push(marks.into_iter().flatten().collect::<Vec<_>>().join(","));
        if field.kind == "group" {
            block_words(field, types, has_tags, words)?;
        }
    }
    words.push("}".to_owned());
    Ok(())
}

fn type_name(field: &Element<'_>, types: &Element<'_>) -> Result<String> {
    let bits = |composite: &str, part: &str| -> Result<String> {
        Ok(types.child(composite)?.child(part)?.attribute("primitiveType").replace("uint", ""))
    };
    let name = field.attribute("type");
    Ok(match (field.kind, name) {
        ("group", _) => {
            let header = field.get("dimensionType").unwrap_or("groupSizeEncoding");
            format!("group{}x{}", bits(header, "blockLength")?, bits(header, "numInGroup")?)
        }
        ("data", _) if name.contains("String") => format!("text{}", bits(name, "length")?),
        ("data", _) => format!("message{}", bits(name, "length")?),
        _ if field.get("presence") == Some("constant") => "constant".to_owned(),
        (_, "boolEnum") => "bool".to_owned(),
        (_, "exponent8") => "exponent".to_owned(),
        (_, "utcTimestampUs") => "time".to_owned(),
        (_, "mantissa128") => "i128".to_owned(),
        _ => match types.child(name) {
            Ok(alias) if alias.kind == "type" => primitive(alias.attribute("primitiveType")),
            Ok(_) => name.to_owned(),
            Err(_) => primitive(name),
        },
    })
}

fn primitive(name: &str) -> String {
    name.replace("uint", "u").replace("int", "i")
}

fn append_wrapped(table: &mut String, words: &[String]) {
    let mut line = String::new();
    for word in words {
        if line.len() + word.len() > LINE_LENGTH_MAX {
            *table += &format!("{}\n", line.trim_end());
            line = "  ".to_owned();
        }
        line += &format!("{word} ");
    }
    *table += &format!("{}\n", line.trim_end());
}

/// An XML element. Names have no namespace prefix.
struct Element<'a> {
    kind: &'a str,
    attributes: Vec<(&'a str, &'a str)>,
    text: &'a str,
    children: Vec<Element<'a>>,
}

impl<'a> Element<'a> {
    /// Reads elements up to the end tag of their parent. It knows as much XML as the schema files use.
    fn parse_children(rest: &mut &'a str) -> Result<Vec<Element<'a>>> {
        let mut elements = Vec::new();
        while take_until(rest, "<").is_ok() {
            if rest.starts_with('/') {
                break;
            } else if rest.starts_with("!--") {
                take_until(rest, "-->")?;
            } else if !rest.starts_with('?') {
                elements.push(Element::parse(rest)?);
            }
        }
        Ok(elements)
    }

    fn parse(rest: &mut &'a str) -> Result<Element<'a>> {
        let local = |name: &'a str| name.rsplit(':').next().unwrap_or(name).trim();
        let end = rest.find([' ', '\n', '>', '/']).context("a tag does not end")?;
        let kind = local(&rest[..end]);
        *rest = rest[end..].trim_start();
        let mut attributes = Vec::new();
        while !rest.starts_with(['/', '>']) {
            attributes.push((local(take_until(rest, "=\"")?), take_until(rest, "\"")?));
            *rest = rest.trim_start();
        }
        let is_empty = take_until(rest, ">")? == "/";
        let text = rest.split('<').next().unwrap_or_default();
        let children = if is_empty { Vec::new() } else { Element::parse_children(rest)? };
        Ok(Element { kind, attributes, text, children })
    }

    fn get(&self, name: &str) -> Option<&'a str> {
        self.attributes.iter().find(|it| it.0 == name).map(|it| it.1)
    }

    fn attribute(&self, name: &str) -> &'a str {
        self.get(name).unwrap_or_default()
    }

    fn json_value(&self) -> &'a str {
        self.get("jsonValue").unwrap_or(self.attribute("name"))
    }

    fn child(&self, name: &str) -> Result<&Element<'a>> {
        let found = self.children.iter().find(|it| it.get("name") == Some(name));
        found.with_context(|| format!("the schema does not define {name}"))
    }
}

fn take_until<'a>(rest: &mut &'a str, end: &str) -> Result<&'a str> {
    let Some((before, after)) = rest.split_once(end) else { bail!("the XML lacks a {end}") };
    *rest = after;
    Ok(before)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::env;
    use std::path::PathBuf;

    #[test]
    fn the_tables_match_the_schema_files() {
        let root = test_support::root();
        let schemas = env::var_os("OUTCRY_SCHEMAS")
            .map_or_else(|| root.join("test-data/schemas"), PathBuf::from);
        for (schema, path) in TABLES {
            if !schemas.join(schema).exists() {
                let reason = format!("it is not in {}", schemas.display());
                test_support::skip(&format!("schema file {schema}"), &reason);
                continue;
            }
            let stored = fs::read_to_string(root.join(path)).unwrap();
            let is_current = stored == table(&schemas.join(schema)).unwrap();
            assert!(is_current, "{path} is outdated: run `cargo xtask sbe FOLDER`");
        }
    }
}
