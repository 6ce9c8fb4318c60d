//! The table of our crates: which others each may use, and which tests outside of it cover it.

use std::path::Path;

/// One crate. Its lists are names that are separated by spaces.
pub(crate) struct Row {
    pub(crate) folder: &'static str,
    pub(crate) package: &'static str,
    /// Packages, or [`ANY_ABOVE`].
    may_use: &'static str,
    /// The modules of `tests/core`, `tests/system` and `tests/extended` that `cargo xtask check` runs after a change.
    pub(crate) system_tests: &'static str,
    /// The acceptance suites that cover it. They need a release build, so `check` only names them.
    pub(crate) suites: &'static str,
}

const ANY_ABOVE: &str = "any above";

/// Every crate may use this one in its tests.
pub(crate) const TEST_SUPPORT: &str = "test-support";

pub(crate) const CORE_TESTS: &str = "core-tests";

/// The crates of a top folder use only those of that folder and of earlier ones.
pub(crate) const TOP_FOLDERS: [&str; 10] = [
    "common",
    "engine",
    "replication",
    "marketdata",
    "gateway",
    "reporting",
    "clients",
    "tools",
    "app",
    "tests",
];

/// A crate uses only crates above it.
pub(crate) const ROWS: &[Row] = &[
    row("common/protocol", "protocol", "").system_tests("determinism format records_page story views"),
    row("common/platform", "platform", "").system_tests("serve::backtest serve::processes::co_located").suites("unmodified_bots portable"),
    row("common/platform/preload", "preload", "").system_tests("serve::backtest").suites("unmodified_bots"),
    row("common/user-input", "user-input", "protocol").system_tests("serve::advice serve::injected").suites("advice"),
    row("common/cli-support", "cli-support", "protocol user-input").system_tests("ops serve::logging"),
    row("common/demo-flags", "demo-flags", "protocol cli-support").system_tests("serve::demo_account serve::generated_market").suites("generated_prices"),
    row("common/websocket", "websocket", "protocol").system_tests("serve::sockets serve::sessions serve::users").suites("spot"),
    row("common/digits", "digits", "").system_tests("serve::responses serve::fix_standard"),
    row("common/json-scan", "json-scan", "").system_tests("feed_captures serve::sockets"),
    row("common/methods", "methods", "").system_tests("description serve::injected::protocols").suites("api_descriptions"),
    row("common/status", "status", "protocol").system_tests("serve::readiness serve::metrics"),
    row("common/fix", "fix", "protocol digits").system_tests("serve::fix_binance serve::fix_standard serve::load").suites("protocols"),
    row("common/sbe", "sbe", "protocol fix").system_tests("serve::sbe_responses serve::fix_binance serve::load").suites("protocols"),
    row("common/store", "store", "protocol platform").system_tests("faults format power retention crash"),
    row("common/tls", "tls", "store").system_tests("openssl serve::tls serve::feed_live::tls").suites("protocols"),
    row("common/history-files", "history-files", "protocol platform store").system_tests("views serve::history_files"),
    row("common/bus", "bus", "protocol platform store history-files").system_tests("inline_execution retention serve::processes::gateways serve::processes::co_located serve::processes::shared_files"),
    row("common/story", "story", "protocol user-input").system_tests("story explain"),
    row("engine", "engine", "protocol").system_tests("determinism capture cascade futures_views mirror::rules mirror::policies"),
    row("replication/sequencer", "sequencer", "protocol store").system_tests("inline_execution serve::cluster"),
    row("replication/protobuf-build", "protobuf-build", "").system_tests("serve::cluster"),
    row("replication/raft", "replication", "protocol platform store").system_tests("faults serve::cluster serve::cluster_faults serve::behind"),
    row("replication/node", "node", "protocol platform cli-support status store history-files bus story engine sequencer replication").system_tests("background_snapshots copies faults hung_disk inline_execution retention serve::cluster serve::halted serve::standby"),
    row("marketdata/generator", "generator", "protocol").system_tests("serve::generated_market serve::generated_reads serve::demo_history").suites("generated_prices"),
    row("marketdata/views", "marketdata", "protocol history-files generator").system_tests("views futures_views order_stream serve::depth serve::history_files serve::listings").suites("spot"),
    row("marketdata/mock-venue", "mock-venue", "protocol generator marketdata").system_tests("serve::generated_market serve::feeds").suites("feed"),
    row("marketdata/feed", "feed", "protocol platform cli-support json-scan store tls bus marketdata").system_tests("feed_captures serve::feeds serve::feed_live").suites("feed"),
    row("marketdata/mirror", "mirror", "protocol platform cli-support bus marketdata feed").system_tests("mirror serve::markets::recorded serve::markets::candles serve::markets::futures serve::markets::live").suites("backtest"),
    row("marketdata/itch", "itch", "protocol platform tls status store bus marketdata").system_tests("itch_feed mirror::itch_sizes serve::itch_feed").suites("protocols"),
    row("gateway/accounts", "accounts", "protocol history-files").system_tests("views futures_views history serve::history_files serve::orders serve::users").suites("spot"),
    row("gateway/fix-sessions", "fix-sessions", "protocol fix marketdata accounts").system_tests("serve::fix_standard").suites("protocols"),
    row("gateway/core", "gateway-core", "protocol user-input digits platform tls websocket json-scan methods status history-files marketdata accounts").system_tests("exchange_info view_thread serve::consistent_queries serve::latency serve::limits serve::neighbours serve::ordering serve::sockets serve::under_load serve::request_log serve::advice").suites("spot"),
    row("tests/gateway-fixtures", "gateway-fixtures", "protocol marketdata accounts gateway-core"),
    row("gateway/binance/streams", "binance-streams", "protocol user-input websocket methods sbe marketdata gateway-core gateway-fixtures").system_tests("order_stream serve::depth serve::events serve::futures_streams serve::order_stream").suites("spot"),
    row("gateway/binance/api", "binance-api", "protocol websocket json-scan methods sbe marketdata accounts gateway-core binance-streams").system_tests("view_thread::fast_path view_thread::long_queries serve::bot_quirks serve::consistent_queries serve::limits serve::listen_keys serve::requests serve::sbe_responses serve::sessions serve::sockets").suites("spot"),
    row("gateway/binance/spot", "binance-spot", "protocol websocket methods sbe marketdata accounts gateway-core gateway-fixtures binance-streams binance-api").system_tests("view_thread::fast_path serve::bnb serve::bot_quirks serve::lists serve::orders serve::responses serve::sbe_responses serve::users").suites("spot"),
    row("gateway/binance/futures", "binance-futures", "protocol methods marketdata accounts gateway-core binance-streams binance-api").system_tests("description serve::futures_api serve::futures_streams serve::futures_admin serve::injected::futures serve::markets::futures").suites("futures"),
    row("gateway/faults", "gateway-faults", "protocol user-input platform websocket methods fix sbe marketdata accounts gateway-core binance-api binance-spot binance-futures").system_tests("serve::injected").suites("certify"),
    row("gateway/fix", "gateway-fix", "protocol platform tls methods fix sbe marketdata accounts fix-sessions gateway-core gateway-fixtures binance-api binance-spot gateway-faults").system_tests("serve::fix_binance serve::fix_standard serve::load serve::injected::protocols").suites("protocols"),
    row("gateway/admin", "gateway-admin", "protocol platform cli-support methods status generator marketdata accounts gateway-core binance-streams binance-api binance-spot binance-futures gateway-faults gateway-fix").system_tests("description serve::admin serve::checkpoints serve::controls serve::futures_admin serve::listings serve::metrics serve::price_moves serve::readiness serve::web_ui").suites("web_ui"),
    row("gateway/server", "gateway", "protocol platform status marketdata gateway-core binance-streams binance-api binance-spot binance-futures gateway-faults gateway-fix gateway-admin").system_tests("description serve::events serve::low_latency serve::readiness serve::shutdown serve::sockets").suites("spot"),
    row("gateway/fanout", "fanout", "protocol status bus marketdata binance-streams").system_tests("serve::fanout"),
    row("clients/sdk", "sdk", "protocol platform tls").system_tests("serve::admin serve::sessions"),
    row("clients/bots", "bots", "protocol tls sdk").system_tests("serve::demo"),
    row("tools/load", "load", "protocol platform tls websocket fix sbe sdk").system_tests("serve::load"),
    row("tools/top", "top", "protocol sdk").system_tests("serve::top"),
    row("clients/colo", "colo", "protocol platform bus marketdata accounts").system_tests("serve::processes::co_located"),
    row("reporting/html-page", "html-page", "protocol").system_tests("serve::backtest").suites("backtest"),
    row("reporting/pnl", "pnl", "protocol generator").system_tests("profit serve::performance serve::rounds").suites("backtest_comparison"),
    row("reporting/history", "history", "protocol platform cli-support store tls bus marketdata accounts pnl").system_tests("history report_page serve::history serve::report"),
    row("reporting/inspect", "inspect", "protocol user-input cli-support store bus story engine node marketdata").system_tests("copies determinism explain serve::report::futures serve::standby::promotion").suites("releases"),
    row("tools/random-market", "random-market", "protocol engine").system_tests("determinism"),
    row("tools/workload", "workload", "protocol cli-support engine load").system_tests("ops"),
    row("tools/simulation", "simulation", ANY_ABOVE).system_tests("determinism crash"),
    row("tools/recordings", "recordings", "protocol cli-support json-scan engine generator marketdata feed").system_tests("capture capture_updates recordings serve::markets::recorded serve::markets::candles serve::markets::past serve::markets::fetch").suites("backtest"),
    row("tools/bot-runner", "bot-runner", "protocol platform cli-support sdk").system_tests("serve::backtest").suites("unmodified_bots certify"),
    row("tools/isolation", "isolation", "platform cli-support tls sdk bot-runner").system_tests("serve::backtest").suites("unmodified_bots containers"),
    row("tools/certify", "certify", "protocol user-input platform cli-support demo-flags methods fix sbe sdk html-page bot-runner").system_tests("manual").suites("certify"),
    row("tools/backtest", "backtest", "protocol platform cli-support marketdata feed mirror recordings gateway-core pnl html-page bot-runner").system_tests("serve::backtest").suites("backtest"),
    row("tools/drill", "drill", ANY_ABOVE).system_tests("drill serve::nodes serve::own_cluster").suites("drills"),
    row("app/node-link", "node-link", "protocol platform status store bus node gateway-core").system_tests("serve::cluster serve::orders serve::processes::gateways"),
    row("app/manual", "manual", "").system_tests("manual"),
    row("app/config", "config", ANY_ABOVE).system_tests("exchange_info manual serve::decisions serve::demo_account serve::modes"),
    row("app/markets", "markets", "protocol user-input cli-support node generator marketdata feed mirror recordings pnl inspect demo-flags config").system_tests("serve::markets serve::generated_market serve::demo serve::demo_account").suites("backtest generated_prices"),
    row("app/live-feed", "live-feed", "protocol cli-support store bus node generator marketdata mock-venue feed mirror config markets").system_tests("serve::feeds serve::feed_live serve::markets::live").suites("feed"),
    row("app/feed-tools", "feed-tools", "protocol cli-support engine node marketdata feed mirror itch recordings gateway-core binance-streams colo history live-feed").system_tests("serve::feeds serve::itch_feed").suites("feed"),
    row("app/exchange", "exchange", ANY_ABOVE).system_tests("serve::decisions serve::demo serve::logging serve::manual serve::modes serve::operations serve::shutdown").suites("guides"),
    row("app/doctor", "doctor", "protocol platform tls gateway-core config").system_tests("manual").suites("guides"),
    row("app", "outcry", ANY_ABOVE).system_tests("manual serve::decisions serve::demo serve::logging serve::manual serve::modes serve::operations serve::shutdown").suites("guides"),
    row("tests/support", TEST_SUPPORT, "protocol sdk"),
    row("tests/random-log", "random-log", "protocol story engine random-market"),
    row("tests/model", "model", "protocol story engine random-log"),
    row("tests/rules", "rule-tests", "protocol story engine random-market random-log model test-support"),
    row("tests/core", CORE_TESTS, "protocol platform cli-support store bus story engine replication node inspect random-market simulation test-support random-log model"),
    row("tests/marketdata", "marketdata-tests", "protocol cli-support marketdata feed recordings"),
    row("tests/harness", "harness", ANY_ABOVE),
    row("tests/fuzz", "fuzz", ANY_ABOVE),
    row("tests/bench", "bench", ANY_ABOVE),
    row("tests/soak", "soak", "protocol platform fix sdk drill test-support"),
    row("tests/xtask", "xtask", ""),
];

