//! Estimates from the recent candles how each symbol moves with the symbols before it in a fixed order.

use std::collections::VecDeque;

use feed::update::Listing;
use protocol::Stamp;

use super::regression::regress;
use super::returns::CandleReturns;
use super::triangles::{self, Legs};

/// The number of candles from which a relation is estimated.
const WINDOW: usize = 512;
/// An estimate is renewed when one part in this many of its candles is new.
const RENEWAL_PARTS: usize = 8;
/// With fewer candles, their highs and lows count as returns too.
const FEW_CANDLES: usize = 8;
/// The highs and lows of any two symbols are somewhat alike. So a reference must then explain all but this share.
const FEW_CANDLES_UNEXPLAINED_MAX: f64 = 0.01;
/// The references of a symbol are chosen from this many symbols before it.
const CANDIDATES_MAX: usize = 200;
/// If the volatility varies, a few jumps raise the mean by about this share above that of a usual candle.
const JUMP_SHARE: f32 = 0.15;
/// A symbol follows its legs exactly, unless the residual is above this share of its range.
const LEG_RESIDUAL_MAX: f32 = 0.3;

/// How one candle's path is generated: the sum of the paths of its references, and a random walk.
pub(super) struct Model {
    /// Its position among the candles that were added.
    pub(super) position: usize,
    pub(super) candle: CandleReturns,
    /// The indices of earlier models, each with its factor.
    pub(super) references: Vec<(usize, f32)>,
    /// The standard deviation of the random walk over the whole candle.
    pub(super) residual: f32,
}

pub(super) struct Relations {
    /// By listing.
    symbols: Vec<Symbol>,
}

#[derive(Clone, Default)]
struct Symbol {
    rank: usize,
    legs: Legs,
    candles: VecDeque<(Stamp, CandleReturns)>,
    /// The number of candles since `relation` was estimated.
    age: usize,
    relation: Relation,
}

#[derive(Clone, Default)]
struct Relation {
    /// Listings, each with its factor.
    references: Vec<(usize, f32)>,
    /// The standard deviation of the residual, as a share of the expected range.
    residual_share: f32,
}

impl Relations {
    pub(super) fn new(listings: &[Listing]) -> Relations {
        let mut symbols = vec![Symbol::default(); listings.len()];
        for (rank, (listing, legs)) in triangles::in_order(listings).into_iter().enumerate() {
            (symbols[listing].rank, symbols[listing].legs) = (rank, legs);
        }
        Relations { symbols }
    }

    /// Drops a listing's candles. Returns whether it had any.
    pub(super) fn forget(&mut self, listing: usize) -> bool {
        let symbol = &mut self.symbols[listing];
        symbol.age = 0;
        symbol.relation = Relation::default();
        !std::mem::take(&mut symbol.candles).is_empty()
    }

    /// Adds the candles of one period. Returns a model for each that has a reference or is one.
    pub(super) fn add(&mut self, time: Stamp, candles: &[(usize, CandleReturns)]) -> Vec<Model> {
        let mut positions = Vec::from_iter(0..candles.len());
        positions.sort_by_key(|at| self.symbols[candles[*at].0].rank);
        let listings = Vec::from_iter(positions.iter().map(|at| candles[*at].0));
        let mut is_related = vec![false; self.symbols.len()];
        for (count, &position) in positions.iter().enumerate() {
            let (listing, candle) = candles[position];
            self.add_candle(listing, (time, candle), &listings[..count]);
            for &(reference, _) in &self.symbols[listing].relation.references {
                (is_related[listing], is_related[reference]) = (true, true);
            }
        }
        let (mut models, mut model_of) = (Vec::<Model>::new(), vec![0; self.symbols.len()]);
        for position in positions.into_iter().filter(|at| is_related[candles[*at].0]) {
            let (listing, candle) = candles[position];
            let relation = &self.symbols[listing].relation;
            let references =
                Vec::from_iter(relation.references.iter().map(|it| (model_of[it.0], it.1)));
            let explained: f32 = references.iter().map(|it| it.1 * models[it.0].candle.close).sum();
            let residual = relation.residual(&candle, candle.close - explained);
            model_of[listing] = models.len();
            models.push(Model { position, candle, references, residual });
        }
        models
    }

