//! Linear regression through the origin, with forward selection of the columns.

/// The most columns that are selected.
const COLUMNS_MAX: usize = 8;
/// Each column after the first needs this many rows.
const ROWS_PER_COLUMN: usize = 8;
/// The squared t-statistic that the first column needs, and that each further one needs. A relation by chance
/// would let a symbol that a bot ignores change its fills.
const SIGNIFICANCE: [f64; 2] = [16.0, 2.5];
/// A column is left out if the selected ones explain all but this share of it.
const INDEPENDENCE_MIN: f64 = 0.001;

/// A column without the part that the selected columns explain.
struct Remainder {
    index: usize,
    values: Vec<f64>,
    /// The multiple of each selected column that was added to it.
    added: [f64; COLUMNS_MAX],
    squares_min: f64,
}

fn dot(one: &[f64], other: &[f64]) -> f64 {
    one.iter().zip(other).map(|(a, b)| a * b).sum()
}

fn add_multiple(to: &mut [f64], factor: f64, values: &[f64]) {
    to.iter_mut().zip(values).for_each(|(sum, it)| *sum += factor * it);
}

/// Returns the selected columns with their coefficients. The first must leave at most the share `unexplained_max` of
/// the target.
pub(super) fn regress(
    mut target: Vec<f64>,
    columns: impl Iterator<Item = (usize, Vec<f64>)>,
    unexplained_max: f64,
) -> Vec<(usize, f32)> {
    let mut columns = Vec::from_iter(columns.map(|(index, values)| {
        let squares_min = dot(&values, &values) * INDEPENDENCE_MIN;
        Remainder { index, values, added: [0.0; COLUMNS_MAX], squares_min }
    }));
    let (mut selected, mut coefficients) = (Vec::new(), [0.0; COLUMNS_MAX]);
    for count in 0..COLUMNS_MAX.min(1 + target.len() / ROWS_PER_COLUMN) {
        let gains = columns.iter().enumerate().filter_map(|(at, it)| {
            let (squares, product) = (dot(&it.values, &it.values), dot(&it.values, &target));
            (squares > it.squares_min).then(|| (at, squares, product * product / squares))
        });
        let Some((at, squares, gain)) = gains.max_by(|a, b| a.2.total_cmp(&b.2)) else { break };
        let total = dot(&target, &target);
        let variance = (total - gain) / (target.len() - count) as f64;
        let is_weak = count == 0 && total - gain > total * unexplained_max;
        if is_weak || gain <= variance * SIGNIFICANCE[count.min(1)] {
            break;
        }
        let mut best = columns.swap_remove(at);
        best.added[count] = 1.0;
        selected.push(best.index);
        let factor = dot(&best.values, &target) / squares;
        add_multiple(&mut target, -factor, &best.values);
        add_multiple(&mut coefficients, factor, &best.added);
        for other in &mut columns {
            let factor = dot(&best.values, &other.values) / squares;
            add_multiple(&mut other.values, -factor, &best.values);
            add_multiple(&mut other.added, -factor, &best.added);
        }
    }
    selected.into_iter().zip(coefficients.map(|it| it as f32)).collect()
}
