//! Random commands of futures, written as story lines. Wallets are small and marks jump, so that accounts run
//! out of margin and are liquidated.

use std::collections::{BTreeMap, BTreeSet};

use protocol::futures::*;
use protocol::random::Random;
use protocol::*;
use story::StoryParser;

use crate::spoil_futures::spoil;
use random_market::RandomExt;
use random_market::venue::{COIN, Shape};

struct Template {
    symbol: &'static str,
    wallet: &'static str,
    /// The rest of its `contract` line, without the brackets.
    settings: &'static str,
    price: u64,
    tick: u64,
    step: u64,
}

/// Two contracts share a wallet. The second follows a spot book and shows every truncation to 10^-8. The third
/// begins without a mark.
const CONTRACTS: [Template; 3] = [
    Template {
        symbol: "LTC.P",
        wallet: "USDT.F",
        settings: "LTC/USDT.F reference 100 price 1..1000/0.1 lot 0.1..500/0.1 market_lot 0.1..100/0.1 \
            percent_price 0.95..1.05 min_notional 20+market max_orders 12 name=LTC margin_asset=USDT \
            interval=600 rate=0.0001 liquidation_fee=0.0125 take_bound=0.03",
        price: 100 * COIN,
        tick: COIN / 10,
        step: COIN / 10,
    },
    Template {
        symbol: "DUST.P",
        wallet: "USDT.F",
        settings: "DUST/USDT.F reference 0.31234567 name=DUST margin_asset=USDT index=DUSTUSDT \
            interval=3600 rate=-0.00012345 liquidation_fee=0.00333333",
        price: 31_234_567,
        tick: 1,
        step: 1,
    },
    Template {
        symbol: "SOL.P",
        wallet: "BTC.F",
        settings: "SOL/BTC.F tick 0.01 step 1 stp EXPIRE_MAKER,EXPIRE_TAKER name=SOL margin_asset=BTC \
            take_bound=0.1",
        price: 20 * COIN,
        tick: COIN / 100,
        step: COIN,
    },
];
const BRACKETS: [&str; 3] = [
    "1500:0.005:75,4000:0.01:25,12000:0.025:10",
    "800:0.01:50,3000:0.03:20,9000:0.05:7,20000:0.1:3",
    "5000:0.04:15",
];
/// How many of the latest orders and algo orders are candidates for a cancel.
const REMEMBERED: usize = 24;

/// An order or an algo order that was accepted. It may be closed by now.
#[derive(Clone, Copy)]
struct Accepted {
    id: u64,
    account: AccountId,
    contract: usize,
    side: Side,
    client_id: command::ClientOrderId,
}

pub(crate) struct FuturesMarket {
    random: Random,
    shape: Shape,
    parser: StoryParser,
    /// Lines that run in a row before any other command, first of all the setup. The next one is last.
    script: Vec<String>,
    /// Lines that run at some later time, such as the end of a halt.
    pending: Vec<String>,
    now: Stamp,
    /// Counts the client ids that it has used.
    client_ids: u64,
    marks: [u64; CONTRACTS.len()],
    hedged: BTreeSet<AccountId>,
    /// The quantities of the positions that are not flat.
    positions: BTreeMap<(AccountId, usize, PositionSide), i128>,
    orders: Vec<Accepted>,
    algos: Vec<Accepted>,
}

impl std::fmt::Debug for FuturesMarket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FuturesMarket").field("marks", &self.marks).finish_non_exhaustive()
    }
}

impl FuturesMarket {
    /// A market beside the spot venue of this shape. It must observe that venue's events too.
    pub(crate) fn new(seed: u64, shape: Shape) -> FuturesMarket {
        let mut script =
            vec![format!("rules {}", engine::RULES_VERSION), "account insurance".into()];
        script.extend(CONTRACTS.iter().map(|it| definition(it, BRACKETS[0])));
        for number in 1..=shape.accounts {
            script.extend(["USDT.F", "BTC.F"].map(|it| format!("deposit member{number} 300 {it}")));
        }
        script.reverse();
        FuturesMarket {
            random: Random::new(seed),
            shape,
            parser: StoryParser::new(engine::RULES_VERSION),
            script,
            pending: Vec::new(),
            now: Stamp(0),
            client_ids: 0,
            marks: CONTRACTS.each_ref().map(|it| it.price),
            hedged: BTreeSet::new(),
            positions: BTreeMap::new(),
            orders: Vec::new(),
            algos: Vec::new(),
        }
    }

