//! One account of a ranking: its trackers, its starting funds, and the course of its current round.

use std::collections::BTreeMap;

use protocol::event::TransferExecuted;
use protocol::rounds::{RoundBegan, is_of_added_account, is_starting_funds};
use protocol::{Amount, AssetId, Event, SECOND_NS, Stamp, TransferDirection};
use rkyv::with::AsVec;
use rkyv::{Archive, Deserialize, Serialize};

use crate::history::{EquityPoint, push_equity};
use crate::parts::{Part, Total};

/// When a curve has more points than this, the interval between them doubles.
const CURVE_POINTS_MAX: usize = 200;

#[derive(Debug, Clone, Archive, Serialize, Deserialize)]
pub(super) struct RankedAccount {
    pub(super) parts: Vec<Part>,
    pub(super) total: Total,
    /// Counts from 1.
    pub(super) round: u64,
    /// The log no longer has the beginning of the round.
    pub(super) is_truncated: bool,
    /// `outcry account add` has made it.
    pub(super) is_added: bool,
    #[rkyv(with = AsVec)]
    pub(super) starting_funds: BTreeMap<AssetId, Amount>,
    /// The last measurement of each interval.
    pub(super) curve: Vec<EquityPoint>,
    interval_ns: u64,
}

impl RankedAccount {
    pub(super) fn new(name: &str, template: &[Part]) -> RankedAccount {
        let mut parts = template.to_vec();
        parts.iter_mut().for_each(|part| part.events.name = name.to_owned());
        RankedAccount {
            parts,
            total: Total::default(),
            round: 1,
            is_truncated: false,
            is_added: false,
            starting_funds: BTreeMap::new(),
            curve: Vec::new(),
            interval_ns: SECOND_NS,
        }
    }

    pub(super) fn apply(&mut self, event: &Event, now: Stamp) {
        if let Event::TransferExecuted(transfer) = event {
            self.note_transfer(transfer);
        }
        self.parts.iter_mut().for_each(|part| part.events.apply(event, now));
    }

    pub(super) fn note_transfer(&mut self, transfer: &TransferExecuted) {
        if transfer.direction == TransferDirection::Deposit && is_starting_funds(&transfer.transfer)
        {
            *self.starting_funds.entry(transfer.asset).or_default() += transfer.amount;
            self.is_added |= is_of_added_account(&transfer.transfer);
        }
    }

    pub(super) fn begin_round(&mut self, began: &RoundBegan, now: Stamp) {
        self.apply(&(*began).into(), now);
        self.total = Total::default();
        self.round += 1;
        self.is_truncated = false;
        self.curve.clear();
        self.interval_ns = SECOND_NS;
        self.measure(now);
    }

    /// What the account holds of a spot asset, or what it owes.
    pub(super) fn size_of_holding(&self, asset: AssetId) -> i128 {
        self.parts[0].events.tracker.balance(asset).0.abs()
    }

    /// Values the account between two commands.
    pub(super) fn measure(&mut self, now: Stamp) {
        self.end_command();
        self.record_value(now);
    }

    pub(super) fn record_value(&mut self, now: Stamp) {
        let Some(point) = self.total.measure(&self.parts, now) else { return };
        push_equity(&mut self.curve, point, self.interval_ns);
        if self.curve.len() > CURVE_POINTS_MAX {
            self.interval_ns *= 2;
            for point in std::mem::take(&mut self.curve) {
                push_equity(&mut self.curve, point, self.interval_ns);
            }
        }
    }

    pub(super) fn end_command(&mut self) {
        self.parts.iter_mut().for_each(|part| part.events.end_command());
    }
}
