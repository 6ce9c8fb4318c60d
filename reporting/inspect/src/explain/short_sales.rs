//! The steps of an audit trail that concern short sales: loans, buy-ins and margin calls.

use protocol::short_sales::{BuyInCause, BuyInSet, LoanChanged, MarginCalled, SELL_OUT_PREFIX};
use protocol::{CloseReason, Command, Event, Side};
use serde_json::{Value, json};

use super::facts::{VenueFacts, short};
use super::timeline::text;
use super::trail::{AppliedCommand, AuditTrail};

impl AuditTrail {
    /// Records why the exchange has placed this order.
    pub(super) fn on_buy_in(&mut self, buy_in: &BuyInSet, facts: &VenueFacts) {
        self.is_forced = true;
        let mut words = match buy_in.cause {
            BuyInCause::MarginCall => format!("buy-in: {}", self.margin_call_words(facts)),
            BuyInCause::Recall => format!("buy-in: {}", CloseReason::Recall.text()),
        };
        if !buy_in.short_max.is_zero() {
            words += &format!("; the account may stay short {}", short(buy_in.short_max));
        }
        let call = self.margin_call(facts).filter(|_| buy_in.cause == BuyInCause::MarginCall);
        let details = [
            ("cause", json!(buy_in.cause.as_str())),
            ("shortMax", text(buy_in.short_max)),
            ("equity", call.map_or(Value::Null, |call| text(call.equity))),
            ("maintenanceMargin", call.map_or(Value::Null, |call| text(call.required))),
        ];
        self.add_step(self.entry.at, "buyIn", words, details);
    }

    /// Whether the exchange has placed it to sell a long position. No event says so, but its name does.
    pub(super) fn is_sell_out(&self, facts: &VenueFacts) -> bool {
        self.margin_call(facts).is_some()
            && self.request.client_order_id.as_str() == format!("{SELL_OUT_PREFIX}{}", self.order)
    }

    pub(super) fn on_sell_out(&mut self, facts: &VenueFacts) {
        self.is_forced = true;
        let words = format!("sell-out: {}", self.margin_call_words(facts));
        self.add_step(self.entry.at, "sellOut", words, []);
    }

    /// Records what the account has borrowed to place this order.
    pub(super) fn on_loan(&mut self, loan: &LoanChanged, facts: &VenueFacts) {
        let words = format!(
            "the account borrows {}, and now owes {}",
            facts.money(loan.change, loan.asset),
            short(loan.borrowed)
        );
        let details = [
            ("asset", json!(facts.asset(loan.asset))),
            ("amount", text(loan.change)),
            ("borrowed", text(loan.borrowed)),
        ];
        self.add_step(self.entry.at, "loan", words, details);
    }

    /// Why the order has expired, where the command knows more than its reason says.
    pub(super) fn expiry_cause(
        &self,
        reason: CloseReason,
        applied: &AppliedCommand<'_>,
    ) -> Option<String> {
        let own = (self.request.account, self.request.instrument);
        let ends_buy_in = |event: &Event| matches!(event, Event::BuyInEnded(ended) if (ended.account, ended.instrument) == own);
        match reason {
            CloseReason::MarginCall => Some(self.margin_call_words(applied.facts)),
            CloseReason::Exchange if self.is_forced && applied.events.iter().any(ends_buy_in) => {
                Some("the account no longer had to buy in".to_owned())
            }
            CloseReason::Exchange => match applied.command {
                Command::SetKillSwitch(_) => Some("a kill switch was engaged".to_owned()),
                Command::MassCancel(_) => Some("an administrator asked for that".to_owned()),
                _ => None,
            },
            _ => None,
        }
    }

    /// `None` if it was before the part of the log that is read.
    fn margin_call<'a>(&self, facts: &'a VenueFacts) -> Option<&'a MarginCalled> {
        let currency = facts.paying(self.request.instrument, Side::Buy);
        facts.margin_calls.get(&(self.request.account, currency))
    }

    fn margin_call_words(&self, facts: &VenueFacts) -> String {
        let Some(call) = self.margin_call(facts) else {
            return "at the end of a day, the equity was below the maintenance margin".to_owned();
        };
        format!(
            "at the end of a day, the equity {} was below the maintenance margin {}",
            facts.money(call.equity, call.asset),
            short(call.required)
        )
    }
}