/// Folders outside of the crates that a crate embeds.
pub(crate) const EMBEDDED: &[Row] = &[
    row("docs", "manual", "").system_tests("manual serve::manual").suites("guides"),
    row("gateway/web", "gateway-admin", "").system_tests("serve::web_ui").suites("web_ui"),
];

const fn row(folder: &'static str, package: &'static str, may_use: &'static str) -> Row {
    Row { folder, package, may_use, system_tests: "", suites: "" }
}

impl Row {
    const fn system_tests(self, system_tests: &'static str) -> Row {
        Row { system_tests, ..self }
    }

    const fn suites(self, suites: &'static str) -> Row {
        Row { suites, ..self }
    }

    /// The row of the innermost folder that holds a file.
    pub(crate) fn of_file(file: &str) -> Option<&'static Row> {
        let around =
            ROWS.iter().chain(EMBEDDED).filter(|row| Path::new(file).starts_with(row.folder));
        around.max_by_key(|row| row.folder.len())
    }

    pub(crate) fn allows(&self, package: &str) -> bool {
        let mut above = ROWS.iter().take_while(|row| row.folder != self.folder);
        above.any(|row| row.package == package)
            && (self.may_use == ANY_ABOVE || self.may_use.split(' ').any(|name| name == package))
    }
}