    /// The next command that must run before any other, if there is one.
    pub(crate) fn next_scripted(&mut self) -> Option<Command> {
        let line = self.script.pop()?;
        Some(self.parse(&line))
    }

    pub(crate) fn next(&mut self) -> Command {
        let account = AccountId(self.random.between(1, self.shape.accounts.into()) as u32);
        let contract = self.random.pick(&[0, 0, 0, 0, 1, 1, 2]);
        let line = match self.random.below(100) {
            0..10 if let Some(line) = self.pending.pop() => line,
            0..42 => self.order(account, contract, false),
            42..52 => self.reducing(Self::order),
            52..56 => self.algo(account, contract, false),
            56..61 => self.reducing(Self::algo),
            61..70 => self.change_order(),
            70..80 => self.prices(contract),
            80..92 => self.account_command(account, contract),
            92..96 => self.funds(account, contract),
            _ => self.operator_command(account, contract),
        };
        let line = if self.random.one_in(5) { self.with_options(line, contract) } else { line };
        let mut command = self.parse(&line);
        if self.random.chance(self.shape.bad_per_mille.into(), 1_000) {
            spoil(&mut self.random, &mut command);
        }
        command
    }

    /// Adds options to the line of an order, an algo order or a modification.
    fn with_options(&mut self, line: String, contract: usize) -> String {
        let mut words = Vec::from_iter(line.split_whitespace());
        let option = match (words.get(1).copied(), self.random.below(6)) {
            (Some("futures" | "algo" | "reprice"), 0 | 1)
                if let Some(at) = words.iter().position(|it| *it == "@") =>
            {
                words[at + 1] = "0";
                format!(
                    "match={}",
                    self.random.pick(&["queue", "queue", "opponent", "queue_5", "opponent_5"])
                )
            }
            (Some("reprice"), number) => {
                format!("modify_id={number} {}", self.random.pick(&["", "only_if_reducing"]))
            }
            (Some("futures" | "algo"), 2) => {
                format!("restored extreme={}", self.price(contract, -5..5))
            }
            (Some("algo"), 0..5) => "with_position".to_owned(),
            (Some("futures" | "algo"), _) => {
                format!("good_till={}", self.now.0 / SECOND_NS + self.random.below(20))
            }
            _ => return line,
        };
        format!("extended {} {option}", words.join(" "))
    }

    /// Auto-deleverages or restores one of the open positions.
    fn force_position(&mut self) -> String {
        let at = self.random.place(self.positions.len().max(1));
        let Some((&(account, contract, side), &quantity)) = self.positions.iter().nth(at) else {
            return "tick".into();
        };
        let (position, price) = (
            format!("account:{account} {}", CONTRACTS[contract].symbol),
            self.price(contract, -20..20),
        );
        let part = Amount(self.random.pick(&[0, quantity / 2, quantity, 2 * quantity]));
        let words = match self.random.pick(&[
            "",
            "",
            "",
            "wallet=-1",
            "wallet=30",
            "expenses=2 realised=-3",
            "debt=5",
        ]) {
            "" => format!("deleverage {position} {} price={price}", part.abs()),
            values => format!("restore {position} {part} cost {} {values}", scaled(part, price.0)),
        };
        format!("futures {words} position={side}")
    }

