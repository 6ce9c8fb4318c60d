//! Verification of request signatures. Each API defines which bytes are signed.
//!
//! It supports Binance's three kinds of keys: HMAC-SHA256 (hex), Ed25519 and RSA PKCS#1 v1.5 with SHA-256
//! (base64). This module never reads a clock, knows no accounts or permissions, and prints no key.

mod der;
mod invalid_key;
#[cfg(test)]
mod tests;

use core::fmt;
use std::collections::HashMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use protocol::event::KeyAdded;
use protocol::{ApiKey, KeyKind, hex};
use ring::signature::{ED25519, RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey};
use ring::{digest, hmac};
use rustc_hash::FxSeededState;

use super::Host;
use super::fix_senders::FixSenders;
use crate::secret_filter::SECRETS;
use der::PublicKey;
pub use invalid_key::{InvalidKey, KEY_TEXT_LENGTH_MAX, RSA_BITS_MAX, RSA_BITS_MIN};

const HMAC_LENGTH: usize = digest::SHA256_OUTPUT_LEN;
/// The buffer size for the longest signature. The base64 decoder works in groups of three bytes.
const SIGNATURE_LENGTH_MAX: usize = (RSA_BITS_MAX / 8).next_multiple_of(3);

const PEM_BEGIN: &str = "-----BEGIN ";
const PEM_DASHES: &str = "-----";
const PEM_LABEL: &str = "PUBLIC KEY";
const PEM_END: &str = "-----END PUBLIC KEY-----";

/// Verifies the signatures of one API key.
#[derive(Clone)]
pub enum Verifier {
    Hmac(hmac::Key),
    Ed25519(UnparsedPublicKey<[u8; der::ED25519_LENGTH]>),
    /// Holds the inner `RSAPublicKey`.
    Rsa(UnparsedPublicKey<Vec<u8>>),
}

/// Prints the kind only.
impl fmt::Debug for Verifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Verifier({})", self.kind())
    }
}

impl Verifier {
    /// `material` is the decrypted secret of an HMAC key, or else the SubjectPublicKeyInfo in DER.
    ///
    /// # Errors
    ///
    /// The material is not a key of this kind.
    pub fn new(kind: KeyKind, material: &[u8]) -> Result<Verifier, InvalidKey> {
        if kind == KeyKind::Hmac {
            if material.is_empty() {
                return Err(InvalidKey::EmptySecret);
            }
            return Ok(Verifier::Hmac(hmac::Key::new(hmac::HMAC_SHA256, material)));
        }
        let key = der::public_key(material)?;
        if key.kind() != kind {
            return Err(InvalidKey::WrongKind { expected: kind, found: key.kind() });
        }
        Ok(match key {
            PublicKey::Ed25519(point) => {
                Verifier::Ed25519(UnparsedPublicKey::new(&ED25519, *point))
            }
            PublicKey::Rsa(numbers) => {
                Verifier::Rsa(UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, numbers.to_vec()))
            }
        })
    }

    pub const fn kind(&self) -> KeyKind {
        match self {
            Verifier::Hmac(_) => KeyKind::Hmac,
            Verifier::Ed25519(_) => KeyKind::Ed25519,
            Verifier::Rsa(_) => KeyKind::Rsa,
        }
    }

    /// Whether this is an HMAC key with this secret. It takes the same time wherever the secret differs.
    pub fn has_secret(&self, secret: &[u8]) -> bool {
        let Verifier::Hmac(key) = self else { return false };
        let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), b"");
        hmac::verify(key, b"", signature.as_ref()).is_ok()
    }

    pub fn has_secret_of(&self, other: &Verifier) -> bool {
        let (Verifier::Hmac(key), Verifier::Hmac(other)) = (self, other) else { return false };
        hmac::verify(key, b"", hmac::sign(other, b"").as_ref()).is_ok()
    }

    /// Whether `signature` (hex in either case, or base64; no longer percent-encoded) is this
    /// key's signature of `payload`.
    pub fn verify(&self, payload: &str, signature: &str) -> bool {
        match self {
            Verifier::Hmac(key) => parse_hex(signature)
                .is_some_and(|tag| hmac::verify(key, payload.as_bytes(), &tag).is_ok()),
            Verifier::Ed25519(key) => verify_base64(key, payload, signature),
            Verifier::Rsa(key) => verify_base64(key, payload, signature),
        }
    }
}

fn verify_base64<B: AsRef<[u8]>>(
    key: &UnparsedPublicKey<B>,
    payload: &str,
    signature: &str,
) -> bool {
    let mut room = [0; SIGNATURE_LENGTH_MAX];
    BASE64
        .decode_slice(signature, &mut room)
        .ok()
        .and_then(|length| room.get(..length))
        .is_some_and(|signature| key.verify(payload.as_bytes(), signature).is_ok())
}

