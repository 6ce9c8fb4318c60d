//! The local CA of a data folder, and the one certificate that it signs.
//!
//! The CA's private key is never stored, so nobody can sign another certificate that its clients would
//! trust. A renewal therefore makes a new CA.
//!
//! ```text
//! DIR/tls/server.pem   the server's key, its certificate and the CA's certificate; replaced atomically
//! DIR/tls/ca.pem       a copy of the CA's certificate, for clients
//! DIR/tls/lock         each process that serves with the certificate holds a shared lock on it
//! ```

use std::fs::{self, DirBuilder, File};
use std::io;
use std::net::IpAddr;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose,
};
use store::{Disk, Replacement, Storage};
use tokio_rustls::rustls::pki_types::DnsName;
use tracing::{info, warn};

use crate::error::Error;
use crate::identity::Identity;
use crate::pem::{self, PemFile};

const FOLDER: &str = "tls";
const SERVER_FILE: &str = "server.pem";
const CA_FILE: &str = "ca.pem";
const LOCK_FILE: &str = "lock";
const LOOPBACK_NAMES: [&str; 3] = ["localhost", "127.0.0.1", "::1"];
const DAY: Duration = Duration::from_secs(24 * 3600);
/// 2000-01-01, so that a client whose clock shows a recording's time accepts the certificate. Apple's limit of 825
/// days applies only to certificates that begin after 2019-07-01.
const VALID_FROM: Duration = Duration::from_secs(946_684_800);
const VALID_DAYS: u32 = 800;

/// The path of the certificate that clients of this data folder's server trust.
pub fn ca_file(data: &Path) -> PathBuf {
    data.join(FOLDER).join(CA_FILE)
}

/// The path of the file with the key and the certificate that the local CA has signed.
pub fn server_file(data: &Path) -> PathBuf {
    data.join(FOLDER).join(SERVER_FILE)
}

/// Copies the local CA, if there is one, into another data folder. Its clients then trust the server there.
pub fn copy_local_ca(from: &Path, to: &Path) -> Result<(), Error> {
    for path in [server_file, ca_file] {
        let bytes = match fs::read(path(from)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            read => read.map_err(|it| Error::new(&path(from), format!("cannot read it: {it}")))?,
        };
        create_folder(to).and_then(|_| write(&Disk, &path(to), &bytes))?;
    }
    Ok(())
}

/// Makes a certificate for these names and for loopback, whose key stays in memory. Also returns its CA, as PEM.
pub fn temporary_identity(names: &[String]) -> Result<(Identity, String), Error> {
    let (label, now) = (Path::new("temporary certificate"), SystemTime::now());
    let names = [names, &LOOPBACK_NAMES.map(str::to_owned)].concat();
    // The client's clock may show a later time than this one.
    let (own, ca) =
        generate(&names, now + DAY * 365 * 200).map_err(|it| Error::new(label, it.to_string()))?;
    let file = PemFile::parse(label, own.as_bytes())?;
    Ok((Identity::new(&file, &file, now)?, ca))
}

/// Whether a certificate can have this name: an IP address, or a host name that may begin with `*.`.
pub fn is_name(name: &str) -> bool {
    let host = name.strip_prefix("*.").unwrap_or(name);
    name.parse::<IpAddr>().is_ok() || !host.ends_with('.') && DnsName::try_from(host).is_ok()
}

pub(crate) struct LocalCa {
    folder: PathBuf,
    /// Sorted, and written as [`Identity::names`] has them.
    names: Vec<String>,
    lock: File,
}

impl LocalCa {
    pub(crate) fn open(data: &Path, names: &[String]) -> Result<LocalCa, Error> {
        let folder = create_folder(data)?;
        let lock =
            File::options().create(true).append(true).mode(0o600).open(folder.join(LOCK_FILE));
        let lock = lock.map_err(|error| cannot_write(&folder, &error))?;
        let canonical = |name: &str| {
            name.parse::<IpAddr>().map_or_else(|_| name.to_ascii_lowercase(), |it| it.to_string())
        };
        let names = names.iter().map(String::as_str).chain(LOOPBACK_NAMES);
        let mut names: Vec<String> = names.map(canonical).collect();
        names.sort();
        names.dedup();
        Ok(LocalCa { folder, names, lock })
    }

    /// Returns the certificate. It is made anew if it is missing, has other names or expires soon, unless
    /// another process serves with it: that one's clients need the CA that is there.
    pub(crate) fn load(&self, now: SystemTime) -> Result<Identity, Error> {
        let is_alone = self.lock.try_lock().is_ok();
        let renewed = if is_alone { self.renew_if_needed(now) } else { Ok(()) };
        self.lock.lock_shared().map_err(|error| cannot_write(&self.folder, &error))?;
        renewed?;
        let in_use = |problem: &str| {
            let next = "another process of this data folder uses it: stop that one first";
            Error::new(&self.folder.join(SERVER_FILE), format!("{problem}, and {next}"))
        };
        let (identity, _) = self.read(now).map_err(|_| in_use("it must be made anew"))?;
        match self.names.iter().find(|name| !identity.names.contains(name)) {
            Some(name) => Err(in_use(&format!("the certificate lacks the name {name}"))),
            None => Ok(identity),
        }
    }

