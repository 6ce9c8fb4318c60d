//! A standard session on the market data port. Its numbers start at 1 with each Logon, and nothing is resent:
//! old prices are of no use.

use std::sync::Arc;

use fix::frame::FrameError;
use fix::{Fields, Message, msg_type};
use fix_sessions::{Logon, Outgoing, Output, Transmit};
use gateway_core::gateway::OrderGuard;
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::fan_out::WakeList;
use gateway_core::wire::outbox::Close;
use gateway_core::wire::threads::Thread;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

use super::connections::StandardFix;
use super::shared::{Admitted, clocks};
use crate::market_data::{self, Dialect};
use crate::session::{Session, machine_time};

/// Numbers and queues the session's messages.
#[derive(Debug)]
struct Sender {
    admitted: Admitted,
    /// Locked until the message is queued, because the view thread and the connection both send.
    last_number: Mutex<u32>,
}

impl Sender {
    fn next_number(&self) -> MutexGuard<'_, u32> {
        self.admitted.counts.sent.increment();
        let mut number = self.last_number.lock();
        *number = number.wrapping_add(1);
        number
    }

    fn write(&self, message: &Transmit<'_>) {
        let Admitted { client, comp_ids, .. } = &self.admitted;
        client.outbox.push_framed(true, None, |out| message.write(comp_ids, machine_time(), out));
        if message.msg_type == msg_type::LOGOUT {
            client.outbox.close(Close::LoggedOut);
        }
    }
}

impl market_data::Sender for Sender {
    fn send(&self, msg_type: &str, body: &dyn Fn(&mut Fields<'_>), wake_list: &mut WakeList) {
        let number = self.next_number();
        let header = self.admitted.comp_ids.header(msg_type, *number, machine_time());
        self.admitted.client.outbox.publish_framed(wake_list, |out| header.write(out, body));
    }
}

pub(super) struct MarketDataSession {
    api: StandardFix,
    session: fix_sessions::Session,
    sender: Arc<Sender>,
    subscriber: market_data::Session,
    /// The Logon, which has been handled, is still to be passed in.
    awaits_own_logon: bool,
}

impl MarketDataSession {
    /// Errors: the text of the rejection.
    pub(super) fn log_on(
        api: &StandardFix,
        admitted: Admitted,
        logon: &Logon<'_>,
    ) -> Result<MarketDataSession, String> {
        if logon.number != 1 {
            return Err(
                "Market data sessions start at MsgSeqNum 1. Log on with ResetSeqNumFlag (141)."
                    .into(),
            );
        }
        let (connection, now) = (admitted.client.peer.connection, std::time::Instant::now());
        let entry = (admitted.caller, Arc::clone(&admitted.client.outbox));
        api.connections.lock().market_data.insert(connection, entry);
        let session = fix_sessions::Session::new(
            admitted.comp_ids,
            logon.heartbeat,
            (1, 2),
            admitted.messages_max,
            now,
        );
        let sender = Arc::new(Sender { admitted, last_number: Mutex::new(0) });
        sender.write(&Transmit::of(*sender.next_number(), logon.response()));
        let subscriber =
            market_data::Session { connection, dialect: Dialect::Standard, sender: sender.clone() };
        Ok(MarketDataSession {
            api: api.clone(),
            session,
            sender,
            subscriber,
            awaits_own_logon: true,
        })
    }

    fn flush(&mut self) {
        while let Some(output) = self.session.poll_output() {
            match output {
                Output::Send(message) => {
                    let number = self.sender.next_number();
                    self.sender.write(&Transmit::of(*number, message));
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

impl Session for MarketDataSession {
    fn thread(&self) -> Thread {
        Thread::Writer
    }

    fn handle_message(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received_at: Instant,
    ) -> Option<Fault> {
        if std::mem::take(&mut self.awaits_own_logon) {
            return None;
        }
        let number = self.session.handle_message(message, clocks(core, received_at));
        let rejection = number.and_then(|number| match message.msg_type() {
            kind @ (msg_type::MARKET_DATA_REQUEST | msg_type::SECURITY_LIST_REQUEST) => {
                let reject = self.api.market_data.handle(core, &self.subscriber, message).err()?;
                Some(Outgoing::reject(number, kind, &reject))
            }
            kind => Some(Outgoing::unsupported(
                number,
                kind,
                "This port supports the message types V and x.",
            )),
        });
        let fault = rejection.map(|rejection| {
            self.sender.admitted.counts.rejects.increment();
            self.session.send(rejection);
            Fault::Invalid
        });
        self.flush();
        fault
    }

    fn handle_garbled(&mut self, _: &mut OrderGuard<'_>, _: FrameError) {}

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
        if let Some(reason) = reason {
            self.session.logout(reason.frame().1);
            self.flush();
        }
    }
}
