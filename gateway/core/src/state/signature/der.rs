//! Reads public keys: the SubjectPublicKeyInfo (RFC 5280) of Ed25519 (RFC 8410) and RSA
//! (RFC 8017), in strict DER. Knows no other structure and copies nothing.

use protocol::KeyKind;
use spki::der::Decode;
use spki::der::asn1::{AnyRef, UintRef};
use spki::{ObjectIdentifier, SubjectPublicKeyInfoRef};

use super::invalid_key::{InvalidKey, RSA_BITS_MAX, RSA_BITS_MIN};

pub(super) const ED25519_LENGTH: usize = 32;

const ED25519_OID: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.101.112");
const RSA_OID: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.1");

/// The longest exponent that the crypto library accepts.
const RSA_EXPONENT_BITS_MAX: usize = 33;

/// The inner bytes of a public key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PublicKey<'a> {
    Ed25519(&'a [u8; ED25519_LENGTH]),
    /// The `RSAPublicKey`.
    Rsa(&'a [u8]),
}

impl PublicKey<'_> {
    pub(super) const fn kind(&self) -> KeyKind {
        match self {
            PublicKey::Ed25519(_) => KeyKind::Ed25519,
            PublicKey::Rsa(_) => KeyKind::Rsa,
        }
    }
}

/// ```text
/// SEQUENCE { SEQUENCE { OBJECT IDENTIFIER, NULL if RSA }, BIT STRING { 0 unused bits, key } }
/// ```
pub(super) fn public_key(spki: &[u8]) -> Result<PublicKey<'_>, InvalidKey> {
    let info = SubjectPublicKeyInfoRef::from_der(spki).map_err(|_| InvalidKey::NotSpki)?;
    let key = info.subject_public_key.as_bytes().ok_or(InvalidKey::NotSpki)?;
    match (info.algorithm.oid, info.algorithm.parameters) {
        (ED25519_OID, None) => {
            key.try_into().map(PublicKey::Ed25519).map_err(|_| InvalidKey::NotSpki)
        }
        (RSA_OID, Some(parameters)) if parameters == AnyRef::NULL => {
            check_rsa(key).map(|()| PublicKey::Rsa(key))
        }
        (ED25519_OID | RSA_OID, _) => Err(InvalidKey::NotSpki),
        _ => Err(InvalidKey::UnknownAlgorithm),
    }
}

fn check_rsa(key: &[u8]) -> Result<(), InvalidKey> {
    let (modulus, exponent) = rsa_numbers(key).ok_or(InvalidKey::NotSpki)?;
    let bits = bit_length(modulus);
    if !(RSA_BITS_MIN..=RSA_BITS_MAX).contains(&bits) {
        return Err(InvalidKey::RsaLength { bits });
    }
    let exponent_fits = (2..=RSA_EXPONENT_BITS_MAX).contains(&bit_length(exponent));
    if !(is_odd(modulus) && is_odd(exponent) && exponent_fits) {
        return Err(InvalidKey::RsaNumbers);
    }
    Ok(())
}

/// Modulus and exponent: both above 0, and without leading zero bytes.
fn rsa_numbers(key: &[u8]) -> Option<(&[u8], &[u8])> {
    let sequence = AnyRef::from_der(key).ok()?;
    let numbers = sequence.sequence(|fields| {
        Ok::<_, spki::der::Error>([UintRef::decode(fields)?, UintRef::decode(fields)?])
    });
    let [modulus, exponent] = numbers.ok()?.map(|number| number.as_bytes());
    (modulus != [0] && exponent != [0]).then_some((modulus, exponent))
}

/// Returns the bit length of a number that has no leading zero bytes.
fn bit_length(number: &[u8]) -> usize {
    let unused = number.first().map_or(0, |byte| byte.leading_zeros());
    number.len() * 8 - unused as usize
}

fn is_odd(number: &[u8]) -> bool {
    number.last().is_some_and(|byte| byte & 1 == 1)
}
