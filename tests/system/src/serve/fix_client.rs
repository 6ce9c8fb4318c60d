//! A blocking FIX client. Messages are written as text, with `|` for the separator.

use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::Path;

use base64::Engine as _;
use fix::time::{self, Precision};
use fix::{Header, Version, frame};
use protocol::{MILLISECOND_NS, Stamp};
use ring::signature::Ed25519KeyPair;
use sbe::tag_value;
use sdk::Credentials;
use test_support::TIMEOUT;
use tls::client::config_trusting;
use tls::pem::PemFile;
use tls::rustls::{ClientConnection, StreamOwned};

use crate::serve::api::now_ms;
use crate::serve::child::Server;

enum Stream {
    Plain(BufReader<TcpStream>),
    Tls(Box<StreamOwned<ClientConnection, TcpStream>>),
}

impl Stream {
    /// Over TLS, its buffer holds one record at a time.
    fn reader(&mut self) -> &mut dyn BufRead {
        match self {
            Stream::Plain(stream) => stream,
            Stream::Tls(stream) => stream,
        }
    }

    fn writer(&mut self) -> &mut dyn Write {
        match self {
            Stream::Plain(stream) => stream.get_mut(),
            Stream::Tls(stream) => stream,
        }
    }
}

pub(super) struct Client {
    stream: Stream,
    comp_id: &'static str,
    pub(super) target: &'static str,
    /// That of all messages in both directions.
    pub(super) version: Version,
    pub(super) sent: u32,
    pub(super) received: u32,
    messages: VecDeque<String>,
    unread: Vec<u8>,
    sends_sbe: bool,
}

impl Client {
    /// Logs on with the demo's key at the port in this variable, with TLS if the demo has it.
    pub(super) fn log_on(server: &Server, port: &str, comp_id: &'static str, more: &str) -> Client {
        Client::log_on_with(server, port, comp_id, more, false)
    }

    /// Like `log_on`. With `sends_sbe`, all requests are in FIX SBE.
    pub(super) fn log_on_with(
        server: &Server,
        port: &str,
        comp_id: &'static str,
        more: &str,
        sends_sbe: bool,
    ) -> Client {
        let mut client = Client { sends_sbe, ..Client::connect(server, port, comp_id) };
        let (now, mut payload) = (now(), format!("A\x01{comp_id}\x01SPOT\x011\x01").into_bytes());
        time::write(now, Precision::Milliseconds, &mut payload);
        let key = PemFile::read(Path::new(&server.env["PEM_ED"])).unwrap().key().unwrap();
        let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(key.secret_der()).unwrap();
        let signature = base64::prelude::BASE64_STANDARD.encode(pair.sign(&payload));
        let key = &server.env["KEY_ED"];
        let fields =
            format!("25000=60000|98=0|108=60|141=Y|553={key}|25035=2|95=88|96={signature}{more}");
        let logon = client.message("A", &fields, now);
        client.write(&logon);
        client.expect("35=A");
        client
    }

    fn connect(server: &Server, port: &str, comp_id: &'static str) -> Client {
        let socket = TcpStream::connect(&server.env[port]).unwrap();
        socket.set_read_timeout(Some(TIMEOUT)).unwrap();
        let config = server.env.get("CA_FILE").map(|ca| config_trusting(&[ca.into()]).unwrap());
        let stream = match config {
            Some(config) => {
                let tls = ClientConnection::new(config, "localhost".try_into().unwrap()).unwrap();
                Stream::Tls(Box::new(StreamOwned::new(tls, socket)))
            }
            None => Stream::Plain(BufReader::new(socket)),
        };
        let (messages, unread) = Default::default();
        Client {
            stream,
            comp_id,
            target: "SPOT",
            version: Version::Fix44,
            sent: 0,
            received: 0,
            messages,
            unread,
            sends_sbe: false,
        }
    }

    /// Connects with standard FIX, and does not log on.
    pub(super) fn standard(server: &Server, port: &str, comp_id: &'static str) -> Client {
        Client { target: "OUTCRY", ..Client::connect(server, port, comp_id) }
    }

