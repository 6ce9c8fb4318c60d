//! The `[data]` settings: data and runtime directories.

use crate::local::setting::Setting;
use crate::local::setting::Value::{Flag, Text};
use crate::local::values::path;

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "data.directory",
        default: "./outcry-data",
        about: "The data folder, with logs, snapshots and `secret.key`.",
        value: Text("a path", |local, text| path(text).map(|path| local.data_directory = path)),
    },
    Setting {
        key: "data.runtime_directory",
        default: "auto",
        about: "Folder for cursors and the logs' newest frames (9 MB). With durability `memory` \
                it holds the entire logs. `auto` is `/dev/shm/outcry-<id of the log>`, on macOS in `$TMPDIR`.",
        value: Text("auto, or a path on an in-memory file system", |local, text| {
            let chosen = path(text)?;
            local.runtime_directory = (text != "auto").then_some(chosen);
            Some(())
        }),
    },
    Setting {
        key: "data.private",
        default: "false",
        about: "Commands reach this exchange only if it is [named](commands.md#which-exchange). Test fixtures set it.",
        value: Flag(|local| &mut local.is_private),
    },
];
