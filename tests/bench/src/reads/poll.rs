//! A client that sends a request as soon as it has the last response. It parses no JSON, so that the server sets the rate.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::thread;
use std::time::{Duration, Instant};

use sdk::Credentials;
use serde_json::{Map, Value, json};
use tungstenite::protocol::frame::Frame;
use tungstenite::protocol::frame::coding::{Data, OpCode};

use crate::Result;

pub(super) const TIMEOUT: Duration = Duration::from_secs(30);
const CONNECTIONS: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Transport {
    Http,
    WebSocket,
}

impl Transport {
    pub(super) const ALL: [Transport; 2] = [Transport::Http, Transport::WebSocket];
}

pub(super) struct Request<'a> {
    /// Below `/api/v3/`.
    pub(super) path: &'a str,
    pub(super) method: &'a str,
    pub(super) query: &'a str,
    pub(super) signer: Option<&'a Credentials>,
}

impl Request<'_> {
    pub(super) fn encode(&self, transport: Transport) -> Vec<u8> {
        match transport {
            Transport::Http => self.over_http().into_bytes(),
            Transport::WebSocket => self.over_socket(),
        }
    }

    fn over_http(&self) -> String {
        let Request { path, query, .. } = self;
        let Some(signer) = self.signer else {
            return format!("GET /api/v3/{path}?{query} HTTP/1.1\r\nHost: localhost\r\n\r\n");
        };
        let signature = signer.sign_text(query);
        format!(
            "GET /api/v3/{path}?{query}&signature={signature} HTTP/1.1\r\nHost: localhost\r\nX-MBX-APIKEY: {}\r\n\r\n",
            signer.key
        )
    }

    fn over_socket(&self) -> Vec<u8> {
        let pairs = self.query.split('&').filter_map(|pair| pair.split_once('='));
        let value = |text: &str| text.parse::<u64>().map_or_else(|_| text.into(), Value::from);
        let mut params =
            Value::from(Map::from_iter(pairs.map(|(name, text)| (name.to_owned(), value(text)))));
        if let Some(signer) = self.signer {
            params = signer.signed(params, sdk::unix_ms());
        }
        let text = json!({ "id": 1, "method": self.method, "params": params }).to_string();
        let mut frame = Frame::message(text, OpCode::Data(Data::Text), true);
        frame.header_mut().mask = Some([0; 4]);
        let mut bytes = Vec::new();
        // Writing to a vector cannot fail.
        let _ = frame.format(&mut bytes);
        bytes
    }
}

/// Sends each request once.
pub(super) fn once(http: &str, transport: Transport, requests: &[Vec<u8>]) -> Result<()> {
    let mut connection = Connection::to_api(http, transport)?;
    requests.iter().try_for_each(|request| connection.call(request))
}

/// Returns the responses a second of several connections, which send the requests in turn.
pub(super) fn rate(
    http: &str,
    transport: Transport,
    requests: &[Vec<u8>],
    duration: Duration,
) -> Result<f64> {
    let began = Instant::now();
    let poll = |first: usize| -> Result<usize> {
        let mut connection = Connection::to_api(http, transport)?;
        let mut count = 0;
        while began.elapsed() < duration {
            connection.call(&requests[(first + count * CONNECTIONS) % requests.len()])?;
            count += 1;
        }
        Ok(count)
    };
    let responses: Result<usize> = thread::scope(|scope| {
        let clients =
            Vec::from_iter((0..CONNECTIONS).map(|first| scope.spawn(move || poll(first))));
        clients.into_iter().map(|client| client.join().map_err(|_| "a client panicked")?).sum()
    });
    Ok(responses? as f64 / began.elapsed().as_secs_f64())
}

pub(super) struct Connection {
    pub(super) reader: BufReader<TcpStream>,
    transport: Transport,
    body: Vec<u8>,
}

impl Connection {
    fn to_api(http: &str, transport: Transport) -> Result<Connection> {
        let target = match transport {
            Transport::Http => "/api/v3/ping",
            Transport::WebSocket => "/ws-api/v3?returnRateLimits=false",
        };
        Connection::open(http, transport, target)
    }

    /// Sends the first request, and reads its response as far as that has a length.
    pub(super) fn open(http: &str, transport: Transport, target: &str) -> Result<Connection> {
        let mut stream = TcpStream::connect(http.trim_start_matches("http://"))?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        let upgrade = match transport {
            Transport::Http => "",
            Transport::WebSocket => {
                "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                 Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
            }
        };
        stream.write_all(
            format!("GET {target} HTTP/1.1\r\nHost: localhost\r\n{upgrade}\r\n").as_bytes(),
        )?;
        let mut connection =
            Connection { reader: BufReader::new(stream), transport, body: Vec::new() };
        connection.read_response()?;
        Ok(connection)
    }

    fn call(&mut self, request: &[u8]) -> Result<()> {
        self.reader.get_mut().write_all(request)?;
        match self.transport {
            Transport::Http => self.read_response(),
            Transport::WebSocket => self.read_frame(),
        }
    }

    fn read_response(&mut self) -> Result<()> {
        let mut head = String::new();
        while self.reader.read_line(&mut head)? > "\r\n".len() {}
        let length = crate::measurements::number_after(&head, "content-length: ").unwrap_or(0);
        self.read_body(length)?;
        if !head.starts_with("HTTP/1.1 200") && !head.starts_with("HTTP/1.1 101") {
            return Err(format!("{head}{}", String::from_utf8_lossy(&self.body)).into());
        }
        Ok(())
    }

    /// The measurements end before the server's first ping.
    fn read_frame(&mut self) -> Result<()> {
        let mut head = [0; 2];
        self.reader.read_exact(&mut head)?;
        let mut length = [0; 8];
        match head[1] {
            127 => self.reader.read_exact(&mut length)?,
            126 => self.reader.read_exact(&mut length[6..])?,
            short => length[7] = short,
        }
        self.read_body(u64::from_be_bytes(length))?;
        if !self.body.starts_with(br#"{"id":1,"status":200"#) {
            return Err(String::from_utf8_lossy(&self.body).into());
        }
        Ok(())
    }

    fn read_body(&mut self, length: u64) -> Result<()> {
        self.body.resize(length as usize, 0);
        Ok(self.reader.read_exact(&mut self.body)?)
    }
}
