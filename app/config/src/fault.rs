//! The `[[fault]]` tables: fault rules that are in force from the start.

use gateway_faults::{Definition, Rule, check_name};

use super::reader::{Result, Section};

/// Returns each rule with its name.
pub(super) fn read(top: &mut Section<'_, '_>) -> Result<Vec<(String, Rule)>> {
    let mut rules: Vec<(String, Rule)> = Vec::new();
    for mut section in top.sections("fault")? {
        let item = section.need("name", "\"lost-response\"")?;
        let name = item.text("a name")?;
        check_name(name).map_err(|what| item.error(what, ""))?;
        if rules.iter().any(|it| it.0 == name) {
            return Err(
                item.error(format!("two [[fault]] tables are named {name}: rename one"), "")
            );
        }
        let fields =
            section.entries().into_iter().map(|(key, item)| Ok((key.to_owned(), item.json()?)));
        let rule = Rule::parse(fields.collect::<Result<Definition>>()?);
        let rule = rule.and_then(|rule| rule.check_at_start().map(|()| rule));
        let rule = rule.map_err(|what| section.error(format!("[[fault]] {name}: {what}"), ""))?;
        section.note(name, gateway_core::exchange_info::quoted(&rule.summary()));
        rules.push((name.to_owned(), rule));
    }
    Ok(rules)
}
