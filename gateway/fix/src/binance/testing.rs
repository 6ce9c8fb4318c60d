//! A venue without an engine, and clients without sockets, for tests and fuzzing. Production code never uses them.
//!
//! Messages are written as text, with `|` for the separator.

use std::net::IpAddr;
use std::sync::Arc;

use fix::{Message, frame};
use fix_sessions::Store;
use gateway_core::Gateway;
use gateway_core::Options;
use gateway_core::state::limits::PeerId;
use gateway_core::testing::signatures::{ed25519_public_key, ed25519_signature};
use gateway_core::testing::{ALICE, FakeLink, INSTRUMENT, NOW};
use gateway_core::wire::outbox::Outbox;
use protocol::command::{CancelAllOrders, account_permission, key_permission};
use protocol::event::{AccountDefined, AssetDefined, InstrumentDefined, KeyAdded};
use protocol::{AssetId, Bytes, Command, Envelope, Event, InstrumentDefinition, KeyKind, Text};
use sbe::tag_value;
use tokio::time::Instant;

use super::BinanceSession;
use crate::Role;
use crate::dialect::Fix;
use crate::session::{Client, Received, Session};

/// The venue's time, which stands still.
pub const TIME: &str = "20240315-06:53:28.839";
/// The fields of a valid Logon, other than its signature.
pub const LOGON: &str = "98=0|108=30|141=Y|553=key|25035=2";

fn text<const N: usize>(text: &str) -> Text<N> {
    Text::new(text).expect("a short text")
}

/// A core with the symbol LTCBTC, and an account whose Ed25519 key is `key`.
pub struct Venue {
    pub gateway: Arc<Gateway>,
    fix: Arc<Fix>,
    pub link: FakeLink,
    connections: u64,
}

impl Default for Venue {
    fn default() -> Venue {
        let (options, link) = (Options::default(), FakeLink::default());
        let gateway = gateway_core::testing::gateway(&options, &link);
        let fix = Fix::register(&gateway, Store::new(1)).expect("constant random bytes");
        let mut venue = Venue { gateway, fix, link, connections: 0 };
        let definition = InstrumentDefinition::open(text("LTCBTC"), text("LTC"), text("BTC"));
        let (base, quote, permissions) = (AssetId(1), AssetId(2), account_permission::ALL);
        venue.publish(&[
            AssetDefined { asset: base, name: definition.base }.into(),
            AssetDefined { asset: quote, name: definition.quote }.into(),
            InstrumentDefined { instrument: INSTRUMENT, base, quote, definition }.into(),
            AccountDefined { account: ALICE, name: text("alice"), trade_group: 0, permissions }
                .into(),
        ]);
        venue.add_key("key", key_permission::TRADE | key_permission::USER_DATA);
        venue
    }
}

impl Venue {
    /// Adds an Ed25519 key. All have the same private key.
    pub fn add_key(&mut self, name: &str, permissions: u8) {
        let material = Bytes::new(&ed25519_public_key()).expect("a short key");
        let (account, key, kind) = (ALICE, text(name), KeyKind::Ed25519);
        self.publish(&[KeyAdded { account, key, kind, permissions, material }.into()]);
    }

    /// Applies the events of a command that no request waits for.
    pub fn publish(&mut self, events: &[Event]) {
        let envelope = Envelope { session: u32::MAX, request: u32::MAX, ..Envelope::INTERNAL };
        self.respond(
            &CancelAllOrders { envelope, account: ALICE, instrument: INSTRUMENT }.into(),
            events,
        );
    }

    /// Applies the events of a command that a session has sent.
    pub fn respond(&mut self, command: &Command, events: &[Event]) {
        self.link.publish(command, events);
        self.gateway.current_views().expect("a fake link never fails");
    }

    /// Opens a connection from another machine.
    pub fn connect(&mut self, role: Role, comp_id: &str) -> TestClient {
        self.connections += 1;
        let address = IpAddr::from([192, 0, 2, 1]);
        let peer = PeerId {
            address,
            connection: self.connections,
            limits_by_address: false,
            is_own_tool: false,
        };
        let outbox = Arc::new(Outbox::new(self.gateway.options.outbox));
        let client = Client {
            role,
            peer,
            address: peer.address,
            is_local: false,
            is_tls: false,
            outbox: Arc::clone(&outbox),
        };
        let session = BinanceSession::new(self.fix.binance.clone(), client, Arc::default(), None);
        TestClient {
            session,
            outbox,
            comp_id: comp_id.to_owned(),
            sends_sbe: false,
            number: 0,
            now: Instant::now(),
        }
    }
}

