//! The market maker: a ladder of orders on both sides of a fair price.

use protocol::{OrderKind, Price, Quantity, Side, TimeInForce};

use super::deep::{DeepLadder, is_deep};
use super::market::BotSymbol;
use super::options::FairPrices;
use super::state::{BotState, DRIFT_MAX, Intent, NewOrder, OwnOrder, Phase};
use super::trader::Trader;
use protocol::random::Random;

/// The number of levels by which the maximum inventory drift skews the ladder.
const SKEW_LEVELS: i64 = 3;

/// The number of levels beyond the last one on which an order may stay while the ladder moves.
const TAIL_LEVELS: u64 = 3;

/// The probability, in percent, that a ladder which needs no change is changed anyway.
const REFRESH_PERCENT: u64 = 15;

/// How often the deep orders come first. Not always, so that the ladder is kept even if they are all rejected.
const DEEP_PERCENT: u64 = 75;

/// The percentage of misplaced orders that are moved by one cancel-replace instead of a cancel.
const REPLACE_PERCENT: u64 = 35;

/// The percentage of new orders that are LIMIT instead of LIMIT_MAKER, and so may take liquidity.
const LIMIT_PERCENT: u64 = 25;

/// A change of the fair price by more than one part in this many is a jump. The maker then hurries for some ticks, so
/// that nobody trades at the old price.
const JUMP_PARTS: u64 = 400;
const CATCH_UP_TICKS: u32 = 12;

pub(super) struct Maker {
    random: Random,
    /// For each instrument, its symbol and its fair price.
    fair: Vec<(String, Price)>,
    /// Without it, the fair prices are the reference prices.
    pub(super) source: Option<FairPrices>,
    ticks_behind: u32,
    /// Levels per side.
    levels: u64,
    /// Deep orders per side.
    pub(super) deep_levels: u64,
    /// The instrument and side to check next.
    cursor: usize,
}

impl Maker {
    pub(super) fn new(symbols: &[BotSymbol], levels: u64, seed: u64) -> Maker {
        Maker {
            random: Random::new(seed),
            fair: symbols
                .iter()
                .map(|known| (known.symbol.clone(), known.reference_price))
                .collect(),
            source: None,
            ticks_behind: 0,
            levels,
            deep_levels: 0,
            cursor: 0,
        }
    }
}

impl Trader for Maker {
    fn tick(&mut self) {
        let Some(source) = &self.source else { return };
        self.ticks_behind = self.ticks_behind.saturating_sub(1);
        for (symbol, fair) in &mut self.fair {
            let new = source(symbol).unwrap_or(*fair);
            if new.0.abs_diff(fair.0) > fair.0 / JUMP_PARTS {
                self.ticks_behind = CATCH_UP_TICKS;
            }
            *fair = new;
        }
    }

    fn is_behind(&self) -> bool {
        self.ticks_behind > 0
    }

    fn decide(&mut self, state: &BotState) -> Option<Intent> {
        let ladders = 2 * state.symbols.len();
        for _ in 0..ladders {
            self.cursor = (self.cursor + 1) % ladders;
            if !state.is_due[self.cursor / 2] {
                continue;
            }
            let side = if self.cursor.is_multiple_of(2) { Side::Buy } else { Side::Sell };
            let intent = self.next_change(state, self.cursor / 2, side);
            if intent.is_some() {
                return intent;
            }
        }
        None
    }

    fn opening_order(&mut self, state: &BotState) -> Option<NewOrder> {
        let instruments = 0..state.symbols.len();
        let mut sides = instruments.flat_map(|it| [(it, Side::Buy), (it, Side::Sell)]);
        sides.find_map(|(instrument, side)| {
            let ladder = self.ladder(state, instrument, side)?;
            let deep = self.deep_ladder(&ladder, instrument)?;
            let (free, _) = ladder.survey(state, instrument);
            let near = free.and_then(|level| self.order(state, &ladder, instrument, level));
            near.or_else(|| deep.missing(state))
        })
    }
}

