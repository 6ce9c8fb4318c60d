//! The shipped stock exchange, whose file is edited between starts at random hours.

use std::fs;
use std::process::Command;

use drill::FakeClock;
use markets::demo_stocks::CONFIGURATION;
use protocol::date::{days, weekday};
use protocol::random::Random;
use serde_json::{Value, json};

use super::api::{now_ms, rows};
use super::child::{Server, Setting, command};
use super::http::Http;

const HOUR_S: u64 = 3_600;
const DAY_S: u64 = 24 * HOUR_S;
/// In winter.
const NEW_YORK_BEHIND_S: u64 = 5 * HOUR_S;
const STARTS: usize = 10;

/// A text of the shipped file, and one that may replace it.
const EDITS: [(&str, &str); 12] = [
    ("tick_size = \"0.01\"", "tick_size = \"0.001\""),
    ("reference_price = \"20\"", "reference_price = \"150\""),
    ("time = \"09:30\"", "time = \"10:30\""),
    ("holiday_rules = \"NYSE\"", "holiday_rules = \"NONE\""),
    ("max_qty = 1000000", "max_qty = 500"),
    ("multiplier_up = \"1.2\"", "multiplier_up = \"1.5\""),
    ("volatility_band = \"0.1\"", "volatility_band = \"0.2\""),
    ("taker = \"0.03%\"", "taker = \"0.05%\""),
    ("asset = \"quote\"", "asset = \"received\""),
    ("day_quantity_max = 1000000", "day_quantity_max = 7000"),
    ("\"STK100\",", "\"STK100\", \"STK101\","),
    ("# generated = true ", "generated = false "),
];

fn file(is_edited: &[bool], has_days: bool) -> String {
    let mut text =
        CONFIGURATION.replace("127.0.0.1:9090", "127.0.0.1:0").replace("cores = \"auto\"", "");
    for ((old, new), _) in EDITS.iter().zip(is_edited).filter(|(_, is_edited)| **is_edited) {
        assert!(text.contains(old), "{old}");
        text = text.replace(old, new);
    }
    if !has_days {
        text = text.replace("daily_price_limit = \"0.3\"", "trading_days = false");
    }
    text
}

/// A plain calculation for the second and third week of February 2031, which has Washington's Birthday.
fn phase_at(local_s: u64, opens_late: bool, has_holidays: bool) -> &'static str {
    let day = local_s / DAY_S;
    if weekday(day) > 4 || (has_holidays && Some(day) == days((2031, 2, 17))) {
        return "CLOSED";
    }
    match local_s % DAY_S / 60 {
        ..540 | 970.. => "CLOSED",
        540..570 => "OPENING_AUCTION",
        570..630 if opens_late => "OPENING_AUCTION",
        570..960 => "TRADING",
        960..970 => "CLOSING_AUCTION",
    }
}

fn entry_of(server: &Server, symbol: &str) -> Value {
    let instruments = server.admin("GET", "instruments", &Value::Null).ok();
    rows(&instruments).iter().find(|instrument| instrument["symbol"] == symbol).unwrap().clone()
}

fn edit_and_restart(seed: u64, has_days: bool) {
    let Ok(library) = FakeClock::library() else {
        return test_support::skip("libfaketime", "it is not installed; .ci/tools installs it");
    };
    let folder = tempfile::tempdir().unwrap();
    let clock = FakeClock::new(&library, &folder.path().join("time")).unwrap();
    let path = folder.path().join("stocks.toml");
    let setting = Setting::bare(folder.path()).with(&["--config", path.to_str().unwrap()]);
    let mut random = Random::new(seed);
    let mut is_edited = [false; EDITS.len()];
    let mut day = days((2031, 2, 12)).unwrap();
    for start in 0..STARTS {
        for _ in 0..2 {
            is_edited[random.place(EDITS.len())] ^= true;
        }
        fs::write(&path, file(&is_edited, has_days)).unwrap();
        // Each is five minutes or more before the next change of phase.
        day += 1;
        let minute = random.pick(&[3 * 60, 9 * 60 + 5, 10 * 60, 12 * 60, 16 * 60 + 1, 20 * 60]);
        let local_s = day * DAY_S + minute * 60;
        clock
            .set((local_s + NEW_YORK_BEHIND_S).cast_signed() - (now_ms() / 1_000).cast_signed())
            .unwrap();
        let server = setting.start_with(Command::new("env").envs(clock.environment()));
        let context = format!("seed {seed}, start {start}, {is_edited:?}");

        let stock = entry_of(&server, "STK001");
        assert_eq!(stock["status"], phase_at(local_s, is_edited[2], !is_edited[3]), "{context}");
        let info = Http::new(&server.http).get("/api/v3/exchangeInfo?symbol=STK001").ok();
        let tick = if is_edited[0] { "0.00100000" } else { "0.01000000" };
        assert_eq!(info["symbols"][0]["filters"][0]["tickSize"], tick, "{context}");
        if has_days {
            let upper = if is_edited[1] { "195.00000000" } else { "26.00000000" };
            assert_eq!(stock["tradingDay"]["upperLimit"], upper, "{context}");
            if start == 0 {
                server.admin("PUT", "instruments/STK002/status", &json!({ "status": "HALT" })).ok();
            }
            assert_eq!(entry_of(&server, "STK002")["status"], "HALT", "{context}");
        }
        server.stop();

        let mut plan = command(&["config", "plan", "--config"]);
        let plan = plan.arg(&path).arg("--data").arg(setting.data()).output().unwrap();
        let plan = String::from_utf8(plan.stdout).unwrap();
        assert_eq!(plan, "nothing to propose: the state is as configured\n", "{context}");
    }
}

#[test]
fn each_edit_applies_in_any_phase_and_keeps_a_halt() {
    edit_and_restart(1, true);
}

#[test]
fn without_trading_days_an_edit_does_not_bring_the_old_phase_back() {
    edit_and_restart(2, false);
}

#[test]
fn an_operator_sets_the_last_close_after_a_split() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("stocks.toml");
    fs::write(&path, file(&[], true)).unwrap();
    let setting = Setting::bare(folder.path()).with(&["--config", path.to_str().unwrap()]);
    let server = setting.start();
    let close = |price| server.admin("PUT", "instruments/STK001/close", &json!({ "price": price }));
    assert_eq!(close("0").status, 400);
    close("10").ok();
    server.stop();
    let day = &entry_of(&setting.start(), "STK001")["tradingDay"];
    assert_eq!([&day["lowerLimit"], &day["upperLimit"]], ["7.00000000", "13.00000000"]);
}
