//! One connection to JetStream. Each message carries the expected last sequence of the stream. So the stream
//! has no gaps or duplicates, even with another publisher or with late messages from a lost connection.

use std::future::{Future, IntoFuture};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use async_nats::jetstream::context::{
    Context, ContextBuilder, CreateStreamErrorKind, GetStreamErrorKind, PublishError,
    PublishErrorKind, RequestError, RequestErrorKind,
};
use async_nats::jetstream::message::{PublishMessage, StreamMessage};
use async_nats::jetstream::publish::PublishAck;
use async_nats::jetstream::stream::{
    Config, DiscardPolicy, Info, LastRawMessageErrorKind, RetentionPolicy, Stream,
};
use async_nats::jetstream::{self, ErrorCode};
use async_nats::{Client, ConnectErrorKind, ConnectOptions, Event};
use parking_lot::Mutex;

use crate::Options;
use crate::address::{Login, Server};
use crate::error::{FanoutError, tls_advice, tls_cause};
use crate::position::{Id, StoredPosition};
use crate::window::Message;

/// A server that takes longer for any operation counts as down.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of unacknowledged messages in flight. The NATS client is set to allow twice as many.
pub(crate) const IN_FLIGHT_MAX: usize = 1_024;

/// Headers of messages with events.
const LOG_ID: &str = "Outcry-Log";
const HASH: &str = "Outcry-Hash";
const MESSAGE_ID: &str = "Nats-Msg-Id";

/// JetStream's acknowledgement of one message.
pub(crate) type Ack = Pin<Box<dyn Future<Output = Result<PublishAck, PublishError>> + Send>>;

/// The reason why the connection has failed, once it is known.
type FirstError = Arc<Mutex<Option<String>>>;

pub(crate) struct Connection {
    client: Client,
    context: Context,
    stream: String,
    subject: String,
    /// The subjects that the stream takes, with wildcards.
    filters: Vec<String>,
    server: Server,
    log_id: String,
    /// The stream sequence of the last message that was sent.
    sent: u64,
    acknowledged: u64,
    first_error: FirstError,
}

impl Connection {
    pub(crate) async fn open(
        server: Server,
        options: &Options,
        log_id: String,
    ) -> Result<Connection, FanoutError> {
        let first_error = FirstError::default();
        let noting = Arc::clone(&first_error);
        let mut connect = ConnectOptions::new()
            .name("outcry fan-out")
            .connection_timeout(TIMEOUT)
            .request_timeout(Some(TIMEOUT))
            // The publisher reconnects by itself, and then queries the stream's position.
            .max_reconnects(1)
            .ignore_discovered_servers()
            // TLS is used if the URL or the server requires it. Certificates alone do not enable it.
            .tls_optional()
            .event_callback(move |event| {
                record_error(&noting, &event);
                async {}
            });
        if server.is_tls() || options.has_certificates {
            connect = connect.tls_client_config(options.tls.clone());
        }
        if let Some(name) = &server.tls_name {
            connect = connect.tls_server_name(name);
        }
        connect = match server.login.clone() {
            Login::Anonymous => connect,
            Login::Token(token) => connect.token(token),
            Login::User { name, password } => connect.user_and_password(name, password),
        };
        let client = connect.connect(server.address.clone()).await.map_err(|error| match error
            .kind()
        {
            ConnectErrorKind::AuthorizationViolation | ConnectErrorKind::Authentication => {
                FanoutError::LoginRejected { server: server.to_string() }
            }
            kind if kind == ConnectErrorKind::Tls || tls_cause(&error).is_some() => {
                let next = tls_advice(tls_cause(&error));
                FanoutError::Tls { server: server.to_string(), why: error.to_string(), next }
            }
            _ => FanoutError::Unreachable { server: server.to_string(), why: error.to_string() },
        })?;
        let context = ContextBuilder::new().timeout(TIMEOUT).max_ack_inflight(2 * IN_FLIGHT_MAX);
        Ok(Connection {
            context: context.build(client.clone()),
            client,
            filters: Vec::new(),
            stream: options.stream.clone(),
            subject: options.subject.clone(),
            server,
            log_id,
            sent: 0,
            acknowledged: 0,
            first_error,
        })
    }

