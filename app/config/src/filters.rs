//! The filters of an instrument, as the file states them.

use gateway_core::exchange_info::shape::{FILTERS, FilterShape, snake_case};
use protocol::instrument::OTHER_FILTERS_LENGTH_MAX;
use protocol::{Bytes, Filters, InstrumentDefinition};

use super::reader::{Result, Section};

pub(super) fn filters(
    section: &mut Section<'_, '_>,
    definition: &mut InstrumentDefinition,
) -> Result<()> {
    for shape in FILTERS {
        let key = shape.key();
        let Some(item) = section.take(&key) else { continue };
        let mut table = item.section()?;
        let mut items = Vec::with_capacity(shape.fields.len());
        for field in shape.fields {
            let at = table.need(&snake_case(field.json), field.kind.allowed())?;
            let value = at.noted(|item| item.number(field.kind))?;
            (field.set)(&mut definition.filters, value);
            items.push((field.json, at));
        }
        if let Some((low, high)) = out_of_order(shape, &definition.filters)
            && let Some((_, at)) = items.iter().find(|(field, _)| *field == low)
        {
            let what = format!("`{}` is above {}", at.path, snake_case(high));
            return Err(at.error(what, "at most the same; an upper bound of 0 is none"));
        }
        table.finish()?;
        definition.filters.present |= shape.bit;
    }
    let Some(item) = section.take("other_filters") else { return Ok(()) };
    const ALLOWED: &str = "JSON objects with a filterType, comma-separated";
    let text = item.noted(|item| item.text(ALLOWED))?;
    if !is_objects(text) {
        return Err(item.error(format!("`{}` is not that", item.path), ALLOWED));
    }
    definition.other_filters = Bytes::new(text.as_bytes()).map_err(|_| {
        let what = format!("`{}`: {} bytes", item.path, text.len());
        item.error(what, format!("at most {OTHER_FILTERS_LENGTH_MAX} bytes"))
    })?;
    Ok(())
}

/// Finds a lower limit that is above its upper limit, so that nothing could pass the filter, and returns the
/// names of both. An upper limit of 0 means no limit.
pub(crate) fn out_of_order(
    shape: &FilterShape,
    filters: &Filters,
) -> Option<(&'static str, &'static str)> {
    let upper_of = |low: &str| match low.strip_prefix("min") {
        Some(rest) => format!("max{rest}"),
        None => low.replace("Down", "Up"),
    };
    shape.fields.iter().find_map(|low| {
        let name = upper_of(low.json);
        let high = shape.fields.iter().find(|it| it.json == name && it.json != low.json)?;
        let (least, most) = ((low.get)(filters), (high.get)(filters));
        (most > 0 && least > most).then_some((low.json, high.json))
    })
}

/// Is the text a list of JSON objects, each with a type?
fn is_objects(text: &str) -> bool {
    let list = serde_json::from_str::<Vec<serde_json::Value>>(&format!("[{text}]"));
    list.is_ok_and(|list| {
        list.iter().all(|it| it.get("filterType").is_some_and(|it| it.is_string()))
    })
}
