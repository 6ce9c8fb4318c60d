//! The check of a server's certificate: the usual one, which also accepts a self-signed certificate that the
//! user trusts, and whose errors name the next step.

use std::sync::Arc;

use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::client::{WebPkiServerVerifier, verify_server_name};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::{
    self, CertificateError, DigitallySignedStruct, RootCertStore, SignatureScheme,
};
use x509_cert::Certificate;
use x509_cert::der::Decode;

use crate::error::Error;
use crate::identity::names_in;

#[derive(Debug)]
pub(super) struct Verifier {
    standard: Arc<WebPkiServerVerifier>,
    /// The certificates in the user's files.
    trusted: Vec<CertificateDer<'static>>,
}

impl Verifier {
    pub(super) fn new(trusted: Vec<CertificateDer<'static>>) -> Result<Verifier, Error> {
        let mut roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
        roots.add_parsable_certificates(trusted.iter().cloned());
        let standard =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), crate::provider()).build();
        let standard =
            standard.map_err(|it| Error::new("root certificates".as_ref(), it.to_string()));
        Ok(Verifier { standard: standard?, trusted })
    }
}

/// Checks the time and the name of a certificate that is trusted itself. The standard check would reject
/// what `openssl req -x509` makes, because that is marked as a CA.
fn verify_trusted(
    certificate: &CertificateDer<'_>,
    name: &ServerName<'_>,
    now: UnixTime,
) -> Result<ServerCertVerified, rustls::Error> {
    let parsed = Certificate::from_der(certificate).map_err(|_| CertificateError::BadEncoding)?;
    let validity = parsed.tbs_certificate().validity();
    if now.as_secs() < validity.not_before.to_unix_duration().as_secs() {
        return Err(CertificateError::NotValidYet.into());
    }
    if now.as_secs() > validity.not_after.to_unix_duration().as_secs() {
        return Err(CertificateError::Expired.into());
    }
    verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
    Ok(ServerCertVerified::assertion())
}

fn explain(error: &CertificateError, certificate: &[u8], name: &ServerName<'_>) -> String {
    use CertificateError::{
        BadSignature, Expired, ExpiredContext, NotValidForName, NotValidForNameContext,
        NotValidYet, NotValidYetContext, UnknownIssuer,
    };
    let is_self_signed = || {
        let parsed = Certificate::from_der(certificate);
        parsed.is_ok_and(|it| it.tbs_certificate().issuer() == it.tbs_certificate().subject())
    };
    match error {
        NotValidForName | NotValidForNameContext { .. } => format!(
            "the server's certificate is not for {}, but for [{}]; use one of these names, or add \
             this one to the certificate (tls.names)",
            name.to_str(),
            names_in(certificate).join(", ")
        ),
        Expired | ExpiredContext { .. } => {
            "the server's certificate has expired; renew it, or correct this machine's clock".into()
        }
        NotValidYet | NotValidYetContext { .. } => {
            "the server's certificate is not valid yet; check the clocks of both machines".into()
        }
        _ if matches!(error, UnknownIssuer | BadSignature) || is_self_signed() => {
            "the server's certificate is from an unknown CA; set OUTCRY_CA_FILE to the CA's \
             certificate, which for a local CA is tls/ca.pem in the server's data folder"
                .into()
        }
        other => format!("the server's certificate is invalid: {other}"),
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let verified = match self.trusted.contains(certificate) {
            true => verify_trusted(certificate, name, now),
            false => self.standard.verify_server_cert(certificate, intermediates, name, ocsp, now),
        };
        verified.map_err(|error| match error {
            rustls::Error::InvalidCertificate(error) => {
                rustls::Error::General(explain(&error, certificate, name))
            }
            other => other,
        })
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.standard.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.standard.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.standard.supported_verify_schemes()
    }
}
