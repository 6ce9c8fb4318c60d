//! The `[tls]` settings: encryption of the gateway's ports.

use tls::Mode;

use crate::local::setting::Value::{PemFile, Text};
use crate::local::setting::{Setting, choice};
use crate::local::values::{items, path};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "tls.mode",
        default: "off",
        value: choice!(tls.mode {
            "off" => Mode::Off,
            "both" => Mode::Both,
            "only" => Mode::Only,
        }),
    },
    Setting { key: "tls.certificate", default: "", value: PemFile(|it| &mut it.tls.certificate) },
    Setting { key: "tls.key", default: "", value: PemFile(|it| &mut it.tls.key) },
    Setting {
        key: "tls.names",
        default: "",
        value: Text(
            "a list of host names or IP addresses, without ports; a name may begin with `*.`",
            |local, text| {
                let names = items(text).map(str::to_owned).collect();
                items(text).all(tls::is_name).then(|| local.tls.names = names)
            },
        ),
    },
    Setting {
        key: "tls.trust_folder",
        default: "",
        value: Text("a path; empty: none", |local, text| {
            local.tls.trust_folder = if text.is_empty() { None } else { Some(path(text)?) };
            Some(())
        }),
    },
];
