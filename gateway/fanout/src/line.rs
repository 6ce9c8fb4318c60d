//! One connection to JetStream. Each message says which one must be the last before it, so the stream has
//! no gap and nothing twice, whoever else publishes and whatever a lost connection had under way.

use std::future::{Future, IntoFuture};
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_nats::jetstream::context::{
    Context, ContextBuilder, CreateStreamErrorKind, GetStreamErrorKind, PublishError,
    PublishErrorKind,
};
use async_nats::jetstream::message::{PublishMessage, StreamMessage};
use async_nats::jetstream::publish::PublishAck;
use async_nats::jetstream::stream::{Config, DiscardPolicy, Info, LastRawMessageErrorKind, Stream};
use async_nats::jetstream::{self, ErrorCode};
use async_nats::{ConnectErrorKind, ConnectOptions, Event};

use crate::Options;
use crate::address::Login;
use crate::place::{Id, Stored};
use crate::trouble::Trouble;
use crate::window::Message;

/// A server that takes longer for anything counts as gone.
const PATIENCE: Duration = Duration::from_secs(5);
/// Messages under way: twice what the publisher sends before it waits.
pub(crate) const UNDER_WAY_MAX: usize = 1_024;

/// Headers of messages with events.
const LOG_ID: &str = "Outcry-Log";
const HASH: &str = "Outcry-Hash";
const MESSAGE_ID: &str = "Nats-Msg-Id";

/// JetStream's answer to one message.
pub(crate) type Ack = Pin<Box<dyn Future<Output = Result<PublishAck, PublishError>> + Send>>;

/// Why the connection is no good any more, once it is known.
type Broken = Arc<Mutex<Option<String>>>;

pub(crate) struct Line {
    context: Context,
    stream: String,
    subject: String,
    server: String,
    log_id: String,
    /// The place in the stream of the last message that was sent.
    sent: u64,
    acknowledged: u64,
    broken: Broken,
}

impl Line {
    pub(crate) async fn open(options: &Options, log_id: String) -> Result<Line, Trouble> {
        let broken = Broken::default();
        let (server, address) = (options.address.to_string(), &options.address);
        let noting = Arc::clone(&broken);
        let mut connect = ConnectOptions::new()
            .name("outcry fan-out")
            .connection_timeout(PATIENCE)
            .request_timeout(Some(PATIENCE))
            // The publisher connects anew, and then asks where it stands.
            .max_reconnects(1)
            .ignore_discovered_servers()
            .event_callback(move |event| {
                note(&noting, &event);
                async {}
            });
        if address.is_tls() {
            connect = connect.tls_client_config(options.tls.clone());
        }
        connect = match address.login.clone() {
            Login::Nobody => connect,
            Login::Token(token) => connect.token(token),
            Login::User { name, password } => connect.user_and_password(name, password),
        };
        let client =
            connect.connect(address.server.clone()).await.map_err(|error| match error.kind() {
                ConnectErrorKind::AuthorizationViolation | ConnectErrorKind::Authentication => {
                    Trouble::LoginRefused { server: server.clone() }
                }
                _ => Trouble::Unreachable { server: server.clone(), why: error.to_string() },
            })?;
        let context = ContextBuilder::new().timeout(PATIENCE).max_ack_inflight(2 * UNDER_WAY_MAX);
        Ok(Line {
            context: context.build(client),
            stream: options.stream.clone(),
            subject: options.subject.clone(),
            server,
            log_id,
            sent: 0,
            acknowledged: 0,
            broken,
        })
    }

