//! The `[admin]` settings: access to the admin API and the web UI.

use crate::local::setting::Setting;
use crate::local::setting::Value::{Flag, Text};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "admin.token",
        default: "",
        value: Text(
            "printable ASCII text without spaces; empty: the admin API is off",
            |local, text| {
                let is_plain = text.bytes().all(|byte| byte.is_ascii_graphic());
                is_plain.then(|| local.admin_token = (!text.is_empty()).then(|| text.to_owned()))
            },
        ),
    },
    Setting {
        key: "admin.generate_token",
        default: "false",
        value: Flag(|local| &mut local.generates_admin_token),
    },
    Setting {
        key: "admin.page_token",
        default: "",
        value: Text(
            "printable ASCII text without spaces; empty: none, but a demo generates one at each \
             start",
            |local, text| {
                let is_plain = text.bytes().all(|byte| byte.is_ascii_graphic());
                let token = (!text.is_empty()).then(|| text.to_owned());
                is_plain.then(|| local.gateway.web_ui_token = token)
            },
        ),
    },
    Setting {
        key: "admin.remote",
        default: "false",
        value: Flag(|it| &mut it.gateway.admin_remote),
    },
];