    pub(crate) fn observe(&mut self, event: &Event) {
        self.parser.observe(event);
        let first = self.shape.instruments + 1;
        let contract = |id: InstrumentId| id.0.checked_sub(first).map(|at| at as usize);
        match event {
            Event::CommandBegan(it) => self.now = it.stamp,
            Event::ContractPricesSet(it) if let Some(at) = contract(it.instrument) => {
                // After an extreme mark, orders go back to the usual prices.
                let usual = CONTRACTS[at].price;
                self.marks[at] =
                    if (usual / 2..usual * 2).contains(&it.mark.0) { it.mark.0 } else { usual };
            }
            Event::PositionModeSet(it) if it.is_hedged => _ = self.hedged.insert(it.account),
            Event::PositionModeSet(it) => _ = self.hedged.remove(&it.account),
            Event::PositionChanged(it) if let Some(at) = contract(it.instrument) => {
                let key = (it.account, at, it.position_side);
                match it.position.quantity.0 {
                    0 => self.positions.remove(&key),
                    quantity => self.positions.insert(key, quantity),
                };
            }
            Event::OrderAccepted(it) if let Some(contract) = contract(it.request.instrument) => {
                let command::OrderRequest { account, side, client_order_id: client_id, .. } =
                    it.request;
                remember(
                    &mut self.orders,
                    Accepted { id: it.order.0, account, contract, side, client_id },
                );
            }
            Event::AlgoAccepted(it) if let Some(contract) = contract(it.request.instrument) => {
                let AlgoRequest { account, side, client_algo_id: client_id, .. } = it.request;
                remember(
                    &mut self.algos,
                    Accepted { id: it.algo.0, account, contract, side, client_id },
                );
            }
            _ => {}
        }
    }

    fn parse(&mut self, line: &str) -> Command {
        match self.parser.parse(line) {
            Ok(Some(step)) => step.command,
            other => unreachable!("`{line}` is no command: {other:?}"),
        }
    }

    /// A price within `per_mille` of the mark, on the tick. Positive distances are above the mark.
    fn price(&mut self, contract: usize, per_mille: std::ops::Range<i64>) -> Price {
        let (mark, tick) = (self.marks[contract] as i64, CONTRACTS[contract].tick);
        let (low, high) =
            (mark + mark * per_mille.start / 1_000, mark + mark * per_mille.end / 1_000);
        Price(self.random.between(low as u64, high as u64) / tick * tick)
    }

    /// A limit price that crosses the mark one time in three.
    fn limit(&mut self, contract: usize, side: Side) -> Price {
        match side {
            _ if self.random.one_in(40) => self.price(contract, -80..80),
            Side::Buy => self.price(contract, -20..10),
            Side::Sell => self.price(contract, -10..20),
        }
    }

    /// A quantity with a notional of up to about 2,000.
    fn quantity(&mut self, contract: usize) -> Quantity {
        let Template { price, step, .. } = CONTRACTS[contract];
        let notional = self.random.pick(&[100, 500, 500, 2_000]);
        let steps_max = u128::from(notional * COIN) * u128::from(COIN) / u128::from(price * step);
        Quantity(self.random.between(1, steps_max as u64) * step)
    }

    /// A line by `make` that reduces some position.
    fn reducing(&mut self, make: fn(&mut Self, AccountId, usize, bool) -> String) -> String {
        let at = self.random.place(self.positions.len().max(1));
        let key = self.positions.keys().nth(at);
        let (account, contract) = key.map_or((AccountId(1), 0), |key| (key.0, key.1));
        make(self, account, contract, true)
    }

    /// A side, and the words for the position side and for reduce-only.
    fn direction(
        &mut self,
        account: AccountId,
        contract: usize,
        reduces: bool,
    ) -> (Side, &'static str) {
        let mut side = self.random.pick(Side::ALL);
        let is_hedged = self.hedged.contains(&account);
        let own = PositionSide::of_mode(is_hedged).iter();
        let own: Vec<_> =
            own.filter_map(|it| self.positions.get(&(account, contract, *it))).collect();
        if reduces && !own.is_empty() && !self.random.one_in(20) {
            side = if *self.random.pick(&own) > 0 { Side::Sell } else { Side::Buy };
        }
        let words = match (is_hedged, reduces) {
            (false, false) => "",
            (false, true) => "reduce_only",
            (true, _) if (side == Side::Buy) == reduces => "position=short",
            (true, _) => "position=long",
        };
        (side, words)
    }