    /// The servers of the cluster, as this one announces them.
    pub(crate) fn peers(&self) -> Vec<Server> {
        let Some(announced) = self.client.try_server_info() else { return Vec::new() };
        let is_encrypted = self.server.is_tls() || announced.tls_required;
        announced.connect_urls.iter().filter_map(|it| self.server.peer(it, is_encrypted)).collect()
    }

    /// Returns the stream's position, and creates the stream if it does not exist.
    pub(crate) async fn stream_position(
        &mut self,
        options: &Options,
    ) -> Result<StoredPosition, FanoutError> {
        let stream = match self.context.get_stream(&self.stream).await {
            Ok(stream) => stream,
            Err(error) => match error.kind() {
                GetStreamErrorKind::JetStream(error)
                    if error.error_code() == ErrorCode::STREAM_NOT_FOUND =>
                {
                    self.create(options).await?
                }
                GetStreamErrorKind::JetStream(error) => return Err(self.rejection(&error)),
                _ if is_timeout(&error) => return Err(self.no_response(&error)),
                _ => return Err(self.no_jetstream(&error)),
            },
        };
        let config = &stream.cached_info().config;
        if let Some(why) = unsuitable(config) {
            return Err(FanoutError::Unsuitable { stream: self.stream.clone(), why });
        }
        self.filters.clone_from(&config.subjects);
        let last = stream.cached_info().state.last_sequence;
        (self.sent, self.acknowledged) = (last, last);
        let mut stored = StoredPosition::default();
        let streams = format!("{}.streams.>", self.subject);
        if let Some(message) = self.last(&stream, &streams).await? {
            stored.add(self.id_of(&message)?, 0);
        }
        if let Some(message) = self.last(&stream, &format!("{}.events", self.subject)).await? {
            let header = |name| message.headers.get(name).map(|value| value.as_str().to_owned());
            let (log_id, hash) = (header(LOG_ID), header(HASH));
            let hash = hash.and_then(|hash| u64::from_str_radix(&hash, 16).ok());
            match (log_id, hash) {
                (Some(log_id), Some(hash)) if log_id == self.log_id => {
                    stored.add(self.id_of(&message)?, hash);
                }
                (log_id, _) => {
                    return Err(FanoutError::Foreign { stream: self.stream.clone(), log_id });
                }
            }
        }
        Ok(stored)
    }

    async fn create(&self, options: &Options) -> Result<Stream<Info>, FanoutError> {
        let config = Config {
            name: self.stream.clone(),
            description: Some(format!("outcry, log {}", self.log_id)),
            subjects: vec![format!("{}.>", self.subject)],
            max_bytes: i64::try_from(options.stream_bytes_max).unwrap_or(i64::MAX),
            discard: DiscardPolicy::Old,
            num_replicas: usize::from(options.stream_replicas),
            ..Config::default()
        };
        self.context.create_stream(config).await.map_err(|error| match error.kind() {
            CreateStreamErrorKind::JetStream(error) => self.not_created(&error),
            CreateStreamErrorKind::TimedOut => self.no_response(&error),
            _ => self.no_jetstream(&error),
        })
    }

    async fn last(
        &self,
        stream: &Stream<Info>,
        subject: &str,
    ) -> Result<Option<StreamMessage>, FanoutError> {
        match stream.get_last_raw_message_by_subject(subject).await {
            Ok(message) => Ok(Some(message)),
            Err(error) => match error.kind() {
                LastRawMessageErrorKind::NoMessageFound => Ok(None),
                LastRawMessageErrorKind::JetStream(error) => Err(self.rejection(&error)),
                _ => Err(self.no_response(&error)),
            },
        }
    }

    fn id_of(&self, message: &StreamMessage) -> Result<Id, FanoutError> {
        let id = message.headers.get(MESSAGE_ID).and_then(|id| id.as_str().parse().ok());
        id.ok_or_else(|| FanoutError::Foreign { stream: self.stream.clone(), log_id: None })
    }

