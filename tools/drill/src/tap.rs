//! Makes a record of a bot's traffic from the bytes that pass the load balancer. A node cannot keep this record:
//! it is killed, and it does not know whether a response has reached the bot.

use std::collections::{HashMap, VecDeque};
use std::io::Cursor;
use std::sync::Arc;

use certify::record::{
    Closer, ENTRIES_MAX, Entry, Event, Kind, Params, Request, Response, USER_STREAM,
};
use certify::text::now;
use methods::Method;
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use serde_json::Value;
use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
use tokio_tungstenite::tungstenite::protocol::frame::coding::OpCode;

/// A connection with a longer message is no longer read.
const MESSAGE_BYTES_MAX: usize = 32 << 20;
const HEADERS_MAX: usize = 100;

/// The record of all connections. It takes no more entries once it is full.
#[derive(Debug, Clone, Default)]
pub(super) struct Recorder(Arc<Mutex<Recorded>>);

#[derive(Debug, Default)]
struct Recorded {
    entries: Vec<Entry>,
    connections: u64,
    has_gap: bool,
    /// The number of requests that place or amend orders.
    order_requests: u64,
}

impl Recorder {
    /// Appends the entries that `record` lacks.
    pub(super) fn update(&self, record: &mut Vec<Entry>) {
        record.extend_from_slice(self.0.lock().entries.get(record.len()..).unwrap_or_default());
    }

    pub(super) fn order_requests(&self) -> u64 {
        self.0.lock().order_requests
    }

    /// Whether some traffic could not be recorded.
    pub(super) fn has_gap(&self) -> bool {
        self.0.lock().has_gap
    }

