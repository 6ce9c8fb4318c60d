//! The order flow of the load generator, which chooses and encodes the next request. It places resting orders
//! around a fixed mid price, cancels the oldest of those far from it, and trades against those near it, so
//! that a cancel finds its order still open. It uses no sockets or clocks.

use std::collections::VecDeque;

use fix::{Fields, tag};
use protocol::{Price, Side, TimeInForce};

use protocol::random::Random;
use rustc_hash::FxHashMap;
use sbe::frame::HEADER_BYTES;
use sbe::template::fix::NEW_ORDER_SINGLE;
use sdk::symbol_json;

use crate::options::{LEVELS, LoadOptions, LoadSymbol};

/// The levels next to the mid price, whose orders are traded against and never canceled. The flow adds
/// slightly more there than it trades away; the limit on open orders takes care of the surplus.
const NEAR_LEVELS: u64 = 9;

/// The number of filled orders that are remembered per account, a power of two. An older one is forgotten,
/// which costs one rejected cancel.
const CLOSED_IDS: usize = 4 << 10;

/// The shares of resting orders and of cancels among the requests. The other requests trade.
const RESTING_PERCENT: u64 = 50;
const CANCEL_PERCENT: u64 = 30;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Rests far from the mid price, and is canceled later.
    Rest,
    /// Rests near the mid price, and is traded against.
    Near,
    Cancel,
    Trade,
}

impl Kind {
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Kind::Rest | Kind::Near => "rest",
            Kind::Cancel => "cancel",
            Kind::Trade => "trade",
        }
    }

    pub(super) const fn rests(self) -> bool {
        matches!(self, Kind::Rest | Kind::Near)
    }
}

/// An order that was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct WrittenOrder {
    pub(super) kind: Kind,
    pub(super) symbol: usize,
    /// For a cancel, the order that it cancels; otherwise 0.
    pub(super) order_id: u64,
}

/// The precomputed constant part of each request for one symbol, as JSON or as FIX fields.
struct RequestTemplates {
    /// By side and level: `,"method":"order.place",…,"timestamp":`.
    rest: [Vec<Vec<u8>>; 2],
    /// By side.
    trade: [Vec<u8>; 2],
    /// Up to the order id.
    cancel: Vec<u8>,
}

/// Open resting orders of one account and symbol, the oldest first.
#[derive(Default)]
struct OpenOrders {
    /// Far from the middle.
    ids: VecDeque<u64>,
    /// The number of those near to it.
    near: usize,
    /// Sent and waiting for a response.
    pending: usize,
}

struct AccountFlow {
    /// By symbol.
    open: Vec<OpenOrders>,
    /// The ids of orders that were seen filled, each at the index of its hash.
    closed: Vec<u64>,
    /// The symbol of each open order near the mid price.
    near: FxHashMap<u64, usize>,
    /// Trading orders so far: their sides alternate.
    trades: u64,
}

pub(super) struct Flow {
    random: Random,
    requests: Vec<RequestTemplates>,
    accounts: Vec<AccountFlow>,
    open_orders_max: usize,
    /// The prefix of client order ids, which are made of the run and the order number, so that an order
    /// without a response can be found again.
    names: Option<String>,
    /// Set if cancels have such an id too, and all requests this `recvWindow`.
    window_ms: Option<u64>,
    /// Set by [`Flow::send_only_probes`].
    has_only_probes: bool,
}

impl Flow {
    pub(super) fn new(options: &LoadOptions) -> Flow {
        let LoadOptions { symbols, run, .. } = options;
        let accounts = options.credentials.len().min(options.connections);
        let account = || AccountFlow {
            open: symbols.iter().map(|_| OpenOrders::default()).collect(),
            closed: vec![u64::MAX; CLOSED_IDS],
            near: FxHashMap::default(),
            trades: 0,
        };
        Flow {
            random: Random::new(options.seed),
            requests: symbols.iter().map(|symbol| RequestTemplates::new(symbol, options)).collect(),
            accounts: (0..accounts).map(|_| account()).collect(),
            open_orders_max: options.open_orders_max,
            names: options.recorder.as_ref().map(|_| format!("load-{run}-")),
            window_ms: None,
            has_only_probes: false,
        }
    }

