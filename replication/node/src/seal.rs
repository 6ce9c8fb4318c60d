//! Encryption ("sealing") of secrets before they enter the log. A secret is never printed.
//!
//! The key is in `DIR/secret.key`, so a copy of the log without that file reveals no secret.

use anyhow::{Context, Result, bail, ensure};
use replication::LinkKey;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::rand::{SecureRandom, SystemRandom};
use ring::{hkdf, hmac};
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;
use std::{fmt, io};
use store::{Disk, Storage};

use crate::gitignore::ignore_in_git;

/// Bytes of `secret.key`.
pub const SECRET_KEY_LENGTH: usize = 32;

/// The bytes that sealing adds: the nonce before the ciphertext, and the tag after it.
pub const SEALED_OVERHEAD: usize = NONCE_LEN + 16;

const FILE_NAME: &str = "secret.key";
const FILE_NAME_NEW: &str = "secret.key.new";

/// A secret of a user. Prints as `***`.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(Vec<u8>);

impl Secret {
    pub fn new(bytes: impl Into<Vec<u8>>) -> Secret {
        Secret(bytes.into())
    }

    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

impl fmt::Display for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

/// The bytes were not sealed by this key for this purpose, or were changed since.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the secret was not sealed with this {FILE_NAME}")]
pub struct UnsealError;

/// Seals and unseals with one key.
pub struct Sealer {
    key: LessSafeKey,
    /// Derived from the same bytes as `key`.
    deriving: hmac::Key,
    is_repeatable: bool,
}

impl fmt::Debug for Sealer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Sealer(***)")
    }
}

impl Sealer {
    /// The sealer of a data directory. It generates the key the first time.
    ///
    /// The caller holds the directory's lock. A crash in between leaves no half-written key: the
    /// file gets its name once it is complete and on disk.
    pub fn open_or_create(directory: &Path) -> Result<Sealer> {
        if let Some(sealer) = Sealer::open(directory)? {
            return Ok(sealer);
        }
        let key = random_bytes()?;
        write_key(directory, &key)?;
        Ok(Sealer::in_memory(key))
    }

    /// The sealer of a data directory that has one; writes nothing.
    pub fn open(directory: &Path) -> Result<Option<Sealer>> {
        Ok(read_key(&directory.join(FILE_NAME))?.map(Sealer::in_memory))
    }

    /// The sealer of a cluster member. All nodes share one key, so none may generate its own.
    pub fn open_shared(directory: &Path) -> Result<Sealer> {
        let key = read_shared_key(directory)?;
        // An operator has copied the file here. If a power failure took it, the node could not start.
        let path = directory.join(FILE_NAME);
        let synced = File::open(&path).and_then(|file| file.sync_all());
        synced.with_context(|| format!("cannot sync {}", path.display()))?;
        let synced = Disk.sync_directory(directory);
        synced.with_context(|| format!("cannot sync {}", directory.display()))?;
        Ok(Sealer::in_memory(key))
    }

    /// A sealer whose key is not stored in a file.
    pub fn in_memory(key: [u8; SECRET_KEY_LENGTH]) -> Sealer {
        let derived = hkdf::Salt::new(hkdf::HKDF_SHA256, b"outcry repeatable").extract(&key);
        let deriving = derived.expand(&[], hmac::HMAC_SHA512).map(hmac::Key::from);
        let Ok(deriving) = deriving else { unreachable!("one key is not too long") };
        let key = UnboundKey::new(&CHACHA20_POLY1305, &key).map(LessSafeKey::new);
        let Ok(key) = key else { unreachable!("the key's length is the algorithm's") };
        Sealer { key, deriving, is_repeatable: false }
    }

    /// Derives all random values from the key and their purpose, so that two runs with one key write the same
    /// log.
    #[must_use]
    pub fn repeatable(self) -> Sealer {
        Sealer { is_repeatable: true, ..self }
    }

    /// Up to 64 bytes that nobody can guess without the key.
    pub fn generate<const N: usize>(&self, purpose: &[&[u8]]) -> Result<[u8; N]> {
        if !self.is_repeatable {
            return random_bytes();
        }
        self.digest(purpose)
    }

