//! Who may run the exchange: whoever has the admin token and, in part, whoever has that of the page.

use ring::hmac;

use super::Host;
use crate::options::Options;

/// What a token opens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rank {
    /// Orders of every account, halts, drills. No keys, no money.
    Page,
    /// Everything.
    Admin,
}

/// The rank of whoever sent this token; none: it is no token of ours.
pub fn rank(options: &Options, host: &Host, sent: &str) -> Option<Rank> {
    let is = |token: &Option<String>| token.as_ref().is_some_and(|it| is_same(host, it, sent));
    match (is(&options.admin_token), is(&options.page_token)) {
        (true, _) => Some(Rank::Admin),
        (false, true) => Some(Rank::Page),
        (false, false) => None,
    }
}

/// Compares in a time that says nothing about where they differ: by keyed digests.
fn is_same(host: &Host, token: &str, sent: &str) -> bool {
    let mut seed = [0u8; 32];
    if host.secrets.random(&mut seed).is_err() {
        return false;
    }
    let key = hmac::Key::new(hmac::HMAC_SHA256, &seed);
    let expected = hmac::sign(&key, token.as_bytes());
    hmac::verify(&key, sent.as_bytes(), expected.as_ref()).is_ok()
}