    /// Sends a message after the last one that was sent.
    pub(crate) async fn send(&mut self, message: &Message) -> Result<Ack, FanoutError> {
        if !self.filters.iter().any(|filter| matches_subject(filter, &message.subject)) {
            return Err(self.no_subject());
        }
        let mut publish = PublishMessage::build()
            .payload(message.payload.clone())
            .message_id(message.id.to_string())
            .expected_stream(&self.stream)
            .expected_last_sequence(self.sent);
        if let Id::Events(_) = message.id {
            publish = publish
                .header(LOG_ID, self.log_id.as_str())
                .header(HASH, format!("{:016x}", message.hash).as_str());
        }
        let sent = self.context.send_publish(message.subject.clone(), publish).await;
        self.sent += 1;
        sent.map(IntoFuture::into_future).map_err(|error| self.failure(&error))
    }

    /// Handles the acknowledgement of the oldest unacknowledged message.
    pub(crate) fn acknowledge(
        &mut self,
        response: Result<PublishAck, PublishError>,
    ) -> Result<(), FanoutError> {
        let ack = response.map_err(|error| self.failure(&error))?;
        self.acknowledged += 1;
        // A duplicate at exactly this sequence is the same message, sent earlier over a lost connection.
        match ack.sequence == self.acknowledged {
            true => Ok(()),
            false => Err(FanoutError::DuplicateIds { stream: self.stream.clone() }),
        }
    }

    /// Errors: the connection has ended.
    pub(crate) fn check(&self) -> Result<(), FanoutError> {
        match &*self.first_error.lock() {
            Some(why) => Err(self.lost(why)),
            None => Ok(()),
        }
    }

    fn failure(&self, error: &PublishError) -> FanoutError {
        match error.kind() {
            PublishErrorKind::WrongLastSequence | PublishErrorKind::WrongLastMessageId => {
                FanoutError::Overtaken
            }
            // The stream takes the subject, but no server listens for it.
            PublishErrorKind::StreamNotFound | PublishErrorKind::TimedOut => {
                self.no_response(error)
            }
            PublishErrorKind::MaxPayloadExceeded => FanoutError::TooLong { why: error.to_string() },
            PublishErrorKind::Other => {
                let source = std::error::Error::source(error);
                match source.and_then(|source| source.downcast_ref::<jetstream::Error>()) {
                    Some(rejection) => self.rejection(rejection),
                    None => self.lost(error),
                }
            }
            _ => self.unless_lost(self.lost(error)),
        }
    }

    fn rejection(&self, error: &jetstream::Error) -> FanoutError {
        let (stream, why) = (self.stream.clone(), error.to_string());
        match error.error_code() {
            ErrorCode::JETSTREAM_NOT_ENABLED | ErrorCode::JETSTREAM_NOT_ENABLED_FOR_ACCOUNT => {
                self.no_jetstream(error)
            }
            ErrorCode::STREAM_NOT_MATCH => self.no_subject(),
            ErrorCode::CLUSTER_NOT_AVAILABLE
            | ErrorCode::CLUSTER_NOT_ACTIVE
            | ErrorCode::CLUSTER_NOT_LEADER
            | ErrorCode::CLUSTER_INCOMPLETE
            | ErrorCode::STREAM_OFFLINE => self.no_response(error),
            ErrorCode::STREAM_STORE_FAILED => FanoutError::Full { stream, why },
            ErrorCode::STREAM_MESSAGE_EXCEEDS_MAXIMUM => {
                FanoutError::Rejected { stream, why, next: "raise max_msg_size of the stream" }
            }
            code if is_out_of_room(code) => {
                let next = "raise the storage limit of the server or the account, or lower max_bytes of \
                            its streams";
                FanoutError::Rejected { stream, why, next }
            }
            _ => FanoutError::Rejected { stream, why, next: "see the log of nats-server" },
        }
    }

