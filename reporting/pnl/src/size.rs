//! Compares an account's fills with the volume of a mirrored market, which never reacts to them. It estimates the
//! impact that they would have had by the square-root law (docs/concepts/fills.md, "Size").

use std::collections::BTreeMap;

use protocol::{Amount, HOUR_NS, InstrumentId, OrderId, Price, Quantity, Side, Stamp};
use rkyv::with::AsVec;
use rkyv::{Archive, Deserialize, Serialize};

use crate::math::{Ratio, UNIT, mul_div};

/// A first or last window that is shorter than one part in this many says too little, and joins its neighbor.
const SHORT_WINDOW_PARTS: u64 = 4;
/// The mean impact is 2/3 of the final one, and the volatility is √(π/8) of the price range. In units of 10^-8.
const IMPACT_PER_RANGE: i128 = 41_777_138;

/// The size of an account's trading in one symbol.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Archive, Serialize, Deserialize)]
pub struct Size {
    /// Its largest share of the market's volume, and the start of that hour. `None` if the market has no volume.
    pub share_max: Option<(Ratio, Stamp)>,
    /// The low and the high estimate of the impact that was not charged, in the quote asset of the report.
    pub impact: [Amount; 2],
    /// For bids and asks: the largest distance between the prices of one taker order, as a share of its first.
    pub sweep_max: [Ratio; 2],
    /// For bids and asks: how far from the best price the source's book is known, if it has more levels beyond that.
    pub known_depth: [Option<Ratio>; 2],
    /// The market orders that have used up a side of the book.
    pub exhausting_orders: u64,
}

/// A fill of the account. `value` and `slippage` are in the quote asset of the report.
pub(crate) struct SizedFill {
    pub(crate) order: OrderId,
    pub(crate) side: Side,
    pub(crate) is_maker: bool,
    pub(crate) price: Price,
    pub(crate) quantity: Quantity,
    pub(crate) value: i128,
    pub(crate) slippage: i128,
}

#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub(crate) struct SizeTracker {
    /// Most of a candle's volume trades at its close, so a window is at least one candle.
    pub(crate) candle_ns: u64,
    #[rkyv(with = AsVec)]
    mirrors: BTreeMap<InstrumentId, SymbolSize>,
}

#[derive(Debug, Clone, Copy, Default, Archive, Serialize, Deserialize)]
struct SymbolSize {
    /// Of the windows before `previous`.
    size: Size,
    previous: Option<Window>,
    current: Option<Window>,
    /// The last taker order, and the price of its first fill.
    taker: Option<(OrderId, Price)>,
}

/// What has traded in about an hour.
#[derive(Debug, Clone, Copy, Default, Archive, Serialize, Deserialize)]
struct Window {
    from: Stamp,
    until: Stamp,
    /// Of the source's trades.
    volume: i128,
    low: Price,
    high: Price,
    own_volume: i128,
    own_maker_volume: i128,
    slippage: i128,
    /// Purchases less sales.
    net: Flow,
    /// The fills since the account last changed sides, and the weight of those before them.
    streak: Flow,
    earlier_weight: i128,
}

/// Fills that count as one order. Both numbers are negative for sales.
#[derive(Debug, Clone, Copy, Default, Archive, Serialize, Deserialize)]
struct Flow {
    quantity: i128,
    value: i128,
}

impl SizeTracker {
    pub(crate) fn set_mirror(&mut self, instrument: InstrumentId, is_mirror: bool) {
        if is_mirror {
            self.mirrors.entry(instrument).or_default();
        } else {
            self.mirrors.remove(&instrument);
        }
    }

    pub(crate) fn restarted(mut self) -> SizeTracker {
        self.mirrors.values_mut().for_each(|symbol| *symbol = SymbolSize::default());
        self
    }

    fn window_ns(&self) -> u64 {
        self.candle_ns.max(1).next_multiple_of(HOUR_NS)
    }

    /// Adds a trade of the source. It may have filled an order of the account.
    pub(crate) fn add_trade(
        &mut self,
        instrument: InstrumentId,
        now: Stamp,
        price: Price,
        quantity: Quantity,
    ) {
        let window_ns = self.window_ns();
        let Some(symbol) = self.mirrors.get_mut(&instrument) else { return };
        let window = symbol.window(now, window_ns);
        window.volume += i128::from(quantity.0);
        window.low = window.low.min(price);
        window.high = window.high.max(price);
    }

    pub(crate) fn add_fill(&mut self, instrument: InstrumentId, now: Stamp, fill: &SizedFill) {
        let window_ns = self.window_ns();
        let Some(symbol) = self.mirrors.get_mut(&instrument) else { return };
        symbol.window(now, window_ns).add_fill(fill);
        if fill.is_maker {
            return;
        }
        symbol.taker.take_if(|(order, _)| *order != fill.order);
        let (_, first) = *symbol.taker.get_or_insert((fill.order, fill.price));
        let sweep = Ratio::distance(first.0, fill.price.0);
        let largest = &mut symbol.size.sweep_max[fill.side.opposite() as usize];
        *largest = sweep.unwrap_or_default().max(*largest);
    }

