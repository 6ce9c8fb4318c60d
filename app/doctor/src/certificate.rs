//! The check of the TLS certificate. It changes no file.

use std::time::SystemTime;

use config::local::Local;
use tls::{Certificates, Mode, Source};

use super::machine::{Finding, Fix};
use config::certificate::source;

pub(super) fn check(local: &Local, now: SystemTime) -> Finding {
    let problem = |seen: String, cost, advice: &str| {
        Finding::costs(seen, cost, Fix::Manual(advice.to_owned()))
    };
    let (files, advice) = match source(local) {
        _ if local.tls.mode == Mode::Off => return Finding::fine("tls.mode is off"),
        Err(error) => {
            return problem(
                error.to_string(),
                "the exchange does not start",
                "correct the settings",
            );
        }
        Ok(Source::LocalCa { data, .. }) => {
            let file = tls::server_file(&data);
            if !file.exists() {
                return Finding::fine("the first start makes it");
            }
            let files = Source::Files { certificate: file.clone(), key: file };
            (files, "restart the exchange, and give its clients the new tls/ca.pem")
        }
        Ok(files) => (files, "replace the file, and send SIGHUP to the exchange"),
    };
    match Certificates::open(files).and_then(|it| it.load(now)) {
        Err(error) => problem(error.to_string(), "it cannot be used for TLS", advice),
        Ok(identity) if identity.is_due_for_renewal(now) => problem(
            format!("it expires at {}", identity.expiry()),
            "clients reject it then",
            advice,
        ),
        Ok(identity) => Finding::fine(format!("valid until {}", identity.expiry())),
    }
}
