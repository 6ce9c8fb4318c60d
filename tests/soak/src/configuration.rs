//! The configuration file of a node.

use serde_json::{Value, json};

use crate::client::TOKEN;

/// A node with this setting also gets a futures contract: both came with one release.
pub(crate) const FIX_PORT: &str = "fix.order_entry";
pub(crate) const STANDBY_PORT: &str = "standby.listen";
pub(crate) const SEGMENT_BYTES: u64 = 64 << 10;
const CONTRACT: &str = r#"
[[contract]]
symbol = "XRPUSDT.P"
base = "XRP"
quote = "USDT"
reference_price = "100"
"#;
const ACCOUNTS: &str = "trader-1 trader-2 trader-3 probe filler resting marker session stranded \
                        saver rotating leaked frozen limited fix futures-1 futures-2 buyer seller";

/// The configuration file of a node that has these settings of its own.
pub(crate) fn configuration(own: &Value) -> String {
    let mut settings = json!({
        "admin.token": TOKEN,
        "server.rate_limits": false,
        "log.segment_bytes": SEGMENT_BYTES,
        // The scenarios take the snapshots, at times when the witness cannot fall behind retention.
        "log.snapshot_interval_s": 0,
        "limits.frame_bytes_max": 16 << 10,
        "limits.snapshots_kept": 1,
        "report.enabled": true,
        // Older fills come from the history database.
        "history.fills": 100,
    });
    merge(&mut settings, own);
    let has_futures = own.get(FIX_PORT).is_some();
    let settings = settings.as_object().into_iter().flatten();
    let mut text: String = settings.map(|(name, value)| format!("{name} = {value}\n")).collect();
    text += include_str!("venue.toml");
    if has_futures {
        text += CONTRACT;
    }
    let margin = if has_futures { r#", "USDT.F" = "100000000""# } else { "" };
    for name in ACCOUNTS.split(' ') {
        text += &format!(
            "\n[[account]]\nname = \"{name}\"\npermissions = [\"TRADE\", \"DEPOSIT\", \"WITHDRAW\"]\n\
             balances = {{ USDT = \"1000000000\", BTC = \"10000000\", LTC = \"1000\"{margin} }}\n\
             [[account.key]]\nkey = \"{name}\"\nkind = \"hmac\"\nsecret = \"{name}\"\n"
        );
    }
    text
}

pub(crate) fn merge(settings: &mut Value, changes: &Value) {
    for (name, value) in changes.as_object().into_iter().flatten() {
        settings[name] = value.clone();
    }
}
