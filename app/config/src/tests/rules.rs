//! Tests of trading rules, calendars, risk limits, and the limits of the venue.

use super::*;
use protocol::command::*;
use protocol::event::{CalendarSet, RiskLimitsSet, TradingRulesSet, VenueLimitsSet};
use protocol::{AccountId, Amount, InstrumentId};

const RULES: &str = r#"
[venue]
open_orders_max = 500
order_lists_max = 7

[[instrument]]
symbol = "BTCUSDT"
base = "BTC"
quote = "USDT"
trading = { bid_limit_up = "1.5", bucket_width_ms = 1000, bucket_count = 300, volatility_band = "0.1", volatility_auction_s = 120 }
calendar = [
    { days = "mon-fri", time = "09:00", status = "OPENING_AUCTION" },
    { days = "sat,sun", time = "17:30:15", status = "CLOSED" },
]

[[account]]
name = "alice"

[[risk]]
order_notional_max = 1000

[[risk]]
account = "alice"
symbol = "BTCUSDT"
open_orders_max = 5
collar = "0.1"
"#;

fn planned(text: &str, state: &VenueState) -> String {
    let config = parse(text, "t.toml").unwrap();
    plan(&config, state, &sealer()).unwrap().to_string()
}

/// The state after the commands of a plan, built from the engine's events.
fn state_after(text: &str) -> VenueState {
    let config = parse(text, "t.toml").unwrap();
    let mut state = Exchange::started("[[instrument]]\nsymbol = \"BTCUSDT\"\nbase = \"BTC\"\nquote = \"USDT\"\n[[account]]\nname = \"alice\"\n").state;
    let plan = plan(&config, &state, &sealer()).unwrap();
    for command in plan.commands() {
        let instrument = InstrumentId(1);
        let account = |name: AccountName| AccountId(u32::from(!name.is_empty()));
        let event: Event = match command {
            Command::SetVenueLimits(it) => VenueLimitsSet { limits: it.limits }.into(),
            Command::SetTradingRules(it) => TradingRulesSet { instrument, rules: it.rules }.into(),
            Command::SetTradingCalendar(set) => {
                CalendarSet { instrument, entries: set.calendar.entries }.into()
            }
            Command::SetRiskLimits(it) => {
                let instrument = InstrumentId(u32::from(!it.symbol.is_empty()));
                RiskLimitsSet { account: account(it.account), instrument, limits: it.limits }.into()
            }
            other => panic!("{other:?}"),
        };
        state.apply(&event);
    }
    state
}

#[test]
fn rules_are_proposed_once() {
    let state = state_after("");
    let expected = "\
~ trading of BTCUSDT bid_limit_up  0 → 1.5
~ trading of BTCUSDT bucket_width_ms  0 → 1000
~ trading of BTCUSDT bucket_count  0 → 300
~ trading of BTCUSDT volatility_band  0 → 0.1
~ trading of BTCUSDT volatility_auction_s  0 → 120
~ calendar of BTCUSDT  none → mon-fri 09:00:00 OPENING_AUCTION, sat,sun 17:30:15 CLOSED
~ venue open_orders_max  0 → 500
~ venue order_lists_max  0 → 7
+ risk of all accounts order_notional_max 1000
+ risk of account alice on BTCUSDT open_orders_max 5 collar 0.1
";
    let account = "+ account alice [TRADE DEPOSIT WITHDRAW]\n";
    let text = planned(RULES, &state);
    assert!(!text.contains(account), "it stands");
    let limits = text.lines().filter(|line| !line.contains("rate limit"));
    assert_eq!(limits.map(|line| format!("{line}\n")).collect::<String>(), expected);
    let state = state_after(RULES);
    assert_eq!(planned(RULES, &state), "nothing to propose: the state is as configured\n");
    assert_eq!(planned("", &state), "nothing to propose: the state is as configured\n");
    assert_eq!(state.limits.open_orders_max, 500);
}

