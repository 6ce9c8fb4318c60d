//! The shipped stock exchange, whose file is edited between starts at random hours.

use std::fs;
use std::process::Command;

use drill::FakeClock;
use harness::api::now_ms;
use harness::child::{Setting, command};
use harness::http::Http;
use harness::stocks::{EDITS, entry_of, file};
use protocol::date::{days, weekday};
use protocol::random::Random;
use serde_json::json;

const HOUR_S: u64 = 3_600;

const DAY_S: u64 = 24 * HOUR_S;

/// In winter.
const NEW_YORK_BEHIND_S: u64 = 5 * HOUR_S;

const STARTS: usize = 10;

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