    /// Returns the certificate, and the CA's certificate as PEM.
    fn read(&self, now: SystemTime) -> Result<(Identity, String), Error> {
        let file = PemFile::read(&self.folder.join(SERVER_FILE))?;
        let mut chain = file.certificates()?;
        let ca = chain.pop().map(|it| pem::encode("CERTIFICATE", &it)).unwrap_or_default();
        Ok((Identity::of_chain(chain, &file, &file, now)?, ca))
    }

    fn renew_if_needed(&self, now: SystemTime) -> Result<(), Error> {
        let (server, ca_path) = (self.folder.join(SERVER_FILE), self.folder.join(CA_FILE));
        let reason = match (self.read(now), File::open(&server).map_err(|it| it.kind())) {
            (Ok((old, _)), _) if old.names != self.names => Some("the names have changed"),
            (Ok((old, _)), _) if old.is_due_for_renewal(now) => Some("the old one expires soon"),
            (Ok((_, ca)), _) if fs::read(&ca_path).is_ok_and(|it| it == ca.as_bytes()) => {
                return Ok(());
            }
            (Ok((_, ca)), _) => return write(&Disk, &ca_path, ca.as_bytes()),
            (Err(_), Ok(_)) => Some("the old one is damaged, expired or not valid yet"),
            (Err(_), Err(io::ErrorKind::NotFound)) => None,
            (Err(error), Err(_)) => return Err(error),
        };
        let (own, ca) = generate(&self.names, now)
            .map_err(|error| Error::new(&server, format!("cannot make a certificate: {error}")))?;
        write(&Disk, &server, (own + &ca).as_bytes())?;
        write(&Disk, &ca_path, ca.as_bytes())?;
        let path = ca_path.display();
        match reason {
            Some(reason) => {
                warn!(
                    "made a new TLS certificate and CA, because {reason}: give {path} to all clients"
                );
            }
            None => info!("made a local CA for TLS: {path}"),
        }
        Ok(())
    }
}

impl Drop for LocalCa {
    fn drop(&mut self) {
        // A child process that another thread is starting would keep the lock until its exec.
        let _ = self.lock.unlock();
    }
}

/// Returns the server's key with its certificate, and the CA's certificate, as PEM.
pub(crate) fn generate(
    names: &[String],
    now: SystemTime,
) -> Result<(String, String), rcgen::Error> {
    let new_key = || KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256);
    let (ca_key, key) = (new_key()?, new_key()?);
    // A file may hold the CAs of several nodes, and some clients look a CA up by its name alone.
    let id: String =
        ca_key.public_key_raw().iter().skip(1).take(6).map(|it| format!("{it:02x}")).collect();
    let mut ca = parameters(&format!("outcry local CA {id}"), &[], now)?;
    ca.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    ca.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    let mut own = parameters("outcry", names, now)?;
    own.is_ca = IsCa::ExplicitNoCa;
    own.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    own.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    // Strict verification, the default since Python 3.13, requires it.
    own.use_authority_key_identifier_extension = true;
    let ca_certificate = ca.self_signed(&ca_key)?;
    let certificate = own.signed_by(&key, &Issuer::new(ca, ca_key))?;
    let own = pem::encode("PRIVATE KEY", key.serialized_der())
        + &pem::encode("CERTIFICATE", certificate.der());
    Ok((own, pem::encode("CERTIFICATE", ca_certificate.der())))
}

pub(crate) fn parameters(
    subject: &str,
    names: &[String],
    now: SystemTime,
) -> Result<CertificateParams, rcgen::Error> {
    let mut parameters = CertificateParams::new(names)?;
    parameters.distinguished_name = DistinguishedName::new();
    parameters.distinguished_name.push(DnType::CommonName, subject);
    parameters.not_before = (SystemTime::UNIX_EPOCH + VALID_FROM).into();
    parameters.not_after = (now + DAY * VALID_DAYS).into();
    Ok(parameters)
}

fn create_folder(data: &Path) -> Result<PathBuf, Error> {
    let folder = data.join(FOLDER);
    let created = DirBuilder::new().recursive(true).mode(0o700).create(&folder);
    created.map_err(|error| cannot_write(&folder, &error)).map(|()| folder)
}

/// Only the CA's certificate is public: the server's file has its key.
fn write(storage: &dyn Storage, path: &Path, bytes: &[u8]) -> Result<(), Error> {
    let file = Replacement::of(path);
    let file = if path.ends_with(CA_FILE) { file.public() } else { file };
    file.write(storage, bytes).map_err(|error| cannot_write(path, &error))
}

fn cannot_write(path: &Path, error: &io::Error) -> Error {
    let next = "choose another data folder with --data, or set tls.certificate";
    Error::new(path, format!("cannot write it: {error}; {next}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_certificate() {
        let path = server_file(Path::new("/data"));
        store::sim::check_replacement(&path, |disk| write(disk, &path, &[7; 2000]));
    }
}