    /// A self-trade prevention mode and a client id, which is sometimes in use.
    fn options(&mut self) -> String {
        let mode = self.random.pick(&["maker", "maker", "maker", "maker", "taker", "both"]);
        self.client_ids += 1;
        let id = if self.random.one_in(20) { 0 } else { self.client_ids };
        format!("stp=expire_{mode} id=f{id}")
    }

    fn order(&mut self, account: AccountId, contract: usize, reduces: bool) -> String {
        let (side, position) = self.direction(account, contract, reduces);
        let (quantity, price) = (self.quantity(contract), self.limit(contract, side));
        let order = format!("{side} {} {quantity}", CONTRACTS[contract].symbol);
        let order = match self.random.below(20) {
            0..3 => format!("market {order}"),
            3 | 4 => format!("limit_maker {order} @ {price}"),
            5 => format!("{order} @ {price} ioc"),
            6 => format!("{order} @ {price} fok"),
            7 if self.random.one_in(3) => format!("{order} @ {price} dry"),
            _ => format!("{order} @ {price}"),
        };
        format!("account:{account} futures {order} {position} {}", self.options())
    }

    fn algo(&mut self, account: AccountId, contract: usize, reduces: bool) -> String {
        let (side, mut position) = self.direction(account, contract, reduces);
        let kind = self.random.pick(AlgoKind::ALL);
        let trigger = self.price(contract, if kind.waits_for_rise(side) { -2..30 } else { -30..2 });
        let mut quantity = self.quantity(contract);
        let terms = match kind {
            AlgoKind::TrailingStopMarket => {
                let trigger = if self.random.one_in(2) { trigger } else { Price::ZERO };
                format!("trigger={trigger} callback={}", self.random.between(5, 200))
            }
            _ if kind.is_limit() => {
                let option =
                    self.random.pick(&["", "", "", "ioc", "fok", "post_only", "protect_price"]);
                format!("@ {} trigger={trigger} {option}", self.limit(contract, side))
            }
            _ if reduces && self.random.one_in(2) => {
                (quantity, position) = (Quantity::ZERO, position.trim_start_matches("reduce_only"));
                format!("trigger={trigger} close_position")
            }
            _ => format!("trigger={trigger} {}", self.random.pick(&["", "protect_price"])),
        };
        let (symbol, watched) = (CONTRACTS[contract].symbol, self.random.pick(&["", "on_mark"]));
        let options = self.options();
        format!(
            "account:{account} algo {kind} {side} {symbol} {quantity} {terms} {watched} {position} {options}"
        )
    }

    /// Cancels or modifies one of the latest orders or algo orders.
    fn change_order(&mut self) -> String {
        let is_algo = self.random.one_in(6);
        let latest = if is_algo { &self.algos } else { &self.orders };
        if latest.is_empty() {
            return "tick".into();
        }
        let Accepted { id, account, contract, side, client_id } = self.random.pick(latest);
        let key = match self.random.below(8) {
            0 | 1 => format!("id={client_id}"),
            2 => format!("#{id} id={}", self.random.pick(&[client_id.as_str(), "other"])),
            _ => format!("#{id}"),
        };
        let symbol = CONTRACTS[contract].symbol;
        match self.random.below(3) {
            _ if is_algo => {
                format!("account:{account} cancel_algo {}", key.trim_start_matches('#'))
            }
            0 => format!("account:{account} cancel {symbol} {key}"),
            _ => {
                let (quantity, price) = (self.quantity(contract), self.limit(contract, side));
                let line =
                    format!("account:{account} reprice {symbol} {key} {side} {quantity} @ {price}");
                if self.random.one_in(20) {
                    self.script.push(line.clone());
                }
                line
            }
        }
    }

