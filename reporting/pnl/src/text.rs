//! A summary and its numbers as text for people.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write};

use protocol::date::second_text;
use protocol::text::{grouped, write_escaped};
use protocol::{Amount, SECOND_NS, Stamp};

use crate::math::{Ratio, UNIT};
use crate::summary::Summary;

/// The most symbols and reasons that are printed. The JSON has all.
const LINES_MAX: usize = 10;

/// Figures in groups, each figure as its label, its number and a remark.
pub type Figures = [Vec<(&'static str, String, String)>; 3];

/// A number rounded to at most 8 decimals, with groups of digits.
pub fn rounded(Amount(units): Amount, decimals: u32) -> String {
    let step = 10u128.pow(8 - decimals);
    let (steps, one) = ((units.unsigned_abs() + step / 2) / step, 10u128.pow(decimals));
    let whole =
        format!("{}{}", if units < 0 && steps > 0 { "-" } else { "" }, grouped(steps / one));
    match decimals as usize {
        0 => whole,
        width => format!("{whole}.{:0width$}", steps % one),
    }
}

/// A number with all its digits, and without trailing zeros.
pub fn exact(amount: Amount) -> String {
    protocol::number::decimal(rounded(amount, 8))
}

/// `1.23 %`, or a dash.
pub fn percent(ratio: Option<Ratio>) -> String {
    ratio.map_or("–".to_owned(), |it| format!("{} %", rounded(Amount(it.0 * 100), 2)))
}

/// Puts a plus before a number above zero.
pub fn signed(number: String) -> String {
    let is_positive = !number.starts_with('-') && number.contains(|it| matches!(it, '1'..='9'));
    if is_positive { format!("+{number}") } else { number }
}

/// `2024-03-01 12:00:00`, in UTC.
pub fn time(stamp: Stamp) -> String {
    second_text(stamp.0 / SECOND_NS).replace('T', " ")
}

/// Groups symbols by the source of their prices, as in `generated (ETHUSDT, SOLUSDT); live from binance (BTCUSDT)`.
pub fn price_sources<'a>(
    sources_by_symbol: impl Iterator<Item = (&'a String, &'a String)>,
) -> String {
    let mut groups = BTreeMap::<&str, BTreeSet<&str>>::new();
    for (symbol, source) in sources_by_symbol {
        groups.entry(source).or_default().insert(symbol);
    }
    let texts = groups.iter().map(|(source, symbols)| match symbols.len() {
        ..=LINES_MAX => {
            format!("{source} ({})", Vec::from_iter(symbols.iter().copied()).join(", "))
        }
        count => format!("{source} ({count} symbols)"),
    });
    Vec::from_iter(texts).join("; ")
}

impl Summary {
    /// The sources of the traded symbols' prices; empty if none is known.
    pub fn price_sources(&self) -> String {
        price_sources(
            self.symbols
                .iter()
                .filter_map(|traded| Some((&traded.symbol, traded.source.as_ref()?))),
        )
    }

    /// An amount in the quote asset: in cents, unless the account is so small that they would hide much.
    pub fn money(&self, amount: Amount) -> String {
        let is_small = self.start_value.max(self.end_value).0 < 1_000 * UNIT;
        rounded(amount, if is_small { 8 } else { 2 })
    }

    pub fn figures(&self) -> Figures {
        let amount = |label, it| (label, self.money(it), self.quote.clone());
        let change = |label, it| (label, signed(self.money(it)), self.quote.clone());
        let plain = |label, number| (label, number, String::new());
        let mut money = vec![amount("Start value", self.start_value)];
        money.extend((!self.transfers.is_zero()).then(|| change("Transfers", self.transfers)));
        money.extend([
            change("Realized", self.realized),
            change("Unrealized", self.unrealized),
            change("Fees", -self.fees),
        ]);
        if let Some(short_sales) = &self.short_sales {
            money.push(change("Borrow fees", -short_sales.borrow_fees));
        }
        if let Some(it) = &self.futures {
            money.push(change("Funding", it.funding));
            money.push(change("Liquidation fees", -it.liquidation_fees));
            let cover = Some(it.insurance_cover).filter(|it| !it.is_zero());
            money.extend(cover.map(|it| change("Insurance cover", it)));
        }
        money.push(amount("End value", self.end_value));
        let mut result = vec![change("Profit", self.profit)];
        if !self.holdings_profit.is_zero() {
            result.push(change("From holdings", self.holdings_profit));
            result.push(change("From trading", self.trading_profit()));
        }
        result.extend(self.impact_figure());
        let benchmark = match &self.benchmark[..] {
            [] => String::new(),
            [one] => one.1.clone(),
            many => format!("{} symbols in equal parts", many.len()),
        };
        result.extend([
            plain("Return", signed(percent(self.total_return))),
            ("Buy and hold", signed(percent(self.buy_and_hold_return)), benchmark),
            plain("Maximum drawdown", percent(self.drawdown_max)),
        ]);
        let rate = self.slippage_rate.map(|it| format!(", {} %", rounded(Amount(it.0 * 100), 3)));
        let mut trading = vec![
            plain("Trades", grouped(self.round_trips)),
            plain("Win rate", percent(self.win_rate())),
            plain("Fills", grouped(self.fills)),
            plain("Maker share", percent(self.maker_share)),
            ("Slippage", self.money(self.slippage), self.quote.clone() + &rate.unwrap_or_default()),
        ];
        trading.extend(self.volume_share().map(|(share, symbol)| {
            ("Share of volume", percent(Some(share)), format!("at most, in {symbol}"))
        }));
        trading.extend(self.futures.map(|it| plain("Liquidations", grouped(it.liquidations))));
        if let Some(short_sales) = &self.short_sales {
            trading.push(plain("Margin calls", grouped(short_sales.margin_calls)));
            trading.push(plain("Buy-ins", grouped(short_sales.buy_ins)));
        }
        // It comes last, because the reasons are printed below it.
        trading.push(plain("Rejected orders", grouped(self.rejected_orders())));
        [result, money, trading]
    }

    fn impact_figure(&self) -> Option<(&'static str, String, String)> {
        self.symbols.iter().find(|traded| traded.size.is_some())?;
        let (number, remark) = match self.impact() {
            Some([_, high]) if self.money(high) == self.money(Amount::ZERO) => return None,
            Some([low, high]) => {
                (self.money(low), format!("to {} {}, estimated", self.money(high), self.quote))
            }
            None => ("–".to_owned(), "unknown: the market has no volume".to_owned()),
        };
        Some(("Impact not charged", number, remark))
    }

    /// What a reader must know about the figures.
    pub fn caveats(&self) -> Vec<String> {
        let unpriced = (!self.unpriced.is_empty()).then(|| {
            const NAMES_MAX: usize = 8;
            let mut names = self.unpriced[..self.unpriced.len().min(NAMES_MAX)].join(", ");
            if self.unpriced.len() > NAMES_MAX {
                names += &format!(" and {} more", self.unpriced.len() - NAMES_MAX);
            }
            format!("Counted as 0, because no trade gives a price in {}: {names}.", self.quote)
        });
        let truncated = self.is_truncated.then(|| {
            format!("The history before {} is not available, and is left out.", time(self.from))
        });
        let wallets = (!self.other_wallets.is_empty())
            .then(|| format!("Futures in {} are left out.", self.other_wallets.join(", ")));
        unpriced.into_iter().chain(truncated).chain(wallets).collect()
    }

    fn detail_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for it in self.rejections.iter().take(LINES_MAX) {
            let code = it.code.map_or_else(String::new, |code| format!("{code} "));
            lines.push(format!("  {:>8} × {code}{}", grouped(it.count), it.reason));
        }
        let open = self.symbols.iter().filter_map(|it| Some((it, it.entry_price?)));
        for (it, entry) in open.take(LINES_MAX) {
            let (position, entry) = (exact(it.position.abs()), self.price(entry));
            let (what, verb) = match (it.position_side, it.position.0 > 0) {
                (None, true) => ("held:", "bought"),
                (_, true) => ("open: long", "bought"),
                (_, false) => ("open: short", "sold"),
            };
            lines.push(format!(
                "Still {what} {position} on {}, {verb} at {entry} {}",
                it.symbol, self.quote
            ));
        }
        lines.extend(self.net_balances_line());
        lines
    }

    fn net_balances_line(&self) -> Option<String> {
        let balances = &self.short_sales.as_ref()?.net_balances;
        let shown = balances.iter().take(LINES_MAX);
        let mut texts =
            Vec::from_iter(shown.map(|(asset, net)| format!("{} {asset}", exact(*net))));
        if balances.len() > LINES_MAX {
            texts.push(format!("and {} more", balances.len() - LINES_MAX));
        }
        (!texts.is_empty()).then(|| format!("Balances less debts: {}", texts.join("; ")))
    }

    /// An average price, with about six significant digits.
    pub fn price(&self, price: Amount) -> String {
        let digits = price.0.unsigned_abs().checked_ilog10().unwrap_or(0);
        rounded(price, 13u32.saturating_sub(digits).clamp(2, 8))
    }

    /// Writes lines for a terminal, indented by two spaces. Control characters in names are escaped.
    pub fn write(&self, groups: Figures, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = groups.iter().flatten().map(|it| it.1.chars().count()).max().unwrap_or(0);
        let mut lines = Vec::new();
        for group in groups {
            lines.push(String::new());
            let line = |(label, number, remark)| format!("{label:<18} {number:>width$} {remark}");
            lines.extend(group.into_iter().map(line));
        }
        for line in lines.into_iter().chain(self.detail_lines()).chain(self.caveats()) {
            write_escaped(format!("  {line}").trim_end(), &[], f)?;
            f.write_char('\n')?;
        }
        Ok(())
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(self.figures(), f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_rounded_and_only_those_that_show_a_digit_get_a_sign() {
        assert_eq!(signed(rounded(Amount(123_456_500_000), 2)), "+1,234.57");
        assert_eq!(signed(rounded(Amount(-499_999), 2)), "0.00");
        assert_eq!(signed(percent(Some(Ratio(-1_230_000)))), "-1.23 %");
        assert_eq!((exact(Amount(100 * UNIT)), exact(Amount(0))), ("100".into(), "0".into()));
    }
}