/// The target ladder for one side of one instrument.
struct Ladder<'a> {
    symbol: &'a BotSymbol,
    side: Side,
    /// The best price.
    top: Price,
    gap: Price,
    levels: u64,
    has_deep_orders: bool,
}

impl Ladder<'_> {
    /// The level on which a price lies, 0 at the top; `None` for a price better than the top.
    fn level(&self, price: Price) -> Option<u64> {
        let distance = match self.side {
            Side::Buy => self.top.0.checked_sub(price.0),
            Side::Sell => price.0.checked_sub(self.top.0),
        };
        distance.map(|distance| distance / self.gap.0)
    }

    /// The first level on which no order may stay.
    fn end(&self) -> u64 {
        if self.levels == 0 { 0 } else { self.levels + TAIL_LEVELS }
    }

    /// The best price of a level.
    fn price(&self, level: u64) -> Price {
        self.symbol.away(self.side, self.top, Price(self.gap.0.saturating_mul(level)))
    }

    /// The bot's orders that belong to this ladder.
    fn own<'s>(
        &'s self,
        state: &'s BotState,
        instrument: usize,
    ) -> impl Iterator<Item = (u64, &'s OwnOrder)> {
        let own = state.own(instrument, self.side);
        own.filter(|(_, own)| !(self.has_deep_orders && is_deep(self.symbol, &own.order)))
    }

    /// Returns the best level that has no order, and the first order that is misplaced.
    fn survey(&self, state: &BotState, instrument: usize) -> (Option<u64>, Option<u64>) {
        let mut taken = vec![false; self.levels as usize];
        let mut misplaced = None;
        for (number, own) in self.own(state, instrument) {
            let level = self.level(own.order.price);
            let occupied = level.and_then(|level| taken.get_mut(level as usize));
            let is_misplaced = match occupied {
                Some(occupied) => std::mem::replace(occupied, true),
                None => level.is_none_or(|level| level >= self.end()),
            };
            if is_misplaced && own.phase == Phase::Open {
                misplaced = misplaced.or(Some(number));
            }
        }
        (taken.iter().position(|&is_taken| !is_taken).map(|level| level as u64), misplaced)
    }
}

impl Maker {
    /// Returns the single most useful change to a ladder, if any.
    fn next_change(&mut self, state: &BotState, instrument: usize, side: Side) -> Option<Intent> {
        let ladder = self.ladder(state, instrument, side)?;
        if let Some(deep) = self.deep_ladder(&ladder, instrument)
            && self.random.chance(DEEP_PERCENT, 100)
            && let Some(change) =
                deep.cancel(state).or_else(|| deep.missing(state).map(Intent::Place))
        {
            return Some(change);
        }
        let (free, misplaced) = ladder.survey(state, instrument);
        let wanted = free.and_then(|level| self.order(state, &ladder, instrument, level));
        match (misplaced, wanted) {
            (Some(number), Some(new)) if self.random.chance(REPLACE_PERCENT, 100) => {
                Some(Intent::Replace { number, new })
            }
            (Some(number), _) => Some(Intent::Cancel { number }),
            (None, Some(new)) => Some(Intent::Place(new)),
            (None, None) => self.refresh(state, &ladder, instrument),
        }
    }