    /// How far the stream is; creates it if there is none.
    pub(crate) async fn look(&mut self, options: &Options) -> Result<Stored, Trouble> {
        let stream = match self.context.get_stream(&self.stream).await {
            Ok(stream) => stream,
            Err(error) => match error.kind() {
                GetStreamErrorKind::JetStream(error)
                    if error.error_code() == ErrorCode::STREAM_NOT_FOUND =>
                {
                    self.create(options).await?
                }
                GetStreamErrorKind::JetStream(error) => return Err(self.refusal(&error)),
                _ => return Err(self.no_jetstream(&error)),
            },
        };
        let last = stream.cached_info().state.last_sequence;
        (self.sent, self.acknowledged) = (last, last);
        let mut stored = Stored::default();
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
                    return Err(Trouble::Foreign { stream: self.stream.clone(), log_id });
                }
            }
        }
        Ok(stored)
    }

    async fn create(&self, options: &Options) -> Result<Stream<Info>, Trouble> {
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
            CreateStreamErrorKind::JetStream(error) => self.refusal(&error),
            _ => self.no_jetstream(&error),
        })
    }

    async fn last(
        &self,
        stream: &Stream<Info>,
        subject: &str,
    ) -> Result<Option<StreamMessage>, Trouble> {
        match stream.get_last_raw_message_by_subject(subject).await {
            Ok(message) => Ok(Some(message)),
            Err(error) => match error.kind() {
                LastRawMessageErrorKind::NoMessageFound => Ok(None),
                LastRawMessageErrorKind::JetStream(error) => Err(self.refusal(&error)),
                _ => Err(self.lost(&error)),
            },
        }
    }

    fn id_of(&self, message: &StreamMessage) -> Result<Id, Trouble> {
        let id = message.headers.get(MESSAGE_ID).and_then(|id| id.as_str().parse().ok());
        id.ok_or_else(|| Trouble::Foreign { stream: self.stream.clone(), log_id: None })
    }

    /// Sends a message behind the last one that was sent.
    pub(crate) async fn send(&mut self, message: &Message) -> Result<Ack, Trouble> {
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

    /// Reads the answer to the oldest message that has none yet.
    pub(crate) fn acknowledge(
        &mut self,
        answer: Result<PublishAck, PublishError>,
    ) -> Result<(), Trouble> {
        let ack = answer.map_err(|error| self.failure(&error))?;
        self.acknowledged += 1;
        // A duplicate at this very place is the same message, which a lost connection had under way.
        match ack.sequence == self.acknowledged {
            true => Ok(()),
            false => Err(Trouble::Remembered { stream: self.stream.clone() }),
        }
    }

    /// Errors: the connection has ended.
    pub(crate) fn check(&self) -> Result<(), Trouble> {
        match &*self.broken.lock().unwrap_or_else(PoisonError::into_inner) {
            Some(why) => Err(self.lost(why)),
            None => Ok(()),
        }
    }

    fn failure(&self, error: &PublishError) -> Trouble {
        match error.kind() {
            PublishErrorKind::WrongLastSequence | PublishErrorKind::WrongLastMessageId => {
                Trouble::Overtaken
            }
            PublishErrorKind::StreamNotFound => Trouble::NoSubject {
                stream: self.stream.clone(),
                subject: format!("{}.>", self.subject),
            },
            PublishErrorKind::MaxPayloadExceeded => Trouble::TooLong { why: error.to_string() },
            PublishErrorKind::Other => {
                let source = std::error::Error::source(error);
                match source.and_then(|source| source.downcast_ref::<jetstream::Error>()) {
                    Some(refusal) => self.refusal(refusal),
                    None => self.lost(error),
                }
            }
            _ => match self.check() {
                Err(trouble) => trouble,
                Ok(()) => self.lost(error),
            },
        }
    }

    fn refusal(&self, error: &jetstream::Error) -> Trouble {
        let (stream, why) = (self.stream.clone(), error.to_string());
        match error.error_code() {
            ErrorCode::JETSTREAM_NOT_ENABLED | ErrorCode::JETSTREAM_NOT_ENABLED_FOR_ACCOUNT => {
                self.no_jetstream(error)
            }
            ErrorCode::STREAM_NOT_MATCH => {
                Trouble::NoSubject { stream, subject: format!("{}.>", self.subject) }
            }
            ErrorCode::STREAM_STORE_FAILED
            | ErrorCode::STREAM_MESSAGE_EXCEEDS_MAXIMUM
            | ErrorCode::ACCOUNT_RESOURCES_EXCEEDED
            | ErrorCode::INSUFFICIENT_RESOURCES
            | ErrorCode::STORAGE_RESOURCES_EXCEEDED
            | ErrorCode::MEMORY_RESOURCES_EXCEEDED => Trouble::Full { stream, why },
            _ => Trouble::Refused { stream, why },
        }
    }

    fn no_jetstream(&self, why: &impl ToString) -> Trouble {
        match self.check() {
            Err(trouble) => trouble,
            Ok(()) => Trouble::NoJetStream { server: self.server.clone(), why: why.to_string() },
        }
    }

    fn lost(&self, why: &impl ToString) -> Trouble {
        Trouble::Unreachable { server: self.server.clone(), why: why.to_string() }
    }
}

/// Keeps the first thing that went wrong.
fn note(broken: &Broken, event: &Event) {
    let why = match event {
        Event::Disconnected | Event::Closed => "the connection has ended".to_owned(),
        Event::ServerError(error) => error.to_string(),
        Event::ClientError(error) => error.to_string(),
        _ => return,
    };
    broken.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert(why);
}
