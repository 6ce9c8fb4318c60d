//! Request weights and raw requests of clients, and the bans of those who do not back off.

use core::fmt;
use core::net::IpAddr;
use std::collections::HashMap;

use protocol::command::ApiKey;
use protocol::{DAY_NS, MINUTE_NS, RateLimitKind, Stamp};

use super::recent::RecentMap;
use super::{RateLimitStatus, Rule, Rules, Statuses, Windows, seconds_until};

/// The maximum number of clients whose counts are kept.
pub const CLIENTS_MAX: usize = 32_768;
/// The maximum number of bans that are kept. Above it, the ban that ends first is lifted.
pub const BANS_MAX: usize = 4_096;
/// The number of 429 rejections in one window after which the next request causes a ban.
pub const REJECTIONS_MAX: u32 = 10;
/// The length of the first ban; each further one is twice as long.
pub const BAN_NS: u64 = 2 * MINUTE_NS;
pub const BAN_NS_MAX: u64 = 3 * DAY_NS;
/// This long after its end, a ban no longer makes the next one longer. Our choice: Binance publishes no
/// number.
pub const BAN_REMEMBERED_NS: u64 = DAY_NS;

/// The address and the connection that a request comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PeerId {
    pub address: IpAddr,
    /// Number of the connection.
    pub connection: u64,
    /// Whether it is counted by its address even on loopback.
    pub limits_by_address: bool,
    /// The request says that it is from the web UI or from one of outcry's commands.
    pub is_own_tool: bool,
}

/// A rate-limit key. Requests count for their address, as at Binance. Programs on this machine share one address, so
/// there are two exceptions on loopback: a signed request counts for its API key, and an unsigned one of outcry's own
/// tools for its connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ClientId {
    /// Never an IPv4 address written as IPv6.
    Address(IpAddr),
    Key(ApiKey),
    Connection(u64),
}

impl ClientId {
    /// Anybody can name a key, so `signed_by` must be proved by a signature.
    #[inline]
    pub fn of(peer: PeerId, signed_by: Option<ApiKey>) -> ClientId {
        let address = peer.address.to_canonical();
        match signed_by {
            Some(key) if address.is_loopback() && !peer.limits_by_address => ClientId::Key(key),
            None if address.is_loopback() && peer.is_own_tool => {
                ClientId::Connection(peer.connection)
            }
            _ => ClientId::Address(address),
        }
    }

    /// A connection is closed instead of banned.
    const fn may_be_banned(&self) -> bool {
        matches!(self, ClientId::Address(_) | ClientId::Key(_))
    }
}

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ClientId::Address(address) => address.fmt(f),
            ClientId::Key(key) => key.fmt(f),
            ClientId::Connection(number) => write!(f, "connection {number}"),
        }
    }
}

/// The rejection of a request because of a rate limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RateLimitExceeded {
    /// The limit that was hit. For a ban, the limit that caused it.
    pub hit: RateLimitStatus,
    pub now: Stamp,
    pub retry_at: Stamp,
    pub retry_after_seconds: u64,
    pub ban_until: Option<Stamp>,
}

/// The request limit usage of all clients of one gateway.
#[derive(Debug)]
pub struct Usage {
    clients: RecentMap<ClientId, Client>,
    /// Active bans, and those that ended less than [`BAN_REMEMBERED_NS`] ago.
    bans: HashMap<ClientId, Ban>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Client {
    weights: Windows,
    raw_requests: Windows,
    /// The number of requests rejected before `rejections_end`.
    rejections: u32,
    rejections_end: Stamp,
}

/// A limit that is exceeded, and the end of its window.
type Hit = (RateLimitStatus, Stamp);

impl Client {
    /// Counts one request. Returns the weights used, and the exceeded limit whose window ends last.
    fn count(&mut self, rules: &Rules, weight: u32, now: Stamp) -> (Statuses, Option<Hit>) {
        let of_weight = rules.of(RateLimitKind::RequestWeight);
        let of_requests = rules.of(RateLimitKind::RawRequests);
        let weights = Statuses::of(of_weight, |rule| self.weights.add(rule, weight, now));
        let requests = Statuses::of(of_requests, |rule| self.raw_requests.add(rule, 1, now));
        let hits = hits(of_weight, &weights, now).chain(hits(of_requests, &requests, now));
        (weights, hits.max_by_key(|(_, end)| *end))
    }

    /// Counts one rejection until `end`. Returns `true` if it is one too many; the count then restarts.
    fn reject(&mut self, end: Stamp, now: Stamp) -> bool {
        let earlier = if now < self.rejections_end { self.rejections } else { 0 };
        let is_too_many = earlier >= REJECTIONS_MAX;
        self.rejections = if is_too_many { 0 } else { earlier + 1 };
        self.rejections_end = end;
        is_too_many
    }
}

fn hits(rules: &[Rule], used: &[RateLimitStatus], now: Stamp) -> impl Iterator<Item = Hit> {
    let exceeded = rules.iter().zip(used).filter(|(_, status)| status.count > status.limit);
    exceeded.map(move |(rule, status)| (*status, rule.window_end(now)))
}

#[derive(Debug, Clone, Copy)]
struct Ban {
    until: Stamp,
    duration_ns: u64,
    hit: RateLimitStatus,
}

impl Ban {
    const fn is_forgotten(&self, now: Stamp) -> bool {
        self.until.0.saturating_add(BAN_REMEMBERED_NS) <= now.0
    }