    /// Gives each order and each cancel the client order id `NAME-NUMBER`, and this `recvWindow`.
    pub(super) fn name_all_requests(&mut self, name: &str, window_ms: u64) {
        self.names = Some(format!("{name}-"));
        self.window_ms = Some(window_ms);
    }

    /// Makes each request an IOC bid at its symbol's price. Below the market it expires, and changes no book.
    pub(super) fn send_only_probes(&mut self, symbols: &[LoadSymbol]) {
        self.has_only_probes = true;
        for (requests, symbol) in self.requests.iter_mut().zip(symbols) {
            requests.trade.fill(place(symbol, Side::Buy, TimeInForce::Ioc, symbol.price));
        }
    }

    /// After missed user data, it is not known which orders near the mid price are open. They are canceled later.
    pub(super) fn user_data_missed(&mut self, account: usize) {
        let AccountFlow { open, near, .. } = &mut self.accounts[account];
        for (order_id, symbol) in near.drain() {
            open[symbol].near -= 1;
            open[symbol].ids.push_back(order_id);
        }
    }

    /// Chooses the next request of an account.
    #[inline]
    pub(super) fn choose(&mut self, account: usize) -> WrittenOrder {
        let symbol = self.random.below(self.requests.len() as u64) as usize;
        if self.has_only_probes {
            return WrittenOrder { kind: Kind::Trade, symbol, order_id: 0 };
        }
        let wanted = match self.random.below(100) {
            pick if pick < RESTING_PERCENT => Kind::Rest,
            pick if pick < RESTING_PERCENT + CANCEL_PERCENT => Kind::Cancel,
            _ => Kind::Trade,
        };
        self.decide(account, symbol, wanted)
    }

    /// Writes the request of order `number` for `account`.
    #[inline]
    pub(super) fn write(
        &mut self,
        account: usize,
        number: u64,
        timestamp_ms: u64,
        out: &mut Vec<u8>,
    ) -> WrittenOrder {
        let written = self.choose(account);
        out.extend_from_slice(b"{\"id\":");
        push_number(out, number);
        out.extend_from_slice(self.template(account, written));
        if written.kind == Kind::Cancel {
            push_number(out, written.order_id);
            out.extend_from_slice(b",\"timestamp\":");
        }
        push_number(out, timestamp_ms);
        if let Some(window_ms) = self.window_ms {
            out.extend_from_slice(b",\"recvWindow\":");
            push_number(out, window_ms);
        }
        if let Some(prefix) = &self.names
            && (written.kind != Kind::Cancel || self.window_ms.is_some())
        {
            out.extend_from_slice(b",\"newClientOrderId\":\"");
            out.extend_from_slice(prefix.as_bytes());
            push_number(out, number);
            out.push(b'"');
        }
        out.extend_from_slice(b"}}");
        written
    }

    /// With too many open orders, a resting order becomes a cancel. With none, a cancel becomes a resting
    /// order.
    fn decide(&mut self, account: usize, symbol: usize, wanted: Kind) -> WrittenOrder {
        let AccountFlow { open, closed, .. } = &mut self.accounts[account];
        let open = &mut open[symbol];
        // Until there is an order near the mid price to trade against, place one instead of trading.
        let is_early = wanted == Kind::Trade && open.near == 0;
        let rests = wanted != Kind::Trade || is_early;
        let is_full = rests && open.is_full(self.open_orders_max, closed);
        let cancel = wanted == Kind::Cancel || is_full;
        if cancel && let Some(order_id) = open.take_oldest(closed) {
            return WrittenOrder { kind: Kind::Cancel, symbol, order_id };
        }
        // If all orders are still pending, there is nothing to cancel, so trade.
        let kind = match wanted == Kind::Trade || is_full {
            true if is_early && !is_full => Kind::Near,
            true => Kind::Trade,
            false if self.random.below(LEVELS) < NEAR_LEVELS => Kind::Near,
            false => Kind::Rest,
        };
        if kind.rests() {
            open.pending += 1;
        }
        WrittenOrder { kind, symbol, order_id: 0 }
    }