    /// Moves the mark: usually a little, sometimes by a gap, and back if it is far from where it began.
    fn prices(&mut self, contract: usize) -> String {
        let Template { symbol, price: usual, .. } = CONTRACTS[contract];
        let reach = self.random.pick(&[5, 5, 15, 15, 40, 120]);
        let mark = match self.marks[contract] {
            mark if mark > usual / 10 * 12 => self.price(contract, -reach..0),
            mark if mark < usual / 10 * 8 => self.price(contract, 0..reach),
            _ => self.price(contract, -reach..reach),
        };
        let mode = self.random.pick(&["pin", "pin", "pin", "source", "source", "release"]);
        let more = match self.random.below(12) {
            0 => format!("rate={}", self.funding_rate()),
            1 => format!("index={}", self.price(contract, -5..5)),
            2 => format!("next={}", self.now.0 + self.random.below(10 * MINUTE_NS)),
            _ => String::new(),
        };
        format!("futures prices {symbol} {mode} mark={mark} {more}")
    }

    fn funding_rate(&mut self) -> Amount {
        let reach = self.random.pick(&[0, 10_000, 100_000, 3_000_000]);
        Amount(i128::from(self.random.between(0, 2 * reach)) - i128::from(reach))
    }

    fn account_command(&mut self, account: AccountId, contract: usize) -> String {
        let (symbol, account_word) = (CONTRACTS[contract].symbol, format!("account:{account}"));
        let words = match self.random.below(24) {
            0..7 => format!(
                "leverage {symbol} {}",
                self.random.pick(&[1, 3, 7, 10, 20, 25, 50, 75, 76])
            ),
            7..10 => format!("margin_type {symbol} {}", self.random.pick(MarginType::ALL)),
            10 | 11 => format!("hedge_mode {}", self.random.pick(&["on", "off"])),
            12..17 => {
                let side = self.random.pick(PositionSide::of_mode(self.hedged.contains(&account)));
                let amount =
                    Amount(i128::from(self.random.below(40 * COIN)) - i128::from(20 * COIN));
                format!("add_margin {symbol} {amount} position={side}")
            }
            17 | 18 => format!("cancel {symbol} all"),
            19 => format!("cancel_algos {symbol}"),
            20 | 21 => format!("countdown {symbol} {}ms", self.random.pick(&[0, 50, 500, 60_000])),
            _ => return self.start_over(account),
        };
        format!("{account_word} {words}")
    }

    /// Removes an account's orders and positions, so that its mode and margin types can change.
    fn start_over(&mut self, account: AccountId) -> String {
        let mode = self.random.pick(&["on", "off"]);
        self.script.push(format!("account:{account} hedge_mode {mode}"));
        let (symbol, margin) =
            (CONTRACTS[self.random.place(2)].symbol, self.random.pick(MarginType::ALL));
        self.script.push(format!("account:{account} margin_type {symbol} {margin}"));
        for (_, contract, side) in self.positions.keys().filter(|key| key.0 == account) {
            let symbol = CONTRACTS[*contract].symbol;
            self.script
                .push(format!("futures position account:{account} {symbol} 0 position={side}"));
        }
        format!("mass cancel account:{account}")
    }

    fn funds(&mut self, account: AccountId, contract: usize) -> String {
        let wallet = CONTRACTS[contract].wallet;
        let (spot, amount) = (wallet.trim_end_matches(".F"), Price(self.random.below(300 * COIN)));
        match self.random.below(8) {
            0 | 1 => format!("withdraw member{account} {amount} {wallet}"),
            2 | 3 => format!("account:{account} transfer {amount} {wallet} {spot}"),
            4 | 5 => format!("account:{account} transfer {amount} {spot} {wallet}"),
            _ => format!("deposit member{account} {amount} {wallet}"),
        }
    }

