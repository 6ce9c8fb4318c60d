//! The reports of made-up outcomes.

use pnl::{Fill, History, RejectedOrders, Tracker};
use protocol::{
    Amount, AssetId, InstrumentId, MINUTE_NS, OrderId, Price, Quantity, SCALE, Side, Stamp,
};
use serde_json::Value;

use crate::html::html;
use crate::json::write_json;
use crate::{DataKind, Mode, Outcome, Problem};

/// 2024-03-01.
const START_MS: u64 = 1_709_251_200_000;
const MARKUP: &str = "<script>\u{1b}[2J";

/// A price for each minute, and a fill at every fifth.
fn outcome(minutes: u64) -> Outcome {
    let (base, quote, instrument) = (AssetId(1), AssetId(2), InstrumentId(1));
    let mut tracker = Tracker::new(MARKUP, Some(History::new(MINUTE_NS)));
    tracker.define_asset(base, "BTC");
    tracker.define_asset(quote, MARKUP);
    tracker.define_symbol(instrument, MARKUP, base, quote);
    tracker.advance(Stamp(START_MS * 1_000_000));
    tracker.transfer(quote, Amount(10_000 * i128::from(SCALE)));
    for minute in 0..minutes {
        let time = Stamp(START_MS * 1_000_000 + minute * MINUTE_NS);
        let (order, price) = (OrderId(minute + 1), Price((1_000 + minute % 77) * SCALE));
        tracker.advance(time);
        tracker.set_price(instrument, price);
        if minute % 5 == 0 {
            tracker.fill(&Fill {
                time,
                instrument,
                order,
                side: if minute % 10 == 0 { Side::Buy } else { Side::Sell },
                is_maker: false,
                price,
                quantity: Quantity(SCALE / 100),
                commission: Amount(1_000),
                commission_asset: quote,
                expected: None,
                wait: None,
            });
            tracker.close_order(order);
        }
    }
    let rejected = RejectedOrders { code: Some(-1013), reason: MARKUP.to_owned(), count: 2 };
    Outcome {
        command: MARKUP.to_owned(),
        recordings: vec![MARKUP.to_owned()],
        kinds: vec![DataKind::Candles],
        mode: Mode::Lockstep,
        mode_reason: MARKUP.to_owned(),
        end: None,
        shift_ms: 0,
        problems: Vec::new(),
        unreachable: Vec::new(),
        run_files: None,
        leading_warnings: vec![MARKUP.to_owned()],
        notes: vec![MARKUP.to_owned()],
        warnings: vec![MARKUP.to_owned()],
        settings: vec![("funds", MARKUP.to_owned())],
        summary: tracker.summary("a", vec![rejected]).unwrap(),
        history: tracker.take_history().unwrap(),
        liquidations: Vec::new(),
        expiries: crate::Expiries::default(),
        closed_times: Vec::new(),
        symbols: vec![MARKUP.to_owned()],
        revaluations: None,
        main: None,
        parts: Vec::new(),
        periods: pnl::Periods::default(),
        time_in_market: None,
    }
}

fn json(outcome: &Outcome) -> Value {
    let mut text = Vec::new();
    write_json(outcome, &mut text).unwrap();
    serde_json::from_slice(&text).unwrap()
}

#[test]
fn the_page_of_a_year_of_minutes_with_100_000_fills_is_small() {
    let outcome = outcome(525_600);
    let page = html(&outcome);
    assert_eq!(outcome.summary.fills, 105_120);
    assert!(page.len() < 600_000, "{} bytes", page.len());
    assert!(page.contains("Left out here: 104,620."));
}

#[test]
fn names_stay_text_and_the_page_loads_nothing() {
    for minutes in [0, 1, 100] {
        let outcome =
            Outcome { problems: vec![Problem::Damaged(MARKUP.to_owned())], ..outcome(minutes) };
        let page = html(&outcome);
        assert_eq!(page.matches("<script").count(), 1, "only the script of the charts");
        for absent in ["<script>", "\u{1b}", "http:", "https:", "href", "src="] {
            assert!(!page.contains(absent), "{absent}");
        }
        assert!(page.contains("whether the high or the low came first"));
        assert!(!outcome.to_string().contains('\u{1b}'));
        assert_eq!(
            json(&outcome)["fillList"].as_array().unwrap().len() as u64,
            minutes.div_ceil(5)
        );
    }
}

#[test]
fn every_report_of_a_partial_run_says_so_and_has_the_recorded_dates() {
    let end = Some(Stamp(START_MS * 1_000_000 + 400 * MINUTE_NS));
    let outcome =
        Outcome { problems: vec![Problem::BotExited], end, shift_ms: 86_400_000, ..outcome(101) };
    let played = "2024-02-29 00:00:00 to 2024-02-29 01:40:00 UTC, 25 % of the recording";
    assert!(outcome.to_string().contains(&format!("INCOMPLETE backtest: {played}")));
    let page = html(&Outcome { symbols: vec!["BTCUSDT".to_owned()], ..outcome.clone() });
    let title = played.replace("2024-02-29", "<time>2024-02-29</time>");
    assert!(page.contains(&format!("Incomplete</p>\n<h1>BTCUSDT, {title}")));
    let json = json(&outcome);
    assert_eq!((&json["complete"], &json["status"]), (&false.into(), &"bot-exited".into()));
    assert_eq!((outcome.exit_code(), &json["recordedFrom"]), (1, &(START_MS - 86_400_000).into()));
}

#[test]
fn the_reasons_of_rejections_follow_their_count() {
    let mut outcome = outcome(100);
    outcome.summary.futures = Some(Default::default());
    let text = outcome.to_string();
    let mut lines = text.lines().skip_while(|line| !line.contains("Rejected orders"));
    assert!(lines.nth(1).is_some_and(|line| line.contains("2 × -1013")), "{text}");
}