    pub(super) fn send_logon(&mut self, key: &Credentials, more: &str) {
        self.send("A", &format!("98=0|108=0|553={}|554={}|{more}", key.key, key.secret));
    }

    pub(super) fn message(&mut self, msg_type: &str, body: &str, sending_time: Stamp) -> Vec<u8> {
        self.sent += 1;
        let header = Header {
            msg_type,
            sender_comp_id: self.comp_id.as_bytes(),
            target_comp_id: self.target.as_bytes(),
            msg_seq_num: self.sent,
            sending_time,
            precision: Precision::Milliseconds,
            orig_sending_time: None,
        };
        let mut bytes = Vec::new();
        header.write_as(self.version, &mut bytes, |fields| {
            for (tag, value) in body.split('|').filter_map(|it| it.split_once('=')) {
                fields.text(tag.parse().unwrap(), value);
            }
        });
        if self.sends_sbe { tag_value::from_text(&bytes).unwrap() } else { bytes }
    }

    pub(super) fn write(&mut self, bytes: &[u8]) {
        let writer = self.stream.writer();
        writer.write_all(bytes).and_then(|()| writer.flush()).unwrap();
    }

    pub(super) fn send(&mut self, msg_type: &str, body: &str) {
        let message = self.message(msg_type, body, now());
        self.write(&message);
    }

    /// The number of the next message, which stays unread.
    pub(super) fn peek_number(&mut self) -> u32 {
        while self.messages.is_empty() {
            self.read();
        }
        value(&self.messages[0], 34).parse().unwrap()
    }

    /// Asserts that the next message has these fields, and returns it. Decimals match without trailing zeros.
    #[track_caller]
    pub(super) fn expect(&mut self, pattern: &str) -> String {
        while self.messages.is_empty() {
            self.read();
        }
        let message = self.messages.pop_front().unwrap();
        self.received += 1;
        let has = |field: &str| {
            message.split('|').any(|it| {
                it == field
                    || it.contains('.') && it.trim_end_matches('0').trim_end_matches('.') == field
            })
        };
        assert!(has(&format!("34={}", self.received)), "{message}");
        assert!(pattern.split('|').all(has), "{message} instead of {pattern}");
        message
    }

    /// Reads as Binance's Python client does, which needs whole messages in each read over TLS.
    fn read(&mut self) {
        let bytes = self.stream.reader().fill_buf().unwrap();
        let count = bytes.len().min(4_096);
        assert!(count > 0, "the connection has ended");
        self.unread.extend(&bytes[..count]);
        self.stream.reader().consume(count);
        while let Some(message) = self.take_message() {
            self.messages.push_back(fix::shown(&message));
        }
        assert!(
            matches!(self.stream, Stream::Plain(_)) || self.unread.is_empty(),
            "a message is cut"
        );
    }

    /// Takes the next whole message of either encoding, as text.
    fn take_message(&mut self) -> Option<Vec<u8>> {
        if self.unread.get(..5)? == b"8=FIX" {
            let length = frame::next_of(self.version, &self.unread, usize::MAX).unwrap()?;
            return Some(self.unread.drain(..length).collect());
        }
        let length = sbe::frame::next(&self.unread, usize::MAX).unwrap()?;
        Some(tag_value::to_text(self.unread.drain(..length).as_slice()).unwrap())
    }

    #[track_caller]
    pub(super) fn expect_end(&mut self) {
        assert_eq!(
            (self.messages.pop_front(), self.stream.reader().fill_buf().unwrap().len()),
            (None, 0)
        );
    }
}

pub(super) fn now() -> Stamp {
    Stamp(now_ms() * MILLISECOND_NS)
}

/// Returns the first value of a tag.
pub(super) fn value(message: &str, tag: u32) -> &str {
    message.split('|').find_map(|it| it.strip_prefix(&format!("{tag}="))).unwrap()
}