    /// Chooses the side and the price of a request, and returns its constant part. Over FIX that is FIX
    /// fields. In SBE they are a new order's block of fixed fields, and the symbol.
    pub(super) fn template(&mut self, account: usize, written: WrittenOrder) -> &[u8] {
        let requests = &self.requests[written.symbol];
        match written.kind {
            Kind::Rest | Kind::Near => {
                let (first, count) = match written.kind {
                    Kind::Near => (0, NEAR_LEVELS),
                    _ => (NEAR_LEVELS, LEVELS - NEAR_LEVELS),
                };
                let random_pick = self.random.below(2 * count);
                let levels = &requests.rest[(random_pick & 1) as usize];
                &levels[(first + (random_pick >> 1)) as usize]
            }
            Kind::Trade => {
                let trades = &mut self.accounts[account].trades;
                *trades += 1;
                &requests.trade[(*trades & 1) as usize]
            }
            Kind::Cancel => &requests.cancel,
        }
    }

    /// Records the response to a resting order. `open` is its id if it is in the book.
    #[inline]
    pub(super) fn on_resting_response(
        &mut self,
        account: usize,
        symbol: usize,
        kind: Kind,
        open: Option<u64>,
    ) {
        let AccountFlow { open: orders, closed, near, .. } = &mut self.accounts[account];
        let orders = &mut orders[symbol];
        orders.pending = orders.pending.saturating_sub(1);
        match kind {
            Kind::Near => {
                // Its fill may have been read before its response is counted.
                if let Some(id) = open.filter(|id| closed[closed_index(*id)] != *id) {
                    near.insert(id, symbol);
                    orders.near += 1;
                }
            }
            _ => orders.ids.extend(open),
        }
    }

    /// Records a cancel that was rejected for a reason that leaves the order in the book.
    pub(super) fn cancel_rejected(&mut self, account: usize, symbol: usize, order_id: u64) {
        self.accounts[account].open[symbol].ids.push_back(order_id);
    }

    /// Records that an order of the account left the book without a cancel.
    #[inline]
    pub(super) fn order_closed(&mut self, account: usize, order_id: u64) {
        let AccountFlow { open, closed, near, .. } = &mut self.accounts[account];
        match near.remove(&order_id) {
            Some(symbol) => open[symbol].near -= 1,
            None => closed[closed_index(order_id)] = order_id,
        }
    }

    #[cfg(test)]
    fn open_count(&self, account: usize, symbol: usize) -> usize {
        let open = &self.accounts[account].open[symbol];
        open.count()
    }
}

impl OpenOrders {
    fn count(&self) -> usize {
        self.ids.len() + self.near + self.pending
    }

    fn is_full(&mut self, max: usize, closed: &[u64]) -> bool {
        if self.count() >= max {
            let is_open = |order_id: &u64| closed[closed_index(*order_id)] != *order_id;
            self.ids.retain(is_open);
        }
        self.count() >= max
    }

    fn take_oldest(&mut self, closed: &[u64]) -> Option<u64> {
        loop {
            let order_id = self.ids.pop_front()?;
            if closed[closed_index(order_id)] != order_id {
                return Some(order_id);
            }
        }
    }
}

#[inline]
fn closed_index(order_id: u64) -> usize {
    // Multiplicative hashing: the top bits spread ids that increase in regular steps.
    let shift = u64::BITS - CLOSED_IDS.trailing_zeros();
    (order_id.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> shift) as usize
}

impl RequestTemplates {
    fn new(symbol: &LoadSymbol, options: &LoadOptions) -> RequestTemplates {
        let mut cancel = Vec::new();
        let place = if options.fix.is_none() {
            let name = symbol_json(&symbol.symbol);
            let text =
                format!(",\"method\":\"order.cancel\",\"params\":{{\"symbol\":{name},\"orderId\":");
            cancel = text.into_bytes();
            place
        } else if options.uses_sbe {
            sbe::Writer(&mut cancel).text8(&symbol.symbol);
            place_over_fix_sbe
        } else {
            Fields(&mut cancel).text(tag::SYMBOL, &symbol.symbol);
            place_over_fix
        };
        let sides = [Side::Buy, Side::Sell];
        let rest = sides.map(|side| {
            let away = |level| price_at(symbol, side.opposite(), level + 1);
            (0..LEVELS).map(|level| place(symbol, side, TimeInForce::Gtc, away(level))).collect()
        });
        let trade = sides
            .map(|side| place(symbol, side, TimeInForce::Ioc, price_at(symbol, side, NEAR_LEVELS)));
        RequestTemplates { rest, trade, cancel }
    }
}

