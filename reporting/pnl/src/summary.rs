//! The figures of a [`Tracker`], and their JSON.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use protocol::futures::PositionSide;
use protocol::{Amount, InstrumentId, MILLISECOND_NS, Price, Stamp};
use serde_json::{Value, json};

use crate::futures::{FuturesSummary, TrackedPosition};
use crate::history::History;
use crate::ledger::Lot;
use crate::math::{Ratio, UNIT, mul_div};
use crate::prices::Pair;
use crate::short_sales::ShortSalesSummary;
use crate::size::Size;
use crate::totals::Totals;
use crate::tracker::Tracker;

/// Error: the account is worth more than the arithmetic can hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("profit and loss is not computed for an account that is worth 10^22 or more")]
pub struct TooLarge;

/// The orders that were rejected for one reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectedOrders {
    /// The API's error code, if the order got one.
    pub code: Option<i32>,
    pub reason: String,
    pub count: u64,
}

/// An account's result. Amounts are in `quote`, and a ratio is `None` if its divisor is 0.
///
/// `realized + unrealized - fees = profit = end_value - start_value - transfers`, exactly. For a futures wallet,
/// the left side also has `funding - liquidation_fees + insurance_cover`, and with short sales `- borrow_fees`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Summary {
    pub account: String,
    pub quote: String,
    pub from: Stamp,
    pub to: Stamp,
    /// Earlier history is not available, so `from` is not the account's beginning.
    pub is_truncated: bool,
    pub start_value: Amount,
    pub end_value: Amount,
    pub transfers: Amount,
    /// What was paid in, at the first prices. `None` if that cannot be told.
    pub funds_value: Option<Amount>,
    pub realized: Amount,
    pub unrealized: Amount,
    pub fees: Amount,
    pub profit: Amount,
    /// The profit that the account would have without any trade.
    pub holdings_profit: Amount,
    pub total_return: Option<Ratio>,
    pub buy_and_hold_return: Option<Ratio>,
    /// The symbols that buy-and-hold buys in equal parts, each with its first price.
    pub benchmark: Vec<(InstrumentId, String, Price)>,
    pub drawdown_max: Option<Ratio>,
    pub fills: u64,
    pub turnover: Amount,
    pub round_trips: u64,
    pub wins: u64,
    pub maker_share: Option<Ratio>,
    pub slippage: Amount,
    pub slippage_rate: Option<Ratio>,
    /// The most frequent first.
    pub rejections: Vec<RejectedOrders>,
    /// The symbols with fills, and the stocks with a position from before.
    pub symbols: Vec<SymbolSummary>,
    /// Assets of the account that count as 0, because no trade connects them with `quote`.
    pub unpriced: Vec<String>,
    /// Present if `quote` is a futures wallet.
    pub futures: Option<FuturesSummary>,
    /// Present if the account may sell short.
    pub short_sales: Option<ShortSalesSummary>,
    /// The other futures wallets in which the account has had positions. The figures leave them out.
    pub other_wallets: Vec<String>,
}

/// The result on one symbol, or on one position side of a contract. Prices and amounts are in the quote asset of the report.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SymbolSummary {
    pub instrument: InstrumentId,
    pub symbol: String,
    /// The source of its prices, once [`Summary::set_sources`] has named it.
    pub source: Option<String>,
    /// `None` unless it is a mirror.
    pub size: Option<Size>,
    /// The quantity of the base asset that was bought and is still held. A short position is negative.
    pub position: Amount,
    pub entry_price: Option<Amount>,
    /// For a contract, the mark price.
    pub last_price: Option<Amount>,
    pub realized: Amount,
    pub unrealized: Amount,
    pub fees: Amount,
    pub fills: u64,
    /// `None` unless the account may sell short.
    pub borrow_fees: Option<Amount>,
    /// Only contracts have these.
    pub position_side: Option<PositionSide>,
    pub funding: Amount,
}

impl Tracker {
    pub(crate) fn totals(&self) -> Totals {
        let positions = self.wallet.iter().flat_map(|wallet| wallet.positions.values());
        let mut all = Totals::default();
        self.symbols
            .values()
            .chain(positions.map(|tracked| &tracked.totals))
            .for_each(|totals| all.add(totals));
        all
    }

