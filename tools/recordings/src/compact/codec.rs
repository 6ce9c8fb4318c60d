//! The binary encoding of listings and market updates.
//!
//! A *number* is unsigned LEB128, and a *text* its length and UTF-8. A *difference* is the number
//! `digits × 32 + zeros × 2 + sign` for ±digits × 10^zeros, where sign 1 is minus. Times, update ids, order ids
//! and prices are differences to the previous one in the frame, or to 0; quantities always to 0. Prices and
//! quantities count 10^-8.
//!
//! An update is the symbol's index, the time, the number `changes × 2 + has an update id`, that id, and the
//! changes. A change begins with a tag; an odd tag means the sell side.
//!
//! - 0: a complete book follows
//! - 2: the book is lost: the reason, a text
//! - 4, 5: level: price, quantity
//! - 6, 7: trade, by its taker: price, quantity
//! - 8, 9: new order: order id, price, quantity
//! - 10: reduced order: order id, remaining quantity
//! - 12: fill: order id, quantity
//! - 14: candle (version 2): open, high, low, close, volume, taker buy volume, and the close time as a difference
//!   to the update's. From version 4, the volumes may exceed the largest quantity
//! - 16: a price that is passed without a trade (version 2): price, and the quantity 0
//! - 18: the depth of a book that the engine computes (version 2): quantity
//! - 20: mark price (version 3): price, the index as a difference to it, and the end of its validity as a
//!   difference to the update's time
//! - 22: candle of mark prices (version 3): as for 14
//! - 24, 25: next funding (version 3); with 25 it has a rate: the rate and the funding time, as differences to 0

use anyhow::{Context, Result, bail, ensure};
use feed::update::{Candle, Change, ContractCoverage, Detail, Listing, MarketUpdate, VOLUME_MAX};
use protocol::futures::{FUNDING_RATE_MAX, is_funding_rate};
use protocol::{Amount, Price, Quantity, Side, Stamp};

use crate::book::ENTRIES_MAX;
use crate::corporate_actions::{Day, FileDays};
use crate::part::Reading;
use crate::time::TIME_MAX;

const SNAPSHOT: u8 = 0;
const LOST: u8 = 2;
const LEVEL: u8 = 4;
const TRADE: u8 = 6;
const ADD: u8 = 8;
const REDUCE: u8 = 10;
const FILL: u8 = 12;
const CANDLE: u8 = 14;
const WAYPOINT: u8 = 16;
const DEPTH: u8 = 18;
const MARK: u8 = 20;
const MARK_CANDLE: u8 = 22;
const FUNDING_RATE: u8 = 24;
/// A funding rate is written as its difference from this, so that it may be negative.
const RATE_BASE: u64 = FUNDING_RATE_MAX.unsigned_abs();
/// The maximum number of changes in one update: enough to remove a full book and add another.
const CHANGES_MAX: u64 = 3 * ENTRIES_MAX as u64;

/// The previous values of a frame, against which the next ones are delta-encoded.
#[derive(Default)]
struct DeltaBase {
    time: u64,
    update_id: u64,
    price: u64,
    order: u64,
}

/// The body of one frame, as it is written.
#[derive(Default)]
pub(super) struct Encoder {
    pub(super) bytes: Vec<u8>,
    last: DeltaBase,
}

impl Encoder {
    pub(super) fn listing(&mut self, it: &Listing, reading: &Reading) {
        for text in [&it.venue, &it.market, &it.symbol, &it.base, &it.quote] {
            self.text(text);
        }
        let detail = match it.detail {
            Detail::Levels => 0,
            Detail::Orders => 1,
            Detail::Synthetic => 2,
            Detail::Trades => 3,
        };
        for number in [it.multiplier, it.tick.0, it.lot.0, it.price.0, detail] {
            self.number(number.into());
        }
        self.number(it.notional_min.0.unsigned_abs());
        self.text(it.exchange_info.as_deref().unwrap_or_default());
        self.number(it.candle_ns.into());
        self.number(it.contract.mark_candle_ns.into());
        for ranges in [&it.contract.marks, &it.contract.funding] {
            self.number(ranges.len() as u128);
            for time in ranges.iter().flat_map(|range| [range.0, range.1]) {
                self.number(time.0.into());
            }
        }
        self.number(reading.lacks_originals.into());
        self.number(reading.has_local_times.into());
        self.number(reading.has_vendor_weeks.into());
        self.number(reading.lacks_close_times.into());
        self.number(reading.files.len() as u128);
    }