    /// Returns the target ladder, or `None` for a side that is paused until the inventory has recovered.
    fn ladder<'a>(&self, state: &'a BotState, instrument: usize, side: Side) -> Option<Ladder<'a>> {
        let symbol = state.symbols.get(instrument)?;
        let &(_, fair) = self.fair.get(instrument)?;
        let drift = state.drift(instrument);
        let gap = symbol.gap();
        // Too much inventory moves the ladder down, too little up.
        let skew = Price(gap.0.saturating_mul((drift * SKEW_LEVELS / DRIFT_MAX).unsigned_abs()));
        let toward = if drift > 0 { Side::Buy } else { Side::Sell };
        let middle = symbol.away(toward, fair, skew);
        // The mid price is on a tick, so quotes one tick away on either side never cross.
        let half_spread = Price((gap.0 / 2).max(symbol.tick.0));
        let top = symbol.away(side, middle, half_spread);
        let is_given_up = match side {
            Side::Buy => drift >= DRIFT_MAX,
            Side::Sell => drift <= -DRIFT_MAX,
        };
        let levels = if is_given_up { 0 } else { self.levels };
        (!gap.is_zero()).then_some(Ladder {
            symbol,
            side,
            top,
            gap,
            levels,
            has_deep_orders: self.deep_levels > 0,
        })
    }

    /// Returns the target for the deep orders behind a ladder, if the maker has any.
    fn deep_ladder<'a>(&self, ladder: &Ladder<'a>, instrument: usize) -> Option<DeepLadder<'a>> {
        let Ladder { symbol, side, levels, .. } = *ladder;
        let (inner, outer) = (ladder.price(levels / 3), ladder.price(levels));
        let levels = if levels == 0 { 0 } else { self.deep_levels };
        let deep = DeepLadder { symbol, instrument, side, inner, outer, levels };
        ladder.has_deep_orders.then_some(deep)
    }

    /// Returns a new order on a level, unless it would match one of the bot's own or funds are lacking.
    fn order(
        &mut self,
        state: &BotState,
        ladder: &Ladder<'_>,
        instrument: usize,
        level: u64,
    ) -> Option<NewOrder> {
        let symbol = ladder.symbol;
        // Anywhere within the level, on a tick.
        let jitter = self.random.below(ladder.gap.0 / symbol.tick.0) * symbol.tick.0;
        let price = symbol.away(ladder.side, ladder.price(level), Price(jitter));
        let kind = match self.random.chance(LIMIT_PERCENT, 100) {
            true => OrderKind::Limit,
            false => OrderKind::LimitMaker,
        };
        // Deeper levels have larger quantities.
        let percent = self.random.between(50, 150).saturating_mul(4 + level) / 4;
        let new = NewOrder {
            instrument,
            side: ladder.side,
            kind,
            time_in_force: TimeInForce::Gtc,
            price,
            quantity: symbol.share(price, percent),
        };
        let is_good = ladder.level(price) == Some(level)
            && !state.crosses_own(instrument, ladder.side, price)
            && state.can_afford(&new);
        is_good.then_some(new)
    }

    /// Occasionally replaces or reduces an order that needs no change.
    fn refresh(
        &mut self,
        state: &BotState,
        ladder: &Ladder<'_>,
        instrument: usize,
    ) -> Option<Intent> {
        if !self.random.chance(REFRESH_PERCENT, 100) {
            return None;
        }
        let open = ladder.own(state, instrument).filter(|(_, own)| own.phase == Phase::Open);
        let open: Vec<_> = open.collect();
        let index = self.random.below(open.len() as u64) as usize;
        let &(number, own) = open.get(index)?;
        if let Some(quantity) = smaller(ladder.symbol, own)
            && self.random.chance(1, 2)
        {
            return Some(Intent::Amend { number, quantity });
        }
        let level = ladder.level(own.order.price).filter(|&level| level < ladder.levels)?;
        let new = self.order(state, ladder, instrument, level)?;
        Some(Intent::Replace { number, new })
    }
}

/// Returns the quantity that halves the remainder of an order that was never amended, if that is still valid.
fn smaller(symbol: &BotSymbol, own: &OwnOrder) -> Option<Quantity> {
    let remaining = own.order.quantity.0.checked_sub(own.filled.0)?;
    let kept = symbol.fit(own.order.price, Quantity(remaining / 2));
    let quantity = Quantity(own.filled.0.checked_add(kept.0)?);
    let is_less = quantity < own.order.quantity && !own.is_amended;
    is_less.then_some(quantity)
}
