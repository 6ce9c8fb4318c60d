//! The API keys with which a FIX session logs on.

use std::sync::Arc;
use std::{fmt, io};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ring::rand::{SystemRandom, generate};
use ring::signature::{Ed25519KeyPair, KeyPair};
use sdk::Credentials;

/// The DER before the 32 bytes of a public key (RFC 8410).
const PUBLIC_PREFIX: &[u8] = b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";

#[derive(Debug, Clone)]
pub enum FixKey {
    /// For standard FIX 4.4.
    Hmac(Credentials),
    /// For Binance FIX: the API key, and its private key.
    Ed25519(String, Ed25519Key),
}

/// A private key.
#[derive(Clone)]
pub struct Ed25519Key(Arc<Ed25519KeyPair>);

/// Never shows the key.
impl fmt::Debug for Ed25519Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ed25519Key").finish_non_exhaustive()
    }
}

impl Ed25519Key {
    pub fn generate() -> io::Result<Ed25519Key> {
        let seed = generate::<[u8; 32]>(&SystemRandom::new()).ok();
        let pair = seed.and_then(|it| Ed25519KeyPair::from_seed_unchecked(&it.expose()).ok());
        let pair = pair.ok_or_else(|| io::Error::other("the system gives no random numbers"))?;
        Ok(Ed25519Key(Arc::new(pair)))
    }

    /// Returns the public key as the admin API takes it: DER in base64.
    pub fn public_key(&self) -> String {
        STANDARD.encode([PUBLIC_PREFIX, self.0.public_key().as_ref()].concat())
    }

    /// Returns the signature in base64.
    pub fn sign(&self, payload: &[u8]) -> String {
        STANDARD.encode(self.0.sign(payload))
    }
}
