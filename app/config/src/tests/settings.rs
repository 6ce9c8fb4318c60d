//! Tests of the local settings and their layers.

use super::*;

#[test]
fn a_setting_that_counts_time_takes_a_duration_within_its_range() {
    let config = parse("[feed]\ndelay_max_ms = \"1.5s\"", "t.toml").unwrap();
    assert_eq!(config.local.feed.delay_max_ms, 1_500);
    assert!(parse("[log]\nasync_interval_ms = \"2m\"", "t.toml").is_err());
}

#[test]
fn later_layers_win_and_report_their_origin() {
    let file = "[log]\nasync_interval_ms = 5\nsegment_bytes = 65536\ndurability = \"sync\"";
    let environment =
        given(&[("OUTCRY_LOG_SEGMENT_BYTES", "131072"), ("OUTCRY_LOG_ASYNC_INTERVAL_MS", "6")]);
    let flags = given(&[("log.async_interval_ms", "7"), ("threads.cores", "3,2")]);
    let config = read(
        Some((file, "t.toml")),
        environment,
        &flags,
        &|_| unreachable!(),
        crate::Names::OfFile,
        crate::reader::Shown::All,
    )
    .unwrap();
    assert_eq!(config.local.durability, Durability::Sync);
    assert_eq!(config.local.segment_bytes, 131_072);
    assert_eq!(config.local.async_interval.as_millis(), 7);
    assert_eq!(config.local.cores, [3, 2]);
    let mut out = Vec::new();
    config.show(true, &mut out).unwrap();
    let shown: String = String::from_utf8(out)
        .unwrap()
        .split(' ')
        .filter(|it| !it.is_empty())
        .collect::<Vec<_>>()
        .join(" ");
    for line in [
        "log.durability = \"sync\" # t.toml:4\n",
        "log.segment_bytes = 131072 # environment OUTCRY_LOG_SEGMENT_BYTES\n",
        "log.async_interval_ms = 7 # flag log.async_interval_ms\n",
        "threads.cores = [3,2] # flag threads.cores\n",
        "threads.waiting = \"park\" # default\n",
        "rate_limit.ORDERS.10_SECOND.limit = 100 # default\n",
    ] {
        assert!(shown.contains(line), "{line} in {shown}");
    }
}

#[test]
fn unknown_and_bad_variables_and_flags_are_rejected() {
    #[track_caller]
    fn check(environment: &[(&str, &str)], flags: &[(&str, &str)], beginning: &str) {
        let read = load(None, given(environment), &given(flags));
        let message = read.map_or_else(|error| error.to_string(), |_| "taken".to_string());
        assert!(message.starts_with(beginning), "{message}");
    }
    check(&[("OUTCRY_CAPTURES", "x"), ("OUTCRY_SERVICE_HOST", "x")], &[], "taken");
    check(
        &[("OUTCRY_LOG_DURABILTY", "sync")],
        &[],
        "environment OUTCRY_LOG_DURABILTY: unknown variable (did you mean `OUTCRY_LOG_DURABILITY`?)",
    );
    check(
        &[("OUTCRY_LOG_DURABILITY", "x")],
        &[],
        "environment OUTCRY_LOG_DURABILITY: `log.durability`: \"x\" is not allowed; allowed: \
         memory, async, sync",
    );
    check(&[], &[("log", "x")], "flag log: unknown setting: `outcry config show` lists");
    check(&[], &[("server.listen", "example:1")], "flag server.listen: `server.listen`: ");
}

#[test]
fn a_feed_is_configured_by_lists_of_venues() {
    let text = "[feed]\nsources = [\"binance:BTCUSDT\", \"bitget:BTCUSDT\"]\n\
                ws_urls = [\"binance=ws://127.0.0.1:1\"]\nlevels_max = 50\n\
                proxy = \"http://me:secret@proxy:3128\"";
    let config = parse(text, "t.toml").unwrap();
    let feed = &config.local.feed;
    assert_eq!(feed.sources, ["binance:BTCUSDT", "bitget:BTCUSDT"]);
    assert_eq!(feed.ws_urls, ["binance=ws://127.0.0.1:1"]);
    assert_eq!((feed.levels_max, feed.log_bytes_max), (50, 256 << 20));
    assert_eq!(feed.proxy.as_deref(), Some("http://me:secret@proxy:3128"));
    let mut out = Vec::new();
    config.show(false, &mut out).unwrap();
    let shown = String::from_utf8(out).unwrap();
    assert!(shown.contains("feed.sources = [\"binance:BTCUSDT\", \"bitget:BTCUSDT\"]\n"));
    assert!(shown.contains("feed.proxy = \"***\"\n") && !shown.contains("secret"), "{shown}");
    for wrong in [
        "sources = [\"BTCUSDT\"]",
        "sources = [\"nowhere:BTCUSDT\"]",
        "sources = [\"binance:\"]",
        "sources = [\"binance:BTCUSDT\", \"binance:BTCUSDT\"]",
        "ws_urls = [\"ws://127.0.0.1\"]",
        "proxy = \"socks://127.0.0.1\"",
        "log_segment_bytes = 4096",
        "log_bytes_max = 4096",
    ] {
        let error = parse(&format!("[feed]\n{wrong}"), "t.toml").unwrap_err().to_string();
        assert!(error.contains("is not allowed; allowed: "), "{wrong}: {error}");
    }
}

#[test]
fn a_fan_out_is_configured_and_its_login_never_shown() {
    let url = "nats://me:hidden@127.0.0.1:4222";
    let config = parse(&format!("[fanout]\nurl = \"{url}\"\ntopics = [\"trade\"]"), "t.toml");
    let config = config.unwrap();
    let fanout = &config.local.fanout;
    assert_eq!(fanout.address, fanout::Address::parse(url));
    assert_eq!(
        (&*fanout.stream, &*fanout.subject, &*fanout.topics),
        ("OUTCRY", "outcry", &["trade".to_owned()][..])
    );
    let mut out = Vec::new();
    config.show(false, &mut out).unwrap();
    let shown = String::from_utf8(out).unwrap();
    assert!(shown.contains("fanout.url = \"***\"\n") && !shown.contains("hidden"), "{shown}");
    for wrong in [
        "url = \"http://me:hidden@127.0.0.1\"",
        "stream = \"a.b\"",
        "subject = \"a.>\"",
        "topics = [\"trades\"]",
        "topics = [\"trade\", \"trade\"]",
        "stream_replicas = 6",
    ] {
        let error = parse(&format!("[fanout]\n{wrong}"), "t.toml").unwrap_err().to_string();
        assert!(error.contains("is not allowed; allowed: "), "{wrong}: {error}");
        assert!(!error.contains("hidden"), "{error}");
    }
}
