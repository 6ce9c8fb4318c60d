//! The accounting of a futures wallet. The engine reports what each change of a position has realized and paid,
//! so this only adds it up and values the positions at the mark price.

use std::collections::{BTreeMap, BTreeSet};

use protocol::futures::{Position, PositionCause, PositionChanged, PositionSide};
use protocol::{Amount, AssetId, InstrumentId, Price, Stamp};
use rkyv::with::AsVec;
use rkyv::{Archive, Deserialize, Serialize};

use crate::history::RoundTrip;
use crate::math::{mean_time, mul_div};
use crate::prices::Prices;
use crate::totals::Totals;

/// What only a futures wallet has. Amounts are in the wallet's asset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Archive, Serialize, Deserialize)]
pub struct FuturesSummary {
    /// Funding received, less funding paid.
    pub funding: Amount,
    /// The number of positions that were liquidated.
    pub liquidations: u64,
    pub liquidation_fees: Amount,
    /// What the insurance account has paid for losses beyond the wallet.
    pub insurance_cover: Amount,
}

/// One position, with the sums over its history.
#[derive(Debug, Clone, Copy, Default, Archive, Serialize, Deserialize)]
pub(crate) struct TrackedPosition {
    pub(crate) position: Position,
    /// The unrealized profit that it had when it arrived without a trade. That is no profit of the account.
    carried: i128,
    /// The commissions of opening it, which count against the trade that closes it.
    opening_fees: i128,
    /// The mean time of the trades that have opened it.
    opened: Stamp,
    pub(crate) totals: Totals,
    pub(crate) funding: Amount,
}

/// The part of a fill that only the change of its position tells.
#[derive(Debug, Clone, Copy, Archive, Serialize, Deserialize)]
pub(crate) struct FillEffect {
    pub(crate) position_side: PositionSide,
    /// Quantity, cost, proceeds and fees of what it has closed.
    pub(crate) closed: RoundTrip,
}

#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub(crate) struct Wallet {
    pub(crate) asset: AssetId,
    /// The cross wallet and all isolated wallets.
    pub(crate) balance: i128,
    #[rkyv(with = AsVec)]
    pub(crate) positions: BTreeMap<(InstrumentId, PositionSide), TrackedPosition>,
    #[rkyv(with = AsVec)]
    pub(crate) last_trades: BTreeMap<InstrumentId, Price>,
    /// The positions that are not flat.
    #[rkyv(with = AsVec)]
    pub(crate) open: BTreeSet<(InstrumentId, PositionSide)>,
    /// Their profit at the mark prices.
    pub(crate) open_profit: i128,
    pub(crate) summary: FuturesSummary,
    /// The effect of the fill that comes next.
    pub(crate) fill: Option<FillEffect>,
    /// A mark or a position has changed since the account was last valued.
    pub(crate) has_changed: bool,
}

impl TrackedPosition {
    fn open_profit(&self, mark: Option<Price>) -> i128 {
        mark.map_or(0, |mark| self.position.unrealised(mark).0)
    }

    pub(crate) fn unrealized(&self, mark: Option<Price>) -> i128 {
        self.open_profit(mark) - self.carried
    }

    /// Books a trade that leads to the position `after`. Returns the part that was closed.
    fn trade(
        &mut self,
        after: Position,
        realized: i128,
        commission: i128,
        now: Stamp,
    ) -> RoundTrip {
        let Position { quantity: Amount(quantity), cost: Amount(cost), .. } = self.position;
        let change = after.quantity.0 - quantity;
        let reduces = change.signum() == -quantity.signum();
        let closed = if reduces { change.abs().min(quantity.abs()) } else { 0 };
        let [cost, carried, opening_fees] =
            [cost, self.carried, self.opening_fees].map(|it| mul_div(it, closed, quantity.abs()));
        let closing_fees = mul_div(commission, closed, change.abs());
        self.carried -= carried;
        self.opening_fees += commission - closing_fees - opening_fees;
        self.totals.realized += realized - carried;
        self.totals.fees += commission;
        let opened = Some(self.opened).filter(|opened| opened.0 > 0);
        if change.abs() > closed {
            self.opened =
                mean_time((self.opened, quantity.abs() - closed), (now, change.abs() - closed));
        }
        let (opened_at, closed_at) = (cost + carried, cost + realized);
        let (cost, proceeds) =
            if quantity > 0 { (opened_at, closed_at) } else { (-closed_at, -opened_at) };
        RoundTrip {
            opened,
            quantity: Amount(closed),
            cost: Amount(cost),
            proceeds: Amount(proceeds),
            fees: Amount(opening_fees + closing_fees),
            ..RoundTrip::default()
        }
    }
}

impl Wallet {
    /// The balance and the unrealized profit at the mark prices.
    pub(crate) fn equity(&self) -> i128 {
        self.balance + self.open_profit
    }

    pub(crate) fn has_several_open_contracts(&self) -> bool {
        let contract = |(instrument, _): &(InstrumentId, PositionSide)| *instrument;
        self.open.first().map(contract) != self.open.last().map(contract)
    }

    pub(crate) fn change_mark(
        &mut self,
        contract: InstrumentId,
        before: Option<Price>,
        now: Option<Price>,
    ) {
        for tracked in
            PositionSide::ALL.iter().filter_map(|side| self.positions.get(&(contract, *side)))
        {
            self.open_profit += tracked.open_profit(now) - tracked.open_profit(before);
        }
        self.has_changed = true;
    }

    pub(crate) fn unrealized(&self, marks: &Prices) -> i128 {
        self.positions.iter().map(|((id, _), it)| it.unrealized(marks.last(*id))).sum()
    }

    /// The same balance and open positions without a history, as if they had just been deposited.
    pub(crate) fn restarted(mut self, marks: &Prices) -> Wallet {
        self.positions.retain(|_, tracked| !tracked.position.is_flat());
        for ((instrument, _), tracked) in &mut self.positions {
            let carried = tracked.open_profit(marks.last(*instrument));
            *tracked = TrackedPosition {
                position: tracked.position,
                carried,
                ..TrackedPosition::default()
            };
        }
        Wallet { summary: FuturesSummary::default(), ..self }
    }

    pub(crate) fn change(&mut self, change: &PositionChanged, mark: Option<Price>, now: Stamp) {
        let PositionChanged { instrument, position_side, position, realised, payment, .. } =
            *change;
        let tracked = self.positions.entry((instrument, position_side)).or_default();
        self.balance += (realised + payment).0;
        self.open_profit -= tracked.open_profit(mark);
        self.has_changed = true;
        match change.cause {
            PositionCause::Fill | PositionCause::Takeover | PositionCause::Delisting => {
                let closed = tracked.trade(position, realised.0, -payment.0, now);
                self.fill = Some(FillEffect { position_side, closed });
            }
            PositionCause::Funding => {
                tracked.funding += payment;
                self.summary.funding += payment;
            }
            PositionCause::Insurance if payment.0 < 0 => self.summary.liquidation_fees -= payment,
            PositionCause::Insurance => self.summary.insurance_cover += payment,
            PositionCause::Margin => {}
            // As if the old position was withdrawn, and the new one deposited, at the mark price.
            PositionCause::Operator => {
                tracked.totals.realized += tracked.unrealized(mark);
                tracked.position = position;
                tracked.opened = now;
                (tracked.carried, tracked.opening_fees) = (tracked.open_profit(mark), 0);
            }
        }
        tracked.position = position;
        self.open_profit += tracked.open_profit(mark);
        if position.is_flat() {
            self.open.remove(&(instrument, position_side));
        } else {
            self.open.insert((instrument, position_side));
        }
    }
}
