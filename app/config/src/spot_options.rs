//! The options of a spot instrument, as the file states them.

use gateway_core::exchange_info::quoted;
use gateway_core::exchange_info::shape::{
    CAPABILITIES, Kind, PERMISSIONS, PRECISION_MAX, PRECISIONS, Word, permission_bit, snake_case,
};
use protocol::instrument::flag;
use protocol::{InstrumentDefinition, OrderKind, Price, StpMode};

use super::reader::{Result, Section};

/// Precision, order types, capabilities, permissions, reference price.
pub(super) fn instrument_options(
    section: &mut Section<'_, '_>,
    definition: &mut InstrumentDefinition,
) -> Result<()> {
    let max = u32::from(PRECISION_MAX);
    for precision in PRECISIONS {
        let default = u32::from((precision.get)(definition));
        let digits =
            section.value(&snake_case(precision.json), default, &default.to_string(), |item| {
                item.integer(0, max)
            })?;
        (precision.set)(definition, digits as u8);
    }
    let all = definition.order_kinds;
    let shown = shown_list(&OrderKind::names(all));
    definition.order_kinds =
        section.value("order_types", all, &shown, |item| item.words::<OrderKind>())?;
    for capability in CAPABILITIES {
        let default = definition.flags & capability.bit != 0;
        let key = snake_case(capability.json);
        match section.value(&key, default, &default.to_string(), |item| item.flag())? {
            true => definition.flags |= capability.bit,
            false => definition.flags &= !capability.bit,
        }
    }
    if section.optional("stock", |item| item.flag())? == Some(true) {
        definition.flags |= flag::STOCK;
    }
    let names: Vec<(&str, u32)> =
        PERMISSIONS.iter().filter_map(|name| Some((*name, permission_bit(name)?))).collect();
    let default = definition.permissions;
    definition.permissions =
        section.value("permissions", default, "[\"SPOT\"]", |item| item.bits(&names))?;
    let price = section.value("reference_price", 0, "0", |item| item.number(Kind::Decimal))?;
    definition.reference_price = Price(u64::try_from(price).unwrap_or(Price::MAX.0));
    Ok(())
}

pub(super) fn self_trade_prevention(
    section: &mut Section<'_, '_>,
    definition: &mut InstrumentDefinition,
) -> Result<()> {
    let allowed = definition.allowed_stp_modes;
    let shown = shown_list(&StpMode::names(allowed));
    let key = "allowed_self_trade_prevention_modes";
    let allowed = section.value(key, allowed, &shown, |item| item.words::<StpMode>())?;
    let key = "default_self_trade_prevention_mode";
    let default = definition.default_stp_mode;
    let shown = quoted(default.as_str());
    let default = section.value(key, default, &shown, |item| item.word::<StpMode>())?;
    if allowed & default.bit() == 0 {
        let what = format!("`{}`: the default mode {default} is not allowed", section.path);
        return Err(section.error(what, StpMode::names(allowed).join(", ")));
    }
    (definition.allowed_stp_modes, definition.default_stp_mode) = (allowed, default);
    Ok(())
}

fn shown_list(names: &[&str]) -> String {
    let names: Vec<String> = names.iter().map(|name| quoted(name)).collect();
    format!("[{}]", names.join(", "))
}
