//! The whole account: spot and all futures wallets, in one currency.

use protocol::{Amount, Event, Stamp};

use crate::early_prices::EarlyPrices;
use crate::events::EventTracker;
use crate::history::History;
use crate::math::Ratio;
use crate::parts::{Conversion, Part, Total};
use crate::periods::{Periods, Standing};
use crate::size::Size;
use crate::summary::{RejectedOrders, Summary, SymbolSummary, TooLarge};
use crate::totals::Totals;
use crate::tracker::Tracker;

/// What an account consists of, and how its run is measured.
#[derive(Debug, Clone)]
pub struct Layout<'a> {
    pub account: &'a str,
    /// The asset or the wallet of the main part.
    pub quote: &'a str,
    /// Each futures wallet with its margin asset, as in `USDT.F` and `USDT`.
    pub wallets: Vec<(&'a str, &'a str)>,
    pub interval_ns: u64,
    /// The exchange's time minus the recorded time.
    pub shift_ns: i64,
    /// As in [`Periods`].
    pub split: Option<Stamp>,
}

/// The figures of an account, or of a part of it.
#[derive(Debug, Clone)]
pub struct Performance {
    pub summary: Summary,
    pub history: History,
}

#[derive(Debug, Clone)]
pub struct WholeAccount {
    pub total: Performance,
    /// The part that [`Layout::quote`] names, unless it is the only one in use and so equals the total.
    pub main: Option<Performance>,
    /// The parts in use, each in its own asset.
    pub parts: Vec<Summary>,
    pub periods: Periods,
    pub time_in_market: Option<Ratio>,
}

impl WholeAccount {
    /// Those of the total and of all parts.
    pub fn summaries_mut(&mut self) -> impl Iterator<Item = &mut Summary> {
        let main = self.main.iter_mut().map(|main| &mut main.summary);
        [&mut self.total.summary].into_iter().chain(main).chain(&mut self.parts)
    }
}

/// Follows all parts. The total is measured when all events of a time have been applied, so that both legs of a hedge
/// have moved.
pub struct WholeTracker {
    /// Spot comes first.
    parts: Vec<Part>,
    main: usize,
    shift_ns: i64,
    now: Stamp,
    measured: Total,
    history: History,
    periods: Periods,
    in_market_ns: u64,
    early_prices: EarlyPrices,
}

impl WholeTracker {
    pub fn new(layout: &Layout<'_>) -> WholeTracker {
        let main = layout.wallets.iter().position(|(wallet, _)| *wallet == layout.quote);
        let currency = main.map_or(layout.quote, |index| layout.wallets[index].1);
        let part = |&(quote, asset): &(&str, &str)| Part {
            events: EventTracker::new(
                layout.account,
                Tracker::new(quote, Some(History::new(layout.interval_ns)))
                    .with_candles(layout.interval_ns),
            ),
            asset: asset.to_owned(),
        };
        WholeTracker {
            parts: [(currency, currency)].iter().chain(&layout.wallets).map(part).collect(),
            main: main.map_or(0, |index| index + 1),
            shift_ns: layout.shift_ns,
            now: Stamp(0),
            measured: Total::default(),
            history: History::new(layout.interval_ns),
            periods: Periods::new(layout.split),
            in_market_ns: 0,
            early_prices: EarlyPrices::default(),
        }
    }

    /// Applies an event of a command with this stamp.
    pub fn apply(&mut self, event: &Event, stamp: Stamp) {
        if self.early_prices.keep(event, stamp) {
            return;
        }
        match event {
            Event::CommandBegan(_) => {
                self.apply_early_prices(stamp);
                if stamp > self.now || !self.measured.has_started {
                    self.end_moment(stamp);
                }
            }
            // An order meets the prices that have been sent, even if the clock has not reached them.
            Event::OrderAccepted(_) | Event::OrderAcceptedWithTerms(_) | Event::OrderFilled(_) => {
                self.apply_early_prices(Stamp::NEVER);
            }
            _ => {}
        }
        self.apply_to_parts(event, stamp);
    }

    fn apply_early_prices(&mut self, until: Stamp) {
        while let Some((time, event)) = self.early_prices.take(until) {
            if time > self.now {
                self.end_moment(time);
            }
            self.apply_to_parts(&event, time);
        }
    }

    fn end_moment(&mut self, next: Stamp) {
        self.parts.iter_mut().for_each(|part| part.events.end_command());
        self.measure_and_advance(next);
    }

    fn apply_to_parts(&mut self, event: &Event, stamp: Stamp) {
        self.parts.iter_mut().for_each(|part| part.events.apply(event, stamp));
    }

    fn spot(&self) -> &Tracker {
        &self.parts[0].events.tracker
    }

    fn measure_and_advance(&mut self, next: Stamp) {
        self.measure();
        if self.parts.iter().any(|part| part.events.tracker.is_in_market()) {
            self.in_market_ns += next.0.saturating_sub(self.now.0);
        }
        self.now = self.now.max(next);
    }

    fn measure(&mut self) {
        let Some(point) = self.measured.measure(&self.parts, self.now) else { return };
        self.history.add_equity(point);
        let time = Stamp(self.now.0.saturating_add_signed(-self.shift_ns));
        let profit = self.measured.profit();
        self.periods.add(Standing { time, profit, total_return: point.total_return });
    }

