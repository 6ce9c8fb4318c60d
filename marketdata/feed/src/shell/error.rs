//! Network errors between the feed and a venue.

use std::io;

use hyper_util::client::legacy;
use tokio_rustls::rustls::{self, CertificateError};

/// A network error, with a human-readable message.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Not `http`, `https`, `ws` or `wss`, or without a host.
    #[error("not an address of the kind scheme://host: {url}")]
    Url { url: String },
    /// The TCP connection to this address failed. The kind `NotFound` means that the lookup of its host did.
    #[error("no connection to {address}: {error}")]
    Connect { address: String, error: io::Error },
    /// The certificate is invalid, or the handshake failed.
    #[error("no TLS with {host}: {error}{}", certificate_advice(error))]
    Tls { host: String, error: io::Error },
    /// The proxy does not let us through.
    #[error("proxy: {response} (the proxy of {origin})")]
    Proxy { origin: &'static str, response: String },
    /// This setting or variable is not the URL of an HTTP proxy.
    #[error("{origin} is no HTTP proxy: write http://[USER:PASSWORD@]HOST:PORT")]
    ProxyUrl { origin: &'static str },
    /// Certificates that cannot be read.
    #[error("{path}: {error}")]
    Certificates { path: String, error: String },
    /// The WebSocket upgrade was rejected.
    #[error("upgrade rejected with {status}")]
    Rejected { status: u16, retry_after_s: Option<u64> },
    #[error("{0}")]
    WebSocket(Box<tokio_tungstenite::tungstenite::Error>),
    #[error("{0}")]
    Http(Box<hyper::Error>),
    /// A request got no response. Only the cause says why.
    #[error("{}", cause_of(.0))]
    Request(Box<legacy::Error>),
    /// A response exceeds the size limit.
    #[error("response of more than {bytes_max} bytes")]
    TooLong { bytes_max: usize },
    /// An operation timed out.
    #[error("{what} took too long")]
    Timeout { what: &'static str },
}

impl Error {
    /// A short text for the status of a source. The cause is first, because a long text loses its end.
    pub(super) fn reason(&self) -> String {
        match self {
            Error::Connect { address, error } if error.kind() == io::ErrorKind::NotFound => {
                format!("DNS lookup failed: {address}")
            }
            Error::Connect { address, error } => format!("{}: {address}", error.kind()),
            other => other.to_string(),
        }
    }
}

impl From<hyper::Error> for Error {
    fn from(error: hyper::Error) -> Error {
        Error::Http(Box::new(error))
    }
}

fn cause_of(error: &legacy::Error) -> &dyn std::error::Error {
    std::error::Error::source(error).unwrap_or(error)
}

fn certificate_advice(error: &io::Error) -> &'static str {
    match error.get_ref().and_then(|cause| cause.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)) => {
            "; if your network inspects TLS, name its CA in SSL_CERT_FILE, feed.certificates or --certificates"
        }
        _ => "",
    }
}
