//! Wrappers of the HTTP client that panic where a test cannot go on.

use std::io;

use sdk::{Response, Rest};
use serde_json::Value;
use test_support::TIMEOUT;

/// A response.
#[derive(Debug)]
pub struct Reply {
    pub status: u16,
    /// Header names are in lowercase.
    pub headers: Vec<(String, String)>,
    /// The body. One in SBE is decoded to JSON.
    pub text: String,
}

impl Reply {
    #[track_caller]
    pub fn of(response: io::Result<Response>) -> Reply {
        let Response { status, headers, body } = response.expect("no response");
        let text = match headers.get("content-type").is_some_and(|it| it == sbe::spot::MEDIA_TYPE) {
            true => sbe::SPOT.decode(&body).unwrap().to_json().to_string(),
            false => String::from_utf8(body).unwrap(),
        };
        let headers = headers
            .iter()
            .map(|(name, value)| (name.to_string(), value.to_str().unwrap().to_owned()));
        Reply { status, headers: headers.collect(), text }
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(it, _)| it == name).map(|(_, value)| value.as_str())
    }

    /// The body, which must be JSON and have that content type.
    #[track_caller]
    pub fn json(&self) -> Value {
        let content = self.header("content-type").unwrap_or("");
        assert!(content.starts_with("application/json"), "{content}: {}", self.text);
        let parsed = serde_json::from_str(&self.text);
        parsed.unwrap_or_else(|error| panic!("{error}: {}", self.text))
    }

    /// The values of the body, which must be SBE.
    #[track_caller]
    pub fn sbe(&self) -> Value {
        assert_eq!(self.header("content-type"), Some(sbe::spot::MEDIA_TYPE), "{}", self.text);
        serde_json::from_str(&self.text).unwrap()
    }

    /// The body of a successful response.
    #[track_caller]
    pub fn ok(&self) -> Value {
        assert_eq!(self.status, 200, "{}", self.text);
        self.json()
    }

    /// The status and error code of a rejection.
    #[track_caller]
    pub fn rejection(&self) -> (u16, i64) {
        let body = self.json();
        let has_text = body["msg"].as_str().is_some_and(|text| !text.is_empty());
        assert!(has_text, "no text: {body}");
        (self.status, body["code"].as_i64().unwrap_or_else(|| panic!("no code: {body}")))
    }
}

/// A client with the timeout of the tests.
pub fn rest(base: &str) -> Rest {
    Rest::new(base).with_timeout(TIMEOUT).keep_alive()
}

/// A connection that is kept open between requests.
pub struct Http(Rest);

impl Http {
    pub fn new(base: &str) -> Http {
        Http(rest(base))
    }

    #[track_caller]
    pub fn get(&mut self, target: &str) -> Reply {
        self.request("GET", target, &[], "")
    }

    #[track_caller]
    pub fn request(
        &mut self,
        method: &str,
        target: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Reply {
        Reply::of(self.0.request(method, target, headers, body))
    }
}
