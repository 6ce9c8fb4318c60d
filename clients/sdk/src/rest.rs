//! The HTTP client: public and signed REST requests, and the admin API.

use std::io;
use std::sync::OnceLock;
use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use ureq::http::{HeaderMap, Request};
use ureq::{Agent, Error};

use crate::credentials::{Credentials, unix_ms};
use crate::endpoint::{Endpoint, USER_AGENT};
use crate::transport::agent;

const RESPONSE_BYTES_MAX: u64 = 64 << 20;
const TIMEOUT: Duration = Duration::from_secs(30);

/// A client of one server. A request fails only if no complete response arrives; any status is a response.
///
/// Each request has a connection of its own, unless [`Rest::keep_alive`] is used.
#[derive(Clone, Default)]
pub struct Rest {
    base: String,
    token: Option<String>,
    timeout: Option<Duration>,
    keeps_alive: bool,
    /// Made at the first request.
    agent: OnceLock<Agent>,
}

impl Rest {
    /// `base` is `http://host:port`, `https://host:port` or `host:port`.
    pub fn new(base: &str) -> Rest {
        Rest { base: base.to_owned(), ..Rest::default() }
    }

    /// Sends the admin token, or that of the web UI, with every request.
    pub fn with_token(self, token: &str) -> Rest {
        Rest { token: Some(token.to_owned()), ..self }
    }

    /// Sets the limit for each read and write. The default is 30 seconds.
    pub fn with_timeout(self, timeout: Duration) -> Rest {
        Rest { timeout: Some(timeout), agent: OnceLock::new(), ..self }
    }

    /// Reuses a connection that has been idle for less than 15 seconds. If the server has closed it without
    /// notice, that request fails, and the next one connects again.
    pub fn keep_alive(self) -> Rest {
        Rest { keeps_alive: true, ..self }
    }

    pub fn get(&self, target: &str) -> io::Result<Response> {
        self.request("GET", target, &[], "")
    }

    /// `path` is below `/admin/v1/`. A `body` that is null is not sent.
    pub fn admin(&self, method: &str, path: &str, body: &Value) -> io::Result<Response> {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.request(method, &format!("/admin/v1/{path}"), &[], &body)
    }

    /// Sends `parameters` as a signed query. Unless they include a `timestamp`, this adds the current time and
    /// the longest `recvWindow`.
    pub fn signed(
        &self,
        credentials: &Credentials,
        method: &str,
        path: &str,
        parameters: &[(&str, &str)],
    ) -> io::Result<Response> {
        let pairs = parameters.iter().map(|(name, value)| format!("{name}={}", encoded(value)));
        let lacks_time = parameters.iter().all(|(name, _)| *name != "timestamp");
        let time = lacks_time.then(|| format!("timestamp={}&recvWindow=60000", unix_ms()));
        let query = pairs.chain(time).collect::<Vec<_>>().join("&");
        let target = format!("{path}?{query}&signature={}", credentials.sign_text(&query));
        self.request(method, &target, &[("X-MBX-APIKEY", &credentials.key)], "")
    }

