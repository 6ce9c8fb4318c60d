//! The `[report]` settings: the history database.

use crate::local::setting::Setting;
use crate::local::setting::Value::{Flag, PemFile, Text};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "report.enabled",
        default: "false",
        value: Flag(|it| &mut it.report.is_enabled),
    },
    Setting {
        key: "report.url",
        default: "",
        value: Text(
            "sqlite:PATH, postgres://USER:PASSWORD@HOST:PORT/DATABASE or KEY=VALUE pairs as for \
             psql; empty: `report.db` in the data folder",
            |local, text| {
                let is_sqlite = text.is_empty() || text.starts_with("sqlite:");
                (is_sqlite || history::is_connection_string(text))
                    .then(|| local.report.url = text.to_owned())
            },
        ),
    },
    Setting {
        key: "report.certificates",
        default: "",
        value: PemFile(|it| &mut it.report.certificates),
    },
];