    /// Returns the figures at this moment. A sell order that is still open counts with its fills so far.
    pub fn summary(
        &self,
        account: &str,
        mut rejections: Vec<RejectedOrders>,
    ) -> Result<Summary, TooLarge> {
        if self.is_too_large {
            return Err(TooLarge);
        }
        let all = self.totals();
        let positions = self.wallet.iter().flat_map(|it| &it.positions);
        rejections.sort_by_key(|it| Reverse(it.count));
        let (value, paid_in, holdings) =
            (self.value(), self.start_value + self.transfers, self.holdings.iter());
        let untraded: i128 =
            holdings.clone().map(|(id, it)| self.prices.value(id, it.untraded)).sum();
        let unpriced =
            holdings.filter(|(id, it)| it.quantity() != 0 && !self.prices.has_value(*id));
        let cost: i128 = self.holdings.iter().map(|(_, holding)| holding.cost()).sum();
        let (unrealized, holdings_profit) = match &self.wallet {
            Some(wallet) => (wallet.unrealized(&self.prices), 0),
            None => (value - cost, untraded - paid_in),
        };
        let symbols = self.symbols.iter().filter_map(|(id, it)| self.of_symbol(*id, it));
        let symbols = symbols.chain(positions.filter_map(|(key, it)| self.of_position(*key, it)));
        let open_wins = self.selling.values().filter(|it| it.profit() > Amount::ZERO).count();
        let benchmark = self.benchmark();
        // The last moment may not have been valued yet.
        let mut growth = self.growth;
        growth.mark(value);
        let growth = Some(growth).filter(|growth| growth.is_defined);
        Ok(Summary {
            account: account.to_owned(),
            quote: self.prices.quote_name.clone(),
            from: self.from.unwrap_or(self.now),
            to: self.now,
            is_truncated: false,
            start_value: Amount(self.start_value),
            end_value: Amount(value),
            transfers: Amount(self.transfers),
            funds_value: self.funds_value.map(Amount),
            realized: Amount(all.realized + self.realized_by_withdrawals),
            unrealized: Amount(unrealized),
            fees: Amount(all.fees),
            profit: Amount(value - paid_in),
            holdings_profit: Amount(holdings_profit),
            total_return: growth.map(|it| it.total_return()),
            buy_and_hold_return: mean_return(&benchmark, |id| self.prices.last(id)),
            benchmark,
            drawdown_max: growth.map(|it| it.drawdown_max),
            fills: all.fills,
            turnover: Amount(all.turnover),
            round_trips: self.round_trips + self.selling.len() as u64,
            wins: self.wins + open_wins as u64,
            maker_share: Ratio::of(all.maker_turnover, all.turnover),
            slippage: Amount(all.slippage),
            slippage_rate: Ratio::of(all.slippage, all.measured_turnover),
            rejections,
            symbols: symbols.collect(),
            unpriced: unpriced.map(|(id, _)| self.prices.name(id).to_owned()).collect(),
            futures: self.wallet.as_ref().map(|it| it.summary),
            short_sales: self.short_sales_summary(Amount(all.borrow_fees)),
            other_wallets: Vec::new(),
        })
    }

    fn short_sales_summary(&self, borrow_fees: Amount) -> Option<ShortSalesSummary> {
        let counts = self.short_sales.clone()?;
        let held = self.holdings.iter().filter(|(_, holding)| holding.quantity() != 0);
        let mut net_balances = Vec::from_iter(held.map(|(asset, holding)| {
            (self.prices.name(asset).to_owned(), Amount(holding.quantity()))
        }));
        // The cash comes first, because a long list is cut short.
        net_balances.sort_by_key(|(asset, _)| *asset != self.prices.quote_name);
        Some(ShortSalesSummary { borrow_fees, net_balances, ..counts })
    }

    fn of_symbol(&self, instrument: InstrumentId, totals: &Totals) -> Option<SymbolSummary> {
        let Pair { symbol, base, is_stock, .. } = self.prices.pairs.get(&instrument)?;
        let holding = self.holdings.get(*base).filter(|it| it.shown_under == Some(instrument));
        let (lot, sign) = match holding {
            // A short seller's position is its balance less its debt, so deposited shares count too.
            Some(holding) if *is_stock && self.may_borrow() => {
                let sign = if holding.quantity() < 0 { -1 } else { 1 };
                let quantity = sign * holding.quantity();
                (Lot { quantity, cost: sign * holding.cost(), fees: 0 }, sign)
            }
            Some(holding) if holding.is_short() => (holding.short, -1),
            _ => (holding.map(|holding| holding.bought).unwrap_or_default(), 1),
        };
        let has_value = self.prices.has_value(*base);
        let entry_price = Amount(mul_div(lot.cost, UNIT, lot.quantity));
        Some(SymbolSummary {
            instrument,
            symbol: symbol.clone(),
            source: None,
            size: self.sizes.size(instrument, self.now),
            position: Amount(sign * lot.quantity),
            entry_price: (has_value && lot.quantity > 0).then_some(entry_price),
            last_price: has_value.then(|| Amount(self.prices.value(*base, UNIT))),
            realized: Amount(totals.realized),
            unrealized: Amount(sign * (self.prices.value(*base, lot.quantity) - lot.cost)),
            fees: Amount(totals.fees),
            fills: totals.fills,
            borrow_fees: self.short_sales.is_some().then_some(Amount(totals.borrow_fees)),
            position_side: None,
            funding: Amount::ZERO,
        })
    }

