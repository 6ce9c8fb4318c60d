//! A beam search for random paths that have the closes of related candles, and nearly their highs and lows.
//! A path that has to be stretched far to fit would tell how its candle ends.

use std::collections::HashMap;

use protocol::random::Random;

use super::relations::Model;
use super::returns::{Path, larger, stretch_wick};
use crate::path::walk::{POINTS, Roughness, Walk};

/// The number of random walks of one roughness from which residuals are drawn.
const WALKS: usize = 512;
/// The beam keeps one candidate for each this much of the mean range, because a mismatch in a small candle is
/// worth less than the spread.
const RANGE_PER_CANDIDATE: f32 = 0.000_4;
const WIDTH_MIN: usize = 2;
const WIDTH_MAX: usize = 24;
/// The number of residuals that are tried with each candidate.
const TRIALS: usize = 32;
/// If the volatility varies, residuals are also tried in other sizes.
const SIZE_CHANGES: [f32; 5] = [-0.6, -0.3, 0.0, 0.3, 0.6];
/// A wick is stretched by at most this many standard deviations of the residual.
const STRETCH_MAX: f32 = 2.0;

pub(super) struct Search {
    random: Random,
    /// Random walks with the standard deviation 1, without the straight line to their end.
    bridges: HashMap<Roughness, Vec<Path>>,
}

/// A path for each of the models so far.
#[derive(Clone, Default)]
struct Candidate {
    /// Indices into the list of all paths.
    paths: Vec<usize>,
    /// The sum of the squared distances from the highs and lows.
    error: f32,
}

/// A candidate with a residual for the next model.
struct Trial<'a> {
    candidate: usize,
    bridge: &'a Path,
    scale: f32,
    extremes: [f32; 2],
    error: f32,
}

impl Search {
    pub(super) fn new(random: Random) -> Search {
        Search { random, bridges: HashMap::new() }
    }

    /// Returns a path for each model.
    pub(super) fn paths(&mut self, models: &[Model]) -> Vec<Path> {
        let range =
            models.iter().map(|it| it.candle.expected_range).sum::<f32>() / models.len() as f32;
        let width = ((range / RANGE_PER_CANDIDATE) as usize).clamp(WIDTH_MIN, WIDTH_MAX);
        let mut beam = vec![Candidate::default(); width];
        let mut paths = Vec::with_capacity(width * models.len());
        for model in models {
            beam = self.extend(&beam, model, &mut paths);
        }
        beam[0].paths.iter().map(|it| paths[*it]).collect()
    }

    /// Returns the best candidates that include this model, the very best first.
    fn extend(
        &mut self,
        beam: &[Candidate],
        model: &Model,
        paths: &mut Vec<Path>,
    ) -> Vec<Candidate> {
        let (random, candle) = (&mut self.random, model.candle);
        // One walk is replaced each time, so that a bot cannot learn them.
        let bridges = self.bridges.entry(candle.roughness).or_default();
        bridges.resize_with(WALKS + 1, || bridge(random, candle.roughness));
        bridges.swap_remove(random.place(WALKS));
        let means = Vec::from_iter(beam.iter().map(|it| mean_path(model, it, paths)));
        let wanted = [candle.high, -candle.low];
        let count = beam.len() * if model.residual > 0.0 { TRIALS } else { 1 };
        let trials = Vec::from_iter((0..beam.len()).cycle().take(count).map(|candidate| {
            let (bridge, scale) =
                (&bridges[random.place(WALKS)], model.residual * random.pick(&[1.0, -1.0]));
            let scale = scale * (1.0 + candle.variability * random.pick(&SIZE_CHANGES));
            let extremes = extremes(&means[candidate], scale, bridge);
            let [high, low] = [0, 1].map(|side| extremes[side] - wanted[side]);
            let error = beam[candidate].error + high * high + low * low;
            Trial { candidate, bridge, scale, extremes, error }
        }));
        let mut order = Vec::from_iter(trials.iter().map(|it| it.error.to_bits()).zip(0u32..));
        order.select_nth_unstable(beam.len() - 1).0.sort_unstable();
        let limit =
            if model.references.is_empty() { f32::MAX } else { STRETCH_MAX * model.residual };
        let keep = |trial: &Trial<'_>| {
            let mut path = means[trial.candidate];
            add_multiple(&mut path, trial.scale, trial.bridge);
            for ((direction, from), to) in [1.0, -1.0].into_iter().zip(trial.extremes).zip(wanted) {
                stretch_wick(&mut path, direction, (from, to.clamp(from - limit, from + limit)));
            }
            paths.push(path);
            let paths = [&beam[trial.candidate].paths[..], &[paths.len() - 1]].concat();
            Candidate { paths, error: trial.error }
        };
        order[..beam.len()].iter().map(|it| &trials[it.1 as usize]).map(keep).collect()
    }
}

fn add_multiple(path: &mut Path, factor: f32, other: &Path) {
    path.iter_mut().zip(other).for_each(|(sum, it)| *sum += factor * it);
}

/// Adds the straight line with which the path ends at `close`.
fn end_at(mut path: Path, close: f32) -> Path {
    let slope = (close - path[POINTS - 1]) / (POINTS - 1) as f32;
    path.iter_mut().zip(0..POINTS as i32).for_each(|(point, at)| *point += slope * at as f32);
    path
}

fn bridge(random: &mut Random, roughness: Roughness) -> Path {
    let deviation = Walk::deviation(roughness) as f32;
    end_at(Walk::new(random.number(), roughness).0.map(|it| it as f32 / deviation), 0.0)
}

/// The path of a model without its residual.
fn mean_path(model: &Model, candidate: &Candidate, paths: &[Path]) -> Path {
    let mut sum = [0.0; POINTS];
    for &(reference, factor) in &model.references {
        add_multiple(&mut sum, factor, &paths[candidate.paths[reference]]);
    }
    end_at(sum, model.candle.close)
}

/// The high and the negated low of `mean + scale × bridge`. Its form lets the compiler use vector instructions.
fn extremes(mean: &Path, scale: f32, bridge: &Path) -> [f32; 2] {
    const LANES: usize = 16;
    let (mut highs, mut lows) = ([0.0; LANES], [0.0; LANES]);
    let (mean, bridge) = (mean[1..].as_chunks::<LANES>().0, bridge[1..].as_chunks::<LANES>().0);
    for (mean, bridge) in mean.iter().zip(bridge) {
        for lane in 0..LANES {
            let point = mean[lane] + scale * bridge[lane];
            (highs[lane], lows[lane]) = (larger(highs[lane], point), larger(lows[lane], -point));
        }
    }
    [highs, lows].map(|it| it.into_iter().fold(0.0, larger))
}