    fn rejection(&self, now: Stamp) -> RateLimitExceeded {
        let retry_after_seconds = seconds_until(self.until, now);
        let ban_until = Some(self.until);
        RateLimitExceeded {
            hit: self.hit,
            now,
            retry_at: self.until,
            retry_after_seconds,
            ban_until,
        }
    }
}

impl Default for Usage {
    fn default() -> Usage {
        Usage::new(CLIENTS_MAX)
    }
}

impl Usage {
    /// Keeps the last `clients_max / 2` clients and at most `clients_max`. An evicted client starts at 0, but
    /// stays banned.
    pub fn new(clients_max: usize) -> Usage {
        Usage { clients: RecentMap::new(clients_max), bans: HashMap::new() }
    }

    /// Counts a request, then checks the limits. A client that is over a limit stays over it until the window
    /// ends. Requests during a ban are not counted. Returns the weights used.
    ///
    /// # Errors
    ///
    /// The client is over a limit. After [`REJECTIONS_MAX`] rejections it is banned, if its kind of key can
    /// be.
    pub fn charge(
        &mut self,
        rules: &Rules,
        client: &ClientId,
        weight: u32,
        now: Stamp,
    ) -> Result<Statuses, RateLimitExceeded> {
        if let Some(ban) = self.active_ban(client, now) {
            return Err(ban.rejection(now));
        }
        if rules.of(RateLimitKind::RequestWeight).is_empty()
            && rules.of(RateLimitKind::RawRequests).is_empty()
        {
            return Ok(Statuses::EMPTY);
        }
        let counts = self.clients.entry(client);
        let (used, hit) = counts.count(rules, weight, now);
        let Some((hit, retry_at)) = hit else { return Ok(used) };
        if client.may_be_banned() && counts.reject(retry_at, now) {
            return Err(self.ban(client, hit, now).rejection(now));
        }
        let retry_after_seconds = seconds_until(retry_at, now);
        Err(RateLimitExceeded { hit, now, retry_at, retry_after_seconds, ban_until: None })
    }

    /// Refunds weight that was charged at `charged`, unless that window has ended.
    #[inline]
    pub fn refund(&mut self, rules: &Rules, client: &ClientId, weight: u32, charged: Stamp) {
        if let Some(counts) = self.clients.get_mut(client) {
            for rule in rules.of(RateLimitKind::RequestWeight) {
                counts.weights.refund(rule, weight, charged);
            }
        }
    }

    /// The weights used, for the headers `X-MBX-USED-WEIGHT-*` and for `rateLimits`.
    #[inline]
    pub fn used(&self, rules: &Rules, client: &ClientId, now: Stamp) -> Statuses {
        let counts = self.clients.get(client);
        Statuses::of(rules.of(RateLimitKind::RequestWeight), |rule| {
            counts.map_or(0, |counts| counts.weights.count(rule, now))
        })
    }

    /// Returns all banned clients, in the order of [`ClientId`].
    pub fn bans(&self, now: Stamp) -> Vec<(ClientId, Stamp)> {
        let lasting = self.bans.iter().filter(|(_, ban)| now < ban.until);
        let mut list: Vec<_> = lasting.map(|(client, ban)| (*client, ban.until)).collect();
        list.sort_unstable();
        list
    }

    /// Lifts a ban, and clears the client's ban history and usage. Returns `false` if it had no recorded ban.
    pub fn lift(&mut self, client: &ClientId) -> bool {
        let is_lifted = self.bans.remove(client).is_some();
        if is_lifted && let Some(counts) = self.clients.get_mut(client) {
            *counts = Client::default();
        }
        is_lifted
    }

    pub fn lift_all(&mut self) {
        let banned: Vec<ClientId> = self.bans.keys().copied().collect();
        for client in banned {
            self.lift(&client);
        }
    }

    fn active_ban(&self, client: &ClientId, now: Stamp) -> Option<&Ban> {
        self.bans.get(client).filter(|ban| now < ban.until)
    }

    fn ban(&mut self, client: &ClientId, hit: RateLimitStatus, now: Stamp) -> Ban {
        let earlier = self.bans.get(client).filter(|ban| !ban.is_forgotten(now));
        let duration_ns =
            earlier.map_or(BAN_NS, |ban| ban.duration_ns.saturating_mul(2).min(BAN_NS_MAX));
        let ban = Ban { until: Stamp(now.0.saturating_add(duration_ns)), duration_ns, hit };
        if !self.bans.contains_key(client) {
            self.make_room_for_a_ban(now);
        }
        self.bans.insert(*client, ban);
        ban
    }

    /// Scans all bans, but only when there are [`BANS_MAX`].
    fn make_room_for_a_ban(&mut self, now: Stamp) {
        if self.bans.len() < BANS_MAX {
            return;
        }
        self.bans.retain(|_, ban| !ban.is_forgotten(now));
        if self.bans.len() < BANS_MAX {
            return;
        }
        let first = self.bans.iter().min_by_key(|(client, ban)| (ban.until, **client));
        if let Some(client) = first.map(|(client, _)| *client) {
            self.bans.remove(&client);
        }
    }
}
