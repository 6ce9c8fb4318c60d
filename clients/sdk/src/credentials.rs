//! API key, secret and the signature of requests: HMAC-SHA256 in hex over the parameters, sorted
//! by name and joined with `&` (web-socket-api.md, "SIGNED request example (HMAC)").

use std::fmt;

use protocol::hex;
use ring::hmac;
use serde_json::Value;

/// An API key of kind HMAC with its secret.
#[derive(Clone, PartialEq, Eq)]
pub struct Credentials {
    pub key: String,
    pub secret: String,
}

/// Never shows the secret.
impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").field("key", &self.key).finish_non_exhaustive()
    }
}

impl Credentials {
    pub fn new(key: impl Into<String>, secret: impl Into<String>) -> Credentials {
        Credentials { key: key.into(), secret: secret.into() }
    }

    /// The signature of `parameters` in any order; they include `apiKey`.
    pub fn sign(&self, parameters: &[(&str, &str)]) -> String {
        let mut sorted = parameters.to_vec();
        sorted.sort_unstable();
        let pairs: Vec<String> = sorted.iter().map(|(name, it)| format!("{name}={it}")).collect();
        self.sign_text(&pairs.join("&"))
    }

    /// Signs a payload as it is. For REST, that is the query string.
    pub fn sign_text(&self, payload: &str) -> String {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.secret.as_bytes());
        hex::encode(hmac::sign(&key, payload.as_bytes()).as_ref())
    }

    /// Adds the key, the timestamp and the signature to the parameters of a WebSocket API request.
    pub fn signed(&self, mut parameters: Value, now_ms: u64) -> Value {
        parameters["apiKey"] = self.key.as_str().into();
        parameters["timestamp"] = now_ms.into();
        let text = |it: &Value| it.as_str().map_or_else(|| it.to_string(), str::to_owned);
        let fields = parameters.as_object().into_iter().flatten();
        let texts: Vec<(&str, String)> = fields.map(|(name, it)| (&**name, text(it))).collect();
        let pairs: Vec<(&str, &str)> = texts.iter().map(|(name, it)| (*name, &**it)).collect();
        parameters["signature"] = self.sign(&pairs).into();
        parameters
    }
}

/// Milliseconds since 1970: the `timestamp` of requests.
pub fn unix_ms() -> u64 {
    unix_us() / 1_000
}

/// Microseconds since 1970.
pub fn unix_us() -> u64 {
    platform::now_ns() / 1_000
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example from Binance's documentation.
    const KEY: &str = "vmPUZE6mv9SD5VNHk4HlWFsOr6aKE2zvsw0MuIgwCIPy6utIco14y7Ju91duEh8A";
    const SECRET: &str = "NhqPtmdSJYdKjVHjA7PZj4Mge3R5YNiP1e3UZjInClVN65XAbvqqM6A7H5fATj0j";

    #[test]
    fn the_documents_example_has_the_documents_signature() {
        let signature = Credentials::new(KEY, SECRET).sign(&[
            ("symbol", "BTCUSDT"),
            ("side", "SELL"),
            ("type", "LIMIT"),
            ("timeInForce", "GTC"),
            ("quantity", "0.01000000"),
            ("price", "52000.00"),
            ("recvWindow", "100"),
            ("timestamp", "1645423376532"),
            ("apiKey", KEY),
        ]);
        assert_eq!(signature, "aa1b5712c094bc4e57c05a1a5c1fd8d88dcd628338ea863fec7b88e59fe2db24");
    }

    #[test]
    fn a_secret_is_not_shown() {
        assert!(!format!("{:?}", Credentials::new(KEY, SECRET)).contains(SECRET));
    }
}