    /// Up to 64 bytes that depend on `parts` and the key, and reveal neither.
    pub fn digest<const N: usize>(&self, parts: &[&[u8]]) -> Result<[u8; N]> {
        let mut signing = hmac::Context::with_key(&self.deriving);
        for part in parts {
            signing.update(&(part.len() as u64).to_le_bytes());
            signing.update(part);
        }
        signing.sign().as_ref().first_chunk().copied().context("more than 64 bytes are requested")
    }

    /// Seals `secret` for the purpose that `aad` names: nonce, ciphertext, tag.
    pub fn seal(&self, secret: &[u8], aad: &[u8]) -> Result<Vec<u8>> {
        let nonce: [u8; NONCE_LEN] = self.generate(&[b"nonce", aad, secret])?;
        let mut sealed = secret.to_vec();
        let nonce_used = Nonce::assume_unique_for_key(nonce);
        self.key
            .seal_in_place_append_tag(nonce_used, Aad::from(aad), &mut sealed)
            .ok()
            .context("the secret is too long to seal")?;
        sealed.splice(0..0, nonce);
        Ok(sealed)
    }

    pub fn unseal(&self, sealed: &[u8], aad: &[u8]) -> Result<Secret, UnsealError> {
        let (nonce, sealed) = sealed.split_first_chunk::<NONCE_LEN>().ok_or(UnsealError)?;
        let mut opened = sealed.to_vec();
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let secret = self.key.open_in_place(nonce, Aad::from(aad), &mut opened);
        secret.map(|secret| Secret::new(&*secret)).map_err(|_| UnsealError)
    }
}

/// Copies the key of a data directory to another one, if there is one.
pub fn copy_key(from: &Path, to: &Path) -> Result<()> {
    read_key(&from.join(FILE_NAME))?.map_or(Ok(()), |key| write_key(to, &key))
}

/// The key that authenticates links between nodes.
pub fn link_key(directory: &Path) -> Result<LinkKey> {
    Ok(LinkKey::derive(&read_shared_key(directory)?))
}

fn read_shared_key(directory: &Path) -> Result<[u8; SECRET_KEY_LENGTH]> {
    let path = directory.join(FILE_NAME);
    read_key(&path)?.with_context(|| {
        format!(
            "there is no {}: copy that file from the data folder of another node, or make this one \
             the first with `outcry cluster begin`",
            path.display()
        )
    })
}

/// Random bytes from the system, for keys and for the seed of a log.
pub fn random_bytes<const N: usize>() -> Result<[u8; N]> {
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes).ok().context("the system gives no random bytes")?;
    Ok(bytes)
}

/// Returns `None` if there is no such file.
fn read_key(path: &Path) -> Result<Option<[u8; SECRET_KEY_LENGTH]>> {
    let shown = path.display();
    let mut file = match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        opened => opened.with_context(|| format!("cannot open {shown}"))?,
    };
    let found = file.metadata().with_context(|| format!("cannot look at {shown}"))?;
    ensure!(found.is_file(), "{shown} is not a file");
    let mode = found.permissions().mode() & 0o777;
    ensure!(
        mode & 0o077 == 0,
        "{shown} may be read by others (mode {mode:03o}); allowed: 600 (chmod 600 {shown})"
    );
    let length = found.len();
    ensure!(
        length == SECRET_KEY_LENGTH as u64,
        "{shown} has {length} bytes; allowed: the {SECRET_KEY_LENGTH} bytes it was made with \
         (put the right file back; without it the secrets in the log are lost)"
    );
    let mut key = [0; SECRET_KEY_LENGTH];
    file.read_exact(&mut key).with_context(|| format!("cannot read {shown}"))?;
    Ok(Some(key))
}

