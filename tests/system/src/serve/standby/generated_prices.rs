//! A standby cannot play generated prices, so it gives the old ones their own time.

use super::*;
use crate::serve::generated_reads::leave_unread;

#[test]
fn no_reading_is_later_than_the_last_generated_trade() {
    let sites = Sites::new(2);
    let demo = |node: usize| {
        let folder = sites.folder.path().join(node.to_string());
        fs::create_dir_all(&folder).unwrap();
        sites.listening(node, Setting::demo(&folder).with(&["--symbols", "SOLUSDT,SOLUSDT.P"]))
    };
    let _primary = demo(1).start();
    copy_key(&demo(1), &demo(2));
    let standby = demo(2).set("standby.of", &sites.addresses(2, &[1])[0]).start();
    wait_for(&standby, "/api/v3/trades?symbol=SOLUSDT", "price");
    wait_for(&standby, "/fapi/v1/trades?symbol=SOLUSDT", "price");
    let mut http = Http::new(&standby.http);
    leave_unread(&mut http);
    for (route, api, time) in [
        ("/api/v3/ticker/24hr?", "api/v3", "/closeTime"),
        ("/api/v3/ticker?", "api/v3", "/closeTime"),
        ("/api/v3/klines?interval=1s&limit=1&", "api/v3", "/0/0"),
        ("/fapi/v1/ticker/24hr?", "fapi/v1", "/closeTime"),
        ("/fapi/v1/premiumIndex?", "fapi/v1", "/time"),
        ("/feed/v1/history?", "api/v3", "/0/samples/0/time"),
    ] {
        let mut response = http.get(&format!("{route}symbol=SOLUSDT")).ok();
        if let Some(Value::Array(samples)) = response.pointer_mut("/0/samples") {
            samples.reverse();
        }
        let shown = response.pointer(time).and_then(Value::as_u64).unwrap();
        let trades = http.get(&format!("/{api}/trades?symbol=SOLUSDT&limit=1")).ok();
        let traded = trades[0]["time"].as_u64().unwrap();
        assert!(shown / 1_000 <= traded / 1_000, "{route}: {shown} is after {traded}");
    }
}
