//! The status of the market (`g`, `h`) and of one symbol (`e`, `f`), and a connection's subscriptions to them.

use fix::time::Precision;
use fix::{Fields, Message, Reject, msg_type, tag};
use marketdata::{Instrument, Market};
use protocol::date::day_text;
use protocol::{InstrumentStatus, Stamp};

use crate::message::{ECHO_LENGTH_MAX, Outgoing, check_length};

/// On the order entry port each update is a command, and all of one change must fit into the gateway's ring.
const SUBSCRIPTIONS_MAX: usize = 500;

/// The TradingSessionID (336) of the only trading session.
const SESSION_ID: &str = "1";

/// SubscriptionRequestType (263).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Action {
    Snapshot,
    Subscribe,
    Unsubscribe,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Subject {
    /// With the TradingSessionID (336) that responses repeat.
    Market(String),
    Symbol(String),
}

/// A TradingSessionStatusRequest or a SecurityStatusRequest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StatusRequest {
    id: String,
    subject: Subject,
    action: Action,
}

impl StatusRequest {
    pub fn parse(message: &Message<'_>) -> Result<StatusRequest, Reject> {
        let text =
            |tag| check_length(tag, message.required(tag)?, ECHO_LENGTH_MAX).map(str::to_owned);
        let action = match message.required(tag::SUBSCRIPTION_REQUEST_TYPE)? {
            "0" => Action::Snapshot,
            "1" => Action::Subscribe,
            "2" => Action::Unsubscribe,
            _ => return Err(Reject::value(tag::SUBSCRIPTION_REQUEST_TYPE, "0, 1 or 2")),
        };
        if message.msg_type() == msg_type::SECURITY_STATUS_REQUEST {
            let subject = Subject::Symbol(text(tag::SYMBOL)?);
            return Ok(StatusRequest { id: text(tag::SECURITY_STATUS_REQ_ID)?, subject, action });
        }
        let session = match message.get(tag::TRADING_SESSION_ID) {
            Some(_) => text(tag::TRADING_SESSION_ID)?,
            // Later versions of FIX define 1 as the day's session.
            None => SESSION_ID.to_owned(),
        };
        Ok(StatusRequest {
            id: text(tag::TRAD_SES_REQ_ID)?,
            subject: Subject::Market(session),
            action,
        })
    }

