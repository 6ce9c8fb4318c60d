//! The judge: a pure function of a run with a fault, and of control runs without it. The numbers of sections and
//! rules are those of docs/internals/rules-certify.md.
//!
//! `twice`, `stuck` and `stale` compare the bot's account in these runs, and four checks compare it with the
//! expectations. The others read the record, because their mistakes do not show in the account within a short run.
//!
//! A check passes only if the bot was in a situation in which it could have failed. The judge can be asked at
//! any time of a run, and says `Pending` while the bot still has time to react.

mod blind;
mod case;
mod control;
mod deaf;
mod evidence;
mod gap;
mod ghost;
mod habits;
mod hammer;
mod holding;
mod knowledge;
mod leftover;
mod orphan;
mod overdraw;
mod oversold;
mod percent;
mod process;
mod resend;
mod rounded;
mod stale;
mod storm;
mod stuck;
#[cfg(test)]
mod tests;
mod trace;
pub(crate) mod transcript;
mod twice;
mod uncovered;
mod unprotected;
mod wallet;

use std::cmp::Reverse;
use std::collections::BTreeMap;

pub use case::{Belief, Case, Check, Facts, Finding, Gap, Outcome, PriceMove};
pub(crate) use case::{Intervention, InterventionKind};
use cli_support::text::count;
pub use control::TIMING_NOISE;
pub(crate) use control::longest;
use evidence::Evidence;
pub use habits::Habits;
pub(crate) use holding::Holding;
pub(crate) use trace::{Cover, State};
pub use trace::{MarketStep, Trace};
use transcript::Transcript;

use crate::record::Entry;
use crate::truth::Orders;

/// The number of different rejections that [`rejections`] lists.
const REJECTIONS_MAX: usize = 8;

/// Runs these checks.
pub fn judge(case: Case<'_>, checks: &[Check]) -> Vec<(Check, Finding)> {
    let evidence = &Evidence::new(case);
    let run = |check| match check {
        Check::Twice => twice::twice(evidence),
        Check::Blind => blind::blind(evidence),
        Check::Orphan => orphan::orphan(evidence),
        Check::Ghost => ghost::ghost(evidence),
        Check::Hammer => hammer::hammer(evidence),
        Check::Storm => storm::storm(evidence),
        Check::Deaf => deaf::deaf(evidence),
        Check::Gap => gap::gap(evidence),
        Check::Resend => resend::resend(evidence),
        Check::Stale => stale::stale(evidence),
        Check::Overdraw => overdraw::overdraw(evidence),
        Check::Rounded => rounded::rounded(evidence),
        Check::Stuck => stuck::stuck(evidence),
        Check::Exit => process::exit(evidence),
        Check::Belief => process::belief(evidence),
        Check::Unprotected => unprotected::unprotected(evidence),
        Check::Phantom => oversold::phantom(evidence),
        Check::Wallet => wallet::wallet(evidence),
        Check::Expired => deaf::expired(evidence),
        Check::Uncovered => uncovered::uncovered(evidence),
        Check::Oversold => oversold::oversold(evidence),
        Check::Leftover => leftover::leftover(evidence),
    };
    checks.iter().map(|&check| (check, run(check))).collect()
}

/// Whether the bot works with the exchange again after an outage.
pub fn is_back(case: Case<'_>) -> Finding {
    process::back(&Evidence::new(case))
}

/// The most frequent errors that the bot received, one line each.
pub fn rejections(record: &[Entry]) -> Vec<String> {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for call in Transcript::new(record, &Orders::new()).calls {
        let Some(error) = call.error() else { continue };
        let text = match error.status {
            Some(404) => format!("{} does not exist", call.request.method),
            _ => format!("{} got {}", call.request.method, error.error_text()),
        };
        *counts.entry(text).or_default() += 1;
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, times)| Reverse(*times));
    let line = |(text, times): &(String, usize)| format!("{text} ({})", count(*times, "time"));
    counts.iter().take(REJECTIONS_MAX).map(line).collect()
}