/// `ticks` above the middle for a buy, below it for a sell: towards the other side's orders.
fn price_at(symbol: &LoadSymbol, side: Side, ticks: u64) -> Price {
    let distance = symbol.tick.0.saturating_mul(ticks);
    match side {
        Side::Buy => Price(symbol.price.0.saturating_add(distance)),
        Side::Sell => Price(symbol.price.0.saturating_sub(distance)),
    }
}

fn place_over_fix(
    symbol: &LoadSymbol,
    side: Side,
    time_in_force: TimeInForce,
    price: Price,
) -> Vec<u8> {
    let mut body = Vec::new();
    Fields(&mut body)
        .text(tag::SYMBOL, &symbol.symbol)
        .char(tag::SIDE, if side == Side::Buy { b'1' } else { b'2' })
        .char(tag::ORD_TYPE, b'2')
        .char(tag::TIME_IN_FORCE, if time_in_force == TimeInForce::Gtc { b'1' } else { b'3' })
        .decimal(tag::PRICE, price)
        .decimal(tag::ORDER_QTY, symbol.quantity);
    body
}

fn place_over_fix_sbe(
    symbol: &LoadSymbol,
    side: Side,
    time_in_force: TimeInForce,
    price: Price,
) -> Vec<u8> {
    let mut text = place_over_fix(symbol, side, time_in_force, price);
    Fields(&mut text).text(tag::CL_ORD_ID, "x");
    let mut frame = Vec::new();
    sbe::tag_value::append_frame(NEW_ORDER_SINGLE, &fix::Message::parse(&text), &mut frame)
        .expect("a limit order fits its template");
    let mut template =
        frame[HEADER_BYTES..][..crate::sbe_messages::sbe_block_length(NEW_ORDER_SINGLE)].to_vec();
    sbe::Writer(&mut template).text8(&symbol.symbol);
    template
}

fn place(symbol: &LoadSymbol, side: Side, time_in_force: TimeInForce, price: Price) -> Vec<u8> {
    let name = symbol_json(&symbol.symbol);
    let quantity = symbol.quantity;
    format!(
        ",\"method\":\"order.place\",\"params\":{{\"symbol\":{name},\"side\":\"{side}\",\
         \"type\":\"LIMIT\",\"timeInForce\":\"{time_in_force}\",\"price\":\"{price}\",\
         \"quantity\":\"{quantity}\",\"newOrderRespType\":\"RESULT\",\"timestamp\":"
    )
    .into_bytes()
}

