//! Counts of the rejected, unsent and unanswered requests in a run of `outcry load`.

use load::LoadReport;

/// The error code for a cancel whose order is no longer open.
pub(crate) const RACE: i64 = -2011;

/// A cancel that loses the race against a fill is not an error.
pub(super) fn rejections(report: &LoadReport) -> u64 {
    report.rejected_total() - report.rejected.get(&RACE).copied().unwrap_or(0)
}

/// Why the latencies of a run are not those of its rate.
pub(super) fn problem_of(report: &LoadReport) -> Option<String> {
    let counts = [
        (report.never_sent, "never sent"),
        (report.missing_responses, "unanswered"),
        (rejections(report), "rejected"),
        (report.disconnected.into(), "connection lost"),
    ];
    let found = counts.iter().filter(|(count, _)| *count > 0);
    let texts = Vec::from_iter(found.map(|(count, what)| format!("{count} {what}")));
    (!texts.is_empty()).then(|| texts.join(", "))
}