    fn operator_command(&mut self, account: AccountId, contract: usize) -> String {
        let template = &CONTRACTS[contract];
        let symbol = template.symbol;
        match self.random.below(39) {
            32..37 => self.force_position(),
            37 => format!("order_ids {}", 1_u64 << self.random.pick(&[3, 31, 32, 53, 62, 63])),
            38 => format!(
                "extended account:{account} buy BTCUSDT 0.0001 @ 1000 id=rest without_terms restored"
            ),
            0..10 => self.set_position(account, contract),
            10..18 => {
                let time =
                    self.random.pick(&[0, 0, self.now.0, self.now.0 - self.now.0 % MINUTE_NS]);
                let mark =
                    if self.random.one_in(4) { self.price(contract, -5..5) } else { Price::ZERO };
                format!(
                    "futures funding {symbol} rate={} time={time} mark={mark}",
                    self.funding_rate()
                )
            }
            18..21 => definition(template, self.random.pick(&BRACKETS)),
            21..24 => {
                self.pending.push(format!("status {symbol} TRADING"));
                format!(
                    "status {symbol} {}",
                    self.random.pick(&["HALT", "BREAK", "OPENING_AUCTION"])
                )
            }
            24 if self.random.one_in(3) => {
                self.pending.push(format!("status {symbol} TRADING"));
                format!("delist {symbol} at {}", self.now.0 + self.random.below(2) * SECOND_NS)
            }
            25 => format!("mass cancel all {symbol}"),
            26 => {
                format!("fees instrument {symbol} maker 0.0002 taker 0.000{}", self.random.below(9))
            }
            27 | 28 => self.order(AccountId(self.shape.accounts + 1), contract, false),
            _ => self.unsupported(account, template),
        }
    }

    fn set_position(&mut self, account: AccountId, contract: usize) -> String {
        let side = self.random.pick(PositionSide::of_mode(self.hedged.contains(&account)));
        let is_short =
            side == PositionSide::Short || side == PositionSide::Both && self.random.one_in(2);
        let (quantity, sign) = (self.quantity(contract), if is_short { "-" } else { "" });
        let cost = notional(self.price(contract, -30..30), quantity);
        let options = [
            "",
            "",
            "leverage=40",
            "margin=crossed",
            "margin=isolated",
            "margin=isolated wallet=9",
        ];
        let (symbol, option) = (CONTRACTS[contract].symbol, self.random.pick(&options));
        format!(
            "futures position account:{account} {symbol} {sign}{quantity} cost {sign}{cost} position={side} {option}"
        )
    }

    /// A command of spot on a contract, one that mixes the names of both, or a setting of a house account.
    fn unsupported(&mut self, account: AccountId, template: &Template) -> String {
        let Template { symbol, wallet, price, .. } = *template;
        let (price, order) = (Price(price), self.orders.last().copied());
        let (id, owner) = order.map_or((1, account), |it| (it.id, it.account));
        let of_order = CONTRACTS[order.map_or(0, |it| it.contract)].symbol;
        match self.random.below(14) {
            0 => format!("account:{account} buy {symbol} 1 @ {price} stp=expire_maker id=spot"),
            1 => format!(
                "account:{account} oto {symbol} buy 1 @ {price} id=a / sell 1 @ {price} id=b list=c"
            ),
            2 => format!("account:{owner} amend {of_order} #{id} to 0.1"),
            3 => format!("account:{owner} move {of_order} #{id} to 1 @ {price}"),
            4 => format!("account:{owner} modify {of_order} #{id} to 1 @ {price}"),
            5 => {
                format!("account:{account} futures buy BTCUSDT 1 @ 30000 stp=expire_maker id=spot")
            }
            6 => format!("instrument {symbol} LTC/USDT"),
            7 => format!("instrument SPOT LTC/{wallet}"),
            8 => definition(&Template { symbol: "BTCUSDT", ..*template }, BRACKETS[0]),
            9 => definition(&Template { symbol: "SAME.NAME", ..*template }, BRACKETS[0]),
            10 => definition(template, "1500:0.005:75,1000:0.01:25"),
            11 => format!("calendar {symbol} daily 09:00:00 HALT"),
            12 => format!("rules {symbol} band 0.01 auction 5s"),
            _ if account.0 == 1 => format!("account:{account} transfer 1 USDT.F BTC.F"),
            _ => format!("insurance leverage {symbol} 5"),
        }
    }
}

fn definition(template: &Template, brackets: &str) -> String {
    let Template { symbol, settings, .. } = template;
    format!("contract {symbol} {settings} brackets={brackets} insurance=insurance")
}

fn remember(latest: &mut Vec<Accepted>, accepted: Accepted) {
    if latest.len() == REMEMBERED {
        latest.remove(0);
    }
    latest.push(accepted);
}
