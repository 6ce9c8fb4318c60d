//! A server's certificate chain with its private key, checked and ready for handshakes.

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::client::verify_server_name;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use x509_cert::Certificate;
use x509_cert::der::{DateTime, Decode, Encode};
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::ext::pkix::name::GeneralName;

use crate::error::Error;
use crate::pem::PemFile;

/// A certificate with less time left is renewed if it is ours, and gives a warning if not.
const RENEWAL_PERIOD: Duration = Duration::from_secs(30 * 24 * 3600);

/// **Invariants:** the key belongs to the first certificate of the chain.
pub struct Identity {
    pub(crate) config: Arc<ServerConfig>,
    certificate: CertificateDer<'static>,
    /// The host names and IP addresses of the certificate, sorted.
    pub names: Vec<String>,
    pub not_after: SystemTime,
}

impl Identity {
    /// Checks that the key belongs to one of the certificates, and that this one is valid at `now`.
    pub fn new(certificates: &PemFile, key: &PemFile, now: SystemTime) -> Result<Identity, Error> {
        Identity::of_chain(certificates.certificates()?, certificates, key, now)
    }

    pub(crate) fn of_chain(
        mut chain: Vec<CertificateDer<'static>>,
        file: &PemFile,
        key_file: &PemFile,
        now: SystemTime,
    ) -> Result<Identity, Error> {
        let provider = crate::provider();
        let key = provider.key_provider.load_private_key(key_file.key()?).map_err(|_| {
            key_file.error(
                "the private key is damaged or not supported; use RSA with 2048 to 4096 bits, \
                 ECDSA with P-256 or P-384, or Ed25519",
            )
        })?;
        let public_key = key.public_key().map(|it| it.to_vec());
        let (position, parsed) = find_by_key(&chain, public_key, file)?.ok_or_else(|| {
            key_file.error(format!(
                "the private key does not match the certificate in {}; name the key with which \
                 that certificate was requested",
                file.path().display()
            ))
        })?;
        let not_after = check_validity(&parsed, now).map_err(|it| file.error(it))?;
        // Some tools save the CA first, but a handshake must begin with the server's certificate.
        let certificate = chain.remove(position);
        chain.insert(0, certificate.clone());
        let resolver = SingleCertAndKey::from(CertifiedKey::new(chain, key));
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|it| file.error(it.to_string()))?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(resolver));
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        // Tickets arrive while a client writes its first request. One that reads on another thread, as Python's
        // `websockets` does, can then hang inside OpenSSL.
        config.send_tls13_tickets = 0;
        Ok(Identity { config: Arc::new(config), certificate, names: names_of(&parsed), not_after })
    }

    /// Whether a client accepts the certificate for this host name or IP address.
    pub fn covers(&self, host: &str) -> bool {
        match (ParsedCertificate::try_from(&self.certificate), ServerName::try_from(host)) {
            (Ok(certificate), Ok(name)) => verify_server_name(&certificate, &name).is_ok(),
            _ => false,
        }
    }

    /// Whether it expires within 30 days, or has expired.
    pub fn is_due_for_renewal(&self, now: SystemTime) -> bool {
        now + RENEWAL_PERIOD >= self.not_after
    }

    /// The end of its validity, in UTC.
    pub fn expiry(&self) -> String {
        shown(self.not_after)
    }
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Identity").field("names", &self.names).finish_non_exhaustive()
    }
}

/// Returns the certificate that has this public key, and its position.
fn find_by_key(
    chain: &[CertificateDer<'_>],
    public_key: Option<Vec<u8>>,
    file: &PemFile,
) -> Result<Option<(usize, Certificate)>, Error> {
    for (position, der) in chain.iter().enumerate() {
        let parsed = Certificate::from_der(der).map_err(|_| {
            let number = position + 1;
            file.error(format!("certificate {number} in it is damaged; copy the whole file again"))
        })?;
        if parsed.tbs_certificate().subject_public_key_info().to_der().ok() == public_key {
            return Ok(Some((position, parsed)));
        }
    }
    Ok(None)
}

/// Returns the end of its validity.
fn check_validity(certificate: &Certificate, now: SystemTime) -> Result<SystemTime, String> {
    let validity = certificate.tbs_certificate().validity();
    let [from, to] = [validity.not_before, validity.not_after]
        .map(|it| SystemTime::UNIX_EPOCH + it.to_unix_duration());
    let clock = format!("or correct this machine's clock, which shows {}", shown(now));
    if now > to {
        Err(format!("the certificate expired at {}; renew it, {clock}", shown(to)))
    } else if now < from {
        Err(format!(
            "the certificate is not valid before {}; wait until then, {clock}",
            shown(from)
        ))
    } else {
        Ok(to)
    }
}

fn names_of(certificate: &Certificate) -> Vec<String> {
    let names = certificate.tbs_certificate().get_extension::<SubjectAltName>().ok().flatten();
    let text = |name: GeneralName| match name {
        GeneralName::DnsName(name) => Some(name.as_str().escape_default().to_string()),
        GeneralName::IpAddress(bytes) => {
            let v4 = <[u8; 4]>::try_from(bytes.as_bytes()).map(IpAddr::from);
            let v6 = <[u8; 16]>::try_from(bytes.as_bytes()).map(IpAddr::from);
            Some(v4.or(v6).ok()?.to_string())
        }
        _ => None,
    };
    let mut names: Vec<String> = names.into_iter().flat_map(|it| it.1.0).filter_map(text).collect();
    names.sort();
    names
}

/// The host names and IP addresses of a certificate, for error messages.
pub(crate) fn names_in(der: &[u8]) -> Vec<String> {
    Certificate::from_der(der).map(|it| names_of(&it)).unwrap_or_default()
}

fn shown(time: SystemTime) -> String {
    let since = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    DateTime::from_unix_duration(since).map_or_else(|_| "?".to_owned(), |it| it.to_string())
}
