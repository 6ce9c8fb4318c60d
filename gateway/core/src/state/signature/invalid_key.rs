//! The size limits of keys, and the reasons why a key is rejected.

use protocol::KeyKind;

/// The length of an RSA modulus. Binance names 2048 and 4096; lengths in between are accepted too.
pub const RSA_BITS_MIN: usize = 2048;
pub const RSA_BITS_MAX: usize = 4096;

/// Length of a key as text. PEM of RSA-4096 takes 800 bytes.
pub const KEY_TEXT_LENGTH_MAX: usize = 2048;

/// Why a key cannot be used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidKey {
    #[error("the secret is empty")]
    EmptySecret,
    /// Longer than [`KEY_TEXT_LENGTH_MAX`].
    #[error("the key is longer than {KEY_TEXT_LENGTH_MAX} bytes")]
    TooLong,
    #[error("the key is neither PEM nor base64")]
    NotBase64,
    /// The label of the PEM is not `PUBLIC KEY`, or its end is missing.
    #[error("the PEM must be between `BEGIN PUBLIC KEY` and `END PUBLIC KEY`")]
    NotPublicKeyPem,
    #[error("this is a private key: keep it, and send the public key")]
    PrivateKey,
    /// Not exactly one SubjectPublicKeyInfo in DER.
    #[error("not a public key in DER (SubjectPublicKeyInfo)")]
    NotSpki,
    #[error("neither an Ed25519 nor an RSA key")]
    UnknownAlgorithm,
    #[error("an {found} key where {expected} was named")]
    WrongKind { expected: KeyKind, found: KeyKind },
    #[error("an RSA key of {bits} bits, not {RSA_BITS_MIN} to {RSA_BITS_MAX}")]
    RsaLength { bits: usize },
    /// An even modulus, or an exponent that is even, 1 or longer than 33 bits.
    #[error("modulus or exponent of the RSA key is unusable")]
    RsaNumbers,
}