#[inline]
pub(super) fn push_number(out: &mut Vec<u8>, number: u64) {
    out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::Quantity;
    use serde_json::Value;

    fn symbols() -> Vec<LoadSymbol> {
        let symbol = |symbol: &str| LoadSymbol {
            symbol: symbol.to_owned(),
            price: Price::parse("100").unwrap(),
            tick: Price::parse("0.01").unwrap(),
            quantity: Quantity::parse("0.5").unwrap(),
        };
        vec![symbol("BTCUSDT"), symbol("ETHUSDT")]
    }

    fn flow(seed: u64) -> Flow {
        let credentials = vec![sdk::Credentials::new("key", "secret"); 2];
        Flow::new(&LoadOptions {
            open_orders_max: 30,
            seed,
            run: seed,
            recorder: Some("unused".into()),
            ..LoadOptions::new("", credentials, symbols())
        })
    }

    fn next(flow: &mut Flow, account: usize, number: u64) -> (WrittenOrder, Value) {
        let mut out = Vec::new();
        let written = flow.write(account, number, 1_700_000_000_000, &mut out);
        (written, serde_json::from_slice(&out).unwrap())
    }

    #[test]
    fn every_request_is_json_with_its_own_id() {
        let mut flow = flow(1);
        for number in 0..2_000 {
            let (written, request) = next(&mut flow, (number % 2) as usize, number);
            let parameters = &request["params"];
            assert_eq!(request["id"].as_u64(), Some(number));
            assert_eq!(parameters["symbol"], symbols()[written.symbol].symbol.as_str());
            assert_eq!(parameters["timestamp"].as_u64(), Some(1_700_000_000_000));
            if written.kind == Kind::Cancel {
                assert_eq!(request["method"], "order.cancel");
                assert_eq!(parameters["orderId"].as_u64(), Some(written.order_id));
                continue;
            }
            assert_eq!(request["method"], "order.place");
            assert_eq!(parameters["newClientOrderId"], format!("load-1-{number}"));
            let price = Price::parse(parameters["price"].as_str().unwrap()).unwrap();
            let is_below = price < symbols()[0].price;
            let is_buy = parameters["side"] == "BUY";
            assert_eq!(is_below, is_buy == written.kind.rests(), "{request}");
            if written.kind.rests() {
                let account = (number % 2) as usize;
                flow.on_resting_response(account, written.symbol, written.kind, Some(number));
            }
        }
    }

    #[test]
    fn open_orders_stay_bounded_and_the_mix_is_kept() {
        for seed in 0..10 {
            let mut flow = flow(seed);
            let mut counts = [0u64; 4];
            let mut pending = VecDeque::new();
            let mut near = vec![VecDeque::new(); symbols().len()];
            for number in 0..20_000 {
                let (written, _) = next(&mut flow, 0, number);
                counts[written.kind as usize] += 1;
                if written.kind.rests() {
                    pending.push_back((written, number));
                }
                if pending.len() > 8 {
                    let (completed, id) = pending.pop_front().unwrap();
                    flow.on_resting_response(0, completed.symbol, completed.kind, Some(id));
                    if completed.kind == Kind::Near {
                        near[completed.symbol].push_back(id);
                    }
                }
                if written.kind == Kind::Trade {
                    near[written.symbol]
                        .pop_front()
                        .into_iter()
                        .for_each(|id| flow.order_closed(0, id));
                }
                assert!(flow.open_count(0, written.symbol) <= 30, "seed {seed}");
            }
            let [far, near, cancel, trade] = counts.map(|count| count / 200);
            assert!((45..=55).contains(&(far + near)), "seed {seed}: {counts:?}");
            assert!((25..=35).contains(&cancel), "seed {seed}: {counts:?}");
            assert!((15..=25).contains(&trade), "seed {seed}: {counts:?}");
        }
    }

    #[test]
    fn a_probe_is_a_bid_at_the_given_price_that_never_rests() {
        let mut flow = flow(1);
        flow.send_only_probes(&symbols());
        for number in 0..100 {
            let (written, request) = next(&mut flow, 0, number);
            let parameters = &request["params"];
            assert_eq!([&parameters["side"], &parameters["timeInForce"]], ["BUY", "IOC"]);
            assert_eq!(parameters["price"], symbols()[written.symbol].price.to_string());
        }
    }

    #[test]
    fn a_closed_order_is_not_canceled() {
        let mut flow = flow(3);
        flow.on_resting_response(0, 0, Kind::Rest, Some(1));
        flow.on_resting_response(0, 0, Kind::Rest, Some(2));
        flow.on_resting_response(0, 0, Kind::Near, Some(3));
        flow.order_closed(0, 1);
        let cancel = flow.decide(0, 0, Kind::Cancel);
        assert_eq!(cancel, WrittenOrder { kind: Kind::Cancel, symbol: 0, order_id: 2 });
        assert!(flow.decide(0, 0, Kind::Cancel).kind.rests());
    }

    #[test]
    fn numbers_are_written_in_decimal() {
        for number in [0, 7, 10, 1_700_000_000_000, u64::MAX] {
            let mut out = Vec::new();
            push_number(&mut out, number);
            assert_eq!(out, number.to_string().into_bytes());
        }
    }
}