/// A session, and the state of its client.
pub struct TestClient {
    pub session: BinanceSession,
    pub outbox: Arc<Outbox>,
    pub comp_id: String,
    /// Whether `send` and `log_on` encode in SBE.
    pub sends_sbe: bool,
    /// The MsgSeqNum of its last message.
    pub number: u32,
    /// The time at which its messages arrive.
    pub now: Instant,
}

impl TestClient {
    /// Sends a Logon with these fields and a valid signature.
    pub fn log_on(&mut self, venue: &mut Venue, fields: &str) {
        let payload = format!("A\x01{}\x01SPOT\x01{}\x01{TIME}", self.comp_id, self.number + 1);
        self.send(venue, "A", &format!("{fields}|95=88|96={}", ed25519_signature(&payload)));
    }

    /// Sends a message with a valid header.
    pub fn send(&mut self, venue: &mut Venue, msg_type: &str, body: &str) {
        if self.sends_sbe {
            let body = format!("49={}|56=SPOT|{body}", self.comp_id);
            return self.send_frame(venue, sbe_frame(msg_type, &body));
        }
        self.number += 1;
        let TestClient { comp_id, number, .. } = self;
        let fields = format!("35={msg_type}|49={comp_id}|56=SPOT|34={number}|52={TIME}|{body}");
        self.send_fields(venue, fields.trim_end_matches('|'));
    }

    /// Sends the fields between BodyLength and CheckSum. A session reads neither of those two.
    pub fn send_fields(&mut self, venue: &mut Venue, fields: &str) {
        let bytes = format!("8=FIX.4.4|9=0|{fields}|10=000|").replace('|', "\x01");
        let message = Message::parse(bytes.as_bytes());
        let received = Received::new(self.now, &venue.gateway.orders(0).state);
        let handled = self.session.handle_message(&mut venue.gateway.orders(0), &message, received);
        handled.expect("Binance FIX defers no message");
        self.run_timer(venue);
    }

    /// Sends a frame of FIX SBE, after setting its length, number and time.
    pub fn send_frame(&mut self, venue: &mut Venue, mut frame: Vec<u8>) {
        self.number += 1;
        sbe::frame::finish(&mut frame, self.number, (NOW.0 / 1_000) as i64);
        let received = Received::new(self.now, &venue.gateway.orders(0).state);
        self.session.handle_sbe_frame(&mut venue.gateway.orders(0), Ok(&frame), received);
        self.run_timer(venue);
    }

    /// Runs the session's timer if it is due at `now`.
    pub fn run_timer(&mut self, venue: &mut Venue) {
        if self.session.next_timeout().is_some_and(|due| due <= self.now) {
            self.session.handle_timer(&mut venue.gateway.orders(0), self.now);
        }
    }

    /// Takes the messages that the session has sent, as text. Their frames must be valid.
    pub fn received(&mut self) -> Vec<String> {
        let as_text = |frame: Vec<u8>| match is_sbe(&frame) {
            true => fix::shown(&tag_value::to_text(&frame).expect("a valid message")),
            false => fix::shown(&frame),
        };
        self.received_frames().into_iter().map(as_text).collect()
    }

    /// Like `received`, in the encoding of the session.
    pub fn received_frames(&mut self) -> Vec<Vec<u8>> {
        let (mut bytes, mut frames) = (Vec::new(), Vec::new());
        self.outbox.take(&mut bytes);
        while !bytes.is_empty() {
            let length = match is_sbe(&bytes) {
                true => sbe::frame::next(&bytes, usize::MAX).ok(),
                false => frame::next(&bytes, usize::MAX).ok(),
            };
            frames.push(bytes.drain(..length.flatten().expect("a valid frame")).collect());
        }
        frames
    }
}

fn is_sbe(frame: &[u8]) -> bool {
    !frame.starts_with(b"8=FIX")
}

/// Returns a message of FIX SBE, for [`TestClient::send_frame`] to number.
pub fn sbe_frame(msg_type: &str, body: &str) -> Vec<u8> {
    let text = format!("35={msg_type}|{body}|").replace('|', "\x01");
    tag_value::from_text(text.as_bytes()).expect("a message type of the schema")
}
