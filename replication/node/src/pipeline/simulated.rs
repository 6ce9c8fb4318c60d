//! Tells the commands of a simulated market from those that concern a user. Only the latter wait for the disk.
//!
//! The lists name what need not wait, so a new command or event waits until it is added here.

use std::sync::Arc;

use engine::Engine;
use protocol::futures::PriceMode;
use protocol::{AccountId, Command, Event, Records};

use crate::flags::Flags;

pub(super) struct SimulatedMarket {
    flags: Arc<Flags>,
    /// `None` until the flags name them. Until then only ticks without an effect are covered.
    accounts: Option<Vec<AccountId>>,
}

impl SimulatedMarket {
    pub(super) fn new(flags: Arc<Flags>) -> SimulatedMarket {
        SimulatedMarket { flags, accounts: None }
    }

    /// Whether a command with these events may be seen before it is durable.
    pub(super) fn covers(&mut self, command: &Command, events: &[u8], engine: &Engine) -> bool {
        if self.accounts.is_none()
            && let Some(names) = self.flags.simulated_accounts.get()
        {
            self.accounts =
                Some(names.iter().filter_map(|name| engine.account_named(name)).collect());
        }
        let accounts = self.accounts.as_deref();
        let is_tick = matches!(command, Command::Tick(_));
        if !is_tick && !accounts.is_some_and(|accounts| is_from_market(command, accounts)) {
            return false;
        }
        let is_covered = |event: Event| {
            changes_nothing(&event)
                || accounts.is_some_and(|accounts| concerns_no_user(&event, accounts))
        };
        let mut records = Records::new(events);
        records.all(|record| record.and_then(|record| Event::decode(&record)).is_ok_and(is_covered))
    }
}

fn is_from_market(command: &Command, accounts: &[AccountId]) -> bool {
    match command {
        Command::UpdateMirror(_)
        | Command::PlayTrades(_)
        | Command::SkipTradeIds(_)
        | Command::SetSourcePosition(_) => true,
        Command::SetContractPrices(set) => !matches!(set.mode, PriceMode::Pin | PriceMode::Release),
        _ => accounts.contains(&command.authorized_by()),
    }
}

const fn changes_nothing(event: &Event) -> bool {
    matches!(
        event,
        Event::CommandBegan(_)
            | Event::CommandAnswered(_)
            | Event::CommandRefused(_)
            | Event::StateHashed(_)
    )
}

fn concerns_no_user(event: &Event, accounts: &[AccountId]) -> bool {
    let account = match event {
        // If one of these involves a user's order, that order has an event of its own.
        Event::Trade(_)
        | Event::MatchPrevented(_)
        | Event::BookChanged(_)
        | Event::IndicativeChanged(_)
        | Event::ImpactChanged(_)
        | Event::SourceTraded(_)
        | Event::SourcePositionSet(_)
        | Event::SyntheticBookSet(_)
        | Event::TradeIdsSkipped(_)
        | Event::ContractPricesSet(_) => return true,
        Event::OrderAccepted(accepted) => accepted.request.account,
        Event::OrderAcceptedWithTerms(accepted) => accepted.request.account,
        Event::ContractTermsSet(set) => set.account,
        Event::OrderFilled(filled) => filled.account,
        Event::OrderAmended(amended) => amended.account,
        Event::OrderReplaced(replaced) => replaced.account,
        Event::OrderClosed(closed) => closed.account,
        Event::BalanceChanged(changed) => changed.account,
        Event::PositionChanged(changed) => changed.account,
        _ => return false,
    };
    accounts.contains(&account)
}
