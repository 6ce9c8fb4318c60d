//! Random walks, and the shape of a candle.

use protocol::random::Random;

/// The number of times at which the price of a candle changes after its open.
pub const STEPS: usize = 10;
/// The moves of one step. They happen at one time, and decide in which order stops and limits are reached.
pub(super) const MOVES: usize = 32;
pub(super) const POINTS: usize = STEPS * MOVES + 1;

/// How irregular a walk is within its steps. Candles that are made of few trades have shorter wicks than a plain
/// random walk, and others have longer ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Roughness {
    /// The random moves in a step, up to [`MOVES`]. The points between them lie on straight lines.
    pub(super) moves: usize,
    /// Stretches the distance from the straight line through the step, in sixteenths.
    pub(super) stretch: i32,
}

/// The sizes of a candle's body, and of its wicks beyond the close and beyond the open.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Shape {
    pub(super) body: u64,
    pub(super) beyond_close: u64,
    pub(super) beyond_open: u64,
}

impl Shape {
    pub(super) fn range(&self) -> u64 {
        self.body + self.beyond_close + self.beyond_open
    }
}

/// A walk that begins at 0 and does not end below it.
pub(super) struct Walk(pub(super) [i32; POINTS]);

impl Walk {
    /// The numbers stay far below the limit of their type. Overflow checks would prevent vector instructions.
    pub(super) fn new(seed: u64, Roughness { moves, stretch }: Roughness) -> Walk {
        let (mut random, mut points) = (Random::new(seed), [0i32; POINTS]);
        for step in 0..STEPS {
            let plain = plain_step(&mut random, moves);
            let (start, end) = (points[step * MOVES], plain[MOVES - 1]);
            let of_step = &mut points[step * MOVES + 1..][..MOVES];
            for at in 0..MOVES {
                let straight = end.wrapping_mul(at as i32 + 1) / MOVES as i32;
                let distance = plain[at].wrapping_sub(straight).wrapping_mul(stretch) / 16;
                of_step[at] = start.wrapping_add(straight).wrapping_add(distance);
            }
        }
        if points[POINTS - 1] < 0 {
            points = points.map(i32::wrapping_neg);
        }
        Walk(points)
    }

    /// The standard deviation of the last point.
    pub(super) fn deviation(roughness: Roughness) -> usize {
        const FOUR_BYTES_VARIANCE: usize = 21_845;
        (FOUR_BYTES_VARIANCE * roughness.moves * STEPS).isqrt() * MOVES
    }

    pub(super) fn shape(&self) -> Shape {
        let (low, high) =
            self.0.iter().fold((0, 0), |(low, high), it| (low.min(*it), high.max(*it)));
        let close = self.0[POINTS - 1];
        let [body, beyond_close, beyond_open] =
            [close, high - close, low].map(|it| it.unsigned_abs().into());
        Shape { body, beyond_close, beyond_open }
    }
}

/// The points of one step after its start at 0, before they are stretched.
fn plain_step(random: &mut Random, moves: usize) -> [i32; MOVES] {
    let mut words = [[0; 8]; MOVES / 2];
    words[..moves.div_ceil(2)].fill_with(|| random.number().to_le_bytes());
    let (mut slopes, mut sum) = ([0; MOVES], 0i32);
    for (slope, &[a, b, c, d]) in slopes.iter_mut().zip(words.as_flattened().as_chunks().0) {
        // A sum of random bytes is close enough to a normal distribution.
        *slope = (i32::from(a) + i32::from(b) - i32::from(c) - i32::from(d)) * MOVES as i32;
    }
    if moves < MOVES {
        let (sizes, mut from) = (slopes, 0);
        for (number, size) in (1..=moves).zip(sizes) {
            let to = (number * MOVES) as u32 / moves as u32;
            slopes[from as usize..to as usize].fill(size / (to - from) as i32);
            from = to;
        }
    }
    slopes.map(|slope| {
        sum = sum.wrapping_add(slope);
        sum
    })
}
