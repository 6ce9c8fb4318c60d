//! The timed client. It sleeps until a request is due and reads before it sends, so a server never has to wake it.

use std::io::Write;
use std::thread;
use std::time::Duration;

use load::LoadSymbol;
use platform::now_ns;
use protocol::MILLISECOND_NS;

use super::flow::{Flow, Kind, kind_of, write_request};
use super::peer::{Peer, TIMEOUT, push_request};
use super::record::Record;
use crate::Result;

/// A client that ends later than this has not kept the rate. A host may pause a machine for nearly as long.
const LATENESS_MAX_NS: u64 = 500 * MILLISECOND_NS;
const DRAIN_INTERVAL: Duration = Duration::from_micros(100);

pub(super) struct Connections {
    pub(super) maker: Peer,
    pub(super) taker: Peer,
    /// `None` for the echo server.
    pub(super) subscriber: Option<Peer>,
}

/// Sends the flow from this core. Errors: the rate was not kept, or a request did not have its effect.
pub(super) fn run(
    flow: Flow,
    market: &LoadSymbol,
    connections: Connections,
    core: usize,
) -> Result<Record> {
    // On a thread of its own, or the next server would inherit its core and its priority.
    let timed = || {
        let mut record = Record::new(flow, connections.subscriber.is_some());
        platform::cores::pin_thread(core)?;
        platform::linux::use_precise_sleeps()?;
        record.is_real_time = platform::linux::use_real_time_priority().is_ok();
        let mut client = Client { connections, record, text: Vec::new(), frames: Vec::new() };
        client.send_all(flow, market)?;
        client.drain()?;
        client.record.check()?;
        Ok(client.record)
    };
    thread::scope(|scope| scope.spawn(timed).join()).map_err(|_| "the client panicked")?
}

struct Client {
    connections: Connections,
    record: Record,
    text: Vec<u8>,
    frames: Vec<u8>,
}

impl Client {
    fn send_all(&mut self, flow: Flow, market: &LoadSymbol) -> Result<()> {
        let start_ns = now_ns();
        for first in (0..flow.requests()).step_by(flow.batch() as usize) {
            thread::sleep(Duration::from_nanos(
                (start_ns + flow.due_ns(first)).saturating_sub(now_ns()),
            ));
            self.receive()?;
            let end = (first + flow.batch()).min(flow.requests());
            // A cycle ends with its purchases.
            let first_take = (first..end).find(|id| kind_of(*id) == Kind::Take).unwrap_or(end);
            self.send(first..first_take, market)?;
            self.send(first_take..end, market)?;
        }
        let late_ns = now_ns().saturating_sub(start_ns + flow.due_ns(flow.requests()));
        if late_ns > LATENESS_MAX_NS {
            return Err(format!(
                "the client ended {} ms late: choose a lower --rate",
                late_ns / MILLISECOND_NS
            )
            .into());
        }
        Ok(())
    }

    /// Sends requests of one account with one write.
    fn send(&mut self, ids: std::ops::Range<u64>, market: &LoadSymbol) -> Result<()> {
        if ids.is_empty() {
            return Ok(());
        }
        let Connections { maker, taker, .. } = &mut self.connections;
        let peer = if kind_of(ids.start) == Kind::Take { taker } else { maker };
        let now_ms = now_ns() / MILLISECOND_NS;
        self.frames.clear();
        for id in ids.clone() {
            self.text.clear();
            write_request(id, market, now_ms, &mut self.text)?;
            push_request(&mut self.frames, &self.text);
        }
        let sent_ns = now_ns();
        peer.stream.write_all(&self.frames)?;
        ids.for_each(|id| self.record.add_sent(id, sent_ns));
        Ok(())
    }

    fn receive(&mut self) -> Result<()> {
        let Connections { maker, taker, subscriber } = &mut self.connections;
        for trader in [maker, taker] {
            trader.receive(|text, arrived_ns| self.record.add_message(text, arrived_ns))?;
        }
        let Some(subscriber) = subscriber else { return Ok(()) };
        subscriber.receive(|text, arrived_ns| self.record.add_trade(text, arrived_ns))
    }

    fn drain(&mut self) -> Result<()> {
        let end_ns = now_ns() + TIMEOUT.as_nanos() as u64;
        while !self.record.is_complete() && now_ns() < end_ns {
            thread::sleep(DRAIN_INTERVAL);
            self.receive()?;
        }
        Ok(())
    }
}