    pub(super) fn tap(&self) -> Tap {
        let mut recorded = self.0.lock();
        recorded.connections += 1;
        Tap { recorder: self.clone(), connection: recorded.connections, ..Tap::default() }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Direction {
    FromBot,
    ToBot,
}

#[derive(Debug, Default, PartialEq, Eq)]
enum Protocol {
    #[default]
    Http,
    WebSocket,
    /// The rest is of no interest, like Server-Sent Events.
    Other,
}

/// Reads one connection.
#[derive(Debug, Default)]
pub(super) struct Tap {
    recorder: Recorder,
    connection: u64,
    protocol: Protocol,
    has_request: bool,
    /// By direction: bytes that are not a whole message yet, and the fragments of a WebSocket message.
    unread: [Vec<u8>; 2],
    fragments: [Vec<u8>; 2],
    /// The entries of requests without a response: over HTTP with their targets, and else by their ids.
    http_requests: VecDeque<(u64, String)>,
    socket_requests: HashMap<String, u64>,
}

impl Tap {
    pub(super) fn read(&mut self, direction: Direction, bytes: &[u8]) {
        let mut unread = std::mem::take(&mut self.unread[direction as usize]);
        unread.extend_from_slice(bytes);
        let mut at = 0;
        while let Some(length) = match (&self.protocol, direction) {
            (Protocol::Http, Direction::FromBot) => self.http_request(&unread[at..]),
            (Protocol::Http, Direction::ToBot) => self.http_response(&unread[at..]),
            (Protocol::WebSocket, _) => self.frame(direction, &unread[at..]),
            (Protocol::Other, _) => return,
        } {
            at += length;
        }
        unread.drain(..at);
        if unread.len() + self.fragments[direction as usize].len() > MESSAGE_BYTES_MAX {
            self.give_up();
        }
        self.unread[direction as usize] = unread;
    }

    /// The bot connected while no node was there.
    pub(super) fn refuse(mut self) {
        let number = self.request("connect", Params::new());
        self.http_requests.push_back((number, String::new()));
        self.close(Closer::Exchange);
    }

    pub(super) fn close(self, by: Closer) {
        // `outcry exec` tries the address before it starts the bot. That is not the bot's first request.
        if !self.has_request {
            return;
        }
        let http = self.http_requests.iter().map(|it| it.0);
        for request in http.chain(self.socket_requests.values().copied()) {
            self.add(Kind::Response(Response { request, ..Response::default() }));
        }
        self.add(Kind::Close { by, rule: None });
    }

    fn give_up(&mut self) {
        self.protocol = Protocol::Other;
        self.recorder.0.lock().has_gap = true;
    }

    fn add(&self, kind: Kind) -> u64 {
        let mut recorded = self.recorder.0.lock();
        let number = recorded.entries.len() as u64 + 1;
        recorded.has_gap |= recorded.entries.len() == ENTRIES_MAX;
        if !recorded.has_gap {
            let mut entry = Entry { number, time: now(), connection: self.connection, kind };
            entry.shrink();
            recorded.entries.push(entry);
        }
        number
    }

    fn request(&mut self, method: &str, mut params: Params) -> u64 {
        self.has_request = true;
        params.retain(|name, _| name != "signature" && name != "apiKey");
        let request = Request { method: method.to_owned(), params, api: None };
        let is_order = request.sends_order();
        let number = self.add(Kind::Request(request));
        self.recorder.0.lock().order_requests += u64::from(is_order);
        number
    }

    fn respond(&self, request: u64, status: u16, body: Value) {
        let response = Response {
            request,
            status: Some(status),
            body,
            delivered: true,
            ..Response::default()
        };
        self.add(Kind::Response(response));
    }

    /// Like the two functions below, returns the length of the first message if it is complete.
    fn http_request(&mut self, bytes: &[u8]) -> Option<usize> {
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut head = httparse::Request::new(&mut headers);
        let start = self.head_length(head.parse(bytes))?;
        let Some(body) = body(head.headers, &bytes[start..]) else {
            self.give_up();
            return None;
        };
        let (body, verb, target) = (body?, head.method?, head.path?);
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let decoded = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let form = String::from_utf8_lossy(&body.content);
        let pairs = form.split('&').chain(query.split('&')).filter_map(|it| it.split_once('='));
        let params = pairs.map(|(name, value)| (decoded(name), decoded(value))).collect();
        // The drill judges only spot orders, so the routes of futures keep their paths.
        let label = Method::of_spot_route(verb, path).map_or(path, |method| method.label());
        let is_handshake = header(head.headers, "upgrade").is_some();
        let number = self.request(if is_handshake { "connect" } else { label }, params);
        self.http_requests.push_back((number, target.to_owned()));
        Some(start + body.length)
    }

    fn http_response(&mut self, bytes: &[u8]) -> Option<usize> {
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut head = httparse::Response::new(&mut headers);
        let start = self.head_length(head.parse(bytes))?;
        let status = head.code?;
        let is_endless = header(head.headers, "content-type") == Some("text/event-stream");
        let body = if is_endless { Body::default() } else { body(head.headers, &bytes[start..])?? };
        if status != 100 {
            let (request, path) = self.http_requests.pop_front()?;
            self.respond(
                request,
                status,
                serde_json::from_slice(&body.content).unwrap_or_default(),
            );
            if status == 101 {
                self.protocol = Protocol::WebSocket;
                self.add(Kind::Open { path });
            } else if is_endless {
                self.protocol = Protocol::Other;
            }
        }
        Some(start + body.length)
    }

    fn frame(&mut self, direction: Direction, bytes: &[u8]) -> Option<usize> {
        let mut cursor = Cursor::new(bytes);
        let (header, length) = FrameHeader::parse(&mut cursor).ok()??;
        let start = cursor.position() as usize;
        let payload = bytes[start..].get(..usize::try_from(length).ok()?)?;
        if let OpCode::Data(_) = header.opcode {
            let mask = header.mask.unwrap_or_default();
            let message = &mut self.fragments[direction as usize];
            message.extend(payload.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask));
            if header.is_final {
                let message = serde_json::from_slice(&std::mem::take(message)).unwrap_or_default();
                self.message(direction, message);
            }
        }
        Some(start + payload.len())
    }

    fn message(&mut self, direction: Direction, message: Value) {
        let id = message["id"].to_string();
        if direction == Direction::FromBot {
            let text =
                |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            let params = message["params"].as_object().into_iter().flatten();
            let method = message["method"].as_str().unwrap_or("").trim_start_matches("v3/");
            let number =
                self.request(method, params.map(|(name, it)| (name.clone(), text(it))).collect());
            self.socket_requests.insert(id, number);
        } else if let Some(request) =
            message.get("id").and_then(|_| self.socket_requests.remove(&id))
        {
            let is_error = message.get("error").is_some() || message.get("code").is_some();
            let status =
                message["status"].as_u64().map_or(if is_error { 400 } else { 200 }, |it| it as u16);
            let body = message.get("error").or(message.get("result")).unwrap_or(&message);
            self.respond(request, status, body.clone());
        } else {
            let body = message.get("event").or(message.get("data")).unwrap_or(&message);
            if body["e"] == "executionReport" {
                let (stream, body) = (USER_STREAM.to_owned(), body.clone());
                self.add(Kind::Event(Event { stream, body, delivered: true, rule: None }));
            }
        }
    }

    fn head_length(&mut self, parsed: httparse::Result<usize>) -> Option<usize> {
        match parsed {
            Ok(httparse::Status::Complete(length)) => return Some(length),
            Ok(httparse::Status::Partial) => {}
            // The node cannot read it either.
            Err(_) => self.protocol = Protocol::Other,
        }
        None
    }
}

#[derive(Default)]
struct Body {
    content: Vec<u8>,
    /// The number of bytes on the wire.
    length: usize,
}

fn header<'a>(headers: &[httparse::Header<'a>], name: &str) -> Option<&'a str> {
    std::str::from_utf8(headers.iter().find(|it| it.name.eq_ignore_ascii_case(name))?.value).ok()
}

