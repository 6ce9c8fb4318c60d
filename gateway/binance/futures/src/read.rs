//! Parsing of the parameters that several endpoints have.

use accounts::Account;
use accounts::Page;
use binance_api::endpoint::Call;
use binance_api::market_data::{from, until};
use binance_api::params::Params;
use gateway_core::error::ApiError;
use gateway_core::state::Views;
use marketdata::Market;
use marketdata::{Contract, Instrument};
use protocol::command::ClientOrderId;
use protocol::futures::PositionSide;
use protocol::number::parse_decimal;
use protocol::{Amount, DecimalError, SCALE, SECOND_NS, Stamp};

/// The legal range that Binance prints for a client order id.
const CLIENT_ID_RANGE: &str = "^[\\.A-Z\\:/a-z0-9_-]{1,36}$";
/// The time span of a history query that names none, and the longest one for orders and trades.
const WEEK_NS: u64 = 7 * 86_400 * SECOND_NS;
pub(crate) const LIMIT_MAX: usize = 1_000;

/// A contract with its instrument.
pub(crate) type Listed<'a> = (&'a Instrument, &'a Contract);

/// Returns the contract of the parameter `symbol`.
pub(crate) fn contract<'a>(
    market: &'a Market,
    params: &Params<'_>,
) -> Result<Listed<'a>, ApiError> {
    named_contract(market, params.required("symbol")?)
}

/// Unlike spot, futures accept a symbol in lower case.
pub(crate) fn named_contract<'a>(market: &'a Market, symbol: &str) -> Result<Listed<'a>, ApiError> {
    let find = |symbol: &str| market.contract_by_symbol(symbol);
    find(symbol).or_else(|| find(&symbol.to_ascii_uppercase())).ok_or_else(ApiError::symbol)
}

/// Returns the contract of the parameter `symbol`, or all contracts if it was not sent.
pub(crate) fn contracts<'a>(
    views: &'a Views,
    params: &Params<'_>,
) -> Result<Vec<Listed<'a>>, ApiError> {
    match params.has("symbol") {
        true => Ok(vec![contract(&views.market, params)?]),
        false => Ok(views.market.contracts().collect()),
    }
}

/// Returns the account that signed.
pub(crate) fn account<'a>(views: &'a Views, call: &Call<'_>) -> Result<&'a Account, ApiError> {
    views.accounts.account(call.account()?).ok_or_else(ApiError::key)
}