    /// JetStream reserves `max_bytes` on as many servers as a new stream has replicas.
    fn not_created(&self, error: &jetstream::Error) -> FanoutError {
        let next = match error.error_code() {
            ErrorCode::CLUSTER_NO_PEERS | ErrorCode::INSUFFICIENT_RESOURCES => {
                "too few servers have room for it; lower fanout.stream_replicas or \
                 fanout.stream_bytes_max, or start more servers"
            }
            code if is_out_of_room(code) => {
                "lower fanout.stream_bytes_max, or raise the storage limit of the server or the account"
            }
            ErrorCode::STREAM_REPLICAS_NOT_SUPPORTED => {
                "set fanout.stream_replicas to 1, or run NATS as a cluster"
            }
            ErrorCode::STREAM_SUBJECT_OVERLAP => {
                "set fanout.subject to a name of its own, or name the other stream in fanout.stream"
            }
            ErrorCode::MAXIMUM_STREAMS_LIMIT => {
                "delete a stream, or raise max_streams of the account"
            }
            _ => return self.rejection(error),
        };
        FanoutError::Rejected { stream: self.stream.clone(), why: error.to_string(), next }
    }

    fn no_subject(&self) -> FanoutError {
        FanoutError::NoSubject {
            stream: self.stream.clone(),
            subject: format!("{}.>", self.subject),
        }
    }

    fn no_response(&self, why: &impl ToString) -> FanoutError {
        self.unless_lost(FanoutError::NoAnswer {
            stream: self.stream.clone(),
            why: why.to_string(),
        })
    }

    fn no_jetstream(&self, why: &impl ToString) -> FanoutError {
        self.unless_lost(FanoutError::NoJetStream {
            server: self.server.to_string(),
            why: why.to_string(),
        })
    }

    /// An earlier error of the connection is the real cause.
    fn unless_lost(&self, error: FanoutError) -> FanoutError {
        self.check().err().unwrap_or(error)
    }

    fn lost(&self, why: &impl ToString) -> FanoutError {
        FanoutError::Unreachable { server: self.server.to_string(), why: why.to_string() }
    }
}

fn is_timeout(error: &impl std::error::Error) -> bool {
    let request = error.source().and_then(|source| source.downcast_ref::<RequestError>());
    request.is_some_and(|request| request.kind() == RequestErrorKind::TimedOut)
}

fn is_out_of_room(code: ErrorCode) -> bool {
    [
        ErrorCode::ACCOUNT_RESOURCES_EXCEEDED,
        ErrorCode::INSUFFICIENT_RESOURCES,
        ErrorCode::STORAGE_RESOURCES_EXCEEDED,
        ErrorCode::MEMORY_RESOURCES_EXCEEDED,
        ErrorCode::STREAM_MAX_STREAM_BYTES_EXCEEDED,
    ]
    .contains(&code)
}

/// Returns why a stream cannot be used. The publisher needs acknowledgements, and the last message to resume
/// from.
fn unsuitable(config: &Config) -> Option<&'static str> {
    match config.retention {
        RetentionPolicy::Interest => {
            Some("its retention is `interest`, which deletes the last message")
        }
        RetentionPolicy::WorkQueue => {
            Some("its retention is `workqueue`, which deletes the last message")
        }
        RetentionPolicy::Limits => config.no_ack.then_some("it sends no acknowledgements"),
    }
}

/// `*` matches one token of a subject, and `>` all remaining tokens.
fn matches_subject(filter: &str, subject: &str) -> bool {
    let mut tokens = subject.split('.');
    for wanted in filter.split('.') {
        match (wanted, tokens.next()) {
            (">", Some(_)) => return true,
            (_, Some(token)) if wanted == "*" || wanted == token => {}
            _ => return false,
        }
    }
    tokens.next().is_none()
}

/// Records the first error.
fn record_error(first_error: &FirstError, event: &Event) {
    let why = match event {
        Event::Disconnected | Event::Closed => "the connection has ended".to_owned(),
        Event::ServerError(error) => error.to_string(),
        Event::ClientError(error) => error.to_string(),
        _ => return,
    };
    first_error.lock().get_or_insert(why);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcards_match_whole_tokens() {
        for filter in [">", "a.>", "a.*.c", "a.b.c"] {
            assert!(matches_subject(filter, "a.b.c"), "{filter}");
        }
        for filter in ["a", "a.*", "a.b.c.>", "a.b.cd", "b.>"] {
            assert!(!matches_subject(filter, "a.b.c"), "{filter}");
        }
    }
}
