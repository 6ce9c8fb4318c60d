//! The `[tls]` settings: encryption of the gateway's ports.

use tls::Mode;

use crate::local::setting::Value::{PemFile, Text};
use crate::local::setting::{Setting, choice};
use crate::local::values::{items, path};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "tls.mode",
        default: "off",
        about: "With `both`, the gateway's ports accept [TLS](../operate/tls.md) and plain text. \
                With `only`, they accept plain text from this machine alone. A demo sets `both`.",
        value: choice!(tls.mode {
            "off" => Mode::Off,
            "both" => Mode::Both,
            "only" => Mode::Only,
        }),
    },
    Setting {
        key: "tls.certificate",
        default: "",
        about: "Your certificate with its chain. SIGHUP reloads it. Without one, the first start \
                makes a local CA and a certificate.",
        value: PemFile(|it| &mut it.tls.certificate),
    },
    Setting {
        key: "tls.key",
        default: "",
        about: "Its private key, if that is not in the same file.",
        value: PemFile(|it| &mut it.tls.key),
    },
    Setting {
        key: "tls.names",
        default: "",
        about: "Names for the local CA's certificate, in addition to loopback and the address of \
                `server.listen`.",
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
        about: "Folder to which each start writes the files with which [clients trust the local \
                CA](../operate/tls.md#trust-the-ca). They hold no secret.",
        value: Text("a path; empty: none", |local, text| {
            local.tls.trust_folder = if text.is_empty() { None } else { Some(path(text)?) };
            Some(())
        }),
    },
];