/// Parses one of an enum's words. Letter case does not matter.
pub(crate) fn word<T: Copy>(
    params: &Params<'_>,
    name: &str,
    (all, as_str): (&[T], fn(T) -> &'static str),
    (code, text): (i32, &'static str),
) -> Result<Option<T>, ApiError> {
    let Some(sent) = params.get(name) else { return Ok(None) };
    let found = all.iter().copied().find(|it| as_str(*it).eq_ignore_ascii_case(sent));
    found.map(Some).ok_or_else(|| ApiError::new(code, text))
}

pub(crate) fn position_side(params: &Params<'_>) -> Result<PositionSide, ApiError> {
    let error = (-4060, "Invalid position side.");
    let side = word(params, "positionSide", (PositionSide::ALL, PositionSide::as_str), error)?;
    Ok(side.unwrap_or(PositionSide::Both))
}

pub(crate) fn client_id(
    params: &Params<'_>,
    name: &str,
) -> Result<Option<ClientOrderId>, ApiError> {
    let Some(text) = params.get(name) else { return Ok(None) };
    match ClientOrderId::new(text) {
        Ok(id) if accounts::ids::may_exist(&id) => Ok(Some(id)),
        Err(_) if text.is_ascii() => {
            Err(ApiError::new(-4015, "Client order id length should be less than 36 chars"))
        }
        _ => Err(ApiError::illegal(name, CLIENT_ID_RANGE)),
    }
}

/// Reads a numeric id, a client id, or both. The id is 0 and the client id is empty if it was not sent.
pub(crate) fn identifiers(
    params: &Params<'_>,
    id_name: &str,
    client_id_name: &str,
) -> Result<(u64, ClientOrderId), ApiError> {
    match (params.integer(id_name)?, client_id(params, client_id_name)?) {
        (None, None) => Err(ApiError::either(id_name, client_id_name)),
        // An id of 0 would mean "by client id" in a command.
        (Some(0), name) => Ok((u64::MAX, name.unwrap_or(ClientOrderId::EMPTY))),
        (id, name) => Ok((id.unwrap_or(0), name.unwrap_or(ClientOrderId::EMPTY))),
    }
}

/// The number of decimal places of a tick or a step; 8 if there is none.
pub(crate) fn places(step: u64) -> u32 {
    (0..8).find(|places| step > 0 && step.is_multiple_of(SCALE / 10u64.pow(*places))).unwrap_or(8)
}

/// The decimal places of a price. They may be more than those of the tick.
pub(crate) fn price_places(instrument: &Instrument) -> u32 {
    let defined = Some(u32::from(instrument.definition.quote_precision)).filter(|it| *it < 8);
    places(instrument.definition.filters.price.tick.0).max(defined.unwrap_or(0))
}

/// Parses a decimal into units of 10^-8. It may have as many places as `step`.
pub(crate) fn decimal(params: &Params<'_>, name: &str, step: u64) -> Result<Option<u64>, ApiError> {
    let Some(text) = params.get(name) else { return Ok(None) };
    let too_precise =
        || ApiError::new(-1111, "Precision is over the maximum defined for this asset.");
    let units = match parse_decimal(text) {
        Ok(units) => i64::try_from(units).map_err(|_| ApiError::invalid(name))?.unsigned_abs(),
        Err(DecimalError::TooPrecise) => return Err(too_precise()),
        Err(DecimalError::TooLarge) => return Err(ApiError::invalid(name)),
        Err(DecimalError::Malformed) => return Err(ApiError::mandatory(name)),
    };
    match units.is_multiple_of(SCALE / 10u64.pow(places(step))) {
        true => Ok(Some(units)),
        false => Err(too_precise()),
    }
}

/// Parses the parameter `amount`.
pub(crate) fn amount(params: &Params<'_>) -> Result<Amount, ApiError> {
    let is_negative = params.get("amount").is_some_and(|it| it.starts_with('-'));
    match if is_negative { None } else { decimal(params, "amount", 0)? } {
        None | Some(0) => Err(ApiError::new(-4055, "Amount must be positive.")),
        Some(units) => Ok(Amount(units.into())),
    }
}

/// Parses `limit`. Unlike spot, futures reject one that is too high.
pub(crate) fn limit(params: &Params<'_>, default: usize, max: usize) -> Result<usize, ApiError> {
    match params.integer("limit")?.map(usize::try_from) {
        None => Ok(default),
        Some(Ok(limit)) if (1..=max).contains(&limit) => Ok(limit),
        Some(_) => Err(ApiError::invalid("limit")),
    }
}

/// Parses `startTime` and `endTime`. With a start time or an id, the page has the oldest rows, otherwise the
/// newest.
pub(crate) fn page(params: &Params<'_>, id: Option<u64>, limit: usize) -> Result<Page, ApiError> {
    let (start, end) = (from(params, "startTime")?, until(params, "endTime")?);
    if start.zip(end).is_some_and(|(start, end)| start > end) {
        return Err(ApiError::new(-1023, "Start time is greater than end time."));
    }
    Ok(Page {
        from: id.unwrap_or(0),
        start: start.unwrap_or(Stamp(0)),
        end: end.unwrap_or(Stamp::NEVER),
        is_from_start: id.is_some() || start.is_some(),
        limit,
    })
}

/// Like `page`, but without a start time or an id it covers only seven days.
pub(crate) fn recent_page(
    call: &Call<'_>,
    id: Option<u64>,
    limit: usize,
) -> Result<Page, ApiError> {
    let mut page = page(call.params, id, limit)?;
    if !page.is_from_start {
        page.start = Stamp(page.end.min(call.now).0.saturating_sub(WEEK_NS));
    }
    Ok(page)
}

/// Like `recent_page`, and a time span has at most seven days. `id_name` is the parameter with the lowest id.
pub(crate) fn week_page(call: &Call<'_>, id_name: &str) -> Result<Page, ApiError> {
    let params = call.params;
    let mut page = recent_page(call, params.integer(id_name)?, limit(params, 500, LIMIT_MAX)?)?;
    if params.has("startTime") {
        // The end includes its entire millisecond.
        let last = Stamp(page.start.0.saturating_add(WEEK_NS + protocol::MILLISECOND_NS - 1));
        if params.has("endTime") && page.end > last {
            return Err(ApiError::new(-4165, "Maximum time interval is 7 days."));
        }
        page.end = page.end.min(last);
    }
    Ok(page)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn futures_decimals_have_at_most_the_places_of_their_step() {
        let parse = |text: &str, step| {
            let query = format!("price={text}");
            decimal(&Params::of_rest(&query, "").unwrap(), "price", step).map_err(|it| it.code)
        };
        let (cent, nickel) = (SCALE / 100, SCALE / 20);
        assert_eq!(parse("99.0100", cent), Ok(Some(9_901_000_000)));
        assert_eq!(parse("99.005", cent), Err(-1111));
        assert_eq!(parse("99.01", nickel), Ok(Some(9_901_000_000)));
        assert_eq!(parse("0.5", 10 * SCALE), Err(-1111));
        assert_eq!(parse("0.00000001", 0), Ok(Some(1)));
        assert_eq!(parse("1e3", cent), Err(-1102));
        assert_eq!(parse("99999999999999", cent), Err(-1130));
    }
}
