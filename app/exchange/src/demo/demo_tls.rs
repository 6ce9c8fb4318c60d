//! The demo's Ed25519 key of account A, and the variables in `demo.env` for that key and for TLS.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow};
use markets::demo_account::ACCOUNT;
use node::seal::Sealer;
use node::venue::VenueState;
use protocol::command::{AccountName, AddKey, ApiKey, key_permission};
use protocol::{Bytes, Command, Envelope, KeyKind};
use ring::digest::{SHA512, digest};
use ring::signature::{Ed25519KeyPair, KeyPair};

use crate::addresses::with_suffixes;
use crate::demo::{to_alphanumeric, write_private};

const FILE_NAME: &str = "demo-a.ed25519.pem";
/// The DER before the 32 bytes of a public key, and before those of a private key in PKCS #8 version 1
/// (RFC 8410). Some libraries reject version 2, which `ring` would write.
const PUBLIC_PREFIX: &[u8] = b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";
const PRIVATE_PREFIX: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

/// A key that is derived from a secret of the demo, so that each start has the same one.
#[derive(Clone)]
pub struct Ed25519Key {
    /// The API key.
    pub key: String,
    /// DER.
    pub public: Vec<u8>,
    private: Vec<u8>,
}

impl Ed25519Key {
    pub fn derive(secret: &[u8]) -> Result<Ed25519Key> {
        let hash = digest(&SHA512, &[b"ed25519 ", secret].concat());
        let seed = hash.as_ref().first_chunk::<32>().context("a short hash")?;
        let pair = Ed25519KeyPair::from_seed_unchecked(seed).map_err(|it| anyhow!("{it}"))?;
        let public = [PUBLIC_PREFIX, pair.public_key().as_ref()].concat();
        let key = to_alphanumeric(digest(&SHA512, &public).as_ref().try_into()?);
        Ok(Ed25519Key { key, public, private: [PRIVATE_PREFIX, seed].concat() })
    }

    /// The key of a single node's demo.
    pub(crate) fn of(sealer: &Sealer) -> Result<Ed25519Key> {
        Ed25519Key::derive(&sealer.digest::<32>(&[b"ed25519", ACCOUNT.as_bytes()])?)
    }

    pub(crate) fn is_in(&self, state: &VenueState) -> bool {
        ApiKey::new(&self.key).is_ok_and(|key| state.keys.contains_key(&key))
    }

    /// The command that adds it to account A.
    pub(crate) fn command(&self) -> Result<Command> {
        let command = AddKey {
            envelope: Envelope::INTERNAL,
            account: AccountName::new(ACCOUNT).context("the name of a demo account")?,
            key: ApiKey::new(&self.key).context("a key of 64 characters")?,
            kind: KeyKind::Ed25519,
            permissions: key_permission::TRADE | key_permission::USER_DATA,
            material: Bytes::new(&self.public).context("a public key")?,
        };
        Ok(command.into())
    }

    /// Writes the private key into `folder`, and returns its file.
    pub fn write(&self, folder: &Path) -> Result<PathBuf> {
        let path = folder.join(FILE_NAME);
        write_private(&store::Disk, &path, &tls::pem::encode("PRIVATE KEY", &self.private))?;
        Ok(path)
    }

    /// Writes the private key into `folder`, and returns the key's variables.
    pub fn variables(&self, folder: &Path) -> Result<[(String, String); 2]> {
        let path = self.write(folder)?;
        Ok([("KEY_ED".to_owned(), self.key.clone()), ("PEM_ED".to_owned(), shell_path(&path)?)])
    }
}

/// Returns the variables of a demo with TLS.
pub fn variables(addresses: &[String], ca_file: Option<&Path>) -> Result<Vec<(String, String)>> {
    let mut variables = Vec::new();
    for (address, suffix) in with_suffixes(addresses) {
        variables.push((format!("BASE_HTTPS{suffix}"), format!("https://{address}")));
        variables.push((format!("BASE_WSS{suffix}"), format!("wss://{address}")));
    }
    if let Some(path) = ca_file {
        variables.push(("CA_FILE".to_owned(), shell_path(path)?));
    }
    Ok(variables)
}

/// The absolute path, in quotes if a shell needs them.
fn shell_path(path: &Path) -> Result<String> {
    let text = std::path::absolute(path)?.display().to_string();
    let is_plain = text.chars().all(|it| it.is_alphanumeric() || "/._-+@,".contains(it));
    Ok(if is_plain { text } else { format!("'{}'", text.replace('\'', r"'\''")) })
}