    /// `target` is a path with its query, and must be valid in a URL.
    pub fn request(
        &self,
        method: &str,
        target: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> io::Result<Response> {
        let secure = self.base.strip_prefix("https://");
        let host = secure.unwrap_or(self.base.trim_start_matches("http://")).trim_end_matches('/');
        let wrong = || io::Error::new(io::ErrorKind::InvalidInput, "the address is not HOST:PORT");
        let endpoint = Endpoint::of(host, secure.is_some()).ok_or_else(wrong)?;
        let agent = self.agent.get_or_init(|| agent(endpoint, self.timeout.unwrap_or(TIMEOUT)));
        // The endpoint adds TLS, so ureq sees plain HTTP.
        let mut request = Request::builder().method(method).uri(format!("http://{host}{target}"));
        if let Some(token) = &self.token {
            request = request.header("Authorization", format!("Bearer {token}"));
        }
        if headers.iter().all(|(name, _)| !name.eq_ignore_ascii_case("User-Agent")) {
            request = request.header("User-Agent", USER_AGENT);
        }
        let close = (!self.keeps_alive).then_some(&("Connection", "close"));
        for (name, value) in headers.iter().chain(close) {
            request = request.header(*name, *value);
        }
        let request = request.body(body).map_err(io::Error::other)?;
        let (head, body) = agent.run(request).map_err(io_error)?.into_parts();
        let body =
            body.into_with_config().limit(RESPONSE_BYTES_MAX).read_to_vec().map_err(io_error)?;
        Ok(Response { status: head.status.as_u16(), headers: head.headers, body })
    }
}

fn io_error(error: Error) -> io::Error {
    match error {
        Error::Io(error) if error.kind() != io::ErrorKind::UnexpectedEof => error,
        _ => io::Error::new(io::ErrorKind::InvalidData, "not HTTP"),
    }
}

/// Percent-encodes a value for a query.
pub fn encoded(text: &str) -> String {
    const RESERVED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string()
}

#[derive(Debug, Clone)]
pub struct Response {
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl Response {
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    pub fn json(&self) -> serde_json::Result<Value> {
        serde_json::from_slice(&self.body)
    }

    /// The JSON of a response with status 200. The error for any other has the status and the body.
    pub fn success(&self) -> io::Result<Value> {
        match self.status {
            200 => Ok(self.json()?),
            status => Err(io::Error::other(format!("{status} {}", self.text()))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;
    use std::thread;

    /// Runs `send` against a server that responds once. Returns the head of the request and the result.
    fn exchange(
        response: &str,
        send: impl FnOnce(Rest) -> io::Result<Response>,
    ) -> (String, io::Result<Response>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let rest = Rest::new(&format!("http://{}/", listener.local_addr().unwrap()));
        let exchanged = thread::scope(|scope| {
            let server = scope.spawn(|| {
                let (mut stream, _) = listener.accept().unwrap();
                let lines = BufReader::new(&stream).lines().map(Result::unwrap);
                let head: Vec<_> = lines.take_while(|it| !it.is_empty()).collect();
                stream.write_all(response.as_bytes()).unwrap();
                head.join("\n")
            });
            let result = send(rest);
            (server.join().unwrap(), result)
        });
        listener.set_nonblocking(true).unwrap();
        assert!(listener.accept().is_err(), "the client has sent a second request");
        exchanged
    }

    #[test]
    fn any_status_is_a_response_and_no_redirect_is_followed() {
        for (response, status) in [
            ("HTTP/1.1 404 Not Found\r\nA: b\r\n\r\nab", 404),
            ("HTTP/1.1 302 Found\r\nLocation: /other\r\nContent-Length: 2\r\n\r\nab", 302),
            (
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n1\r\nb\r\n0\r\n\r\n",
                200,
            ),
        ] {
            let received = exchange(response, |rest| rest.get("/")).1.unwrap();
            assert_eq!((received.status, received.text().as_str()), (status, "ab"));
        }
    }

    #[test]
    fn a_request_with_a_broken_response_fails_and_is_not_sent_again() {
        let short = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nab";
        for broken in ["", "HTTP/1.1 \r\n\r\n", "SSH-2.0\r\n\r\n", "HTTP/1.1 200 OK", short] {
            let error = exchange(broken, |rest| rest.keep_alive().get("/")).1.unwrap_err();
            assert_eq!(error.to_string(), "not HTTP", "{broken}");
        }
    }

    #[test]
    fn requests_carry_their_token_or_signature() {
        let (head, _) =
            exchange("", |rest| rest.with_token("t").admin("GET", "state", &Value::Null));
        assert!(head.starts_with("GET /admin/v1/state ") && head.contains(": Bearer t"), "{head}");
        let (key, parameters) = (Credentials::new("k", "s"), [("a", "1 &"), ("timestamp", "5")]);
        let (head, _) = exchange("", |rest| rest.signed(&key, "POST", "/x", &parameters));
        let query = "a=1%20%26&timestamp=5";
        let line = format!("POST /x?{query}&signature={} ", key.sign_text(query));
        assert!(head.starts_with(&line) && head.contains("x-mbx-apikey: k"), "{head}");
    }
}
