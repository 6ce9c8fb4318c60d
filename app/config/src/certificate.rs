//! The source of the TLS certificate, according to the settings.

use std::fs::File;
use std::path::PathBuf;

use anyhow::{Result, bail};
use tls::Source;

use crate::credential;
use crate::local::Local;

/// The configured source of the certificate, whatever the mode is.
pub fn source(local: &Local) -> Result<Source> {
    let readable = |path: &PathBuf| {
        File::open(path).err().and_then(|_| credential(path)).unwrap_or_else(|| path.clone())
    };
    Ok(match (local.tls.certificate.as_ref().map(readable), local.tls.key.as_ref().map(readable)) {
        (Some(certificate), key) => {
            Source::Files { key: key.unwrap_or_else(|| certificate.clone()), certificate }
        }
        (None, Some(_)) => bail!("tls.key is set without tls.certificate: set both, or neither"),
        (None, None) => {
            let address = Some(local.listen.ip()).filter(|it| !it.is_unspecified());
            let names = local.tls.names.iter().cloned().chain(address.map(|it| it.to_string()));
            Source::LocalCa { data: local.data_directory.clone(), names: names.collect() }
        }
    })
}
