//! The list of checks, with a count of how often each ran and failed.

use std::collections::BTreeMap;

/// Failures that are shown for each check; the record has all.
const SHOWN_MAX: usize = 3;
const SHOWN_CHARACTERS_MAX: usize = 400;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Check {
    Durable,
    Once,
    RejectedStaysOut,
    DecisionsLast,
    DeletedKey,
    OrderInTime,
    AdminInTime,
    DisconnectInTime,
    DisconnectCancels,
    MovedKeepsOrders,
    MovedKeepsSession,
    MovedStreamResumes,
    RevertInTime,
    RevertCompletes,
    NotFoundTrue,
    NotFoundFinal,
    KnownAfterTransfer,
    AdminReadFresh,
    LogTime,
    IsolatedNotReady,
    IsolatedClosesStreams,
    IsolatedRejectsStreams,
    StreamComplete,
    Report,
    FanOut,
    NoCrash,
    DamageStaysLocal,
    TradingGoesOn,
    Recovers,
    FoldersIntact,
    EventsEqual,
    FixOnce,
    Fills,
    Backup,
    ReadyTrades,
    Retention,
    Restore,
    Archive,
    Fork,
    DamagedViews,
    Copy,
    Skip,
    FullDisk,
    StandbyFollows,
    Switchover,
    SitesRecover,
    SitesLosses,
    SitesIds,
    SitesFence,
    SitesConfiguration,
    SitesFix,
    SitesDatabase,
    SitesFanOut,
    SitesMirror,
    SitesBackup,
    SitesCopies,
    SitesDifferences,
    NoTradingGap,
    RulesWait,
    RulesRise,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Test {
    Faults,
    Upgrade,
    Both,
    Sites,
}

/// Each check with the test that must exercise it.
const CHECKS: [(Check, Test, &str); 60] = [
    (Check::Durable, Test::Both, "an acknowledged command is in the log"),
    (Check::Once, Test::Both, "no command is executed twice"),
    (Check::RejectedStaysOut, Test::Both, "a rejected command is not executed"),
    (Check::DecisionsLast, Test::Both, "an operator's decision survives restarts"),
    (Check::DeletedKey, Test::Faults, "a deleted key trades on no node"),
    (Check::OrderInTime, Test::Both, "no order is executed late"),
    (Check::AdminInTime, Test::Both, "no admin command is executed late"),
    (Check::DisconnectInTime, Test::Faults, "a late cancel on disconnect spares newer orders"),
    (Check::DisconnectCancels, Test::Both, "a disconnect cancels the open orders"),
    (Check::MovedKeepsOrders, Test::Faults, "a node that wakes cancels only the old orders"),
    (Check::MovedKeepsSession, Test::Faults, "an unread Logon leaves the live session alone"),
    (Check::MovedStreamResumes, Test::Faults, "an EventSource resumes, or is told of the gap"),
    (Check::RevertInTime, Test::Faults, "no revert begins late"),
    (Check::RevertCompletes, Test::Faults, "a revert completes or says what is left"),
    (Check::NotFoundTrue, Test::Both, "an acknowledged order is found"),
    (Check::NotFoundFinal, Test::Faults, "\"not found\" is final"),
    (Check::KnownAfterTransfer, Test::Faults, "an order is found after a snapshot transfer"),
    (Check::AdminReadFresh, Test::Faults, "an admin read is fresh or fails"),
    (Check::LogTime, Test::Both, "log time is within 2 s of the clock"),
    (Check::IsolatedNotReady, Test::Faults, "an isolated node is alive and not ready"),
    (Check::IsolatedClosesStreams, Test::Faults, "an isolated node closes user streams"),
    (Check::IsolatedRejectsStreams, Test::Faults, "an isolated node rejects subscriptions"),
    (Check::StreamComplete, Test::Both, "a user stream has each order once, in order"),
    (Check::Report, Test::Both, "a report follows the log, or /readyz names it"),
    (Check::FanOut, Test::Both, "the fan-out has each trade once, in order"),
    (Check::NoCrash, Test::Both, "no node panics or ends by itself"),
    (Check::DamageStaysLocal, Test::Faults, "a damaged old segment ends no node"),
    (Check::TradingGoesOn, Test::Faults, "a majority trades during a fault"),
    (Check::Recovers, Test::Both, "all nodes trade again after a fault"),
    (Check::FoldersIntact, Test::Both, "each data folder is intact"),
    (Check::EventsEqual, Test::Both, "all nodes have equal events"),
    (Check::FixOnce, Test::Faults, "a resent FIX order is executed once"),
    (Check::Fills, Test::Both, "the fills of the API are those of the log"),
    (Check::Backup, Test::Faults, "a backup succeeds while retention runs"),
    (Check::ReadyTrades, Test::Faults, "a ready node trades after its old machine ran"),
    (Check::Retention, Test::Faults, "retention keeps at least half of its limit"),
    (Check::Restore, Test::Faults, "a restored exchange shows no lost fill"),
    (Check::Archive, Test::Faults, "the archive fits a restored folder"),
    (Check::Fork, Test::Faults, "a fork has the orders and fills up to its start"),
    (Check::DamagedViews, Test::Faults, "`verify` finds damaged views"),
    (Check::Copy, Test::Faults, "a started copy leaves the original alone"),
    (Check::Skip, Test::Faults, "a skipped command stays skipped"),
    (Check::FullDisk, Test::Faults, "a full disk rejects orders and accepts cancels"),
    (Check::StandbyFollows, Test::Faults, "the standby catches up after each fault"),
    (Check::Switchover, Test::Faults, "after a switchover both sites have equal events"),
    (Check::SitesRecover, Test::Sites, "a site takes over, and the other rejoins"),
    (Check::SitesLosses, Test::Sites, "an acknowledged change is kept or listed as lost"),
    (Check::SitesIds, Test::Sites, "no id is used twice"),
    (Check::SitesFence, Test::Sites, "a fenced site serves no order and no price"),
    (Check::SitesConfiguration, Test::Sites, "a promotion undoes no configuration change"),
    (Check::SitesFix, Test::Sites, "FIX continues, or must reset after a loss"),
    (Check::SitesDatabase, Test::Sites, "the database continues, or /readyz names it"),
    (Check::SitesFanOut, Test::Sites, "the fan-out continues, or /readyz names it"),
    (Check::SitesMirror, Test::Sites, "the mirror continues, with its candles"),
    (Check::SitesBackup, Test::Sites, "a backup of either site is intact"),
    (Check::SitesCopies, Test::Sites, "a backup or fork after a reboot has every order"),
    (Check::SitesDifferences, Test::Sites, "a missing flag or a wrong clock prevents the fence"),
    (Check::NoTradingGap, Test::Upgrade, "trading never stops"),
    (Check::RulesWait, Test::Upgrade, "the rules stay while an old node is a member"),
    (Check::RulesRise, Test::Upgrade, "the new rules apply after the last upgrade"),
];

impl Check {
    pub(crate) fn of_faults() -> Vec<Check> {
        CHECKS
            .iter()
            .filter(|it| matches!(it.1, Test::Faults | Test::Both))
            .map(|it| it.0)
            .collect()
    }

    pub(crate) fn of_sites() -> Vec<Check> {
        CHECKS
            .iter()
            .filter(|(_, test, _)| *test == Test::Sites)
            .map(|(check, ..)| *check)
            .collect()
    }

    pub(crate) fn of_upgrade() -> Vec<Check> {
        CHECKS
            .iter()
            .filter(|it| matches!(it.1, Test::Upgrade | Test::Both))
            .map(|it| it.0)
            .collect()
    }
}

#[derive(Default)]
struct Tally {
    checked: u64,
    failed: u64,
    shown: Vec<String>,
}

#[derive(Default)]
pub(crate) struct Verdicts(BTreeMap<Check, Tally>);

impl Verdicts {
    /// Counts one case of a check, with the text of its failure if it failed.
    pub(crate) fn add(&mut self, check: Check, failure: Option<&str>) {
        let tally = self.0.entry(check).or_default();
        tally.checked += 1;
        tally.failed += u64::from(failure.is_some());
        if let Some(failure) = failure.filter(|_| tally.shown.len() < SHOWN_MAX) {
            tally.shown.push(failure.chars().take(SHOWN_CHARACTERS_MAX).collect());
        }
    }

    /// The table of results, and whether the run passed. A required check that never ran fails it.
    pub(crate) fn summary(&self, required: &[Check]) -> (String, bool) {
        let mut table = format!("{:<50}{:>9}{:>8}\n", "check", "checked", "failed");
        let (mut failures, never) = (String::new(), Tally::default());
        for (check, _, title) in &CHECKS {
            let Some(tally) = self.0.get(check).or(required.contains(check).then_some(&never))
            else {
                continue;
            };
            table += &format!("{title:<50}{:>9}{:>8}\n", tally.checked, tally.failed);
            if tally.checked == 0 {
                failures += &format!("! {title}: never checked, so this run does not show it\n");
            }
            tally.shown.iter().for_each(|it| failures += &format!("! {title}: {it}\n"));
        }
        (format!("{table}\n{failures}"), failures.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_passes_only_if_each_required_check_ran_and_none_failed() {
        let mut verdicts = Verdicts::default();
        verdicts.add(Check::Durable, None);
        assert!(verdicts.summary(&[Check::Durable]).1);
        let (table, is_passed) = verdicts.summary(&[Check::Durable, Check::Once]);
        assert!(!is_passed && table.contains("twice: never checked"), "{table}");
        verdicts.add(Check::RulesRise, Some("still 3"));
        let (table, is_passed) = verdicts.summary(&[Check::Durable]);
        assert!(!is_passed && table.contains("upgrade: still 3"), "{table}");
    }

    #[test]
    fn the_table_lists_the_checks_in_their_order() {
        assert!(CHECKS.iter().enumerate().all(|(at, it)| it.0 as usize == at));
        assert_eq!(CHECKS.len(), Check::RulesRise as usize + 1);
    }
}