    /// An order can be a taker again after it was modified, which is a new sweep.
    pub(crate) fn end_sweep(&mut self, instrument: InstrumentId) {
        self.mirrors.entry(instrument).and_modify(|symbol| symbol.taker = None);
    }

    pub(crate) fn count_exhausting_order(&mut self, instrument: InstrumentId) {
        self.mirrors.entry(instrument).and_modify(|symbol| symbol.size.exhausting_orders += 1);
    }

    /// `None` unless the symbol is a mirror.
    pub(crate) fn size(&self, instrument: InstrumentId, now: Stamp) -> Option<Size> {
        let SymbolSize { mut size, mut previous, mut current, .. } =
            *self.mirrors.get(&instrument)?;
        let is_short = |last: &mut Window| {
            last.volume == 0
                || now.0.saturating_sub(last.from.0) < self.window_ns() / SHORT_WINDOW_PARTS
        };
        if let Some(previous) = &mut previous
            && let Some(last) = current.take_if(is_short)
        {
            previous.append(&last);
        }
        previous.iter().chain(&current).for_each(|window| size.add(window));
        Some(size)
    }
}

impl SymbolSize {
    /// A window without volume goes on until it has some.
    fn window(&mut self, now: Stamp, length_ns: u64) -> &mut Window {
        if let Some(open) =
            self.current.as_mut().filter(|open| now >= open.until && open.volume == 0)
        {
            open.until = Stamp((now.0 + 1).next_multiple_of(length_ns));
        }
        if let Some(ended) = self.current.take_if(|open| now >= open.until)
            && let Some(older) = self.previous.replace(ended)
        {
            self.size.add(&older);
        }
        self.current.get_or_insert_with(|| {
            let from = if self.previous.is_some() { Stamp(now.0 - now.0 % length_ns) } else { now };
            let until =
                Stamp((from.0 + length_ns / SHORT_WINDOW_PARTS).next_multiple_of(length_ns));
            Window { from, until, low: Price::MAX, ..Window::default() }
        })
    }
}

impl Window {
    fn add_fill(&mut self, fill: &SizedFill) {
        let quantity = i128::from(fill.quantity.0);
        self.own_volume += quantity;
        self.own_maker_volume += if fill.is_maker { quantity } else { 0 };
        self.slippage += fill.slippage;
        let sign = if fill.side == Side::Buy { 1 } else { -1 };
        if self.streak.quantity.signum() == -sign {
            self.earlier_weight = self.weight_of_streaks();
            self.streak = Flow::default();
        }
        let flow = Flow { quantity: sign * quantity, value: sign * fill.value };
        self.streak.add(flow);
        self.net.add(flow);
    }

    fn append(&mut self, later: &Window) {
        self.volume += later.volume;
        self.low = self.low.min(later.low);
        self.high = self.high.max(later.high);
        self.own_volume += later.own_volume;
        self.own_maker_volume += later.own_maker_volume;
        self.slippage += later.slippage;
        self.net.add(later.net);
        self.earlier_weight = self.earlier_weight.saturating_add(later.weight_of_streaks());
    }

    fn weight_of_streaks(&self) -> i128 {
        self.earlier_weight.saturating_add(self.streak.weight())
    }

    /// A resting order is also filled when the source's book crosses it, which is no trade of the source. So such
    /// fills do not count, unless the market has less volume without them.
    fn market_volume(&self) -> i128 {
        (self.volume - self.own_maker_volume).max(self.own_maker_volume)
    }
}

impl Flow {
    fn add(&mut self, more: Flow) {
        self.quantity += more.quantity;
        self.value += more.value;
    }

    /// Its cost by the law is proportional to this.
    fn weight(self) -> i128 {
        self.value.abs().saturating_mul(square_root(self.quantity.abs()))
    }
}

/// With four more digits.
fn square_root(quantity: i128) -> i128 {
    quantity.saturating_mul(UNIT).isqrt()
}

impl Size {
    fn add(&mut self, window: &Window) {
        let volume = window.market_volume();
        let Some(share) = Ratio::of(window.own_volume, volume).filter(|_| window.own_volume > 0)
        else {
            return;
        };
        self.share_max = self.share_max.max(Some((share, window.from)));
        // A few small sales between the purchases do not divide one large order.
        let weight = window.weight_of_streaks().max(window.net.weight());
        let range = i128::from(window.high.0.saturating_sub(window.low.0));
        let middle = i128::from(window.high.0.midpoint(window.low.0));
        let cost = mul_div(weight / square_root(volume), range * IMPACT_PER_RANGE, middle * UNIT);
        // Studies find the law's factor between 0.5 and 1.
        for (sum, estimate) in self.impact.iter_mut().zip([cost / 2, cost]) {
            sum.0 += (estimate - window.slippage.max(0)).max(0);
        }
    }
}
