//! The result of one comparison with the venue, and the verdict that follows from it.

use feed::decimal::Decimal;

/// One in this many trades or seconds may be lost.
const TOLERATED_ONE_IN: u64 = 10;

protocol::text_enum! {
    /// From best to worst.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Verdict {
        Agrees = "agrees",
        NotChecked = "NOT CHECKED",
        Unusable = "UNUSABLE",
        Differs = "DIFFERS",
    }
}

/// Each has its evidence or its reason.
#[derive(Debug, Clone)]
pub(super) enum Finding {
    Right(String),
    /// The venue has answered that it has nothing to compare, as a quiet market does.
    NothingListed(&'static str),
    NotChecked(String),
    /// The feed lacks what the venue has, or has another trade or mark price.
    Missing(String),
    /// The book is not the venue's at the same update.
    Differs(String),
}

impl Finding {
    pub(super) fn verdict(&self) -> Verdict {
        match self {
            Finding::Right(_) | Finding::NothingListed(_) => Verdict::Agrees,
            Finding::NotChecked(_) => Verdict::NotChecked,
            Finding::Missing(_) => Verdict::Unusable,
            Finding::Differs(_) => Verdict::Differs,
        }
    }

    pub(super) fn describe(&self, subject: &str) -> String {
        match self {
            Finding::Right(evidence) => format!("{subject} right: {evidence}"),
            Finding::NothingListed(reason) => format!("{subject} not checked: {reason}"),
            Finding::NotChecked(reason) => format!("{subject} not checked: {reason}"),
            Finding::Missing(evidence) | Finding::Differs(evidence) => {
                format!("{subject} wrong: {evidence}")
            }
        }
    }
}

pub(super) fn is_too_many(lost: u64, total: u64) -> bool {
    lost.saturating_mul(TOLERATED_ONE_IN) > total
}

/// Writes `count` × 10^-`places` without trailing zeros.
pub(super) fn decimal(mut count: u128, mut places: u8) -> String {
    while places > 0 && count.is_multiple_of(10) {
        count /= 10;
        places -= 1;
    }
    Decimal { digits: count, places }.to_string()
}