fn parse_hex(text: &str) -> Option<[u8; HMAC_LENGTH]> {
    let (digits, rest) = text.as_bytes().as_chunks::<2>();
    if digits.len() != HMAC_LENGTH || !rest.is_empty() {
        return None;
    }
    let mut bytes = [0; HMAC_LENGTH];
    for (byte, digits) in bytes.iter_mut().zip(digits) {
        *byte = hex::decode_byte(*digits)?;
    }
    Some(bytes)
}

/// Reads an Ed25519 or RSA public key: PEM labelled `PUBLIC KEY`, or its base64 alone. Returns
/// the kind that the key itself names, and its SubjectPublicKeyInfo in DER.
///
/// # Errors
///
/// The key is invalid. The error's text is meant for the sender of the key.
pub fn parse_public_key(pem_or_base64: &str) -> Result<(KeyKind, Vec<u8>), InvalidKey> {
    if pem_or_base64.len() > KEY_TEXT_LENGTH_MAX {
        return Err(InvalidKey::TooLong);
    }
    let mut base64 = pem_body(pem_or_base64.trim())?.to_owned();
    base64.retain(|character| !character.is_ascii_whitespace());
    let spki = BASE64.decode(base64).map_err(|_| InvalidKey::NotBase64)?;
    let kind = der::public_key(&spki)?.kind();
    Ok((kind, spki))
}

/// Returns the text between the PEM labels, or all of it if there are none.
fn pem_body(text: &str) -> Result<&str, InvalidKey> {
    let Some(after_begin) = text.strip_prefix(PEM_BEGIN) else { return Ok(text) };
    let (label, body) = after_begin.split_once(PEM_DASHES).ok_or(InvalidKey::NotPublicKeyPem)?;
    if label.ends_with("PRIVATE KEY") {
        return Err(InvalidKey::PrivateKey);
    }
    if label != PEM_LABEL {
        return Err(InvalidKey::NotPublicKeyPem);
    }
    body.strip_suffix(PEM_END).ok_or(InvalidKey::NotPublicKeyPem)
}

/// The verifier of each API key.
#[derive(Debug, Clone)]
pub struct Verifiers {
    of_keys: HashMap<ApiKey, Verifier, FxSeededState>,
    /// Only the keys that have any.
    fix_senders: HashMap<ApiKey, FixSenders, FxSeededState>,
}

impl Verifiers {
    /// `seed` seeds the hash map, because clients choose the keys.
    pub fn new(seed: usize) -> Verifiers {
        Verifiers {
            of_keys: HashMap::with_hasher(FxSeededState::with_seed(seed)),
            fix_senders: HashMap::with_hasher(FxSeededState::with_seed(seed)),
        }
    }

    /// Adds a key. If its secret cannot be decrypted here, no signature is valid for it.
    pub(super) fn add(&mut self, added: &KeyAdded, host: &Host) {
        let material = added.material.as_bytes();
        SECRETS.add(added.key.as_bytes());
        self.fix_senders.remove(&added.key);
        let verifier = match added.kind {
            KeyKind::Hmac => host.secrets.unseal(&added.key, material).ok().and_then(|joined| {
                let (secret, senders) = FixSenders::split(&joined);
                SECRETS.add(secret);
                if !senders.is_empty() {
                    self.fix_senders.insert(added.key, senders);
                }
                Verifier::new(added.kind, secret).ok()
            }),
            KeyKind::Ed25519 | KeyKind::Rsa => Verifier::new(added.kind, material).ok(),
        };
        match verifier {
            Some(verifier) => self.of_keys.insert(added.key, verifier),
            None => self.of_keys.remove(&added.key),
        };
    }

    pub(super) fn remove(&mut self, key: &ApiKey) {
        self.of_keys.remove(key);
        self.fix_senders.remove(key);
    }

    pub fn fix_senders(&self, key: &ApiKey) -> Option<&FixSenders> {
        self.fix_senders.get(key)
    }

    /// Returns the keys that list this SenderCompID.
    pub fn keys_of_fix_sender(&self, comp_id: &str) -> Vec<ApiKey> {
        let lists_it = |senders: &FixSenders| senders.comp_ids().iter().any(|id| id == comp_id);
        self.fix_senders
            .iter()
            .filter(|(_, senders)| lists_it(senders))
            .map(|(key, _)| *key)
            .collect()
    }

    /// Returns `None` if the key is unknown or cannot be used here.
    #[inline]
    pub fn get(&self, key: &ApiKey) -> Option<&Verifier> {
        self.of_keys.get(key)
    }
}