#[test]
fn rules_change_and_go_by_themselves() {
    let state = state_after(RULES);
    let changed = RULES
        .replace("bid_limit_up = \"1.5\", ", "reference_price = 7, ")
        .replace("09:00", "09:30")
        .replace("order_lists_max = 7", "order_lists_max = 8")
        .replace("order_notional_max = 1000", "")
        .replace("open_orders_max = 5\n", "day_quantity_max = 5\n");
    let expected = "\
~ trading of BTCUSDT bid_limit_up  1.5 → 0
~ trading of BTCUSDT reference_price  0 → 7
~ calendar of BTCUSDT  mon-fri 09:00:00 OPENING_AUCTION, sat,sun 17:30:15 CLOSED → mon-fri \
09:30:00 OPENING_AUCTION, sat,sun 17:30:15 CLOSED
~ venue order_lists_max  7 → 8
- risk of all accounts order_notional_max 1000
~ risk of account alice on BTCUSDT  open_orders_max 5 collar 0.1 → day_quantity_max 5 collar 0.1
";
    assert_eq!(planned(&changed, &state), expected);
    let gone = RULES
        .replace("trading = { bid_limit_up = \"1.5\"", "trading = {}\n#")
        .replace("calendar = [", "calendar = []\nother_filters = ''' ");
    let gone = gone.replace("\n]\n", "'''\n");
    let gone = gone.split("other_filters").next().unwrap();
    assert_eq!(
        planned(gone, &state).lines().last().unwrap(),
        "~ calendar of BTCUSDT  mon-fri 09:00:00 OPENING_AUCTION, sat,sun 17:30:15 CLOSED → none"
    );
}

#[test]
fn a_status_beside_a_calendar_is_that_of_a_new_instrument_alone() {
    let state = state_after(RULES);
    let closed = "quote = \"USDT\"\nstatus = \"CLOSED\"";
    let with = RULES.replace("quote = \"USDT\"", closed);
    assert_eq!(planned(&with, &state), "nothing to propose: the state is as configured\n");
    let new = planned(&with, &VenueState::default());
    assert!(new.contains("+ instrument BTCUSDT BTC/USDT CLOSED"), "{new}");
    let without = with.split("calendar").next().unwrap();
    let text = planned(without, &state);
    assert_eq!(text.lines().next(), Some("~ instrument BTCUSDT status  TRADING → CLOSED"));
}

