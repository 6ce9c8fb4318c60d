//! The reader of hftbacktest's events, as its local side sees them: version 2 records and version 1 tables.

use anyhow::{Context, Result, anyhow};
use cli_support::open::Stream;
use protocol::Side;

use super::npy::{Array, Field};
use super::number::BinaryNumber;
use super::row::{Event, Name, Origin, Reader, Row};
use crate::time::from_count;

const DEPTH: u8 = 1;
const TRADE: u8 = 2;
const CLEAR: u8 = 3;
const SNAPSHOT: u8 = 4;
const BEST: u8 = 5;
const ADD: u8 = 10;
const CANCEL: u8 = 11;
const MODIFY: u8 = 12;
const FILL: u8 = 13;

const AT_EXCHANGE: i128 = 1 << 31;
const LOCAL: i128 = 1 << 30;
const BUY: i128 = 1 << 29;
const SELL: i128 = 1 << 28;

pub(super) struct HftbacktestReader {
    array: Array,
    fields: Fields,
    name: Name,
    rows: u64,
    has_had_time: bool,
    /// Prices and quantities of the best bid and ask, which arrive in separate rows.
    top: ([u128; 2], [u128; 2]),
}

struct Fields {
    event: Field,
    time: Field,
    price: Field,
    quantity: Field,
    /// Only in version 1; version 2 uses flags.
    side: Option<Field>,
    order: Option<Field>,
}

impl Fields {
    fn of(all: &[(String, Field)]) -> Option<Fields> {
        if let [(ref name, event), _, (_, time), (_, side), (_, price), (_, quantity)] = *all
            && name.is_empty()
        {
            return Some(Fields { event, time, price, quantity, side: Some(side), order: None });
        }
        let find =
            |names: &[&str]| all.iter().find(|it| names.contains(&it.0.as_str())).map(|it| it.1);
        Some(Fields {
            event: find(&["ev", "event"])?,
            time: find(&["local_ts", "local_timestamp"])?,
            price: find(&["px", "price"])?,
            quantity: find(&["qty"])?,
            side: find(&["side"]),
            order: find(&["order_id"]),
        })
    }
}

impl HftbacktestReader {
    pub(super) fn open(
        stream: Stream,
        symbol: impl Fn() -> Result<String>,
    ) -> Result<HftbacktestReader> {
        let array = Array::open(stream)?;
        let fields = Fields::of(&array.fields).context(
            "a NumPy array with neither 6 columns nor ev, local_ts, px and qty: name a file of \
             hftbacktest's market events",
        )?;
        let (venue, market) = ("hftbacktest".into(), "npz".into());
        let name = Name { venue, market, symbol: symbol()?, is_market_guessed: false };
        Ok(HftbacktestReader {
            array,
            fields,
            name,
            rows: 0,
            has_had_time: false,
            top: Default::default(),
        })
    }

    fn get<T>(
        &self,
        name: &'static str,
        field: Field,
        read: fn(BinaryNumber) -> Result<T>,
    ) -> Result<T> {
        self.array.get(field).context("not a number").and_then(read).context(name)
    }

    /// Fills in the row. Returns `false` if the event is not about the market as the local side received it.
    fn fill(&mut self, row: &mut Row) -> Result<bool> {
        let flags = self.get("ev", self.fields.event, BinaryNumber::integer_part)?;
        let (kind, time) =
            (flags as u8, self.get("local_ts", self.fields.time, BinaryNumber::integer_part)?);
        if flags & (AT_EXCHANGE | LOCAL) == AT_EXCHANGE
            || !matches!(kind, DEPTH..=BEST | ADD..=FILL)
        {
            return Ok(false);
        }
        let usual_ns = if self.fields.side.is_some() { 1_000 } else { 1 };
        row.time = match time {
            ..=0 if kind == SNAPSHOT && !self.has_had_time => 0,
            ..=0 => return Ok(false),
            _ => from_count(time.try_into().unwrap_or(u64::MAX), usual_ns).context("local_ts")?,
        };
        self.has_had_time = row.time > 0;
        row.event = self.event(kind, self.side(flags)?)?;
        Ok(true)
    }

    fn side(&self, flags: i128) -> Result<Option<Side>> {
        let sign = self
            .fields
            .side
            .map(|it| self.get("side", it, BinaryNumber::integer_part))
            .transpose()?;
        Ok(match (sign, flags & (BUY | SELL)) {
            (Some(1), _) | (None, BUY) => Some(Side::Buy),
            (Some(-1), _) | (None, SELL) => Some(Side::Sell),
            _ => None,
        })
    }

    fn order(&self) -> Result<u64> {
        let id = self.get(
            "order_id",
            self.fields.order.context("no order_id")?,
            BinaryNumber::integer_part,
        )?;
        // Market updates do not allow the order id 0.
        Ok(if id == 0 { u64::MAX } else { id as u64 })
    }

    fn event(&mut self, kind: u8, side: Option<Side>) -> Result<Event<u128>> {
        let price = || self.get("px", self.fields.price, BinaryNumber::decimal);
        let quantity = || self.get("qty", self.fields.quantity, BinaryNumber::decimal);
        let known = || side.context("neither a bid nor an ask");
        Ok(match kind {
            CLEAR => Event::Clear { side, until: side.and(price().ok()).filter(|it| *it > 0) },
            CANCEL => Event::Cancel { order: self.order()? },
            TRADE => Event::Trade { taker: side, price: price()?, quantity: quantity()? },
            FILL => Event::Fill { order: self.order()?, price: price()?, quantity: quantity()? },
            ADD | MODIFY => {
                Event::Order { order: self.order()?, side, price: price()?, quantity: quantity()? }
            }
            BEST => {
                let at = known()? as usize;
                (self.top.0[at], self.top.1[at]) = (price()?, quantity()?);
                Event::Top { prices: self.top.0, quantities: self.top.1 }
            }
            _ => {
                let origin = if kind == SNAPSHOT { Origin::Refresh } else { Origin::Update };
                Event::Level { side: known()?, price: price()?, quantity: quantity()?, origin }
            }
        })
    }
}

impl Reader for HftbacktestReader {
    fn read(&mut self, row: &mut Row) -> Result<bool> {
        loop {
            self.rows += 1;
            row.number = self.rows;
            if !self.array.advance()? {
                return Ok(false);
            }
            if self.fill(row).map_err(|error| anyhow!("{error:#}: fix or remove the row"))? {
                return Ok(true);
            }
        }
    }

    fn names(&self) -> &[Name] {
        std::slice::from_ref(&self.name)
    }
}