pub fn write_key(directory: &Path, key: &[u8; SECRET_KEY_LENGTH]) -> Result<()> {
    let (path, new) = (directory.join(FILE_NAME), directory.join(FILE_NAME_NEW));
    let shown = path.display();
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(directory)
        .with_context(|| format!("cannot make {}", directory.display()))?;
    ignore_in_git(directory);
    // A file left by a crash was never used: a key is valid only once it has its final name.
    match fs::remove_file(&new) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            bail!("cannot remove {}: {error}", new.display())
        }
        _ => {}
    }
    let write = || -> io::Result<()> {
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&new)?;
        file.write_all(key)?;
        file.sync_all()?;
        fs::hard_link(&new, &path)?;
        fs::remove_file(&new)?;
        Disk.sync_directory(directory)
    };
    write().with_context(|| format!("cannot make {shown}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::PathBuf;

    /// A temporary folder, removed when dropped.
    struct Scratch(PathBuf);

    impl Scratch {
        fn new(name: &str) -> Scratch {
            let name = format!("outcry-seal-{}-{name}", std::process::id());
            let path = std::env::temp_dir().join(name);
            let _ = fs::remove_dir_all(&path);
            Scratch(path)
        }
    }

    impl Drop for Scratch {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn what_is_sealed_is_unsealed_only_for_its_purpose_and_intact() {
        let sealer = Sealer::in_memory([7; 32]);
        let sealed = sealer.seal(b"secret", b"key A").unwrap();
        assert_eq!(sealed.len(), 6 + SEALED_OVERHEAD);
        assert_eq!(sealer.unseal(&sealed, b"key A").unwrap().as_bytes(), b"secret");
        assert_eq!(sealer.unseal(&sealed, b"key B"), Err(UnsealError));
        assert_eq!(Sealer::in_memory([8; 32]).unseal(&sealed, b"key A"), Err(UnsealError));
        for length in 0..sealed.len() {
            assert_eq!(sealer.unseal(&sealed[..length], b"key A"), Err(UnsealError));
        }
        for at in 0..sealed.len() {
            let mut changed = sealed.clone();
            changed[at] ^= 1;
            assert_eq!(sealer.unseal(&changed, b"key A"), Err(UnsealError), "byte {at}");
        }
        assert_ne!(sealed, sealer.seal(b"secret", b"key A").unwrap(), "each has its own nonce");
    }

    #[test]
    fn a_secret_is_never_printed() {
        let secret = Secret::new("hunter2");
        let shown = format!("{secret} {secret:?} {:?}", Sealer::in_memory([7; 32]));
        assert_eq!(shown, "*** *** Sealer(***)");
    }

    #[test]
    fn the_key_is_generated_once_and_readable_by_its_owner_only() {
        let scratch = Scratch::new("once");
        assert!(Sealer::open(&scratch.0).unwrap().is_none());
        let sealed = Sealer::open_or_create(&scratch.0).unwrap().seal(b"secret", b"").unwrap();
        let again = Sealer::open_or_create(&scratch.0).unwrap();
        assert_eq!(again.unseal(&sealed, b"").unwrap().as_bytes(), b"secret");
        assert!(Sealer::open(&scratch.0).unwrap().unwrap().unseal(&sealed, b"").is_ok());
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(&scratch.0), mode(&scratch.0.join(FILE_NAME))), (0o700, 0o600));
        assert!(!scratch.0.join(FILE_NAME_NEW).exists());
    }

    #[test]
    fn a_crash_while_the_key_is_made_hurts_nothing() {
        let scratch = Scratch::new("crash");
        fs::create_dir_all(&scratch.0).unwrap();
        fs::write(scratch.0.join(FILE_NAME_NEW), b"half").unwrap();
        Sealer::open_or_create(&scratch.0).unwrap();
    }

    #[test]
    fn a_key_that_others_may_read_or_that_was_cut_is_rejected() {
        let scratch = Scratch::new("refused");
        Sealer::open_or_create(&scratch.0).unwrap();
        let path = scratch.0.join(FILE_NAME);
        fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
        let error = Sealer::open_or_create(&scratch.0).unwrap_err().to_string();
        assert!(error.contains("may be read by others (mode 640); allowed: 600"), "{error}");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        fs::write(&path, b"short").unwrap();
        let error = Sealer::open(&scratch.0).unwrap_err().to_string();
        assert!(error.contains("has 5 bytes; allowed: the 32 bytes"), "{error}");
    }
}