    fn of_position(
        &self,
        (instrument, side): (InstrumentId, PositionSide),
        tracked: &TrackedPosition,
    ) -> Option<SymbolSummary> {
        let (TrackedPosition { position, totals, funding, .. }, mark) =
            (tracked, self.prices.last(instrument));
        Some(SymbolSummary {
            instrument,
            symbol: self.prices.pairs.get(&instrument)?.symbol.clone(),
            source: None,
            size: self.sizes.size(instrument, self.now),
            position: position.quantity,
            entry_price: (!position.is_flat()).then(|| position.entry_price()),
            last_price: mark.map(|it| Amount(it.0.into())),
            realized: Amount(totals.realized),
            unrealized: Amount(tracked.unrealized(mark)),
            fees: Amount(totals.fees),
            fills: totals.fills,
            borrow_fees: None,
            position_side: Some(side),
            funding: *funding,
        })
    }

    /// The symbols in the quote asset whose base asset the account has traded, or else the first such symbol.
    fn benchmark(&self) -> Vec<(InstrumentId, String, Price)> {
        let pairs = self.prices.pairs.iter();
        let pairs = pairs.filter(|(_, it)| self.prices.is_quote(it.quote) && !it.first.is_zero());
        let is_traded = |(id, it): &(&InstrumentId, &Pair)| match &self.wallet {
            Some(wallet) => {
                PositionSide::ALL.iter().any(|side| wallet.positions.contains_key(&(**id, *side)))
            }
            None => self.holdings.get(it.base).is_some_and(|it| it.shown_under.is_some()),
        };
        let mut chosen = Vec::from_iter(pairs.clone().filter(is_traded));
        if chosen.is_empty() {
            chosen.extend(pairs.take(1));
        }
        chosen.into_iter().map(|(id, it)| (*id, it.symbol.clone(), it.first)).collect()
    }
}

/// The mean change of the prices since their first ones. A symbol without a price has not changed.
fn mean_return(
    benchmark: &[(InstrumentId, String, Price)],
    price: impl Fn(InstrumentId) -> Option<Price>,
) -> Option<Ratio> {
    let changes = benchmark.iter().filter_map(|(id, _, first)| {
        Ratio::of(i128::from(price(*id)?.0) - i128::from(first.0), first.0.into())
    });
    changes.map(|it| it.0).sum::<i128>().checked_div(benchmark.len() as i128).map(Ratio)
}

impl Summary {
    /// Takes the source of prices by symbol. The event log does not name the market that a mirror follows.
    pub fn set_sources(&mut self, sources: &BTreeMap<String, String>) {
        for traded in &mut self.symbols {
            traded.source = sources.get(&traded.symbol).cloned();
        }
    }

    /// Compares the figures that are calculated in two ways. Returns a sentence about the first pair that differs.
    pub fn wrong_sum(&self) -> Option<String> {
        let paid_in = self.start_value + self.transfers;
        if let Some(funds) = self.funds_value.filter(|funds| *funds != paid_in) {
            return Some(format!(
                "The start value and the transfers are {paid_in} {}, but the funds were worth {funds}.",
                self.quote
            ));
        }
        let futures = self.futures.unwrap_or_default();
        let profit = self.realized + self.unrealized - self.fees - self.borrow_fees()
            + futures.funding
            - futures.liquidation_fees
            + futures.insurance_cover;
        (paid_in + profit != self.end_value).then(|| {
            format!(
                "The start value, the transfers and the parts of the profit give {} {}, but the end value is {}.",
                paid_in + profit,
                self.quote,
                self.end_value
            )
        })
    }

    pub fn borrow_fees(&self) -> Amount {
        self.short_sales.as_ref().map_or(Amount::ZERO, |short_sales| short_sales.borrow_fees)
    }

    pub fn trading_profit(&self) -> Amount {
        self.profit - self.holdings_profit
    }

    pub fn win_rate(&self) -> Option<Ratio> {
        Ratio::of(self.wins.into(), self.round_trips.into())
    }