    /// `before` are the listings before it that have a candle of this period.
    fn add_candle(&mut self, listing: usize, candle: (Stamp, CandleReturns), before: &[usize]) {
        let symbol = &mut self.symbols[listing];
        if symbol.candles.len() == WINDOW {
            symbol.candles.pop_front();
        }
        symbol.candles.push_back(candle);
        symbol.age += 1;
        let lacks_reference = !are_among(&symbol.relation.references, before);
        if lacks_reference || symbol.age > symbol.candles.len() / RENEWAL_PARTS {
            // A reference that lacks this candle may have the next one.
            symbol.age = if lacks_reference { WINDOW } else { 0 };
            self.symbols[listing].relation = self.estimate(&self.symbols[listing], before);
        }
    }

    fn estimate(&self, symbol: &Symbol, before: &[usize]) -> Relation {
        let has_legs = !symbol.legs.is_empty() && are_among(&symbol.legs, before);
        if has_legs && self.residual_share(symbol, &symbol.legs) <= LEG_RESIDUAL_MAX {
            return Relation { references: symbol.legs.clone(), residual_share: 0.0 };
        }
        let count = if symbol.candles.len() < FEW_CANDLES { 3 } else { 1 };
        let column = |of: &Symbol| {
            let rows =
                of.beside(symbol).map(|it| it.map_or([0.0; 3], |it| [it.close, it.high, it.low]));
            rows.flat_map(|it| it.into_iter().take(count)).map(f64::from).collect()
        };
        let candidates = before.iter().rev().take(CANDIDATES_MAX);
        let columns = candidates.map(|it| (*it, column(&self.symbols[*it])));
        let unexplained_max = if count > 1 { FEW_CANDLES_UNEXPLAINED_MAX } else { 1.0 };
        let references = regress(column(symbol), columns, unexplained_max);
        Relation { residual_share: self.residual_share(symbol, &references), references }
    }

    /// Only the periods count in which all references have a candle.
    fn residual_share(&self, symbol: &Symbol, references: &[(usize, f32)]) -> f32 {
        let mut residuals = Vec::from_iter(symbol.candles.iter().map(|it| Some(it.1.close)));
        for &(listing, factor) in references {
            for (residual, candle) in residuals.iter_mut().zip(self.symbols[listing].beside(symbol))
            {
                *residual = residual.zip(candle).map(|(rest, it)| rest - factor * it.close);
            }
        }
        let (mut squares, mut ranges) = (0.0, f32::MIN_POSITIVE);
        for (residual, (_, candle)) in residuals.into_iter().zip(&symbol.candles) {
            let Some(residual) = residual else { continue };
            squares += residual * residual;
            ranges += candle.expected_range * candle.expected_range;
        }
        (squares / ranges).sqrt().min(1.0)
    }
}

fn are_among(references: &[(usize, f32)], listings: &[usize]) -> bool {
    references.iter().all(|it| listings.contains(&it.0))
}

impl Relation {
    /// The standard deviation of the residual in a candle. If the volatility varies, a large residual at the close
    /// suggests a large one before it.
    fn residual(&self, candle: &CandleReturns, at_close: f32) -> f32 {
        let usual = self.residual_share * candle.expected_range;
        let is_informative = usual > 0.0 && !self.references.is_empty();
        let weight = if is_informative { candle.variability / 2.0 } else { 0.0 };
        let variance = (1.0 - weight) * usual * usual + weight * at_close * at_close;
        variance.sqrt() * (1.0 - JUMP_SHARE * candle.variability)
    }
}

impl Symbol {
    /// Returns its candle for the time of each candle of the other symbol.
    fn beside<'a>(&'a self, other: &'a Symbol) -> impl Iterator<Item = Option<&'a CandleReturns>> {
        let mut own = self.candles.iter().peekable();
        other.candles.iter().map(move |(time, _)| {
            while own.next_if(|it| it.0 < *time).is_some() {}
            own.next_if(|it| it.0 == *time).map(|it| &it.1)
        })
    }
}
