//! Tests of market data through a session that records what it is sent.

use std::sync::{Arc, Mutex};

use fix::{Fields, Message, Reject, shown};
use gateway_core::wire::fan_out::WakeList;
use gateway_fixtures::market::TestMarket;
use protocol::{MILLISECOND_NS, Side};

use super::{Dialect, MarketData, Sender, Session};

mod books;
mod generated;
mod messages;

#[derive(Default)]
struct Recorder {
    /// The type and the body of each message, with `|` for the separator.
    texts: Mutex<Vec<String>>,
    binaries: Mutex<Vec<sbe::Message>>,
}

impl Sender for Recorder {
    fn send(&self, msg_type: &str, body: &dyn Fn(&mut Fields<'_>), _: &mut WakeList) {
        let mut bytes = Vec::new();
        body(Fields(&mut bytes).text(fix::tag::MSG_TYPE, msg_type));
        self.texts.lock().unwrap().push(shown(&bytes));
    }

    fn send_sbe(&self, template: u16, block_length: u16, body: &[u8], _: &mut WakeList) {
        let mut frame = Vec::new();
        sbe::frame::begin(&mut frame, template, block_length);
        frame.extend_from_slice(body);
        let message = sbe::FIX.decode(&frame[sbe::frame::SOFH_BYTES..]).unwrap();
        self.binaries.lock().unwrap().push(message);
    }
}

struct Client {
    session: Session,
    recorder: Arc<Recorder>,
}

impl Client {
    fn new(connection: u64, dialect: Dialect) -> Client {
        let recorder = Arc::<Recorder>::default();
        Client { session: Session { connection, dialect, sender: recorder.clone() }, recorder }
    }

    fn send(&self, market: &mut TestMarket<MarketData>, text: &str) -> Result<(), Reject> {
        let bytes = text.replace('|', "\x01");
        let message = Message::parse(bytes.as_bytes());
        market.api.lock().handle(&self.session, &message, &market.views.market)
    }

    /// Sends a well-formed request, and returns the responses.
    #[track_caller]
    fn ask(&self, market: &mut TestMarket<MarketData>, text: &str) -> Vec<String> {
        self.send(market, text).unwrap();
        self.texts()
    }

    fn texts(&self) -> Vec<String> {
        std::mem::take(&mut self.recorder.texts.lock().unwrap())
    }
}

fn market() -> TestMarket<MarketData> {
    TestMarket::new(MarketData::default())
}

/// Sets levels in one command, `later_ms` after the last.
fn set_levels(market: &mut TestMarket<MarketData>, later_ms: u64, levels: &[(Side, u64, i128)]) {
    let events: Vec<_> = levels.iter().map(|it| market.level(it.0, it.1, it.2)).collect();
    market.run(later_ms * MILLISECOND_NS, &events);
}