    pub(super) fn original(&mut self, file: &FileDays) {
        for flag in [file.may_be_raw, file.is_adjusted, file.has_adjusted_close, file.is_no_stock] {
            self.number(flag.into());
        }
        self.number(file.candle_ns.into());
        for day in &file.days {
            self.last.time = self.difference(self.last.time, day.first);
            self.difference(day.first, day.last);
            for number in [day.open, day.close, day.adjusted_close, day.dividend, day.split] {
                self.difference(0, number);
            }
        }
    }

    pub(super) fn update(&mut self, update: &MarketUpdate) {
        self.number(update.listing as u128);
        self.last.time = self.difference(self.last.time, update.time.0);
        self.number(2 * update.changes.len() as u128 + u128::from(update.update_id != 0));
        if update.update_id != 0 {
            self.last.update_id = self.difference(self.last.update_id, update.update_id);
        }
        update.changes.iter().for_each(|change| self.change(change));
    }

    fn change(&mut self, change: &Change) {
        let (tag, order, price, quantity) = match *change {
            Change::Snapshot => return self.bytes.push(SNAPSHOT),
            Change::Lost { ref reason } => {
                self.bytes.push(LOST);
                return self.text(reason);
            }
            Change::Candle(ref candle) => return self.candle(CANDLE, candle),
            Change::MarkCandle(ref candle) => return self.candle(MARK_CANDLE, candle),
            Change::Mark { mark, index, until } => {
                self.bytes.push(MARK);
                self.last.price = self.difference(self.last.price, mark.0);
                self.difference(mark.0, index.0);
                self.difference(self.last.time, until.0);
                return;
            }
            Change::FundingRate { rate, time } => {
                self.bytes.push(FUNDING_RATE + u8::from(rate.is_some()));
                self.difference(RATE_BASE, RATE_BASE.saturating_add_signed(rate.unwrap_or(0)));
                self.difference(0, time.0);
                return;
            }
            Change::Gap | Change::Tick { .. } | Change::Volume { .. } => {
                unreachable!("they are derived in a replay")
            }
            Change::Waypoint { price } => (WAYPOINT, None, Some(price), Quantity::ZERO),
            Change::Depth { quantity } => (DEPTH, None, None, quantity),
            Change::Level { side, price, quantity } => {
                (LEVEL + side as u8, None, Some(price), quantity)
            }
            Change::Trade { taker, price, quantity } => {
                (TRADE + taker as u8, None, Some(price), quantity)
            }
            Change::Add { order, side, price, quantity } => {
                (ADD + side as u8, Some(order), Some(price), quantity)
            }
            Change::Reduce { order, left } => (REDUCE, Some(order), None, left),
            Change::Fill { order, quantity } => (FILL, Some(order), None, quantity),
        };
        self.bytes.push(tag);
        if let Some(order) = order {
            self.last.order = self.difference(self.last.order, order);
        }
        if let Some(price) = price {
            self.last.price = self.difference(self.last.price, price.0);
        }
        self.difference(0, quantity.0);
    }

    fn candle(&mut self, tag: u8, candle: &Candle) {
        self.bytes.push(tag);
        for price in candle.prices {
            self.last.price = self.difference(self.last.price, price.0);
        }
        self.size(candle.volume.0.unsigned_abs(), false);
        self.size(candle.bought.0.unsigned_abs(), false);
        self.difference(self.last.time, candle.until.0);
    }

    /// Returns `value`.
    fn difference(&mut self, last: u64, value: u64) -> u64 {
        self.size(value.abs_diff(last).into(), value < last);
        value
    }

    /// Writes a difference as its digits, the number of trailing zeros and its sign.
    fn size(&mut self, mut digits: u128, is_negative: bool) {
        let mut zeros = 0;
        while digits != 0 && digits.is_multiple_of(10) && zeros < 15 {
            (digits, zeros) = (digits / 10, zeros + 1);
        }
        self.number(digits << 5 | zeros << 1 | u128::from(is_negative));
    }

    fn text(&mut self, text: &str) {
        self.number(text.len() as u128);
        self.bytes.extend(text.as_bytes());
    }

