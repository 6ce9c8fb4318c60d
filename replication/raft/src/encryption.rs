//! TLS 1.3 for the links between nodes. Bytes in, bytes out; no sockets.
//!
//! TLS only encrypts here. A node presents a raw public key (RFC 7250) that it generated at its start, and any
//! key is accepted. The proofs of [`crate::handshake`] then authenticate both ends of the TLS session.

use std::collections::VecDeque;
use std::io::{self, IoSlice, Read, Write};
use std::net::Ipv4Addr;
use std::sync::Arc;

use ring::rand::SystemRandom;
use ring::signature::Ed25519KeyPair;
use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::sign::any_eddsa_type;
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::AlwaysResolvesServerRawPublicKeys;
use rustls::sign::CertifiedKey;
use rustls::version::TLS13;
use rustls::{
    ClientConfig, ClientConnection, Connection, DigitallySignedStruct, Error, PeerIncompatible,
    ServerConfig, ServerConnection, SignatureScheme,
};

/// The exporter label and the length of a channel binding (RFC 9266).
const BINDING_LABEL: &[u8] = b"EXPORTER-Channel-Binding";
const BINDING_LENGTH: usize = 32;

protocol::text_enum! {
    /// A node's policy for its links: the setting `cluster.encryption`.
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
    pub enum Encryption {
        /// No link is encrypted.
        #[default]
        Off = "off",
        /// A link is encrypted unless the other node has `Off`.
        Preferred = "preferred",
        /// There is no link to a node that has `Off`.
        Required = "required",
        /// `Preferred`, until this node joins a cluster through a node that has `Required`. No hello says it.
        Auto = "auto",
    }
}

impl Encryption {
    /// The policies that a hello can announce.
    pub const ANNOUNCED: [Encryption; 3] =
        [Encryption::Off, Encryption::Preferred, Encryption::Required];
}

/// A node's TLS configuration, for the links that it dials and for those that it accepts.
#[derive(Clone)]
pub struct TlsConfig {
    client: Arc<ClientConfig>,
    server: Arc<ServerConfig>,
}

impl TlsConfig {
    /// Generates a key that is never stored.
    pub fn generate() -> io::Result<TlsConfig> {
        let key = Ed25519KeyPair::generate_pkcs8(&SystemRandom::new());
        let key = key.map_err(|_| io::Error::other("the system gives no random numbers"))?;
        TlsConfig::with_key(key.as_ref()).map_err(io::Error::other)
    }

    fn with_key(pkcs8: &[u8]) -> Result<TlsConfig, Error> {
        #[expect(
            deprecated,
            reason = "post-quantum key exchange would need a second, large C library"
        )]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let key = any_eddsa_type(&pkcs8.into())?;
        let public = key.public_key().ok_or(Error::NoCertificatesPresented)?.to_vec();
        let key = Arc::new(CertifiedKey::new(vec![public.into()], key));
        let verifier = AnyKey(provider.signature_verification_algorithms);
        let mut client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_no_client_auth();
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(AlwaysResolvesServerRawPublicKeys::new(key)));
        // Links last long, so resuming a session would save nothing.
        (client.resumption, server.send_tls13_tickets) = (Resumption::disabled(), 0);
        Ok(TlsConfig { client: Arc::new(client), server: Arc::new(server) })
    }

    pub(crate) fn connect(&self) -> Result<TlsSession, Error> {
        // The name is not verified, and an address is not sent.
        let name = ServerName::from(Ipv4Addr::UNSPECIFIED);
        Ok(TlsSession::new(ClientConnection::new(Arc::clone(&self.client), name)?.into()))
    }

    pub(crate) fn accept(&self) -> Result<TlsSession, Error> {
        Ok(TlsSession::new(ServerConnection::new(Arc::clone(&self.server))?.into()))
    }
}

/// The buffers of a connection, and its TLS session if it has one.
#[derive(Default)]
pub(crate) struct Channel {
    pub(crate) session: Option<TlsSession>,
    /// Received plain text that is not handled yet.
    pub(crate) input: Vec<u8>,
    /// The bytes to write to the socket.
    pub(crate) output: VecDeque<u8>,
}

impl Channel {
    pub(crate) fn is_encrypted(&self) -> bool {
        self.session.is_some()
    }

    /// Adds bytes from the socket to `input`.
    pub(crate) fn receive(&mut self, bytes: &[u8]) -> io::Result<()> {
        match &mut self.session {
            Some(session) => session.decrypt(bytes, &mut self.input)?,
            None => self.input.extend_from_slice(bytes),
        }
        Ok(())
    }

    /// Adds plain text to `output`, after whatever TLS itself has to send.
    pub(crate) fn send(&mut self, parts: &[IoSlice<'_>]) -> io::Result<()> {
        match &mut self.session {
            Some(session) => session.encrypt(parts, &mut self.output)?,
            None => parts.iter().for_each(|part| self.output.extend(&**part)),
        }
        Ok(())
    }
}

/// One end of a TLS session. Its methods append to the caller's buffers, which the caller limits.
pub(crate) struct TlsSession(Box<Connection>);

impl TlsSession {
    fn new(mut connection: Connection) -> TlsSession {
        connection.set_buffer_limit(None);
        TlsSession(Box::new(connection))
    }

    /// A value that only the two ends of this session know. `None` until the TLS handshake is complete.
    pub(crate) fn channel_binding(&self) -> Option<[u8; BINDING_LENGTH]> {
        let binding = self.0.export_keying_material([0; BINDING_LENGTH], BINDING_LABEL, None);
        binding.ok().filter(|_| !self.0.is_handshaking())
    }

    /// Appends the plain text of received bytes to `plain`. After an error the session is unusable.
    pub(crate) fn decrypt(&mut self, mut received: &[u8], plain: &mut Vec<u8>) -> io::Result<()> {
        while !received.is_empty() {
            if self.0.read_tls(&mut received)? == 0 {
                return Err(io::ErrorKind::ConnectionAborted.into());
            }
            let state = self.0.process_new_packets().map_err(io::Error::other)?;
            let length = state.plaintext_bytes_to_read() as u64;
            self.0.reader().take(length).read_to_end(plain)?;
        }
        Ok(())
    }

    /// Appends the records that are due to `output`: those of TLS itself, and those of `parts`.
    pub(crate) fn encrypt(
        &mut self,
        parts: &[IoSlice<'_>],
        output: &mut VecDeque<u8>,
    ) -> io::Result<()> {
        let length: usize = parts.iter().map(|part| part.len()).sum();
        if self.0.writer().write_vectored(parts)? != length {
            return Err(io::ErrorKind::WriteZero.into());
        }
        while self.0.wants_write() {
            self.0.write_tls(output)?;
        }
        Ok(())
    }
}

/// Accepts any raw public key whose private key the peer has.
#[derive(Debug)]
struct AnyKey(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for AnyKey {
    fn verify_server_cert(
        &self,
        _key: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _key: &CertificateDer<'_>,
        _signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Err(PeerIncompatible::Tls12NotOffered.into())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        key: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature_with_raw_key(message, &key.as_ref().into(), signature, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ED25519]
    }

    fn requires_raw_public_keys(&self) -> bool {
        true
    }
}
