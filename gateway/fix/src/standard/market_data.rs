//! A standard session on the market data port. Its numbers start at 1 with each Logon, and nothing is resent:
//! old prices are of no use.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use fix::frame::FrameError;
use fix::{Fields, Message, msg_type};
use fix_sessions::{Logon, Outgoing, Output, Transmit};
use gateway_core::state::GatewayCore;
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::fan_out::WakeList;
use gateway_core::wire::outbox::Close;
use tokio::time::Instant;

use super::connections::Connections;
use super::shared::{Admitted, clocks};
use crate::market_data::{self, Dialect};
use crate::session::{Session, machine_time};

/// Numbers and queues the session's messages. It is used only under the core's lock.
#[derive(Debug)]
struct Sender {
    admitted: Admitted,
    last_number: AtomicU32,
}

impl Sender {
    fn next_number(&self) -> u32 {
        self.admitted.counts.sent.increment();
        self.last_number.fetch_add(1, Ordering::Relaxed).wrapping_add(1)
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
        let header = self.admitted.comp_ids.header(msg_type, self.next_number(), machine_time());
        self.admitted.client.outbox.publish_framed(wake_list, |out| header.write(out, body));
    }
}

pub(super) struct MarketDataSession {
    session: fix_sessions::Session,
    sender: Arc<Sender>,
    subscriber: market_data::Session,
    /// The Logon, which has been handled, is still to be passed in.
    awaits_own_logon: bool,
}

impl MarketDataSession {
    /// Errors: the text of the rejection.
    pub(super) fn log_on(
        core: &mut GatewayCore,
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
        core.apis.get_mut::<Connections>().market_data.insert(connection, entry);
        let session = fix_sessions::Session::new(
            admitted.comp_ids,
            logon.heartbeat,
            (1, 2),
            admitted.messages_max,
            now,
        );
        let sender = Arc::new(Sender { admitted, last_number: AtomicU32::new(0) });
        sender.write(&Transmit::of(sender.next_number(), logon.response()));
        let subscriber =
            market_data::Session { connection, dialect: Dialect::Standard, sender: sender.clone() };
        Ok(MarketDataSession { session, sender, subscriber, awaits_own_logon: true })
    }

    fn flush(&mut self) {
        while let Some(output) = self.session.poll_output() {
            let next = self.sender.last_number.load(Ordering::Relaxed).saturating_add(1);
            match output {
                Output::Send(message) => {
                    self.sender.write(&Transmit::of(self.sender.next_number(), message))
                }
                Output::Resend { first, last } if first < next => {
                    self.sender.write(&Transmit::gap_fill(first, next.min(last.saturating_add(1))));
                }
                Output::Resend { .. } => {}
            }
        }
    }
}

impl Session for MarketDataSession {
    fn handle_message(
        &mut self,
        core: &mut GatewayCore,
        message: &Message<'_>,
        received_at: Instant,
    ) -> Option<Fault> {
        if std::mem::take(&mut self.awaits_own_logon) {
            return None;
        }
        let number = self.session.handle_message(message, clocks(core, received_at));
        let rejection = number.and_then(|number| match message.msg_type() {
            kind @ (msg_type::MARKET_DATA_REQUEST | msg_type::SECURITY_LIST_REQUEST) => {
                let reject = market_data::handle(core, &self.subscriber, message).err()?;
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

    fn handle_garbled(&mut self, _: &mut GatewayCore, _: FrameError) {}

    fn next_timeout(&self) -> Option<Instant> {
        self.session.next_timeout().map(Instant::from_std)
    }

    fn handle_timer(&mut self, _: &mut GatewayCore, now: Instant) {
        self.session.handle_timer(now.into_std());
        self.flush();
    }

    fn closed(&mut self, core: &mut GatewayCore, reason: Option<Close>) {
        core.apis.get_mut::<Connections>().market_data.remove(&self.subscriber.connection);
        market_data::disconnect(core, self.subscriber.connection);
        if let Some(reason) = reason {
            self.session.logout(reason.frame().1);
            self.flush();
        }
    }
}
