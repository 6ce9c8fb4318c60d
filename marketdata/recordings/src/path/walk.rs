//! Random walks, and the shape of a candle.

use protocol::random::Random;

/// The number of times at which the price of a candle changes after its open.
pub(crate) const STEPS: usize = 10;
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
    pub(super) fn new(seed: u64, Roughness { moves, stretch }: Roughness) -> Walk {
        let (mut random, mut points) = (Random::new(seed), [0; POINTS]);
        let ends: [usize; MOVES + 1] = std::array::from_fn(|number| number * MOVES / moves);
        for step in 0..STEPS {
            let (mut plain, mut bytes) = ([0; MOVES + 1], 0);
            let mut from = 0;
            for (number, &to) in (1..=moves).zip(&ends[1..]) {
                bytes = if number % 2 == 1 { random.number() } else { bytes >> 32 };
                // A sum of random bytes is close enough to a normal distribution.
                let [a, b, c, d] = (bytes as u32).to_le_bytes().map(i32::from);
                let size = (a + b - c - d) * MOVES as i32;
                let slope = if to - from == 1 { size } else { size / (to - from) as i32 };
                (from..to).for_each(|at| plain[at + 1] = plain[at] + slope);
                from = to;
            }
            let (start, end) = (points[step * MOVES], plain[MOVES]);
            let of_step = &mut points[step * MOVES..=(step + 1) * MOVES];
            for count in 1..=MOVES {
                let straight = end * count as i32 / MOVES as i32;
                of_step[count] = start + straight + (plain[count] - straight) * stretch / 16;
            }
        }
        if points[POINTS - 1] < 0 {
            points = points.map(|point| -point);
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
