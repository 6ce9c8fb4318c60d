//! A standard FIX trader that resends its orders: at once, and again in its next session, at any node.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use fix::time::Precision;
use fix::{Header, Message, msg_type, tag};
use protocol::Stamp;
use protocol::random::Random;
use serde_json::json;

use crate::client::{Client, NODES, SYMBOL};

const TIMEOUT: Duration = Duration::from_secs(1);

pub(crate) struct FixTrader {
    random: Random,
    resends: bool,
    /// The ClOrdID of the last order.
    last: Option<String>,
}

impl FixTrader {
    pub(crate) fn new(random: Random, resends: bool) -> FixTrader {
        FixTrader { random, resends, last: None }
    }

    /// Places one order in a new session.
    pub(crate) fn step(&mut self, client: &Client) {
        let Some(mut session) = Session::open(client, self.random.pick(&NODES)) else { return };
        let name = format!("f{}", client.unique());
        // The order ends at once, so the engine would accept its id again.
        let order = |name: &str| format!("11={name}|55={SYMBOL}|54=1|38=1|40=2|44=10|59=3");
        let mut orders = vec![order(&name)];
        if self.resends {
            let names = self.last.replace(name.clone()).into_iter().chain([name.clone()]);
            orders.extend(names.map(|it| format!("97=Y|{}", order(&it))));
        }
        session.send(msg_type::NEW_ORDER_SINGLE, &orders);
        let id = session.find(|it| {
            it.number(tag::ORDER_ID)
                .ok()?
                .filter(|_| it.get(tag::CL_ORD_ID) == Some(name.as_bytes()))
        });
        client.history().fix_orders.push((name, id));
        session.send(msg_type::LOGOUT, &[String::new()]);
        session.find(|it| (it.msg_type() == msg_type::LOGOUT).then_some(()));
    }
}

pub(crate) struct Session<'a> {
    client: &'a Client,
    node: usize,
    socket: TcpStream,
    pub(crate) last_number: u32,
    unread: Vec<u8>,
}

impl Session<'_> {
    pub(crate) fn connect(client: &Client, node: usize, last_number: u32) -> Option<Session<'_>> {
        let socket = TcpStream::connect_timeout(&client.fix_addresses[node - 1], TIMEOUT).ok()?;
        socket.set_read_timeout(Some(TIMEOUT)).ok()?;
        Some(Session { client, node, socket, last_number, unread: Vec::new() })
    }

    fn open(client: &Client, node: usize) -> Option<Session<'_>> {
        let mut session = Session::connect(client, node, 0)?;
        session.send(msg_type::LOGON, &["98=0|108=30|141=Y|553=fix|554=fix".to_owned()]);
        session.find(|it| Some(it.msg_type() == msg_type::LOGON))?.then_some(session)
    }

    /// Sends messages in one write. The fields of each are `TAG=VALUE|…`.
    pub(crate) fn send(&mut self, msg_type: &str, bodies: &[String]) {
        let mut bytes = Vec::new();
        for body in bodies {
            self.last_number += 1;
            self.client.record.write("sent", self.node, &json!([msg_type, body]));
            let header = Header {
                msg_type,
                sender_comp_id: b"SOAK",
                target_comp_id: b"OUTCRY",
                msg_seq_num: self.last_number,
                sending_time: Stamp(sdk::unix_us() * 1_000),
                precision: Precision::Milliseconds,
                orig_sending_time: None,
            };
            header.write(&mut bytes, |fields| {
                body.split_terminator('|').for_each(|it| fields.0.extend(it.bytes().chain([1])))
            });
        }
        // A failed write shows as a missing response.
        let _ = self.socket.write_all(&bytes);
    }

    /// Reads messages until `wanted` returns a value. `None` after a timeout or a disconnect.
    pub(crate) fn find<T>(&mut self, wanted: impl Fn(&Message<'_>) -> Option<T>) -> Option<T> {
        let mut chunk = [0; 4096];
        loop {
            while let Some(length) = fix::frame::next(&self.unread, usize::MAX).ok()? {
                let bytes = Vec::from_iter(self.unread.drain(..length));
                self.client.record.write(
                    "received",
                    self.node,
                    &json!(String::from_utf8_lossy(&bytes).replace('\x01', "|")),
                );
                if let Some(found) = wanted(&Message::parse(&bytes)) {
                    return Some(found);
                }
            }
            let count = self.socket.read(&mut chunk).ok().filter(|it| *it > 0)?;
            self.unread.extend_from_slice(&chunk[..count]);
        }
    }
}