#[test]
fn a_definition_and_a_status_are_proposed_apart() {
    let state = state_after("");
    let text = "[[instrument]]\nsymbol = \"BTCUSDT\"\nbase = \"BTC\"\nquote = \"USDT\"\n\
                status = \"OPENING_AUCTION\"\niceberg_allowed = false";
    let config = parse(text, "t.toml").unwrap();
    let plan = plan(&config, &state, &sealer()).unwrap();
    let expected = "~ instrument BTCUSDT iceberg_allowed  true → false\n\
                    ~ instrument BTCUSDT status  TRADING → OPENING_AUCTION\n";
    assert_eq!(plan.to_string(), expected);
    match plan.commands().next() {
        Some(Command::DefineInstrument(it)) => {
            assert_eq!(it.definition.status, InstrumentStatus::Trading);
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn an_error_in_the_rules_is_reported_with_its_location() {
    #[track_caller]
    fn wrong(line: &str, replaced: &str, message: &str) {
        assert_eq!(RULES.matches(line).count(), 1, "{line}");
        check(&RULES.replace(line, replaced), message);
    }
    parse(RULES, "t.toml").unwrap();
    wrong(
        "bucket_count = 300, ",
        "",
        "t.toml:10:11: [instrument.BTCUSDT.trading] has one of bucket_width_ms and bucket_count; \
         allowed: both, or neither",
    );
    wrong(
        ", volatility_auction_s = 120",
        "",
        "t.toml:10:11: [instrument.BTCUSDT.trading] has a volatility_band without an auction; \
         allowed: volatility_auction_s = 120",
    );
    wrong(
        "bucket_count = 300",
        "bucket_count = 601",
        "t.toml:10:74: `instrument.BTCUSDT.trading.bucket_count`: 601 is out of range; allowed: a \
         whole number from 0 to 600",
    );
    wrong(
        "\"1.5\"",
        "\"4294967297\"",
        "t.toml:10:28: `instrument.BTCUSDT.trading.bid_limit_up` is out of range; allowed: 0 to \
         4294967296",
    );
    wrong(
        "mon-fri",
        "mon-day",
        "t.toml:12:14: `instrument.BTCUSDT.calendar.days`: \"mon-day\" is not that; allowed: days of \
         mon, tue, wed, thu, fri, sat, sun: \"mon-fri\", \"sat,sun\"",
    );
    wrong(
        "17:30:15",
        "25:00",
        "t.toml:13:32: `instrument.BTCUSDT.calendar.time`: \"25:00\" is not that; allowed: a time of \
         day from 00:00:00 to 23:59:59",
    );
    wrong(
        "\"CLOSED\"",
        "\"VOLATILITY_AUCTION\"",
        "t.toml:13:53: `instrument.BTCUSDT.calendar.status`: \"VOLATILITY_AUCTION\" is not that; allowed: \
         TRADING, HALT, CANCEL_ONLY, BREAK, CLOSED, OPENING_AUCTION, CLOSING_AUCTION",
    );
    wrong(
        "account = \"alice\"",
        "account = \"bob\"",
        "t.toml:23:11: `risk.account`: no account bob; allowed: alice",
    );
    wrong(
        "symbol = \"BTCUSDT\"\nopen",
        "symbol = \"ETHUSDT\"\nopen",
        "t.toml:24:10: `risk.symbol`: no instrument ETHUSDT; allowed: BTCUSDT",
    );
    wrong(
        "account = \"alice\"\nsymbol = \"BTCUSDT\"\n",
        "",
        "t.toml:22:1: [risk] appears twice, first at t.toml:19; allowed: each account and symbol \
         once",
    );
    wrong(
        "collar = \"0.1\"",
        "colar = \"0.1\"",
        "t.toml:26:1: unknown key `colar` in [risk.alice.BTCUSDT] (did you mean `collar`?); allowed: \
         account, symbol, order_notional_max, open_orders_max, day_quantity_max, collar",
    );
    let limits = RiskLimits { order_notional_max: Amount(100_000_000_000), ..Default::default() };
    let config = parse(RULES, "t.toml").unwrap();
    assert_eq!(config.venue.risk[0].limits, limits);
}

#[test]
fn the_stock_exchange_starts_from_its_file_and_then_needs_no_change() {
    const STOCKS: &str = include_str!("../../../../docs/reference/stocks.toml");
    let exchange = Exchange::started(STOCKS);
    assert_eq!(exchange.state.instruments.len(), 100);
    assert!(exchange.plan(STOCKS).unwrap().is_empty());

    let with_holiday = STOCKS.replace("# holidays =", "holidays =");
    assert_eq!(exchange.plan(&with_holiday).unwrap().commands().count(), 100);
}

#[test]
fn the_asset_of_the_fees_also_applies_to_a_stock_that_the_file_no_longer_names() {
    let mut exchange = Exchange::started("[[instrument]]\nsymbols = [\"ACME\"]\nquote = \"USD\"");
    for (asset, pays_cash) in [("asset = \"received\"", false), ("", true)] {
        let file = format!("[fees]\nmaker = \"0.1%\"\ntaker = \"0.1%\"\n{asset}");
        let plan = exchange.plan(&file).unwrap();
        exchange.start(&plan);
        let stock = exchange.state.instruments.values().next().unwrap();
        assert_eq!(stock.pays_commission_in_cash(), pays_cash, "{asset}");
        assert!(exchange.plan(&file).unwrap().is_empty());
    }
}

#[test]
fn a_configured_asset_of_the_fees_takes_the_place_of_the_demos() {
    let file = |asset: &str| {
        let text = format!("[fees]\nmaker = \"0.1%\"\ntaker = \"0.1%\"\nasset = \"{asset}\"");
        parse(&text, "t.toml").unwrap()
    };
    for (asset, expected) in [("quote", 1), ("received", 0)] {
        let state = Exchange::new().state;
        let plan = plan_with_demo((&file(asset), &file("quote")), &state, &sealer()).unwrap();
        let changes =
            plan.commands().filter(|command| matches!(command, Command::SetCommissionAsset(_)));
        assert_eq!(changes.count(), expected, "{asset}");
    }
}

#[test]
fn a_stock_pays_its_commission_in_cash_unless_the_file_asks_for_the_received_asset() {
    let file = |asset: &str| {
        format!(
            "[[instrument]]\nsymbols = [\"ACME\"]\nquote = \"USD\"\n\
             [[instrument]]\nsymbol = \"BTCUSD\"\nbase = \"BTC\"\nquote = \"USD\"\n\
             [fees]\nmaker = \"0.1%\"\ntaker = \"0.1%\"\n{asset}"
        )
    };
    let mut exchange = Exchange::new();
    for (asset, stock_pays_cash) in [("", true), ("asset = \"received\"", false), ("", true)] {
        let plan = exchange.plan(&file(asset)).unwrap();
        exchange.start(&plan);
        let definitions = exchange.state.instruments.values();
        let pay_cash = Vec::from_iter(definitions.map(|listed| listed.pays_commission_in_cash()));
        assert_eq!(pay_cash, [stock_pays_cash, false], "{asset}");
        assert!(!exchange.state.charges_in_quote);
        assert!(exchange.plan(&file(asset)).unwrap().is_empty());
    }
}

#[test]
fn too_many_instruments_are_rejected_before_they_are_read() {
    let symbols = Vec::from_iter((0..70_000).map(|number| format!("\"S{number}\"")));
    let text = format!("[[instrument]]\nquote = \"USD\"\nsymbols = [{}]", symbols.join(","));
    let error = parse(&text, "t.toml").map(drop).unwrap_err().to_string();
    assert!(error.contains("70000") && error.contains("65,536"), "{error}");
}

#[test]
fn an_instruments_own_setting_replaces_the_shared_one() {
    let text = "[instrument_defaults]\nquote = \"USD\"\nreference_price = 5\n\
        [[instrument]]\nsymbols = [\"A\", \"B\"]\n[[instrument]]\nsymbol = \"C\"\nbase = \"X\"\nquote = \"EUR\"\n";
    let config = parse(text, "t.toml").unwrap();
    let described = config.venue.instruments.iter().map(|instrument| {
        let defined = &instrument.definition;
        format!("{} {}/{} {}", defined.symbol, defined.base, defined.quote, defined.reference_price)
    });
    assert_eq!(
        Vec::from_iter(described),
        ["A A/USD 5.00000000", "B B/USD 5.00000000", "C X/EUR 5.00000000"]
    );
}

#[test]
fn mistakes_in_a_stock_exchange_are_named() {
    const STOCKS: &str = include_str!("../../../../docs/reference/stocks.toml");
    for (right, wrong, named) in [
        ("America/New_York", "America/NewYork", "America/NewYork"),
        ("# holidays = [\"2027-03-01", "holidays = [\"2027-02-30", "2027-02-30"),
        (
            "# early_closes = [{ date = \"2027-03-02",
            "early_closes = [{ date = \"2027-03-06",
            "2027-03-06",
        ),
        ("\"NYSE\"", "\"LSE\"", "NYSE"),
        ("# names = { STK001", "names = { STK021", "STK021"),
        ("# generated = true", "generated = { intraday = 1 }", "intraday"),
        ("asset = \"quote\"", "asset = \"USD\"", "quote"),
        ("\"STK002\"", "\"STK001\"", "STK001"),
        ("lot_size =", "lot_sizes =", "lot_size"),
    ] {
        let error = parse(&STOCKS.replace(right, wrong), "t.toml").expect_err(wrong);
        assert!(error.to_string().contains(named), "{wrong}: {error}");
    }
}