/// The body at the start of `bytes`: `None` if it is malformed, `Some(None)` if it is not complete yet.
fn body(headers: &[httparse::Header<'_>], bytes: &[u8]) -> Option<Option<Body>> {
    if header(headers, "transfer-encoding").is_none() {
        let length = header(headers, "content-length").unwrap_or("0").trim().parse().ok()?;
        return Some(bytes.get(..length).map(|it| Body { content: it.to_vec(), length }));
    }
    let mut body = Body::default();
    loop {
        let httparse::Status::Complete((start, size)) =
            httparse::parse_chunk_size(&bytes[body.length..]).ok()?
        else {
            return Some(None);
        };
        let with_line_end = usize::try_from(size).ok()?.checked_add(2)?;
        let Some(chunk) = bytes[body.length + start..].get(..with_line_end) else {
            return Some(None);
        };
        body.content.extend(&chunk[..with_line_end - 2]);
        body.length += start + with_line_end;
        if size == 0 {
            return Some(Some(body));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Direction::{FromBot, ToBot};
    use super::*;

    /// The entries of one connection whose bytes arrive one at a time, as JSON.
    fn recorded(traffic: &[(Direction, &[u8])]) -> Vec<Value> {
        let (recorder, mut record) = (Recorder::default(), Vec::new());
        let mut tap = recorder.tap();
        for (direction, bytes) in traffic {
            bytes.chunks(1).for_each(|byte| tap.read(*direction, byte));
        }
        tap.close(Closer::Client);
        recorder.update(&mut record);
        record.iter().map(|it| serde_json::to_value(it).unwrap()).collect()
    }

    fn frame(text: &str, mask: u8) -> Vec<u8> {
        let head = [0x81, 0x80 | text.len() as u8, mask, mask, mask, mask];
        head.into_iter().chain(text.bytes().map(|it| it ^ mask)).collect()
    }

    #[test]
    fn a_rest_request_whose_connection_closes_has_an_undelivered_response() {
        let record = recorded(&[
            (FromBot, b"POST /api/v3/order?side=BUY&signature=x HTTP/1.1\r\nContent-Length: 7\r\n\r\nid=a%2F"),
            (ToBot, b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\n{\"\r\nb\r\norderId\":7}\r\n0\r\n\r\n"),
            (FromBot, b"GET /api/v3/order HTTP/1.1\r\n\r\n"),
        ]);
        assert_eq!(record[0]["method"], "order.place");
        assert_eq!(record[0]["params"], serde_json::json!({ "side": "BUY", "id": "a/" }));
        assert_eq!(
            (&record[1]["body"]["orderId"], &record[1]["delivered"]),
            (&7.into(), &true.into())
        );
        assert_eq!((&record[3]["request"], &record[3]["delivered"]), (&3.into(), &false.into()));
    }

    #[test]
    fn a_connection_without_a_request_is_not_recorded() {
        assert_eq!(recorded(&[]), Vec::<Value>::new());
    }

    #[test]
    fn each_order_request_over_rest_is_recorded_under_the_name_of_its_method() {
        let mut recorded_names = Vec::new();
        for method in Method::ALL.iter().filter(|method| method.kind().changes_orders()) {
            let Some(route) = method.spot_route() else { continue };
            let request = format!("{route} HTTP/1.1\r\n\r\n");
            let record = recorded(&[(FromBot, request.as_bytes())]);
            assert_eq!(record[0]["method"], method.label());
            recorded_names.push(method.label());
        }
        assert!(recorded_names.contains(&"order.amend.keepPriority"), "{recorded_names:?}");
    }

    #[test]
    fn a_websocket_has_requests_responses_and_execution_reports() {
        let record = recorded(&[
            (FromBot, b"GET /ws-api/v3 HTTP/1.1\r\nUpgrade: websocket\r\n\r\n"),
            (ToBot, b"HTTP/1.1 101 Switching Protocols\r\n\r\n"),
            (FromBot, &frame(r#"{"id":"a","method":"order.place","params":{"timestamp":5}}"#, 9)),
            (ToBot, &frame(r#"{"subscriptionId":0,"event":{"e":"executionReport","i":7}}"#, 0)),
            (ToBot, &frame(r#"{"id":"a","status":400,"error":{"code":-1013}}"#, 0)),
        ]);
        let kinds: Vec<&str> = record.iter().map(|it| it["kind"].as_str().unwrap()).collect();
        assert_eq!(kinds, ["request", "response", "open", "request", "event", "response", "close"]);
        assert_eq!(
            (&record[3]["params"]["timestamp"], &record[4]["body"]["i"]),
            (&"5".into(), &7.into())
        );
        assert_eq!(
            (&record[5]["request"], &record[5]["body"]["code"]),
            (&4.into(), &(-1013).into())
        );
    }
}