    fn number(&mut self, mut number: u128) {
        while number >= 0x80 {
            self.bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.bytes.push(number as u8);
    }
}

/// The body of one frame, as it is read.
#[derive(Default)]
pub(super) struct Decoder {
    bytes: std::vec::IntoIter<u8>,
    last: DeltaBase,
}

impl Decoder {
    pub(super) fn new(body: Vec<u8>) -> Decoder {
        Decoder { bytes: body.into_iter(), last: DeltaBase::default() }
    }

    pub(super) fn is_over(&self) -> bool {
        self.bytes.len() == 0
    }

    pub(super) fn listing(&mut self, version: u32) -> Result<Listing> {
        let it = Listing {
            venue: self.text()?,
            market: self.text()?,
            symbol: self.text()?,
            base: self.text()?,
            quote: self.text()?,
            multiplier: self.number()?,
            tick: Price(self.number()?),
            lot: Quantity(self.number()?),
            price: Price(self.number()?),
            detail: match self.number()? {
                0u8 => Detail::Levels,
                1 => Detail::Orders,
                2 => Detail::Synthetic,
                3 => Detail::Trades,
                _ => bail!("an unknown kind of book"),
            },
            notional_min: Amount(self.number()?),
            exchange_info: Some(self.text()?).filter(|text| !text.is_empty()),
            ticks: Vec::new(),
            candle_ns: if version > 1 { self.number()? } else { 0 },
            contract: if version > 2 { self.coverage()? } else { ContractCoverage::default() },
        };
        ensure!(
            ![it.multiplier, it.tick.0, it.lot.0].contains(&0),
            "a multiplier, tick or lot of 0"
        );
        Ok(it)
    }

    /// `next_original` reads the next frame of an original.
    pub(super) fn reading(
        &mut self,
        version: u32,
        mut next_original: impl FnMut() -> Result<FileDays>,
    ) -> Result<Reading> {
        Ok(Reading {
            lacks_originals: self.flag()?,
            has_local_times: self.flag()?,
            has_vendor_weeks: self.flag()?,
            lacks_close_times: version < 6 || self.flag()?,
            files: (0..self.number::<u64>()?).map(|_| next_original()).collect::<Result<_>>()?,
        })
    }

    pub(super) fn original(&mut self) -> Result<FileDays> {
        let mut file = FileDays {
            may_be_raw: self.flag()?,
            is_adjusted: self.flag()?,
            has_adjusted_close: self.flag()?,
            is_no_stock: self.flag()?,
            candle_ns: self.number()?,
            ..FileDays::default()
        };
        while !self.is_over() {
            self.last.time = self.difference(self.last.time)?;
            let day = Day {
                first: self.last.time,
                last: self.difference(self.last.time)?,
                open: self.difference(0)?,
                close: self.difference(0)?,
                adjusted_close: self.difference(0)?,
                dividend: self.difference(0)?,
                split: self.difference(0)?,
            };
            ensure!(
                day.first.max(day.last).max(file.candle_ns) < TIME_MAX,
                "a day is out of bounds"
            );
            file.days.push(day);
        }
        Ok(file)
    }

    fn flag(&mut self) -> Result<bool> {
        Ok(self.number::<u8>()? != 0)
    }

    fn coverage(&mut self) -> Result<ContractCoverage> {
        let mark_candle_ns = self.number()?;
        let mut ranges = || -> Result<Vec<(Stamp, Stamp)>> {
            let count: u64 = self.number()?;
            (0..count).map(|_| Ok((Stamp(self.number()?), Stamp(self.number()?)))).collect()
        };
        Ok(ContractCoverage { marks: ranges()?, mark_candle_ns, funding: ranges()? })
    }

    pub(super) fn update(&mut self) -> Result<MarketUpdate> {
        let listing = self.number()?;
        self.last.time = self.difference(self.last.time)?;
        let (count, mut update_id): (u64, u64) = (self.number()?, 0);
        ensure!(
            count / 2 <= CHANGES_MAX && self.last.time < TIME_MAX,
            "an update is out of bounds"
        );
        if count & 1 == 1 {
            update_id = self.difference(self.last.update_id)?;
            self.last.update_id = update_id;
        }
        let changes = (0..count / 2).map(|_| self.change()).collect::<Result<_>>()?;
        Ok(MarketUpdate { listing, time: Stamp(self.last.time), update_id, changes })
    }

