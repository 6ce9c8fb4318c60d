//! The gateway's TLS certificate: loading at the start, reloading at SIGHUP, and warnings before it expires.

use std::io::{ErrorKind, Read};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, bail};
use config::Config;
use config::certificate::source;
use config::local::Local;
use signal_hook::consts::SIGHUP;
use tls::{Acceptor, Certificates, Mode};
use tracing::{error, info, warn};

use crate::threads::spawn;

/// The hosts of Binance and its testnet, for which the demo's certificate is valid too.
pub const BINANCE_NAMES: [&str; 4] =
    ["*.binance.com", "*.binancefuture.com", "*.binance.vision", "*.testnet.binance.vision"];
/// How often a certificate that expires soon gives a warning.
const WARNING_INTERVAL: Duration = Duration::from_secs(12 * 3600);

/// Applies the demo's defaults to the TLS settings.
pub fn apply_demo_defaults(config: &mut Config) {
    if config.local.demo_extras.tls && !config.is_given("tls.mode") {
        config.local.tls.mode = Mode::Both;
    }
    config.local.tls.names.extend(BINANCE_NAMES.map(str::to_owned));
}

/// The absolute path of the local CA's certificate, if the server uses it.
pub(crate) fn ca_file(local: &Local) -> Option<PathBuf> {
    let is_used = local.tls.mode != Mode::Off && local.tls.certificate.is_none();
    is_used.then(|| std::path::absolute(tls::ca_file(&local.data_directory)).ok()).flatten()
}

/// Loads the certificate, and starts the thread that watches it until the process ends.
pub(crate) fn open(config: &Config) -> Result<Acceptor> {
    let settings = &config.local.tls;
    if settings.mode == Mode::Off {
        if !config.is_given("tls.mode")
            && (settings.certificate.is_some() || settings.key.is_some())
        {
            bail!(
                "a TLS certificate or key is set, but tls.mode is not: set it to both, only or off"
            );
        }
        return Ok(Acceptor::default());
    }
    let certificates = Certificates::open(source(&config.local)?).context("TLS")?;
    let acceptor =
        Acceptor::new(settings.mode, certificates.load(SystemTime::now()).context("TLS")?);
    if let Some(folder) = &settings.trust_folder {
        let ca = ca_file(&config.local)
            .context("tls.trust_folder needs the local CA: leave it out, or tls.certificate")?;
        tls::trust_files::write(folder, &std::fs::read_to_string(ca)?)
            .with_context(|| format!("tls.trust_folder: cannot write to {}", folder.display()))?;
    }
    let (hang_ups, handler) = UnixStream::pair()?;
    hang_ups.set_read_timeout(Some(WARNING_INTERVAL))?;
    // A plain demo must still end when its terminal is closed.
    if config.is_given("tls.mode") || settings.certificate.is_some() {
        let registered = signal_hook::low_level::pipe::register(SIGHUP, handler.try_clone()?);
        registered.context("cannot catch a signal")?;
    }
    let watch =
        Watch { certificates, acceptor: acceptor.clone(), is_own: settings.certificate.is_some() };
    watch.warn_of_problems(SystemTime::now());
    spawn("tls", move || watch.run(hang_ups, handler))?;
    Ok(acceptor)
}

struct Watch {
    certificates: Certificates,
    acceptor: Acceptor,
    /// The certificate is the operator's, not the local CA's.
    is_own: bool,
}

impl Watch {
    /// `_handler` keeps the other end of `hang_ups` open.
    fn run(self, mut hang_ups: UnixStream, _handler: UnixStream) -> Result<()> {
        loop {
            match hang_ups.read(&mut [0; 64]) {
                Ok(_) => self.reload(),
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(error) => return Err(error.into()),
            }
            self.warn_of_problems(SystemTime::now());
        }
    }

    fn reload(&self) {
        match self.certificates.load(SystemTime::now()) {
            Ok(identity) => {
                let expiry = identity.expiry();
                self.acceptor.replace(identity);
                info!("reloaded the TLS certificate, which is valid until {expiry}");
            }
            Err(error) => error!("the old TLS certificate stays in use: {error}"),
        }
    }

    fn warn_of_problems(&self, now: SystemTime) {
        let Some(identity) = self.acceptor.identity() else { return };
        let next = match self.is_own {
            true => "replace the file of tls.certificate, and send SIGHUP",
            false => {
                "stop all gateways of this data folder, start them, and give clients the new CA"
            }
        };
        if now > identity.not_after {
            error!(
                "the TLS certificate expired at {}, so clients reject it: {next}",
                identity.expiry()
            );
        } else if identity.is_due_for_renewal(now) {
            warn!("the TLS certificate expires at {}: {next}", identity.expiry());
        }
        if identity.names.is_empty() {
            warn!(
                "the TLS certificate has no subjectAltName, so most clients reject it: get one that \
                 lists the server's names there"
            );
        }
    }
}
