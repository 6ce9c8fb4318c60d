//! The values of a `[fees]` table.

use gateway_core::exchange_info::shape::Kind;
use node::venue::Rates;
use protocol::command::COMMISSION_RATE_MAX;

use super::reader::{Item, Result, Section};

pub(crate) fn rates(
    section: &Section<'_, '_>,
    maker: Option<Item<'_, '_>>,
    taker: Option<Item<'_, '_>>,
) -> Result<Rates> {
    let (Some(maker), Some(taker)) = (maker, taker) else {
        let what = format!("[{}] needs both rates", section.path);
        return Err(section.error(what, "maker = \"0.001\" and taker = \"0.001\""));
    };
    Ok(Rates { maker: rate(&maker)?, taker: rate(&taker)? })
}

pub(crate) fn is_quote_asset(item: &Item<'_, '_>) -> Result<bool> {
    const ALLOWED: &str = "\"quote\" or \"received\"";
    match item.text(ALLOWED)? {
        "quote" => Ok(true),
        "received" => Ok(false),
        other => Err(item.error(format!("`{}`: {other:?} is unknown", item.path), ALLOWED)),
    }
}

/// Reads `"0.001"` or `"0.1%"`.
pub(crate) fn rate_units(item: &Item<'_, '_>) -> Result<u128> {
    let Some(percent) = item.text("").ok().and_then(|text| text.strip_suffix('%')) else {
        return item.number(Kind::Decimal);
    };
    match Kind::Decimal.parse(percent.trim_end()) {
        Ok(hundredfold) if hundredfold % 100 == 0 => Ok(hundredfold / 100),
        _ => {
            let what = format!("`{}`: \"{percent}%\" is not a rate", item.path);
            Err(item.error(what, "\"0.1%\" with at most 6 decimals, or the fraction \"0.001\""))
        }
    }
}

pub(crate) fn rate(item: &Item<'_, '_>) -> Result<u32> {
    let units = item.noted(rate_units)?;
    match u32::try_from(units) {
        Ok(rate) if rate <= COMMISSION_RATE_MAX => Ok(rate),
        _ => {
            let what = format!("`{}`: more than a hundred percent", item.path);
            Err(item.error(what, "a decimal from 0 to 1; 0.001 is a tenth of a percent"))
        }
    }
}
