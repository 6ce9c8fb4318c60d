//! Chooses the part of a moving market that the runs play, from the times of the bot's orders in the search.

use super::finished::FinishedRun;
use super::signals::{exit_time, longest_pause, orders, streamed_candle_length};
use crate::options::Certify;
use crate::record::{Closer, Entry, Kind};
use crate::text::Millis;

const MINUTE: Millis = 60_000;
/// The bot runs undisturbed for at least this long before a signal, and after its entry.
const LEAD: Millis = 2 * MINUTE;
/// A shortcut that saves less is not worth the run that tries it.
const SAVING_MIN: Millis = 5 * MINUTE;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Replay {
    /// When the bot was started in the search.
    search_start: Millis,
    /// The time that the market plays before the bot starts. It is whole minutes, so a bot's loop keeps its rhythm.
    pub(super) history: Millis,
    /// Between these times, a bot that has nothing to do is woken only rarely.
    pub(super) fast_forward_from: Millis,
    pub(super) fast_forward_until: Millis,
    /// All runs last until then, so that they meet the same signals.
    pub(super) end: Millis,
    /// The longest time between two of the bot's requests, and at most one candle of its stream.
    pub(super) pause: Millis,
    /// The same from its entry to its exit.
    pub(super) pause_in_position: Millis,
}

impl Replay {
    /// The replays to try, from the shortest to the whole one. There are none if the search has found no order.
    pub(super) fn candidates(search: &FinishedRun, options: &Certify) -> Vec<Replay> {
        let record = &search.record;
        let Some((entry, _)) = orders(record).next() else { return Vec::new() };
        let exit = exit_time(record);
        let last_order = exit.unwrap_or(entry);
        // A bot on a stream can be silent until its next order, and still decides after each candle.
        let candle =
            streamed_candle_length(record).map_or(Millis::MAX, |length| length.max(MINUTE));
        let pause = longest_pause(record, 0..=last_order).min(candle);
        let pause_in_position =
            longest_pause(record, entry..=exit.unwrap_or(Millis::MAX)).min(candle);
        let whole = Replay {
            search_start: search.started,
            history: 0,
            fast_forward_from: entry + LEAD,
            fast_forward_until: 0,
            end: last_order + options.patience_ms() + 3 * pause_in_position,
            pause,
            pause_in_position,
        };
        let mut candidates = vec![whole];
        let history = entry.saturating_sub(search.started + LEAD) / MINUTE * MINUTE;
        if history >= SAVING_MIN {
            candidates.insert(0, Replay { history, ..whole });
        }
        if last_order - entry >= 2 * LEAD + SAVING_MIN {
            candidates.insert(0, Replay { fast_forward_until: last_order - LEAD, ..candidates[0] });
        }
        candidates
    }

    pub(super) fn is_whole(self) -> bool {
        self.history == 0 && self.fast_forward_until == 0
    }

    /// The time from the bot's start to the end.
    pub(super) fn length(self) -> Millis {
        self.end.saturating_sub(self.search_start + self.history)
    }
}

/// Whether the bot has sent the orders of the search again, and has not suffered from the shortcut.
pub(super) fn acts_alike(search: &FinishedRun, run: &FinishedRun) -> bool {
    let until = exit_time(&search.record).unwrap_or(run.trace.end);
    let mut own = orders(&run.record);
    let has_same_orders =
        orders(&search.record).filter(|(time, _)| *time <= until).all(|(time, request)| {
            own.next().is_some_and(|(own_time, own_request)| {
                own_time.abs_diff(time) <= MINUTE && own_request.side() == request.side()
            })
        });
    has_same_orders
        && run.facts.exits.len() <= search.facts.exits.len()
        && lost_connections(run, until) <= lost_connections(search, until)
}

fn lost_connections(run: &FinishedRun, until: Millis) -> usize {
    let entries = || run.record.iter().take_while(|entry| entry.time <= until);
    let is_socket = |connection: u64| {
        entries()
            .any(|entry| entry.connection == connection && matches!(entry.kind, Kind::Open { .. }))
    };
    let is_lost = |entry: &&Entry| match &entry.kind {
        Kind::Close { by: Closer::Exchange, .. } => is_socket(entry.connection),
        Kind::Event(event) => event.is_key_expiry(),
        _ => false,
    };
    entries().filter(is_lost).count()
}
