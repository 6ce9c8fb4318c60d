//! The client's side of TLS: the certificates that this process trusts, and handshakes with clear errors.
//!
//! A process trusts the built-in root certificates, the file that `OUTCRY_CA_FILE` names, and the files that
//! were passed to [`trust`].

mod blocking;
mod verifier;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore};

use crate::error::Error;
use crate::pem::PemFile;
use crate::stream::Stream;
pub use blocking::BlockingStream;
use verifier::Verifier;

/// The environment variable that names a PEM file with certificates to trust.
pub const CA_VARIABLE: &str = "OUTCRY_CA_FILE";

static TRUST: Mutex<Trust> = Mutex::new(Trust { certificates: Ok(Vec::new()), config: None });

struct Trust {
    certificates: Result<Vec<CertificateDer<'static>>, Error>,
    /// Built at the first handshake.
    config: Option<Arc<ClientConfig>>,
}

/// Makes this process trust the certificates in a PEM file. If the file cannot be used, handshakes fail
/// with the reason, so a client that uses no TLS is not affected.
pub fn trust(path: &Path) {
    let mut trust = lock();
    trust.certificates = trust.certificates.clone().and_then(|known| with_file(known, path));
    trust.config = None;
}

fn with_file(
    mut known: Vec<CertificateDer<'static>>,
    path: &Path,
) -> Result<Vec<CertificateDer<'static>>, Error> {
    let file = PemFile::read(path)?;
    let certificates = file.certificates()?;
    if let (0, _) = RootCertStore::empty().add_parsable_certificates(certificates.clone()) {
        return Err(file.error("its certificates are damaged; copy the whole file again"));
    }
    known.retain(|it| !certificates.contains(it));
    Ok([known, certificates].concat())
}

/// Returns a configuration that trusts the built-in root certificates and those in `files`.
pub fn config_trusting(files: &[PathBuf]) -> Result<Arc<ClientConfig>, Error> {
    config_of(files.iter().try_fold(Vec::new(), |known, path| with_file(known, path))?)
}

fn config_of(trusted: Vec<CertificateDer<'static>>) -> Result<Arc<ClientConfig>, Error> {
    let verifier = Arc::new(Verifier::new(trusted)?);
    let builder = crate::client_builder().dangerous().with_custom_certificate_verifier(verifier);
    Ok(Arc::new(builder.with_no_client_auth()))
}

/// Runs the handshake on a connection to `host`. The caller sets the timeout.
pub async fn connect(host: &str, stream: TcpStream) -> io::Result<Stream> {
    let stream = TlsConnector::from(config()?).connect(server_name(host)?, stream).await;
    Ok(Stream::Tls(Box::new(stream.map_err(explain)?.into())))
}

/// Like [`connect`], for a blocking socket. Its read timeout applies.
pub fn connect_blocking(host: &str, socket: std::net::TcpStream) -> io::Result<BlockingStream> {
    connect_blocking_with(config()?, host, socket)
}

/// Like [`connect_blocking`], with a configuration other than that of the process.
pub fn connect_blocking_with(
    config: Arc<ClientConfig>,
    host: &str,
    socket: std::net::TcpStream,
) -> io::Result<BlockingStream> {
    BlockingStream::handshake(config, server_name(host)?, socket).map_err(explain)
}

/// Whether an error of these functions comes from TLS or its files, so that trying again does not help.
pub fn is_tls_error(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|it| it.is::<Error>() || it.is::<HandshakeError>())
}

fn lock() -> MutexGuard<'static, Trust> {
    TRUST.lock().unwrap_or_else(PoisonError::into_inner)
}

fn config() -> io::Result<Arc<ClientConfig>> {
    let mut trust = lock();
    if let Some(config) = &trust.config {
        return Ok(Arc::clone(config));
    }
    let named = std::env::var_os(CA_VARIABLE).filter(|it| !it.is_empty()).map(PathBuf::from);
    let trusted = trust.certificates.clone().and_then(|known| match named {
        Some(path) => with_file(known, &path),
        None => Ok(known),
    });
    let config = trusted.and_then(config_of).map_err(io::Error::other)?;
    Ok(Arc::clone(trust.config.insert(config)))
}

/// `host` may be an IPv6 address in brackets.
fn server_name(host: &str) -> io::Result<ServerName<'static>> {
    ServerName::try_from(host.trim_matches(['[', ']']).to_owned())
        .map_err(|_| io::Error::other(HandshakeError(format!("{host} is not a valid host name"))))
}

/// The cause of a failed handshake, and the next step.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct HandshakeError(String);

fn explain(error: io::Error) -> io::Error {
    let text = match error.get_ref().and_then(|it| it.downcast_ref()) {
        // The verifier has explained it.
        Some(rustls::Error::General(text)) => text.clone(),
        Some(rustls::Error::InvalidMessage(_)) => {
            "the server does not speak TLS; set tls.mode there, or use http:// and ws://".to_owned()
        }
        Some(other) => format!("the TLS handshake failed: {other}"),
        None => return error,
    };
    io::Error::other(HandshakeError(text))
}
