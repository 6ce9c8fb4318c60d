//! Random story lines for one instrument: orders, the moves of its source, auctions, halts and the ends of days.

use protocol::OrderId;
use protocol::random::Random;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Product {
    Spot,
    Futures,
    Stock,
}

/// What the instrument's book is mirrored from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    None,
    Book,
    Trades,
    Candles,
    Generated,
}

pub(super) const TRADERS: [&str; 3] = ["alice", "bob", "carol"];
const SIDES: [&str; 2] = ["buy", "sell"];
/// The times at which the phases of a stock's day begin.
const HOURS: [&str; 4] =
    ["09:00:00 OPENING_AUCTION", "10:00:00 TRADING", "16:00:00 CLOSING_AUCTION", "17:00:00 CLOSED"];
/// The hours from the start of each of those phases to the next.
const PHASE_HOURS: [u32; 4] = [1, 6, 1, 16];

pub(super) struct RandomMarket {
    product: Product,
    source: Source,
    random: Random,
    /// The source's price, around which orders are placed.
    price: u64,
    /// An index of `HOURS`.
    phase: usize,
    /// The line that ends the current halt or auction.
    resume: Option<&'static str>,
}

impl RandomMarket {
    pub(super) fn new(product: Product, source: Source, random: Random) -> RandomMarket {
        RandomMarket { product, source, random, price: 100, phase: 1, resume: None }
    }

    pub(super) fn setup(&mut self) -> String {
        let filters = "reference 100 price 1../1 lot 1../1";
        let mut lines = vec!["account insurance".to_owned()];
        let assets: &[&str] = if self.product == Product::Futures {
            lines.push(format!(
                "contract X ACME/USDT.F {filters} insurance=insurance name=ACME margin_asset=USDT \
                 brackets=10000000:0.005:50 take_bound=0.05"
            ));
            &["USDT.F"]
        } else {
            lines.push(format!("instrument X ACME/USD {filters}"));
            &["ACME", "USD"]
        };
        for account in TRADERS.iter().chain(&["source"]) {
            lines.push(format!("account {account}"));
            lines.extend(assets.iter().map(|asset| format!("deposit {account} 100000000 {asset}")));
        }
        if self.source == Source::Generated {
            lines.push(
                "model X seed 1 price 100 tick 1 step 1 volume 1 volatility 100000000 book".into(),
            );
        }
        if self.source != Source::None {
            lines.extend(["mirror X by source".to_owned(), self.source_move()]);
        }
        if self.product == Product::Stock {
            let hours = HOURS.map(|entry| format!("daily {entry}")).join(" ");
            lines.push(format!("time 10:00:01\ntick\nday limit 0.5 hours X now {hours}"));
        }
        lines.join("\n")
    }

    /// The next lines. `open` are the open orders, with their owners.
    pub(super) fn next(&mut self, open: &[(OrderId, &str)]) -> String {
        let is_closed = self.product == Product::Stock && self.phase == 3;
        match self.random.below(100) {
            0..15 if let Some(line) = self.resume.take() => line.to_owned(),
            15..17 if self.resume.is_none() => self.interruption(),
            roll if self.product == Product::Stock && (is_closed || (17..24).contains(&roll)) => {
                let hours = PHASE_HOURS[self.phase];
                self.phase = (self.phase + 1) % HOURS.len();
                format!("time +{hours}h\ntick")
            }
            24..28 => "time +31s\ntick".to_owned(),
            28..50 if self.source != Source::None => self.source_move(),
            50..62 if !open.is_empty() => {
                let (order, owner) = self.random.pick(open);
                if self.product == Product::Futures || self.random.chance(2, 3) {
                    format!("{owner} cancel #{order}")
                } else {
                    format!("{owner} move #{order} to 4 @ {}", self.near_price())
                }
            }
            _ => self.order(),
        }
    }

    fn interruption(&mut self) -> String {
        let is_auction = self.product == Product::Spot && self.random.chance(2, 3);
        let resume =
            if self.product == Product::Stock { "day resume X" } else { "status X TRADING" };
        self.resume = Some(resume);
        format!("status X {}", if is_auction { "OPENING_AUCTION" } else { "HALT" })
    }

    fn near_price(&mut self) -> u64 {
        self.price + self.random.below(7) - 3
    }

    fn order(&mut self) -> String {
        let owner = self.random.pick(&TRADERS);
        let side = self.random.pick(&SIDES);
        let quantity = self.random.between(1, 12);
        let price = self.near_price();
        let validities: &[&str] = match self.product {
            Product::Stock => &["", "", "day", "day", "ioc", "fok", "opg", "cls"],
            _ => &["", "", "", "ioc", "fok"],
        };
        let validity = self.random.pick(validities);
        let stop = if side == "buy" { self.price + 2 } else { self.price - 2 };
        let order = match self.random.below(10) {
            0 => format!("market {side} {quantity}"),
            1 if self.product != Product::Futures => {
                format!("stop_loss {side} {quantity} stop {stop}")
            }
            2 if self.product != Product::Futures => {
                let validity = self.random.pick(&["", "", "ioc", "fok"]);
                format!("stop_loss_limit {side} {quantity} @ {price} stop {stop} {validity}")
            }
            _ => format!("{side} {quantity} @ {price} {validity}"),
        };
        let api = if self.product == Product::Futures { "futures" } else { "" };
        format!("{owner} {api} {order} stp=expire_maker")
    }

    fn source_move(&mut self) -> String {
        let plays = "mirror X plays spread 0.02 slippage 0.01 depth 3";
        match self.source {
            Source::None => unreachable!("it has no source"),
            Source::Book => {
                let trade = self.trade(2);
                let levels = (1..=3).map(|distance| {
                    let quantity = self.random.between(1, 9);
                    let bid = self.price - distance;
                    format!("buy {quantity} @ {bid} sell {quantity} @ {}", self.price + distance)
                });
                format!(
                    "mirror X whole {}\nmirror X trades {trade}",
                    levels.collect::<Vec<_>>().join(" ")
                )
            }
            Source::Trades | Source::Generated => format!("{plays} jumps {}", self.trade(1)),
            Source::Candles => {
                let open = self.trade(1);
                let volume = format!("jumps buy {} @ {}", self.random.between(1, 9), self.price);
                format!(
                    "{plays} jumps {open} {volume} moves {} moves {}",
                    self.trade(3),
                    self.trade(2)
                )
            }
        }
    }

    /// A trade of the source, at most this far from its last one. Some sources do not know their quantities.
    fn trade(&mut self, distance: u64) -> String {
        self.price = self.price + self.random.below(2 * distance + 1) - distance;
        let quantity = self.random.between(u64::from(self.source != Source::Candles), 5);
        format!("traded {} {quantity} @ {}", self.random.pick(&SIDES), self.price)
    }
}
