//! The admin token and the web UI's token, and the throttle on guessing them.

use std::collections::HashMap;
use std::net::{IpAddr, Ipv6Addr};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use ring::digest::{SHA256, digest};
use tracing::warn;

use crate::options::Options;

/// An address may send this many wrong tokens at once, and after that one per `INTERVAL`.
const BURST: u32 = 10;
const INTERVAL: Duration = Duration::from_millis(500);
/// The maximum number of addresses that are tracked separately. All others share one allowance.
const ADDRESSES_MAX: usize = 4_096;
/// Wrong tokens are logged at most this often.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// The access that a token grants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccessLevel {
    /// The web UI: orders of every account, halts and drills. It cannot manage API keys or move funds.
    WebUi,
    /// Everything.
    Admin,
}

/// Too many wrong tokens came from this address, so the token was not checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Throttled {
    pub retry_after: Duration,
}

/// Checks tokens, and limits how fast one address may send wrong ones.
#[derive(Debug, Default)]
pub struct TokenGuard(Mutex<Attempts>);

#[derive(Debug, Default)]
struct Attempts {
    /// When each address has its full allowance again.
    clear_at: HashMap<IpAddr, Instant>,
    logged_at: Option<Instant>,
    unlogged: u64,
}

impl TokenGuard {
    /// Returns the access level of a token; `None` if it is wrong. A throttled address gets an error even
    /// with the right token, because otherwise it could keep guessing.
    pub fn access_level(
        &self,
        options: &Options,
        from: IpAddr,
        sent: &str,
    ) -> Result<Option<AccessLevel>, Throttled> {
        self.access_level_at(options, from, sent, Instant::now())
    }

    fn access_level_at(
        &self,
        options: &Options,
        from: IpAddr,
        sent: &str,
        now: Instant,
    ) -> Result<Option<AccessLevel>, Throttled> {
        // An empty token is not a guess: a browser's first request has none.
        if sent.is_empty() {
            return Ok(None);
        }
        let mut attempts = self.0.lock();
        let network = attempts.network_of(from, now);
        let clear_at = attempts.clear_at.get(&network).map_or(now, |at| now.max(*at));
        let retry_after = (clear_at - now).saturating_sub((BURST - 1) * INTERVAL);
        if !retry_after.is_zero() {
            return Err(Throttled { retry_after });
        }
        let is = |token: &Option<String>| token.as_ref().is_some_and(|it| is_same(it, sent));
        Ok(match (is(&options.admin_token), is(&options.web_ui_token)) {
            (true, _) => Some(AccessLevel::Admin),
            (false, true) => Some(AccessLevel::WebUi),
            (false, false) => {
                attempts.clear_at.insert(network, clear_at + INTERVAL);
                attempts.log(from, now);
                None
            }
        })
    }
}

impl Attempts {
    /// IPv6 addresses are tracked by network, because a client with one address has 2^64 of them.
    fn network_of(&mut self, address: IpAddr, now: Instant) -> IpAddr {
        let network = match address.to_canonical() {
            IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
            address => address,
        };
        if self.clear_at.len() >= ADDRESSES_MAX {
            self.clear_at.retain(|_, at| *at > now);
        }
        let has_room = self.clear_at.len() < ADDRESSES_MAX || self.clear_at.contains_key(&network);
        if has_room { network } else { Ipv6Addr::from_bits(u128::MAX).into() }
    }

    fn log(&mut self, from: IpAddr, now: Instant) {
        if self.logged_at.is_some_and(|at| now < at + LOG_INTERVAL) {
            self.unlogged += 1;
            return;
        }
        self.logged_at = Some(now);
        match std::mem::take(&mut self.unlogged) {
            0 => warn!("a wrong admin token came from {from}"),
            more => {
                warn!("a wrong admin token came from {from}, and {more} more before it")
            }
        }
    }
}

/// Compares digests, so the timing does not reveal where the tokens differ.
fn is_same(token: &str, sent: &str) -> bool {
    digest(&SHA256, token.as_bytes()).as_ref() == digest(&SHA256, sent.as_bytes()).as_ref()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guessing_is_slowed_down_for_that_address_alone() {
        let options = Options { admin_token: Some("right".to_owned()), ..Options::default() };
        let (guard, began) = (TokenGuard::default(), Instant::now());
        let rank = |from: &str, sent, now| {
            guard.access_level_at(&options, from.parse().unwrap(), sent, now)
        };
        let guesses = (0..60_000).filter(|ms| {
            rank(&format!("fd00::{ms:x}"), "wrong", began + Duration::from_millis(*ms)) == Ok(None)
        });
        assert_eq!(guesses.count(), 129);
        let now = began + Duration::from_millis(59_999);
        assert!(rank("fd00::1", "right", now).is_err());
        assert_eq!(rank("fd00::1", "right", now + INTERVAL), Ok(Some(AccessLevel::Admin)));
        for _ in 0..100 {
            assert_eq!(rank("127.0.0.1", "", now), Ok(None));
            assert_eq!(rank("127.0.0.1", "right", now), Ok(Some(AccessLevel::Admin)));
        }
    }
}