    fn change(&mut self) -> Result<Change> {
        let tag: u8 = self.number()?;
        let side = if tag & 1 == 0 { Side::Buy } else { Side::Sell };
        Ok(match tag & !1 {
            SNAPSHOT => Change::Snapshot,
            LOST => Change::Lost { reason: self.text()? },
            LEVEL => Change::Level { side, price: self.price()?, quantity: self.quantity()? },
            TRADE => {
                Change::Trade { taker: side, price: self.price()?, quantity: self.quantity()? }
            }
            ADD => Change::Add {
                order: self.order()?,
                side,
                price: self.price()?,
                quantity: self.quantity()?,
            },
            REDUCE => Change::Reduce { order: self.order()?, left: self.quantity()? },
            FILL => Change::Fill { order: self.order()?, quantity: self.quantity()? },
            WAYPOINT => Change::Waypoint { price: (self.price()?, self.quantity()?).0 },
            DEPTH => Change::Depth { quantity: self.quantity()? },
            CANDLE => Change::Candle(Box::new(self.candle()?)),
            MARK_CANDLE => Change::MarkCandle(Box::new(self.candle()?)),
            MARK => {
                let mark = self.price()?;
                let index = Price(self.difference(mark.0)?);
                ensure!(index.is_valid(), "a price is too large");
                Change::Mark { mark, index, until: Stamp(self.difference(self.last.time)?) }
            }
            FUNDING_RATE => {
                let rate = self.difference(RATE_BASE)?.wrapping_sub(RATE_BASE).cast_signed();
                ensure!(is_funding_rate(rate), "a funding rate is too large");
                let rate = (tag & 1 == 1).then_some(rate);
                Change::FundingRate { rate, time: Stamp(self.difference(0)?) }
            }
            _ => bail!("an unknown kind of change"),
        })
    }

    fn candle(&mut self) -> Result<Candle> {
        let prices = [self.price()?, self.price()?, self.price()?, self.price()?];
        let (volume, bought) = (self.volume()?, self.volume()?);
        let until = self.difference(self.last.time)?;
        ensure!(until < TIME_MAX, "an update is out of bounds");
        Ok(Candle { prices, volume, bought, until: Stamp(until) })
    }

    fn order(&mut self) -> Result<u64> {
        self.last.order = self.difference(self.last.order)?;
        Ok(self.last.order)
    }

    fn price(&mut self) -> Result<Price> {
        self.last.price = self.difference(self.last.price)?;
        Some(Price(self.last.price)).filter(|it| it.is_valid()).context("a price is too large")
    }

    fn quantity(&mut self) -> Result<Quantity> {
        Some(Quantity(self.difference(0)?))
            .filter(|it| it.is_valid())
            .context("a quantity is too large")
    }

    fn volume(&mut self) -> Result<Amount> {
        let volume = self.size()?;
        ensure!((0..=VOLUME_MAX.0).contains(&volume), "a quantity is too large");
        Ok(Amount(volume))
    }

    fn difference(&mut self, last: u64) -> Result<u64> {
        let value = self.size()?.saturating_add(last.into());
        u64::try_from(value).ok().context("a number is too large")
    }

    fn size(&mut self) -> Result<i128> {
        let number: i128 = self.number()?;
        let zeros = 10i128.pow(number as u32 >> 1 & 15);
        let size = (number >> 5).checked_mul(zeros).context("a number is too large")?;
        Ok(if number & 1 == 0 { size } else { -size })
    }

    fn text(&mut self) -> Result<String> {
        let length: usize = self.number()?;
        ensure!(length <= self.bytes.len(), "a frame ends in the middle");
        String::from_utf8(self.bytes.by_ref().take(length).collect()).context("a text is not UTF-8")
    }

    fn number<N: TryFrom<u128>>(&mut self) -> Result<N> {
        let mut number = 0;
        for place in 0..18 {
            let byte = self.bytes.next().context("a frame ends in the middle")?;
            number |= u128::from(byte & 0x7f) << (7 * place);
            if byte < 0x80 {
                return N::try_from(number).ok().context("a number is too large");
            }
        }
        bail!("a number is too large")
    }
}
