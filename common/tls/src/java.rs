//! Trust stores in Java's format JKS, because Java reads no PEM file.

use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use tokio_rustls::rustls::pki_types::CertificateDer;

const MAGIC: u32 = 0xFEED_FEED;
const VERSION: u32 = 2;
const TRUSTED_CERTIFICATE: u32 = 2;
/// That of Java's own store. It protects nothing, but a program that gives a password fails with another.
const PASSWORD: &str = "changeit";
/// The format hashes these words after the password.
const SALT: &[u8] = b"Mighty Aphrodite";
/// The first byte of a store in the format PKCS #12.
const DER_SEQUENCE: u8 = 0x30;

/// Returns a store that trusts these certificates.
pub fn trust_store(certificates: &[CertificateDer<'_>]) -> Vec<u8> {
    let mut store = Vec::new();
    for number in [MAGIC, VERSION, certificates.len() as u32] {
        store.extend(number.to_be_bytes());
    }
    for (index, certificate) in certificates.iter().enumerate() {
        store.extend(TRUSTED_CERTIFICATE.to_be_bytes());
        put_text(&mut store, &format!("outcry-{index}"));
        let creation_time = 0u64;
        store.extend(creation_time.to_be_bytes());
        put_text(&mut store, "X.509");
        store.extend((certificate.len() as u32).to_be_bytes());
        store.extend_from_slice(certificate);
    }
    let password = Vec::from_iter(PASSWORD.encode_utf16().flat_map(u16::to_be_bytes));
    let checksum = digest(&SHA1_FOR_LEGACY_USE_ONLY, &[&password[..], SALT, &store[..]].concat());
    store.extend_from_slice(checksum.as_ref());
    store
}

/// Whether a file is a store in one of Java's formats.
pub fn is_trust_store(bytes: &[u8]) -> bool {
    let is_binary = || str::from_utf8(bytes).is_err();
    bytes.starts_with(&MAGIC.to_be_bytes()) || (bytes.starts_with(&[DER_SEQUENCE]) && is_binary())
}

fn put_text(store: &mut Vec<u8>, text: &str) {
    store.extend((text.len() as u16).to_be_bytes());
    store.extend_from_slice(text.as_bytes());
}
