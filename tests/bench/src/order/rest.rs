//! Sends the load generator's requests over REST, each request of a batch on a connection of its own.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use sdk::Credentials;
use serde_json::Value;
use websocket::{Codec, Message, Role};

use crate::Result;

const TIMEOUT: Duration = Duration::from_secs(60);

pub(super) struct RestConnections {
    host: String,
    connections: Vec<BufReader<TcpStream>>,
}

impl RestConnections {
    pub(super) fn open(url: &str, count: u64) -> Result<RestConnections> {
        let host = url.trim_start_matches("http://").to_owned();
        let mut connections = Vec::new();
        for _ in 0..count {
            let stream = TcpStream::connect(&host)?;
            stream.set_nodelay(true)?;
            stream.set_read_timeout(Some(TIMEOUT))?;
            connections.push(BufReader::new(stream));
        }
        Ok(RestConnections { host, connections })
    }

    /// Translates and sends the requests in these frames of the WebSocket API. Returns their ids.
    pub(super) fn send(&mut self, frames: &[u8], key: &Credentials) -> Result<Vec<Value>> {
        let mut codec = Codec::new(Role::Server, frames.len(), frames.len());
        codec.input.free_space().copy_from_slice(frames);
        codec.input.advance(frames.len());
        let mut ids = Vec::new();
        while let Some(Message::Text(text)) = codec.next_message()? {
            let request: Value = serde_json::from_str(text)?;
            let connection = self.connections.get_mut(ids.len()).ok_or("too few connections")?;
            connection.get_mut().write_all(http_request(&request, &self.host, key)?.as_bytes())?;
            ids.push(request["id"].clone());
        }
        Ok(ids)
    }

    /// Returns the responses in the form of the WebSocket API.
    pub(super) fn receive(&mut self, ids: &[Value]) -> Result<Vec<Vec<u8>>> {
        let mut responses = Vec::new();
        for (id, connection) in ids.iter().zip(&mut self.connections) {
            let (status, body) = read_response(connection)?;
            let field = if status == "200" { "result" } else { "error" };
            responses
                .push(format!("{{\"id\":{id},\"status\":{status},\"{field}\":{body}}}").into());
        }
        Ok(responses)
    }
}

fn http_request(request: &Value, host: &str, key: &Credentials) -> Result<String> {
    let verb = if request["method"] == "order.cancel" { "DELETE" } else { "POST" };
    let parameters = request["params"].as_object().ok_or("a request without parameters")?;
    let pair = |(name, value): (&String, &Value)| {
        format!("{name}={}", value.to_string().trim_matches('"'))
    };
    let query = Vec::from_iter(parameters.iter().map(pair)).join("&");
    let signature = key.sign_text(&query);
    Ok(format!(
        "{verb} /api/v3/order?{query}&signature={signature} HTTP/1.1\r\nHost: {host}\r\nX-MBX-APIKEY: {}\r\n\r\n",
        key.key
    ))
}

/// Returns the status and the body.
fn read_response(connection: &mut BufReader<TcpStream>) -> Result<(String, String)> {
    let mut head = Vec::new();
    for line in connection.lines() {
        match line? {
            line if line.is_empty() => break,
            line => head.push(line.to_lowercase()),
        }
    }
    let status = head.first().and_then(|line| line.split(' ').nth(1)).ok_or("no HTTP response")?;
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.ok_or("a response without a length")?.parse()?];
    connection.read_exact(&mut body)?;
    Ok((status.to_owned(), String::from_utf8(body)?))
}
