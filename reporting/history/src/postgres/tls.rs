//! TLS to PostgreSQL: the `ssl…` parameters as a client configuration.

use std::path::Path;
use std::sync::Arc;

use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use tokio_rustls::rustls::crypto::{self, WebPkiSupportedAlgorithms};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::version::{TLS12, TLS13};
use tokio_rustls::rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};
use x509_cert::Certificate;
use x509_cert::der::oid::db::{rfc4519, rfc5280};
use x509_cert::der::{Decode, Encode};

use super::parameters::Parameters;

/// libpq's `sslmode`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Disable,
    Allow,
    Prefer,
    Require,
    VerifyCa,
    VerifyFull,
}

impl Mode {
    /// Without `sslmode`, traffic that leaves the machine is encrypted and its server is verified.
    pub(super) fn of(parameters: &Parameters, is_local: bool) -> Result<Mode, String> {
        let wants_tls = ["sslrootcert", "sslcert"].iter().any(|key| parameters.get(key).is_some())
            || parameters.get("channel_binding") == Some("require");
        Ok(match parameters.get("sslmode") {
            None if !is_local || parameters.get("sslrootcert") == Some("system") => {
                Mode::VerifyFull
            }
            None if wants_tls => Mode::Prefer,
            None | Some("allow") => Mode::Allow,
            Some("disable") => Mode::Disable,
            Some("prefer") => Mode::Prefer,
            Some("require") => Mode::Require,
            Some("verify-ca") => Mode::VerifyCa,
            Some("verify-full") => Mode::VerifyFull,
            Some(_) => {
                return Err(
                    "`sslmode` is invalid: use disable, allow, prefer, require, verify-ca or \
                            verify-full"
                        .to_owned(),
                );
            }
        })
    }
}

/// `certificates` is the file of `report.certificates`.
pub(super) fn config(
    parameters: &Parameters,
    mode: Mode,
    certificates: Option<&Path>,
) -> Result<ClientConfig, String> {
    let versions = match (
        parameters.get("ssl_min_protocol_version"),
        parameters.get("ssl_max_protocol_version"),
    ) {
        (Some("TLSv1.3"), _) => vec![&TLS13],
        (_, Some("TLSv1.2")) => vec![&TLS12],
        _ => vec![&TLS13, &TLS12],
    };
    let builder =
        ClientConfig::builder_with_provider(tls::provider()).with_protocol_versions(&versions);
    let builder = builder.map_err(|error| error.to_string())?.dangerous();
    let verifier = Verifier::new(parameters, mode, certificates)?;
    let builder = builder.with_custom_certificate_verifier(Arc::new(verifier));
    let mut config = match parameters.file("sslcert", ".postgresql/postgresql.crt") {
        None => builder.with_no_client_auth(),
        Some(path) => {
            let key = parameters.file("sslkey", ".postgresql/postgresql.key");
            let key = key.ok_or("the client certificate has no key: name its file in `sslkey`")?;
            let wrong = |cause: String| {
                format!("{}: {cause}: name an unencrypted PEM key in `sslkey`", key.display())
            };
            let der = PrivateKeyDer::from_pem_file(&key).map_err(|it| wrong(it.to_string()))?;
            let config = builder.with_client_auth_cert(read_certificates(&path, "sslcert")?, der);
            config.map_err(|it| wrong(it.to_string()))?
        }
    };
    config.enable_sni = parameters.get("sslsni") != Some("0");
    // Servers require ALPN with `sslnegotiation=direct`.
    config.alpn_protocols = vec![b"postgresql".to_vec()];
    Ok(config)
}

fn read_certificates(path: &Path, setting: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let found =
        CertificateDer::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let cause = match found {
        Ok(found) if !found.is_empty() => return Ok(found),
        Ok(_) => "it has no certificate".to_owned(),
        Err(error) => error.to_string(),
    };
    Err(format!("{}: {cause}: name a PEM file with certificates in `{setting}`", path.display()))
}

/// How much of the server's certificate is verified.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Check {
    Nothing,
    Issuer,
    IssuerAndName,
}

