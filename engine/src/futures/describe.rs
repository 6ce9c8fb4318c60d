//! The state of futures as tools and read models see it.

use super::state::AlgoPhase;
use crate::engine::Engine;
use crate::futures::state::Holding;
use crate::matching::slab::Order;
use alloc::vec::Vec;
use protocol::futures::*;
use protocol::*;

/// A position that is not flat.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OpenPosition {
    pub account: AccountId,
    pub instrument: InstrumentId,
    pub position_side: PositionSide,
    pub position: Position,
    pub leverage: u16,
    pub margin_type: MarginType,
}

impl Engine {
    /// All open positions, by account, instrument and position side.
    pub fn positions(&self) -> Vec<OpenPosition> {
        let mut all = Vec::new();
        for holding in self.all_holdings() {
            let Holding { account, instrument, margin_type, .. } = *holding;
            let leverage = self.contract(instrument).leverage(Some(holding));
            for (position_side, &position) in holding.open_positions() {
                all.push(OpenPosition {
                    account,
                    instrument,
                    position_side,
                    position,
                    leverage,
                    margin_type,
                });
            }
        }
        all
    }

    /// The algo orders that have not placed their order yet, by id.
    pub fn open_algo_orders(&self) -> Vec<AlgoAccepted> {
        self.futures
            .algos
            .iter()
            .map(|(algo, it)| AlgoAccepted { algo: *algo, request: it.request })
            .collect()
    }

    /// Appends the events that would give accounts their modes, settings, positions, countdowns, the terms of their
    /// open orders, and their algo orders. No money moves in them.
    pub fn describe_positions(&self, out: &mut Vec<Event>) {
        let hedged = self.futures.accounts.iter().zip(0..).filter(|(of, _)| of.is_hedged);
        out.extend(
            hedged
                .map(|(_, id)| PositionModeSet { account: AccountId(id), is_hedged: true }.into()),
        );
        for holding in self.all_holdings() {
            let Holding { account, instrument, leverage, margin_type, countdown: until, .. } =
                *holding;
            if leverage != 0 {
                out.push(PositionSettingsSet { account, instrument, leverage, margin_type }.into());
            }
            for (&position_side, &position) in PositionSide::ALL.iter().zip(&holding.positions) {
                if position != Position::default() {
                    let (cause, realised, payment) =
                        (PositionCause::Operator, Amount::ZERO, Amount::ZERO);
                    out.push(
                        PositionChanged {
                            account,
                            instrument,
                            position_side,
                            cause,
                            position,
                            realised,
                            payment,
                        }
                        .into(),
                    );
                }
            }
            if until != Stamp::NEVER {
                out.push(CountdownSet { account, instrument, until }.into());
            }
            for index in self.orders.of_owner(holding.owner) {
                let (Order { id: order, .. }, terms) =
                    (*self.orders.get(index), self.contract_terms(index));
                if terms != ContractTerms::PLAIN && terms.source != OrderSource::Mirror {
                    out.push(ContractTermsSet { order, account, instrument, terms }.into());
                }
            }
        }
        out.extend(self.open_algo_orders().into_iter().map(Event::from));
        out.extend(self.futures.options.values().map(|it| Event::from(*it)));
        let trailing = self.futures.algos.iter().filter(|it| it.1.phase == AlgoPhase::Trailing);
        out.extend(
            trailing.map(|(&algo, it)| AlgoActivated { account: it.request.account, algo }.into()),
        );
    }

    fn all_holdings(&self) -> impl Iterator<Item = &Holding> {
        (0..self.futures.accounts.len() as u32)
            .flat_map(|id| self.futures.holdings_of(AccountId(id)))
    }
}
