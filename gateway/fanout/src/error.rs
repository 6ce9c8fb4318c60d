//! Errors in publishing to JetStream. Each message names the cause and the next step.

use std::error::Error;
use std::io;

use async_nats::rustls::{self, CertificateError};

/// The reason why publishing is interrupted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum FanoutError {
    /// The connection failed or was lost.
    #[error("no connection to NATS at {server} ({why}): {}", connection_advice(.why))]
    Unreachable { server: String, why: String },
    #[error("no TLS with NATS at {server} ({why}): {next}")]
    Tls { server: String, why: String, next: &'static str },
    /// The server is reachable, but the stream has no leader or was deleted.
    #[error(
        "stream {stream} does not respond ({why}), as during a leader election: if this lasts, \
         check that most of its servers run"
    )]
    NoAnswer { stream: String, why: String },
    /// The stream is configured so that messages cannot be published exactly once.
    #[error(
        "stream {stream} cannot be used, because {why}: delete it, or set fanout.stream and \
         fanout.subject to new names, to get a stream with retention `limits`"
    )]
    Unsuitable { stream: String, why: &'static str },
    #[error("NATS at {server} rejects the login: correct name and password in fanout.url")]
    LoginRejected { server: String },
    #[error(
        "NATS at {server} has no JetStream for this login ({why}): start nats-server with `-js`, \
         or enable it for the account"
    )]
    NoJetStream { server: String, why: String },
    /// JetStream rejected a message or a new stream.
    #[error("JetStream rejects stream {stream} ({why}): {next}")]
    Rejected { stream: String, why: String, next: &'static str },
    #[error("stream {stream} is full ({why}): raise its limits, or let it discard old messages")]
    Full { stream: String, why: String },
    #[error(
        "stream {stream} does not take {subject}: add `{subject}` to its subjects, or name another \
         one in fanout.stream"
    )]
    NoSubject { stream: String, subject: String },
    #[error("a message is too long for NATS ({why}): raise max_payload of nats-server")]
    TooLong { why: String },
    /// The stream belongs to another publisher.
    #[error(
        "stream {stream} {}: set fanout.stream and fanout.subject to names of their own",
        foreign_owner(.log_id.as_deref())
    )]
    Foreign { stream: String, log_id: Option<String> },
    /// The stream has events up to this command that the log does not have.
    #[error(
        "the stream has events up to command {sequence} that this exchange does not have, as after \
         a restored backup or a forced promotion: delete the stream to publish all again, or set fanout.stream and \
         fanout.subject to new names"
    )]
    Forked { sequence: u64 },
    /// Another publisher was faster, or messages of a lost connection came late.
    #[error("another node publishes, too")]
    Overtaken,
    /// The stream was emptied, and JetStream still remembers the ids.
    #[error(
        "stream {stream} was emptied: its messages are published again when its window for \
         duplicates has passed"
    )]
    DuplicateIds { stream: String },
    /// Reading the log has failed.
    #[error("the event log cannot be read: {0}")]
    Log(String),
}

fn connection_advice(why: &str) -> &'static str {
    match why.to_lowercase().contains("permissions violation") {
        true => {
            "let the login publish to the subjects and to `$JS.API.>`, and subscribe to `_INBOX.>`"
        }
        false => "start it, or correct fanout.url",
    }
}

/// Finds the failure of TLS among the causes of an error.
pub(crate) fn tls_cause<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    if let Some(cause) = error.downcast_ref() {
        return Some(cause);
    }
    // The `source` of an I/O error skips the error that it wraps.
    match error.downcast_ref::<io::Error>().and_then(io::Error::get_ref) {
        Some(wrapped) => tls_cause(wrapped),
        None => tls_cause(error.source()?),
    }
}

pub(crate) fn tls_advice(cause: Option<&rustls::Error>) -> &'static str {
    let Some(rustls::Error::InvalidCertificate(fault)) = cause else {
        return "check the server's TLS settings, and the scheme in fanout.url";
    };
    match fault {
        CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
            "put a host name that its certificate has in fanout.url"
        }
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
            "renew its certificate"
        }
        _ => "name the certificate of its issuer in fanout.certificates",
    }
}

fn foreign_owner(log_id: Option<&str>) -> String {
    match log_id {
        Some(log_id) => format!("belongs to another exchange, whose log is {log_id}"),
        None => "has messages of somebody else".to_owned(),
    }
}

impl FanoutError {
    /// Whether the error resolves at once by itself.
    pub(crate) fn is_transient(&self) -> bool {
        *self == FanoutError::Overtaken
    }
}
