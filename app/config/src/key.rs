//! The material of an API key: a shared secret, or a public key as DER of its SPKI.
//!
//! Reads PEM and base64. The DER is checked by the code that verifies signatures, so a key that is
//! accepted here can sign. It never sees a private key.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use gateway_core::state::signature::{InvalidKey, Verifier};
use node::seal::{SEALED_OVERHEAD, Sealer, Secret};
use protocol::KeyKind;
use protocol::command::{ApiKey, KEY_MATERIAL_LENGTH_MAX};

/// The longest secret whose sealed form fits a record.
pub const SECRET_LENGTH_MAX: usize = KEY_MATERIAL_LENGTH_MAX - SEALED_OVERHEAD;

/// The material that verifies a key's signatures.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Material {
    /// An HMAC secret. It is sealed before it enters the log.
    Secret(Secret),
    /// DER of the SPKI.
    PublicKey(Vec<u8>),
    /// An HMAC secret that is known only with the data folder: see [`generated_secret`].
    GeneratedSecret,
}

/// The secret of a key with `generate_secret`. It is derived from `secret.key`, so all nodes of a cluster agree on it.
pub fn generated_secret(key: &ApiKey, sealer: &Sealer) -> anyhow::Result<String> {
    let bytes: [u8; 32] = sealer.digest(&[b"generated secret", key.as_bytes()])?;
    Ok(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
}

/// The API key for a name with `generate_key`, which is derived in the same way.
pub(crate) fn generated_key(name: &ApiKey, sealer: &Sealer) -> anyhow::Result<ApiKey> {
    let bytes: [u8; 32] = sealer.digest(&[b"generated key", name.as_bytes()])?;
    Ok(ApiKey::new(&protocol::hex::encode(&bytes))?)
}

pub(crate) const PUBLIC_KEY_ALLOWED: &str = "the public key as PEM (-----BEGIN PUBLIC KEY-----) or as base64 of its DER (SPKI): Ed25519, \
     or RSA of 2048 to 4096 bits";

/// Reads a public key and checks that it is of this kind.
pub(crate) fn public_key(kind: KeyKind, text: &str) -> Result<Vec<u8>, String> {
    let text = text.trim();
    let body = match text.strip_prefix("-----BEGIN PUBLIC KEY-----") {
        Some(rest) => rest
            .trim_end()
            .strip_suffix("-----END PUBLIC KEY-----")
            .ok_or("the PEM ends without -----END PUBLIC KEY-----")?,
        None if text.contains("PRIVATE KEY") => return Err("this is a private key".to_string()),
        None if text.starts_with("-----") => return Err("not the PEM of a public key".to_string()),
        None => text,
    };
    let der = base64(body).ok_or("not base64")?;
    let wrong_kind = |found: KeyKind| format!("the key is of kind {found}, not {kind}");
    match Verifier::new(kind, &der) {
        Err(InvalidKey::WrongKind { found, .. }) => Err(wrong_kind(found)),
        Err(InvalidKey::RsaLength { .. }) if kind != KeyKind::Rsa => Err(wrong_kind(KeyKind::Rsa)),
        Err(InvalidKey::RsaLength { bits }) => Err(format!("an RSA key of {bits} bits")),
        Err(_) => Err("not a public key of a known kind".to_string()),
        Ok(_) if der.len() > KEY_MATERIAL_LENGTH_MAX => Err(format!("{} bytes", der.len())),
        Ok(_) => Ok(der),
    }
}

/// Standard base64, with or without padding. White space is ignored.
pub(crate) fn base64(text: &str) -> Option<Vec<u8>> {
    let text: Vec<u8> = text.bytes().filter(|byte| !byte.is_ascii_whitespace()).collect();
    STANDARD.decode(&text).or_else(|_| STANDARD_NO_PAD.decode(&text)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From RFC 8410.
    const ED25519_PEM: &str = "-----BEGIN PUBLIC KEY-----\n\
        MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\n\
        -----END PUBLIC KEY-----\n";

    /// The algorithm identifier of RSA in DER, with its empty parameters.
    const RSA: &[u8] = &[0x06, 9, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 1, 1, 0x05, 0];

    /// An SPKI with a modulus of this many bits.
    fn rsa_der(bits: usize) -> Vec<u8> {
        fn element(tag: u8, content: &[u8]) -> Vec<u8> {
            let head = match u16::try_from(content.len()).unwrap().to_be_bytes() {
                [0, short @ ..0x80] => vec![tag, short],
                [0, low] => vec![tag, 0x81, low],
                [high, low] => vec![tag, 0x82, high, low],
            };
            [&head, content].concat()
        }
        let modulus = [&[0, 0x80][..], &vec![1; bits / 8 - 1]].concat();
        let numbers = [element(2, &modulus), element(2, &[1, 0, 1])].concat();
        let key = [&[0][..], &element(0x30, &numbers)].concat();
        element(0x30, &[element(0x30, RSA), element(3, &key)].concat())
    }

    fn to_base64(bytes: &[u8]) -> String {
        STANDARD_NO_PAD.encode(bytes)
    }

    #[test]
    fn base64_is_read_back_or_rejected() {
        for length in 0..50 {
            let bytes: Vec<u8> = (0..length).map(|it: u8| it.wrapping_mul(37)).collect();
            assert_eq!(base64(&to_base64(&bytes)), Some(bytes));
        }
        assert_eq!(base64("TQ==\n").as_deref(), Some(&b"M"[..]));
        for text in ["A", "TQ=", "TR==", "T Q = = =", "T_Q=", "====", "TWE=TWE="] {
            assert_eq!(base64(text), None, "{text}");
        }
    }

    #[test]
    fn public_keys_are_known_by_their_der() {
        let der = public_key(KeyKind::Ed25519, ED25519_PEM).unwrap();
        assert_eq!(der.len(), 44);
        assert_eq!(public_key(KeyKind::Ed25519, &to_base64(&der)), Ok(der));
        let der = rsa_der(4_096);
        assert_eq!(public_key(KeyKind::Rsa, &to_base64(&der)), Ok(der));
    }

    #[test]
    fn what_is_not_a_public_key_of_the_kind_is_rejected() {
        #[track_caller]
        fn check(kind: KeyKind, text: &str, what: &str) {
            assert_eq!(public_key(kind, text).unwrap_err(), what);
        }
        check(KeyKind::Rsa, ED25519_PEM, "the key is of kind ED25519, not RSA");
        check(KeyKind::Rsa, &to_base64(&rsa_der(1_024)), "an RSA key of 1024 bits");
        check(KeyKind::Rsa, &to_base64(&rsa_der(8_192)), "an RSA key of 8192 bits");
        check(KeyKind::Rsa, "§", "not base64");
        check(KeyKind::Rsa, "", "not a public key of a known kind");
        check(KeyKind::Rsa, "-----BEGIN PRIVATE KEY-----", "this is a private key");
        check(KeyKind::Rsa, "-----BEGIN CERTIFICATE-----", "not the PEM of a public key");
        let cut = ED25519_PEM.get(..60).unwrap();
        check(KeyKind::Ed25519, cut, "the PEM ends without -----END PUBLIC KEY-----");
        let der = rsa_der(2_048);
        for length in 0..der.len() {
            check(KeyKind::Rsa, &to_base64(&der[..length]), "not a public key of a known kind");
        }
    }
}
