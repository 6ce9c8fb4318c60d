//! Every setting and every flag of `serve` is either compared or declared as local.

use clap::{CommandFactory, Parser};

use super::*;

/// The settings that `values` takes from the configuration in force, each with another value than its default.
const DERIVED_SETTINGS: [(&str, &str); 3] =
    [("feed.sources", "binance:BTCUSDT"), ("tls.mode", "both"), ("faults.enabled", "true")];

/// Addresses, paths, secrets, and what depends on the machine. `synthetic` needs a recorded market, which has no standby.
const LOCAL_SETTINGS: &[(&str, &str)] = &[
    ("server", "listen extra_ports origins demo_remote request_log event_hold_us assume_load"),
    ("server", "batch_market_data tiny_sizes"),
    ("server", "sockets_max pending_max outbox_messages_max outbox_bytes_max stop_notice_ms"),
    ("tls", "certificate key names trust_folder"),
    ("data", "directory runtime_directory private"),
    ("log", "durability async_interval_ms segment_bytes snapshot_interval_s archive format"),
    ("threads", "cores waiting fused orders writers strict_pinning exclusive"),
    ("limits", "ring_bytes frame_bytes_max uncommitted_bytes_max snapshots_kept"),
    ("limits", "retention_bytes_max reader_behind_bytes_max"),
    ("cluster", "node nodes encryption election_timeout_ms addresses kills"),
    ("standby", "listen of lag_max_ms"),
    ("admin", "token generate_token page_token remote"),
    ("history", "trades candles past_candles closed_orders fills resume_messages replay_bytes_max"),
    ("latency", "measure traced_orders"),
    ("feed", "ws_urls rest_urls proxy certificates log_segment_bytes log_bytes_max"),
    ("fanout", "certificates stream subject topics stream_bytes_max stream_replicas"),
    ("itch", "interface xdp_interface ttl requests snapshots resend_messages"),
    ("itch", "requests_per_second drop_percent"),
    ("fix", "resend_messages"),
    ("report", "enabled url certificates"),
    ("synthetic", "spread slippage depth"),
];

/// They only name settings, or concern the process.
const LOCAL_FLAGS: &str =
    "config pin low-latency data set listen ready-file ready-after with-parent";
const FLAGS_OF_RECORDINGS: &str = "market funding-rate timezone interval date-order table mark spread slippage depth speed \
                                   from to loop now lockstep own-clock adjust no-adjust hours dated-by";
/// Together these have every compared flag, in the form that `flags` returns.
const COMMAND_LINES: [&str; 2] = [
    "--demo --stocks --no-bots --fee-in-bnb --hedge-mode --short-sales --intraday --seed 8 --scenario slow --latency 30ms --fee 0.0002,0.0005 \
     --borrow-fee 2.5% --funds USDT=10.5 --funds BTC=1",
    "--demo --futures --mirror-bots --volatility 2 --trend -0.005 --feed generated --mirror binance-usdm:BTCUSDT \
     --symbols SOLUSDT",
];

#[derive(Parser)]
#[group(skip)]
struct CommandLine {
    #[command(flatten)]
    serve: Serve,
    #[command(flatten)]
    markets: Markets,
}

fn parse(line: &str) -> CommandLine {
    CommandLine::try_parse_from(["serve"].into_iter().chain(line.split_whitespace())).unwrap()
}

fn values_of(config: &Config) -> BTreeMap<String, String> {
    let CommandLine { serve, markets } = parse("");
    values(&serve, &markets, config)
}

#[test]
fn every_setting_is_compared_or_local() {
    let local = LOCAL_SETTINGS
        .iter()
        .flat_map(|(section, names)| names.split(' ').map(move |name| format!("{section}.{name}")));
    let compared = [SETTINGS, SERVICES, &DERIVED_SETTINGS.map(|(key, _)| key)].concat();
    let declared = Vec::from_iter(local.chain(compared.into_iter().map(str::to_owned)));
    for setting in config::SETTINGS.iter() {
        let count = declared.iter().filter(|key| *key == setting.key).count();
        assert_eq!(count, 1, "declare {} once, as compared or as local", setting.key);
    }
    assert_eq!(declared.len(), config::SETTINGS.len(), "a declared setting does not exist");
}

#[test]
fn every_flag_is_compared_or_local() {
    let mut declared =
        BTreeSet::from_iter(LOCAL_FLAGS.split(' ').chain(FLAGS_OF_RECORDINGS.split(' ')));
    for line in COMMAND_LINES {
        let CommandLine { serve, markets } = parse(line);
        let mut words = Vec::new();
        for (flag, value) in flags(&serve, &markets) {
            declared.insert(flag);
            words.push(format!("--{flag}"));
            words.extend(value);
        }
        assert_eq!(words.join(" "), line);
    }
    for flag in CommandLine::command().get_arguments().filter_map(|argument| argument.get_long()) {
        assert!(declared.contains(flag), "declare --{flag} as compared or as local");
    }
}

#[test]
fn a_setting_counts_alike_from_a_flag_and_from_the_environment() {
    assert_eq!(values_of(&config::parse("", "empty").unwrap()), BTreeMap::new());
    let others = [("server.rate_limits", "false"), ("fix.order_entry", "9000")];
    for (key, value) in DERIVED_SETTINGS.into_iter().chain(others) {
        let variable = format!("OUTCRY_{}", key.replace('.', "_").to_uppercase());
        let by_variable = config::load(None, [(variable, value.to_owned())], &[]).unwrap();
        let by_flag = config::load(None, [], &[(key.to_owned(), value.to_owned())]).unwrap();
        assert_eq!(values_of(&by_flag).len(), 1, "{key}");
        assert_eq!(values_of(&by_flag), values_of(&by_variable));
    }
}

#[test]
fn the_policy_of_a_mirror_counts() {
    let config = config::parse("[[mirror]]\ndepth = 5\n", "file").unwrap();
    assert_eq!(values_of(&config)["mirror.depth"], "5");
}
