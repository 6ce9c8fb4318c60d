//! The `[demo]` settings: what `--demo` switches on.

use crate::local::setting::Setting;
use crate::local::setting::Value::Text;
use crate::local::types::DemoExtras;
use crate::local::values::items;

pub(super) const SETTINGS: &[Setting] = &[Setting {
    key: "demo.extras",
    default: "tls,itch,fix",
    value: Text("a list of tls, itch and fix, or none", |local, text| {
        let has = |name: &str| items(text).any(|it| it == name);
        let is_known = items(text).all(|it| ["tls", "itch", "fix", "none"].contains(&it));
        is_known.then(|| {
            local.demo_extras = DemoExtras { tls: has("tls"), itch: has("itch"), fix: has("fix") }
        })
    }),
}];