    const fn msg_type(&self) -> &'static str {
        match self.subject {
            Subject::Market(_) => msg_type::TRADING_SESSION_STATUS_REQUEST,
            Subject::Symbol(_) => msg_type::SECURITY_STATUS_REQUEST,
        }
    }

    /// Returns `None` if there is no such instrument.
    fn current(&self, market: &Market) -> Option<Status> {
        match &self.subject {
            Subject::Market(_) => market_status(market),
            Subject::Symbol(symbol) => market.by_symbol(symbol).map(Status::of),
        }
    }

    fn response(&self, status: Option<Status>, is_unsolicited: bool) -> Outgoing {
        let write_common = |fields: &mut Fields<'_>| {
            fields.flag(tag::UNSOLICITED_INDICATOR, is_unsolicited);
            let Some(Status { phase, day }) = status else { return };
            fields.text(tag::TRADING_SESSION_SUB_ID, phase.as_str());
            if let Some((date, _)) = day {
                fields.text(tag::TEXT, format!("Trading date {}", day_text(date.into())));
            }
        };
        let phase = status.map(|status| status.phase);
        match &self.subject {
            Subject::Market(session) => Outgoing::new(msg_type::TRADING_SESSION_STATUS, |fields| {
                fields.text(tag::TRAD_SES_REQ_ID, &self.id).text(tag::TRADING_SESSION_ID, session);
                fields.number(tag::TRAD_SES_STATUS, session_status(phase));
                if let Some((_, ends)) = status.and_then(|status| status.day) {
                    fields.time(tag::TRAD_SES_END_TIME, ends, Precision::Milliseconds);
                }
                write_common(fields);
            }),
            Subject::Symbol(symbol) => Outgoing::new(msg_type::SECURITY_STATUS, |fields| {
                fields.text(tag::SECURITY_STATUS_REQ_ID, &self.id).text(tag::SYMBOL, symbol);
                fields.number(tag::SECURITY_TRADING_STATUS, security_status(phase));
                write_common(fields);
            }),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Status {
    phase: InstrumentStatus,
    /// The trading date, and the time of its end.
    day: Option<(u32, Stamp)>,
}

impl Status {
    fn of(instrument: &Instrument) -> Status {
        Status {
            phase: instrument.definition.status,
            day: instrument.day.map(|day| (day.date, day.ends)),
        }
    }
}

/// The status of the instrument that allows most. If some have trading days, only those count.
fn market_status(market: &Market) -> Option<Status> {
    use InstrumentStatus::*;
    const MOST_OPEN_FIRST: [InstrumentStatus; 8] = [
        Trading,
        VolatilityAuction,
        ClosingAuction,
        OpeningAuction,
        CancelOnly,
        Closed,
        Break,
        Halt,
    ];
    let listed = market.instruments().filter(|instrument| !instrument.is_delisted);
    listed.map(Status::of).min_by_key(|status| {
        let rank = MOST_OPEN_FIRST.iter().position(|phase| *phase == status.phase);
        (status.day.is_none(), rank, status.day)
    })
}

/// TradSesStatus (340): halted, open, closed, pre-open or pre-close.
const fn session_status(phase: Option<InstrumentStatus>) -> u8 {
    use InstrumentStatus::*;
    match phase {
        Some(Halt | CancelOnly) => 1,
        Some(Trading) => 2,
        Some(Closed | Break) | None => 3,
        Some(OpeningAuction | VolatilityAuction) => 4,
        Some(ClosingAuction) => 5,
    }
}

/// SecurityTradingStatus (326): halt, price indication, ready to trade, not available, unknown or pre-open.
const fn security_status(phase: Option<InstrumentStatus>) -> u8 {
    use InstrumentStatus::*;
    match phase {
        Some(Halt) => 2,
        Some(ClosingAuction) => 5,
        Some(Trading) => 17,
        Some(Closed | Break | CancelOnly) => 18,
        None => 20,
        Some(OpeningAuction | VolatilityAuction) => 21,
    }
}

#[derive(Debug)]
struct Subscription {
    request: StatusRequest,
    sent: Option<Status>,
}

/// The subscriptions of one connection. They end with it.
#[derive(Debug, Default)]
pub struct StatusSubscriptions(Vec<Subscription>);

impl StatusSubscriptions {
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the response to the request that has this MsgSeqNum. The end of a subscription has none.
    pub fn handle(
        &mut self,
        request: StatusRequest,
        number: u32,
        market: &Market,
    ) -> Option<Outgoing> {
        if request.action != Action::Snapshot {
            self.0.retain(|known| {
                known.request.id != request.id || known.request.subject != request.subject
            });
        }
        let sent = request.current(market);
        let response = request.response(sent, false);
        match request.action {
            Action::Snapshot => {}
            Action::Unsubscribe => return None,
            Action::Subscribe if self.0.len() >= SUBSCRIPTIONS_MAX => {
                let text = format!(
                    "A connection may have {SUBSCRIPTIONS_MAX} status subscriptions. End one first."
                );
                return Some(Outgoing::failed(number, request.msg_type(), &text));
            }
            Action::Subscribe => self.0.push(Subscription { request, sent }),
        }
        Some(response)
    }

    /// Returns a message for each status that has changed since it was last sent.
    pub fn take_updates(&mut self, market: &Market) -> Vec<Outgoing> {
        let mut updates = Vec::new();
        for Subscription { request, sent } in &mut self.0 {
            let current = request.current(market);
            if std::mem::replace(sent, current) != current {
                updates.push(request.response(current, true));
            }
        }
        updates
    }
}
