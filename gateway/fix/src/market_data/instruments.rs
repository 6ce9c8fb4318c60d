//! The response to a SecurityListRequest (x), which Binance calls InstrumentListRequest.

use fix::{Fields, Message, Reject, msg_type, tag};
use gateway_core::wire::fan_out::WakeList;
use marketdata::{Instrument, Market};
use protocol::instrument::filter;

use super::rejection::Rejection;
use super::request::request_id;
use super::session::{Dialect, Session};

/// Standard FIX sends a longer list in fragments.
pub(super) const FRAGMENT_INSTRUMENTS_MAX: usize = 100;

/// Values of SecurityListRequestType (559).
const BY_SYMBOL: u64 = 0;
const ALL: u64 = 4;

/// SecurityRequestResult (560).
#[derive(Clone, Copy)]
enum ListResult {
    Valid = 0,
    Unsupported = 1,
    NotFound = 2,
}

/// `response_id` is the SecurityResponseID of standard FIX.
pub(super) fn respond(
    session: &Session,
    message: &Message<'_>,
    market: &Market,
    response_id: u64,
    wake_list: &mut WakeList,
) -> Result<(), Reject> {
    let id = request_id(message, tag::INSTRUMENT_REQ_ID)?;
    let is_standard = session.dialect == Dialect::Standard;
    let (result, instruments) = select(message, market, is_standard)?;
    let mut send =
        |msg_type, body: &dyn Fn(&mut Fields<'_>)| session.sender.send(msg_type, body, wake_list);
    match result {
        _ if is_standard => {
            let list = StandardList { id, response_id, result, instruments: &instruments };
            for start in (0..instruments.len().max(1)).step_by(FRAGMENT_INSTRUMENTS_MAX) {
                send(msg_type::SECURITY_LIST, &|fields| list.write_fragment(fields, start));
            }
        }
        ListResult::Valid => send(msg_type::SECURITY_LIST, &|fields| {
            fields.text(tag::INSTRUMENT_REQ_ID, id).number(tag::NO_RELATED_SYM, instruments.len());
            instruments.iter().for_each(|instrument| binance_entry(fields, instrument));
        }),
        _ => send(msg_type::REJECT, &|fields| {
            Rejection::unknown_symbol().write_as_reject(fields, message)
        }),
    }
    Ok(())
}

fn select<'m>(
    message: &Message<'_>,
    market: &'m Market,
    is_standard: bool,
) -> Result<(ListResult, Vec<&'m Instrument>), Reject> {
    const TYPE: u32 = tag::INSTRUMENT_LIST_REQUEST_TYPE;
    match message.number(TYPE)?.ok_or_else(|| Reject::missing(TYPE))? {
        BY_SYMBOL => Ok(match market.by_symbol(message.required(tag::SYMBOL)?) {
            Some(instrument) => (ListResult::Valid, vec![instrument]),
            None => (ListResult::NotFound, Vec::new()),
        }),
        ALL => Ok((ListResult::Valid, market.instruments().filter(|it| !it.is_delisted).collect())),
        _ if is_standard => Ok((ListResult::Unsupported, Vec::new())),
        _ => Err(Reject::value(TYPE, "0 or 4")),
    }
}

/// The fields are in the order of Binance's dictionary. Those of a filter that the instrument lacks are omitted.
fn binance_entry(fields: &mut Fields<'_>, instrument: &Instrument) {
    let filters = &instrument.definition.filters;
    symbol_and_currency(fields, instrument);
    if filters.has(filter::LOT_SIZE) {
        fields.decimal(tag::MIN_TRADE_VOL, filters.lot_size.min);
        fields.decimal(tag::MAX_TRADE_VOL, filters.lot_size.max);
        fields.decimal(tag::MIN_QTY_INCREMENT, filters.lot_size.step);
    }
    if filters.has(filter::MARKET_LOT_SIZE) {
        fields.decimal(tag::MARKET_MIN_TRADE_VOL, filters.market_lot_size.min);
        fields.decimal(tag::MARKET_MAX_TRADE_VOL, filters.market_lot_size.max);
        fields.decimal(tag::MARKET_MIN_QTY_INCREMENT, filters.market_lot_size.step);
    }
    if filters.has(filter::PRICE) {
        fields.decimal(tag::START_PRICE_RANGE, filters.price.min);
        fields.decimal(tag::END_PRICE_RANGE, filters.price.max);
        fields.decimal(tag::MIN_PRICE_INCREMENT, filters.price.tick);
    }
}

fn symbol_and_currency(fields: &mut Fields<'_>, instrument: &Instrument) {
    fields.text(tag::SYMBOL, instrument.symbol());
    fields.text(tag::CURRENCY, instrument.definition.quote.as_str());
}

struct StandardList<'a> {
    id: &'a str,
    response_id: u64,
    result: ListResult,
    instruments: &'a [&'a Instrument],
}

impl StandardList<'_> {
    /// Writes the fragment that begins with the instrument at `start`.
    fn write_fragment(&self, fields: &mut Fields<'_>, start: usize) {
        let total = self.instruments.len();
        let end = total.min(start + FRAGMENT_INSTRUMENTS_MAX);
        fields
            .text(tag::INSTRUMENT_REQ_ID, self.id)
            .number(tag::SECURITY_RESPONSE_ID, self.response_id);
        fields.number(tag::SECURITY_REQUEST_RESULT, self.result as usize);
        fields.number(tag::TOT_NO_RELATED_SYM, total).flag(tag::LAST_FRAGMENT, end == total);
        if start < end {
            fields.number(tag::NO_RELATED_SYM, end - start);
        }
        for instrument in &self.instruments[start..end] {
            let filters = &instrument.definition.filters;
            symbol_and_currency(fields, instrument);
            if filters.has(filter::LOT_SIZE) {
                fields.decimal(tag::ROUND_LOT, filters.lot_size.step);
                fields.decimal(tag::MIN_TRADE_VOL, filters.lot_size.min);
            }
        }
    }
}
