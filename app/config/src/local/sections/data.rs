//! The `[data]` settings: data and runtime directories.

use crate::local::setting::Setting;
use crate::local::setting::Value::{Flag, Text};
use crate::local::values::path;

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "data.directory",
        default: "./outcry-data",
        value: Text("a path", |local, text| path(text).map(|path| local.data_directory = path)),
    },
    Setting {
        key: "data.runtime_directory",
        default: "auto",
        value: Text("auto, or a path on an in-memory file system", |local, text| {
            let chosen = path(text)?;
            local.runtime_directory = (text != "auto").then_some(chosen);
            Some(())
        }),
    },
    Setting { key: "data.private", default: "false", value: Flag(|local| &mut local.is_private) },
];
