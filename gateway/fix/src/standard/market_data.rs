//! A standard session on the market data port. Its numbers start at 1 with each Logon, and nothing is resent:
//! old prices are of no use.

use std::sync::Arc;

use fix::frame::FrameError;
use fix::{Message, Version, msg_type, tag};
use fix_sessions::{Logon, Outgoing, Output, StatusRequest, Transmit, sequence_number};
use gateway_core::gateway::OrderGuard;
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::outbox::Close;
use gateway_core::wire::threads::Thread;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::connections::StandardFix;
use super::market_data_sender::MarketDataSender;
use super::shared::{Admitted, clocks};
use crate::market_data::{self, Dialect};
use crate::session::{Deferred, Received, Session};
use crate::session_log;

pub(super) struct MarketDataSession {
    api: StandardFix,
    session: fix_sessions::Session,
    sender: Arc<MarketDataSender>,
    subscriber: market_data::Session,
    /// The Logon, which has been handled, is still to be passed in.
    awaits_own_logon: bool,
    /// The client wanted to continue its numbers, was told to reset them, and has sent nothing since.
    is_reset_unasked: bool,
}

impl MarketDataSession {
    pub(super) fn log_on(
        api: &StandardFix,
        admitted: Admitted,
        logon: &Logon<'_>,
    ) -> MarketDataSession {
        let (connection, now) = (admitted.client.peer.connection, std::time::Instant::now());
        let session = fix_sessions::Session::new(
            admitted.comp_ids,
            logon.heartbeat,
            (1, 2),
            admitted.messages_max,
            now,
        );
        let sender = Arc::new(MarketDataSender {
            admitted,
            last_number: Mutex::new(0),
            status_subscriptions: Mutex::default(),
        });
        let is_reset_unasked = logon.number != 1;
        let response = Outgoing::logon(logon.heartbeat, logon.resets || is_reset_unasked);
        sender.write_next(response);
        api.connections.lock().market_data.insert(connection, Arc::clone(&sender));
        let subscriber =
            market_data::Session { connection, dialect: Dialect::Standard, sender: sender.clone() };
        MarketDataSession {
            api: api.clone(),
            session,
            sender,
            subscriber,
            awaits_own_logon: true,
            is_reset_unasked,
        }
    }

    /// The views stay locked until the response is queued, so that no update can precede it.
    fn send_status(&self, request: StatusRequest, number: u32) {
        // If the log fails, the gateway stops anyway.
        let Ok(core) = self.api.gateway.current_views() else { return };
        let response =
            self.sender.status_subscriptions.lock().handle(request, number, &core.views.market);
        if let Some(response) = response {
            self.sender.write_next(response);
        }
    }

    fn flush(&mut self) {
        if self.session.wants_reset() {
            let mut number = self.sender.next_number();
            *number = 1;
            self.sender.write(&Transmit::of(*number, self.session.reset(2)));
        }
        while let Some(output) = self.session.poll_output() {
            match output {
                Output::Send(message) => {
                    let is_logout = message.msg_type == msg_type::LOGOUT;
                    self.sender.write_next(message);
                    if is_logout {
                        self.sender.admitted.client.outbox.close(Close::LoggedOut);
                    }
                }
                Output::Resend { first, last } => {
                    let sent = self.sender.last_number.lock();
                    if first <= *sent {
                        self.sender
                            .write(&Transmit::gap_fill(first, last.min(*sent).saturating_add(1)));
                    }
                }
            }
        }
    }
}

const fn supported_types(version: Version) -> &'static str {
    match version {
        Version::Fix42 => "This port supports the message types V, e and g.",
        Version::Fix44 => "This port supports the message types V, x, e and g.",
    }
}

impl Session for MarketDataSession {
    fn thread(&self) -> Thread {
        Thread::Writer
    }

    fn handle_message(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received: Received,
    ) -> Result<Option<Fault>, Deferred> {
        if std::mem::take(&mut self.awaits_own_logon) {
            return Ok(None);
        }
        // Engines differ: they confirm such a reset with a Logon, start at 1 without one, or keep counting.
        if std::mem::take(&mut self.is_reset_unasked) {
            if message.msg_type() == msg_type::LOGON {
                return Ok(None);
            }
            self.session.reset(sequence_number(message, tag::MSG_SEQ_NUM).unwrap_or(1));
        }
        let number = self.session.handle_message(message, clocks(core, received));
        let version = self.sender.admitted.version;
        let rejection = number.and_then(|number| match message.msg_type() {
            kind @ msg_type::SECURITY_LIST_REQUEST if version == Version::Fix42 => {
                Some(Outgoing::unsupported(number, kind, supported_types(version)))
            }
            kind @ (msg_type::MARKET_DATA_REQUEST | msg_type::SECURITY_LIST_REQUEST) => {
                let reject = self.api.market_data.handle(core, &self.subscriber, message).err()?;
                Some(Outgoing::reject(number, kind, &reject))
            }
            kind @ (msg_type::SECURITY_STATUS_REQUEST
            | msg_type::TRADING_SESSION_STATUS_REQUEST) => {
                let request = StatusRequest::parse(message);
                let reject = request
                    .map(|request| core.unlocked(|| self.send_status(request, number)))
                    .err()?;
                Some(Outgoing::reject(number, kind, &reject))
            }
            kind => Some(Outgoing::unsupported(number, kind, supported_types(version))),
        });
        let fault = rejection.map(|rejection| {
            self.sender.admitted.counts.rejects.increment();
            self.session.send(rejection);
            Fault::Invalid
        });
        self.flush();
        Ok(fault)
    }

    fn handle_garbled(&mut self, _: &mut OrderGuard<'_>, error: FrameError, skipped: &[u8]) {
        self.session.handle_garbled(error, skipped, self.sender.admitted.version);
        self.flush();
    }

    fn next_timeout(&self) -> Option<Instant> {
        self.session.next_timeout().map(Instant::from_std)
    }

    fn handle_timer(&mut self, _: &mut OrderGuard<'_>, now: Instant) {
        self.session.handle_timer(now.into_std());
        self.flush();
    }

    fn closed(&mut self, core: &mut OrderGuard<'_>, reason: Option<Close>) {
        self.api.connections.lock().market_data.remove(&self.subscriber.connection);
        self.api.market_data.disconnect(core, self.subscriber.connection);
        let Admitted { client, comp_ids, .. } = &self.sender.admitted;
        session_log::ended(
            client,
            comp_ids.client.as_str(),
            self.session.logout_reason().unwrap_or(session_log::reason_of(reason)),
        );
        if let Some(reason) = reason {
            self.session.logout(reason.frame().1);
            self.flush();
        }
    }
}
