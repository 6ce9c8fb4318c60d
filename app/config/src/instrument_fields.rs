//! The fields of an instrument as text, which a plan compares and prints.

use gateway_core::exchange_info::shape::{
    CAPABILITIES, FILTERS, PRECISIONS, Word, decimal_text, permission_names, snake_case,
};
use protocol::{InstrumentDefinition, OrderKind, StpMode};

/// All changeable fields of an instrument, as text, always in the same order.
pub(crate) fn instrument_fields(definition: &InstrumentDefinition) -> Vec<(String, String)> {
    let mut settings = Vec::new();
    let mut put = |key: &str, value: String| settings.push((key.to_string(), value));
    for precision in PRECISIONS {
        put(&snake_case(precision.json), (precision.get)(definition).to_string());
    }
    put("order_types", OrderKind::names(definition.order_kinds).join(" "));
    for capability in CAPABILITIES {
        put(&snake_case(capability.json), (definition.flags & capability.bit != 0).to_string());
    }
    put("stock", definition.is_stock().to_string());
    put("commission_in_cash", definition.pays_commission_in_cash().to_string());
    put("permissions", permission_names(definition.permissions).join(" "));
    put("default_self_trade_prevention_mode", definition.default_stp_mode.to_string());
    let modes = StpMode::names(definition.allowed_stp_modes).join(" ");
    put("allowed_self_trade_prevention_modes", modes);
    put("reference_price", decimal_text(u128::from(definition.reference_price.0)));
    for shape in FILTERS {
        for field in shape.fields {
            let value = if definition.filters.has(shape.bit) {
                field.kind.text((field.get)(&definition.filters))
            } else {
                "none".to_string()
            };
            put(&format!("{}.{}", shape.key(), snake_case(field.json)), value);
        }
    }
    put("other_filters", String::from_utf8_lossy(definition.other_filters.as_bytes()).into_owned());
    settings
}
