//! `nats://user:password@host:port`, and how it is shown without what is secret in it.

use std::fmt;

use async_nats::ServerAddr;
use percent_encoding::percent_decode_str;

/// Where a NATS server is, and how to log in.
#[derive(Clone, PartialEq, Eq)]
pub struct Address {
    pub(crate) server: ServerAddr,
    pub(crate) login: Login,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Login {
    Nobody,
    Token(String),
    User { name: String, password: String },
}

impl Address {
    /// None: it is no URL with `nats` or `tls`.
    pub fn parse(text: &str) -> Option<Address> {
        let rest = text.strip_prefix("nats://").or_else(|| text.strip_prefix("tls://"))?;
        if !text.bytes().all(|byte| byte.is_ascii_graphic()) {
            return None;
        }
        let (login, place) = match rest.rsplit_once('@') {
            Some((login, place)) => (Some(login), place),
            None => (None, rest),
        };
        let scheme = text.len() - rest.len();
        let server: ServerAddr = format!("{}{place}", &text[..scheme]).parse().ok()?;
        let is_plain = !server.host().is_empty() && !place.contains(['/', '?', '#']);
        let login = match login.map(|login| login.split_once(':').ok_or(login)) {
            None => Login::Nobody,
            Some(Err(token)) => Login::Token(decoded(token)?),
            Some(Ok((name, password))) => {
                Login::User { name: decoded(name)?, password: decoded(password)? }
            }
        };
        is_plain.then_some(Address { server, login })
    }

    pub(crate) fn is_tls(&self) -> bool {
        self.server.tls_required()
    }
}

/// Signs that a URL cannot have stand in it as `%40`.
fn decoded(text: &str) -> Option<String> {
    Some(percent_decode_str(text).decode_utf8().ok()?.into_owned())
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (host, port) = (self.server.host(), self.server.port());
        match host.contains(':') {
            true => write!(f, "[{host}]:{port}"),
            false => write!(f, "{host}:{port}"),
        }
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_read_and_its_login_never_shown() {
        #[track_caller]
        fn check(text: &str, shown: &str, login: Login) {
            let address = Address::parse(text).unwrap();
            assert!(address.login == login, "{text}");
            assert_eq!(format!("{address} {address:?}"), format!("{shown} {shown}"));
        }
        let user = |name: &str, password: &str| Login::User {
            name: name.to_owned(),
            password: password.to_owned(),
        };
        check("nats://127.0.0.1", "127.0.0.1:4222", Login::Nobody);
        check("nats://[::1]:5", "[::1]:5", Login::Nobody);
        check("tls://me:p%40ss%3A@a.example:1", "a.example:1", user("me", "p@ss:"));
        check("nats://me:a@b@host", "host:4222", user("me", "a@b"));
        check("nats://secret@host:99", "host:99", Login::Token("secret".to_owned()));
        for wrong in [
            "",
            "host:4222",
            "http://host",
            "ws://host",
            "nats://",
            "nats://a b",
            "nats://host:x",
            "nats://host/path",
        ] {
            assert!(Address::parse(wrong).is_none(), "{wrong}");
        }
    }
}
