//! The time ranges for which a recording has mark prices or funding rates.

use feed::update::ContractCoverage;
use protocol::{MILLISECOND_NS, Stamp};

/// Sorts ranges, and joins those that overlap or touch.
pub(super) fn joined(mut ranges: Vec<(Stamp, Stamp)>) -> Vec<(Stamp, Stamp)> {
    ranges.sort_unstable();
    ranges.dedup_by(|next, last| {
        let touches = next.0.0 <= last.1.0.saturating_add(MILLISECOND_NS);
        if touches {
            last.1 = last.1.max(next.1);
        }
        touches
    });
    ranges
}

/// Adds the coverage of further files.
pub(crate) fn join(all: &mut ContractCoverage, more: &ContractCoverage) {
    if !more.marks.is_empty() && (all.marks.is_empty() || more.mark_candle_ns < all.mark_candle_ns)
    {
        all.mark_candle_ns = more.mark_candle_ns;
    }
    all.marks = joined([all.marks.as_slice(), &more.marks].concat());
    all.funding = joined([all.funding.as_slice(), &more.funding].concat());
}

/// Returns the parts of `first..=last` that lie in none of the sorted ranges.
pub fn uncovered(
    ranges: &[(Stamp, Stamp)],
    (first, last): (Stamp, Stamp),
) -> impl Iterator<Item = (Stamp, Stamp)> {
    let starts = ranges.iter().map(|it| it.1.0.saturating_add(MILLISECOND_NS));
    let ends = ranges.iter().map(|it| it.0.0.saturating_sub(MILLISECOND_NS));
    let gaps = [0].into_iter().chain(starts).zip(ends.chain([u64::MAX]));
    gaps.map(move |(from, to)| (Stamp(from).max(first), Stamp(to).min(last)))
        .filter(|gap| gap.0 <= gap.1)
}
