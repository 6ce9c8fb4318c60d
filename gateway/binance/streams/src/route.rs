//! WebSocket routes for market streams, and for user data by listen key.

use std::sync::Arc;
use std::time::Duration;

use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::state::{ClientApi, Host, ViewCore};
use gateway_core::wire::outbox::Outbox;
use protocol::{AccountId, ApiKey, Stamp};

use super::control::Request;
use super::name::{Name, Stream};

/// The streams of a path.
pub struct Route {
    /// Returns the stream that a name stands for on a JSON connection.
    pub stream_of: fn(&Name) -> Option<Stream>,
    /// `None` if listen keys are not accepted as names.
    pub user_data: Option<EventFilters>,
    /// How many control messages, pings and pongs a client may send in a second.
    pub messages_per_second: u32,
    pub pong_timeout: Duration,
}

/// Listen keys, each with the only event types that a connection wants of it.
pub type EventFilters = Vec<(String, Vec<String>)>;

/// What a request does with a listen key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListenKeyAction {
    Start,
    Keep,
    Close,
}

/// A request about a listen key, from an API key that may read user data.
#[derive(Debug)]
pub struct ListenKeyRequest {
    pub action: ListenKeyAction,
    pub account: AccountId,
    pub api_key: ApiKey,
    /// Whether the API key is unlimited.
    pub is_operator: bool,
    /// The listen key that it names.
    pub listen_key: Option<String>,
}

/// The user data of spot or of futures by listen key. One connection may have both that and market streams.
pub trait UserStreams: ClientApi {
    fn handle_listen_key(
        &mut self,
        core: &ViewCore,
        request: &ListenKeyRequest,
    ) -> Result<String, ApiError>;

    /// Returns the API key that created this listen key, if the listen key is valid.
    fn owner_of_listen_key(&self, listen_key: &str) -> Option<ApiKey>;

    /// Ends a listen key now, and notifies its subscribers.
    fn expire_listen_key(&mut self, listen_key: &str, time: Stamp);

    /// Applies a control message to the user data, after the market streams have executed it. The names in the URL
    /// come as a subscription too.
    fn follow(&mut self, core: &ViewCore, to: &Subscriber, request: &Request, is_combined: bool);

    fn disconnect(&mut self, subscriber: &Subscriber);
}

/// A stream connection that may subscribe to user data.
#[derive(Debug, Clone)]
pub struct Subscriber {
    pub outbox: Arc<Outbox>,
    /// Number of the connection.
    pub connection: u64,
    pub unit: TimeUnit,
    pub events: Arc<EventFilters>,
}

/// Generates a listen key of letters and digits.
pub fn generate_listen_key(host: &Host, length: usize) -> Result<String, ApiError> {
    let mut bytes = vec![0u8; length];
    host.secrets.random(&mut bytes).map_err(|_| ApiError::new(-1000, "no randomness"))?;
    const ALPHABET: &[u8; 64] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyzXZ";
    Ok(bytes.iter().map(|byte| char::from(ALPHABET[usize::from(byte & 63)])).collect())
}
