//! Numbers and queues the messages of a standard market data session.

use fix::{Fields, Header};
use fix_sessions::{Outgoing, StatusSubscriptions, Transmit};
use gateway_core::wire::fan_out::WakeList;
use gateway_core::wire::outbox::Close;
use parking_lot::{Mutex, MutexGuard};

use super::shared::Admitted;
use crate::market_data::{self};
use crate::session::machine_time;

#[derive(Debug)]
pub(super) struct MarketDataSender {
    pub(super) admitted: Admitted,
    /// Locked until the message is queued, because the view thread and the connection both send.
    pub(super) last_number: Mutex<u32>,
    pub(super) status_subscriptions: Mutex<StatusSubscriptions>,
}

impl MarketDataSender {
    pub(super) fn next_number(&self) -> MutexGuard<'_, u32> {
        self.admitted.counts.sent.increment();
        let mut number = self.last_number.lock();
        *number = number.wrapping_add(1);
        number
    }

    pub(super) fn write(&self, message: &Transmit<'_>) {
        let Admitted { client, comp_ids, .. } = &self.admitted;
        client
            .outbox
            .push_framed(true, None, |out| message.write(comp_ids.header(machine_time()), out));
    }

    pub(super) fn write_next(&self, message: Outgoing) {
        self.write(&Transmit::of(*self.next_number(), message));
    }

    pub(super) fn log_out(&self, text: &str, reason: Close) {
        self.write_next(Outgoing::logout(text));
        self.admitted.client.outbox.close(reason);
    }
}

impl market_data::Sender for MarketDataSender {
    fn send(&self, msg_type: &str, body: &dyn Fn(&mut Fields<'_>), wake_list: &mut WakeList) {
        let number = self.next_number();
        let header = self.admitted.comp_ids.header(machine_time());
        let header = Header { msg_type, msg_seq_num: *number, ..header };
        self.admitted.client.outbox.publish_framed(wake_list, |out| header.write(out, body));
    }
}
