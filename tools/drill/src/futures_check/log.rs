//! The events of the futures trader's accounts, read from one node's event log.

use std::collections::BTreeMap;

use protocol::futures::{PositionCause, PositionChanged, mul_div, signed};
use protocol::{AccountId, Amount, Event, InstrumentId, Price, SCALE};

use super::record::{ACCOUNTS, Holdings, RISKY, Request, account_prefix, order_prefix};

/// One payment of funding. Amounts are by account, and negative if the account pays.
#[derive(Debug, Clone, Default)]
pub(super) struct Settlement {
    pub(super) rate: i64,
    /// Calculated from the sum of the account's fills.
    pub(super) due: [Amount; ACCOUNTS.len()],
    pub(super) paid: [Amount; ACCOUNTS.len()],
}

/// It begins with the trader's first order, and ends when the trader releases the mark price.
#[derive(Debug, Clone, Default)]
pub(crate) struct FuturesLog {
    drill: String,
    accounts: BTreeMap<AccountId, usize>,
    contract: Option<InstrumentId>,
    mark: Price,
    is_over: bool,
    /// For each execution of a request: the id of its order, or else 0.
    pub(super) executions: BTreeMap<Request, Vec<u64>>,
    /// The sum of each account's fills.
    pub(super) filled: [Amount; ACCOUNTS.len()],
    pub(super) holdings: Holdings,
    pub(super) settlements: Vec<Settlement>,
    pub(super) liquidations: usize,
    fills: usize,
}

impl FuturesLog {
    pub(crate) fn new(drill: &str) -> FuturesLog {
        FuturesLog { drill: drill.to_owned(), ..FuturesLog::default() }
    }

    pub(crate) fn observe(&mut self, event: &Event) {
        match event {
            _ if self.is_over => {}
            Event::AccountDefined(it) => {
                let name = it.name.as_str().strip_prefix(&account_prefix(&self.drill));
                let index = ACCOUNTS.iter().position(|it| Some(*it) == name);
                self.accounts.extend(index.map(|index| (it.account, index)));
            }
            _ if let Some(it) = event.opened_order()
                && self.accounts.contains_key(&it.request.account) =>
            {
                self.contract = Some(it.request.instrument);
                let number =
                    it.request.client_order_id.as_str().strip_prefix(&order_prefix(&self.drill));
                if let Some(number) = number.and_then(|it| it.parse().ok()) {
                    self.execute(Request::Order(number), it.order.0);
                }
            }
            Event::OrderFilled(it) => {
                if let Some(&index) = self.accounts.get(&it.account) {
                    self.filled[index] += signed(it.side, it.quantity.into());
                    self.fills += 1;
                }
            }
            Event::ContractPricesSet(it) if self.contract == Some(it.instrument) => {
                self.is_over = !it.is_pinned;
                // The event also comes when only the time of the next funding changes.
                if std::mem::replace(&mut self.mark, it.mark) != it.mark {
                    self.execute(Request::Mark(it.mark), 0);
                }
            }
            Event::FundingSettled(it) if self.contract == Some(it.instrument) => {
                self.execute(Request::Funding(it.rate), 0);
                let (factor, scale) =
                    (i128::from(it.mark.0) * i128::from(it.rate), i128::from(SCALE));
                let due =
                    self.filled.map(|position| Amount(-mul_div(position.0, factor, scale * scale)));
                self.settlements.push(Settlement { rate: it.rate, due, ..Settlement::default() });
            }
            Event::PositionChanged(it) => self.change_position(it),
            Event::LiquidationBegan(it) => {
                self.liquidations += usize::from(self.accounts.get(&it.account) == Some(&RISKY));
            }
            _ => {}
        }
    }

    fn execute(&mut self, request: Request, id: u64) {
        self.executions.entry(request).or_default().push(id);
    }

    fn change_position(&mut self, change: &PositionChanged) {
        let Some(&index) = self.accounts.get(&change.account) else { return };
        self.holdings[index].position = change.position.quantity;
        self.holdings[index].income += change.realised + change.payment;
        if change.cause == PositionCause::Funding
            && let Some(settlement) = self.settlements.last_mut()
        {
            settlement.paid[index] += change.payment;
        }
    }

    pub(super) fn summary(&self) -> String {
        let orders = self.executions.keys().filter(|it| matches!(it, Request::Order(_))).count();
        let (fills, fundings, liquidations) =
            (self.fills, self.settlements.len(), self.liquidations);
        format!(
            "{orders} orders, {fills} fills, {fundings} funding payments and {liquidations} liquidations; \
             all nodes show the positions and wallets that follow from them"
        )
    }
}