#[derive(Debug)]
struct Verifier {
    check: Check,
    roots: RootCertStore,
    /// The certificates of the user's files. A self-signed server presents one of them as its own.
    trusted: Vec<CertificateDer<'static>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    fn new(
        parameters: &Parameters,
        mode: Mode,
        certificates: Option<&Path>,
    ) -> Result<Verifier, String> {
        let is_system = parameters.get("sslrootcert") == Some("system");
        let root_file =
            parameters.file("sslrootcert", ".postgresql/root.crt").filter(|_| !is_system);
        let mut trusted = Vec::new();
        for (path, setting) in
            [(root_file.as_deref(), "sslrootcert"), (certificates, "report.certificates")]
        {
            if let Some(path) = path {
                trusted.extend(read_certificates(path, setting)?);
            }
        }
        let names_roots = !is_system && parameters.get("sslrootcert").is_some();
        // Anybody can get a certificate from a public authority, so with those the name is always verified.
        let is_private = names_roots || mode == Mode::VerifyCa && !is_system && !trusted.is_empty();
        let check = match mode {
            Mode::VerifyFull => Check::IssuerAndName,
            _ if is_private => Check::Issuer,
            Mode::Allow | Mode::Prefer if trusted.is_empty() && !is_system => Check::Nothing,
            _ => Check::IssuerAndName,
        };
        let mut roots = RootCertStore::empty();
        if !is_private {
            roots.roots.extend_from_slice(webpki_roots::TLS_SERVER_ROOTS);
        }
        if is_system {
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        }
        roots.add_parsable_certificates(trusted.iter().cloned());
        let algorithms = tls::provider().signature_verification_algorithms;
        Ok(Verifier { check, roots, trusted, algorithms })
    }
}

fn decode(certificate: &CertificateDer<'_>) -> Result<Certificate, Error> {
    Certificate::from_der(certificate).map_err(|_| CertificateError::BadEncoding.into())
}

fn verify_validity(certificate: &Certificate, now: UnixTime) -> Result<(), Error> {
    let validity = certificate.tbs_certificate().validity();
    if now.as_secs() < validity.not_before.to_unix_duration().as_secs() {
        return Err(CertificateError::NotValidYet.into());
    }
    match now.as_secs() > validity.not_after.to_unix_duration().as_secs() {
        true => Err(CertificateError::Expired.into()),
        false => Ok(()),
    }
}

/// libpq takes the common name of a certificate that has no alternative names.
fn has_only_common_name(certificate: &Certificate, host: &str) -> bool {
    let certificate = certificate.tbs_certificate();
    let mut extensions = certificate.extensions().into_iter().flatten();
    let mut names = certificate.subject().iter();
    let common_name = names.find(|name| name.oid == rfc4519::CN);
    !extensions.any(|extension| extension.extn_id == rfc5280::ID_CE_SUBJECT_ALT_NAME)
        && common_name.is_some_and(|name| name.value.value().eq_ignore_ascii_case(host.as_bytes()))
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.check == Check::Nothing {
            return Ok(ServerCertVerified::assertion());
        }
        let parsed = ParsedCertificate::try_from(certificate)?;
        match self.trusted.iter().any(|trusted| trusted == certificate) {
            true => verify_validity(&decode(certificate)?, now)?,
            false => verify_server_cert_signed_by_trust_anchor(
                &parsed,
                &self.roots,
                intermediates,
                now,
                self.algorithms.all,
            )?,
        }
        if self.check == Check::IssuerAndName
            && !decode(certificate).is_ok_and(|it| has_only_common_name(&it, &host.to_str()))
        {
            verify_server_name(&parsed, host)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    /// Uses the bare key, so that an X.509 v1 certificate works if nothing else of it is verified.
    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.check != Check::Nothing {
            return crypto::verify_tls13_signature(
                message,
                certificate,
                signature,
                &self.algorithms,
            );
        }
        let key = decode(certificate)?.tbs_certificate().subject_public_key_info().to_der();
        let key = key.map_err(|_| CertificateError::BadEncoding)?.into();
        crypto::verify_tls13_signature_with_raw_key(message, &key, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