    /// Returns the figures after the last event. `rejections` are as for [`EventTracker::summary`].
    pub fn finish(mut self, mut rejections: Vec<RejectedOrders>) -> Result<WholeAccount, TooLarge> {
        self.apply_early_prices(Stamp::NEVER);
        let mut all = Vec::new();
        for (index, part) in self.parts.iter_mut().enumerate() {
            let rejections =
                if index == self.main { std::mem::take(&mut rejections) } else { Vec::new() };
            let summary = part.events.summary(rejections)?;
            all.push(Performance {
                summary,
                history: part.events.tracker.take_history().unwrap_or_default(),
            });
        }
        let end = all.iter().fold(self.now, |end, part| end.max(part.summary.to));
        self.measure_and_advance(end);
        self.measure();
        let is_used = |&(index, part): &(usize, &Performance)| {
            let Summary { fills, start_value, end_value, .. } = part.summary;
            index == self.main || fills > 0 || !start_value.is_zero() || !end_value.is_zero()
        };
        let used = Vec::from_iter(all.iter().enumerate().filter(is_used));
        let parts = Vec::from_iter(used.iter().map(|(_, part)| part.summary.clone()));
        let total = (used.len() > 1).then(|| self.total(&all[self.main].summary, &used));
        let main = all.swap_remove(self.main);
        let (total, main) = match total {
            Some(total) => (total, Some(main)),
            None => (main, None),
        };
        let run_ns = self.measured.from.map_or(0, |from| end.0 - from.0);
        let time_in_market = Ratio::of(self.in_market_ns.into(), run_ns.into());
        Ok(WholeAccount { total, main, parts, periods: self.periods, time_in_market })
    }

    fn total(&self, main: &Summary, used: &[(usize, &Performance)]) -> Performance {
        let growth = Some(self.measured.growth).filter(|growth| growth.is_defined);
        let mut total = Summary {
            quote: self.spot().prices.quote_name.clone(),
            from: self.measured.from.unwrap_or(self.now),
            to: self.now,
            start_value: Amount(self.measured.start_value),
            end_value: Amount(self.measured.value),
            transfers: Amount(self.measured.transfers),
            funds_value: None,
            profit: self.measured.profit(),
            total_return: growth.map(|growth| growth.total_return()),
            drawdown_max: growth.map(|growth| growth.drawdown_max),
            // These are what the parts leave unexplained, so they include the change of a wallet's exchange rate.
            unrealized: self.measured.profit(),
            holdings_profit: self.measured.profit(),
            realized: Amount::ZERO,
            round_trips: 0,
            wins: 0,
            rejections: Vec::new(),
            symbols: Vec::new(),
            unpriced: Vec::new(),
            futures: None,
            short_sales: None,
            other_wallets: Vec::new(),
            ..main.clone()
        };
        let mut sums = Totals::default();
        let mut history = self.history.clone();
        for &(index, Performance { summary, history: of_part }) in used {
            let part = &self.parts[index];
            total.rejections.extend_from_slice(&summary.rejections);
            let Some(conversion) = Conversion::for_part(&self.parts, part) else {
                total.other_wallets.push(summary.quote.clone());
                continue;
            };
            sums.add(&part.events.tracker.totals().converted(|amount| conversion.of(amount)));
            add_part(&mut total, summary, conversion);
            history.absorb(of_part, |amount| conversion.amount(amount));
        }
        let summary = Summary {
            fees: Amount(sums.fees),
            fills: sums.fills,
            turnover: Amount(sums.turnover),
            maker_share: Ratio::of(sums.maker_turnover, sums.turnover),
            slippage: Amount(sums.slippage),
            slippage_rate: Ratio::of(sums.slippage, sums.measured_turnover),
            ..total
        };
        Performance { summary, history: history.finish(self.now) }
    }
}

fn add_part(total: &mut Summary, part: &Summary, conversion: Conversion<'_>) {
    let convert = |amount| conversion.amount(amount);
    let mut explained = convert(part.realized) - convert(part.fees);
    total.realized += convert(part.realized);
    if let Some(futures) = part.futures {
        let [funding, fees, cover] =
            [futures.funding, futures.liquidation_fees, futures.insurance_cover].map(convert);
        let sum = total.futures.get_or_insert_default();
        sum.funding += funding;
        sum.liquidation_fees += fees;
        sum.insurance_cover += cover;
        sum.liquidations += futures.liquidations;
        explained += funding - fees + cover;
    }
    // Only spot has them, and it counts in the currency of the total.
    if let Some(short_sales) = &part.short_sales {
        explained -= short_sales.borrow_fees;
        total.short_sales = Some(short_sales.clone());
    }
    total.unrealized -= explained;
    total.holdings_profit -= convert(part.trading_profit());
    total.round_trips += part.round_trips;
    total.wins += part.wins;
    total.unpriced.extend_from_slice(&part.unpriced);
    total.symbols.extend(part.symbols.iter().map(|symbol| SymbolSummary {
        entry_price: symbol.entry_price.map(convert),
        last_price: symbol.last_price.map(convert),
        realized: convert(symbol.realized),
        unrealized: convert(symbol.unrealized),
        fees: convert(symbol.fees),
        funding: convert(symbol.funding),
        size: symbol.size.map(|size| Size { impact: size.impact.map(convert), ..size }),
        ..symbol.clone()
    }));
}