    pub fn rejected_orders(&self) -> u64 {
        self.rejections.iter().map(|it| it.count).sum()
    }

    /// The return of buy-and-hold at the end of the interval that contains `time`.
    pub fn buy_and_hold_at(&self, history: &History, time: Stamp) -> Option<Ratio> {
        mean_return(&self.benchmark, |id| {
            let candles = history.candles.get(&id)?;
            Some(candles[..candles.partition_point(|it| it.time <= time)].last()?.close)
        })
    }

    /// The object of docs/reference/backtest.md.
    pub fn to_json(&self) -> Value {
        let ratio = |it: Option<Ratio>| it.map(|it| it.to_string());
        let rejections = self.rejections.iter();
        let rejections =
            rejections.map(|it| json!({"code": it.code, "reason": it.reason, "count": it.count}));
        let mut json = json!({
            "account": self.account,
            "quote": self.quote,
            "from": self.from.0 / MILLISECOND_NS,
            "to": self.to.0 / MILLISECOND_NS,
            "truncated": self.is_truncated,
            "startValue": self.start_value.to_string(),
            "endValue": self.end_value.to_string(),
            "transfers": self.transfers.to_string(),
            "realized": self.realized.to_string(),
            "unrealized": self.unrealized.to_string(),
            "fees": self.fees.to_string(),
            "profit": self.profit.to_string(),
            "holdingsProfit": self.holdings_profit.to_string(),
            "tradingProfit": self.trading_profit().to_string(),
            "return": ratio(self.total_return),
            "buyAndHoldReturn": ratio(self.buy_and_hold_return),
            "buyAndHoldSymbols": Vec::from_iter(self.benchmark.iter().map(|it| &it.1)),
            "maxDrawdown": ratio(self.drawdown_max),
            "fills": self.fills,
            "turnover": self.turnover.to_string(),
            "trades": self.round_trips,
            "wins": self.wins,
            "winRate": ratio(self.win_rate()),
            "makerShare": ratio(self.maker_share),
            "slippage": self.slippage.to_string(),
            "slippageRate": ratio(self.slippage_rate),
            "rejectedOrders": self.rejected_orders(),
            "rejections": Vec::from_iter(rejections),
            "unpriced": self.unpriced,
            "symbols": Vec::from_iter(self.symbols.iter().map(SymbolSummary::to_json)),
        });
        json["maxVolumeShare"] = json!(ratio(self.volume_share().map(|(share, _)| share)));
        json["impactLow"] = json!(self.impact().map(|[low, _]| low.to_string()));
        json["impactHigh"] = json!(self.impact().map(|[_, high]| high.to_string()));
        json["sizeWarnings"] = json!(self.size_warnings());
        if let Some(it) = &self.futures {
            json["funding"] = it.funding.to_string().into();
            json["liquidations"] = it.liquidations.into();
            json["liquidationFees"] = it.liquidation_fees.to_string().into();
            json["insuranceCover"] = it.insurance_cover.to_string().into();
        }
        if let Some(short_sales) = &self.short_sales {
            json["borrowFees"] = short_sales.borrow_fees.to_string().into();
            json["marginCalls"] = short_sales.margin_calls.into();
            json["buyIns"] = short_sales.buy_ins.into();
            let balances = short_sales.net_balances.iter();
            json["netBalances"] =
                balances.map(|(asset, net)| (asset.as_str(), net.to_string())).collect();
        }
        if !self.other_wallets.is_empty() {
            json["otherWallets"] = json!(self.other_wallets);
        }
        json
    }
}

impl SymbolSummary {
    fn to_json(&self) -> Value {
        let mut json = json!({
            "symbol": self.symbol,
            "source": self.source,
            "position": self.position.to_string(),
            "entryPrice": self.entry_price.map(|it| it.to_string()),
            "lastPrice": self.last_price.map(|it| it.to_string()),
            "realized": self.realized.to_string(),
            "unrealized": self.unrealized.to_string(),
            "fees": self.fees.to_string(),
            "fills": self.fills,
        });
        if let Some((share, hour)) = self.size.and_then(|size| size.share_max) {
            json["maxVolumeShare"] = share.to_string().into();
            json["maxVolumeShareTime"] = (hour.0 / MILLISECOND_NS).into();
        }
        if let Some(fees) = self.borrow_fees {
            json["borrowFees"] = fees.to_string().into();
        }
        if let Some(side) = self.position_side {
            json["positionSide"] = side.as_str().into();
            json["funding"] = self.funding.to_string().into();
        }
        json
    }
}
