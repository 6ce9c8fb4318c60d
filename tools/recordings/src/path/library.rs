//! Random walks sorted by their shape, so that one with nearly a given shape is found at once.

use std::sync::{Arc, Mutex, PoisonError};

use protocol::random::Random;

use super::statistics::{Estimate, ONE};
use super::walk::{Roughness, Shape, Walk};

/// The walks are split into groups of equal size by the share of their body, each of those by the share of one
/// wick, and then by their range.
const GROUPS: [usize; 3] = [24, 20, 10];
const WALKS_PER_GROUP: usize = 3;
/// New walks replace the used ones, so that a bot cannot learn them.
const NEW_WALKS_PER_PICK: usize = 2;

/// The walks of one roughness. Each listing has a copy, so its numbers are small.
#[derive(Clone)]
pub(super) struct Library {
    roughness: Roughness,
    mean_range: u64,
    /// For each of the three sizes: the size at which each group begins.
    bounds: Arc<[Vec<u64>; 3]>,
    /// The seeds of the walks, by group.
    seeds: Vec<u32>,
    /// For each group: the number of its first walks that have not been used.
    unused: Vec<u8>,
}

fn sizes(shape: Shape) -> [u64; 3] {
    let share = |part: u64, all: u64| (u128::from(part) * ONE / u128::from(all.max(1))) as u64;
    let wicks = shape.beyond_close + shape.beyond_open;
    [share(shape.body, shape.range()), share(shape.beyond_close, wicks), shape.range()]
}

fn new_seed(random: &mut Random) -> u32 {
    random.number() as u32
}

impl Library {
    /// Returns the library that a listing keeps, or an unused one if its roughness has changed.
    pub(super) fn for_roughness(
        kept: &mut Option<Library>,
        seed: u64,
        roughness: Roughness,
    ) -> &mut Library {
        kept.take_if(|library| library.roughness != roughness);
        kept.get_or_insert_with(|| Library::cached(seed, roughness))
    }

    /// Returns the seed of a walk that has about this shape.
    pub(super) fn pick(&mut self, shape: Shape, estimate: &Estimate, random: &mut Random) -> u64 {
        for _ in 0..NEW_WALKS_PER_PICK {
            let seed = new_seed(random);
            let group =
                self.group(sizes(Walk::new(seed.into(), self.roughness).shape()).map(Some), random);
            self.add(group, seed);
        }
        let [body, wick, _] = sizes(shape);
        let range = (estimate.relative_range * u128::from(self.mean_range) / ONE) as u64;
        let is_certain = random.chance(estimate.certainty as u64, ONE as u64);
        let group = self.group([Some(body), Some(wick), is_certain.then_some(range)], random);
        self.take(group, random).into()
    }

    /// Returns an unused library. Those of the newest seed are kept, because each loop of a recording needs them.
    fn cached(seed: u64, roughness: Roughness) -> Library {
        static BUILT: Mutex<Vec<(u64, Roughness, Library)>> = Mutex::new(Vec::new());
        let mut built = BUILT.lock().unwrap_or_else(PoisonError::into_inner);
        built.retain(|it| it.0 == seed);
        let at = built.iter().position(|it| it.1 == roughness).unwrap_or_else(|| {
            built.push((seed, roughness, Library::new(Random::lane(seed, 1), roughness)));
            built.len() - 1
        });
        built[at].2.clone()
    }

    fn new(mut random: Random, roughness: Roughness) -> Library {
        let count = GROUPS.iter().product::<usize>() * WALKS_PER_GROUP;
        let seeds = std::iter::repeat_with(|| new_seed(&mut random)).take(count);
        let mut walks: Vec<_> =
            seeds.map(|seed| (sizes(Walk::new(seed.into(), roughness).shape()), seed)).collect();
        let mean_range = walks.iter().map(|walk| walk.0[2]).sum::<u64>() / count as u64;
        let mut length = count;
        let bounds = [0, 1, 2].map(|size| {
            walks
                .chunks_mut(length)
                .for_each(|group| group.sort_unstable_by_key(|it| (it.0[size], it.1)));
            length /= GROUPS[size];
            let bound = |at: usize| match at % (length * GROUPS[size]) {
                0 => 0,
                _ => walks[at - 1].0[size].midpoint(walks[at].0[size]),
            };
            (0..count).step_by(length).map(bound).collect()
        });
        walks.chunks_mut(WALKS_PER_GROUP).for_each(|group| group.sort_unstable_by_key(|it| it.1));
        let seeds = walks.into_iter().map(|walk| walk.1).collect();
        Library {
            roughness,
            mean_range,
            bounds: Arc::new(bounds),
            seeds,
            unused: vec![WALKS_PER_GROUP as u8; count / WALKS_PER_GROUP],
        }
    }

    fn add(&mut self, group: usize, seed: u32) {
        let unused = usize::from(self.unused[group]);
        if unused < WALKS_PER_GROUP {
            self.seeds[group * WALKS_PER_GROUP + unused] = seed;
            self.unused[group] += 1;
        }
    }

    /// Returns a walk of the group, an unused one if there is any.
    fn take(&mut self, group: usize, random: &mut Random) -> u32 {
        let unused = self.unused[group].checked_sub(1);
        self.unused[group] = unused.unwrap_or(0);
        let place = unused.map_or_else(|| random.place(WALKS_PER_GROUP), usize::from);
        self.seeds[group * WALKS_PER_GROUP + place]
    }

    /// Returns the group of these sizes. For an unknown one, any group will do.
    fn group(&self, sizes: [Option<u64>; 3], random: &mut Random) -> usize {
        (0..3).fold(0, |group, size| {
            let first = group * GROUPS[size];
            let Some(wanted) = sizes[size] else { return first + random.place(GROUPS[size]) };
            let bounds = &self.bounds[size][first..first + GROUPS[size]];
            // Many walks have no wick at all, so several groups can begin with the same size.
            let below = bounds.partition_point(|it| *it < wanted);
            let above = bounds.partition_point(|it| *it <= wanted);
            first
                + random.between(below.saturating_sub(1) as u64, above.saturating_sub(1) as u64)
                    as usize
        })
    }
}
