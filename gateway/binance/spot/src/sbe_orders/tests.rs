use accounts::Balance;
use gateway_core::facts::BalanceFacts;
use gateway_core::json::{Json, TimeUnit};
use gateway_fixtures::random_orders::*;
use protocol::ExecutionId;
use protocol::random::Random;

use super::*;
use crate::executions::{self, Execution, ResponseKind};
use crate::testing::text;
use sbe::SPOT;
use serde_json::Value;

const CASES: usize = 500;

fn json_of(write: impl FnOnce(&mut Json)) -> Value {
    serde_json::from_str(&Json::of(TimeUnit::Microsecond, write)).unwrap()
}

#[track_caller]
fn check_direct(translated: &[u8], write: impl FnOnce(&mut Writer<'_>)) {
    let mut direct = Vec::new();
    write(&mut Writer(&mut direct));
    let values = |bytes| SPOT.decode(bytes).unwrap().to_json();
    assert_eq!(values(&direct), values(translated));
    assert_eq!(direct, translated);
}

#[test]
fn a_direct_order_response_equals_its_translated_json() {
    let random = &mut Random::new(test_support::seed());
    for _ in 0..CASES {
        let (symbol, order, id) = (text("LTCBTC"), order(random), text("cancel"));
        let kind = random.pick(&[ResponseKind::Ack, ResponseKind::Result, ResponseKind::Full]);
        let fills: Vec<_> = (0..random.below(3)).map(|_| fill(random)).collect();
        let placed = json_of(|json| executions::new_order(json, &symbol, &order, kind, &fills));
        let canceled = json_of(|json| executions::canceled(json, &symbol, &order, &id));
        let translated = |template, json| {
            let mut bytes = Vec::new();
            sbe::spot::encode_result(template, json, &mut bytes).unwrap();
            bytes
        };
        check_direct(&translated(spot::NEW_ORDER_ACK, &placed), |writer| {
            let placed = Placed { order: &order, fills, prevented: Vec::new() };
            super::placed(writer, &symbol, &placed, kind);
        });
        check_direct(&translated(spot::CANCEL_ORDER, &canceled), |writer| {
            super::canceled(writer, &symbol, &(&order, id));
        });
    }
}

#[test]
fn a_direct_execution_report_equals_its_translated_json() {
    let random = &mut Random::new(test_support::seed());
    for _ in 0..CASES {
        let (symbol, order) = (text("LTCBTC"), order(random));
        let (fill, prevention) = (fill(random), prevention(random));
        let report = Execution {
            order: &order,
            execution: ExecutionId(units(random)),
            kind: random.pick(&EXECUTION_TYPES),
            client_order_id: &text("new"),
            original_client_order_id: &text(random.pick(&["", "old"])),
            fill: random.chance(1, 2).then_some(&fill),
            prevention: random.chance(1, 2).then_some(&prevention),
            stamp: stamp(random),
        };
        let mut json = json_of(|json| executions::execution(json, &report, &symbol));
        // JSON has the total only with a prevented match; SBE always has it.
        json["A"] = order.prevented.to_string().into();
        if order.strategy_type > i32::MAX as u32 {
            json["J"] = Value::Null;
        }
        let mut translated = Vec::new();
        sbe::spot::encode_event(json, Some(7), &mut translated).unwrap();
        check_direct(&translated, |writer| execution(writer, &report, &symbol, 7));
    }
}

#[test]
fn a_direct_account_position_equals_its_translated_json() {
    let random = &mut Random::new(test_support::seed());
    for _ in 0..CASES {
        let (now, updated) = (stamp(random), stamp(random));
        let balance = |random: &mut Random| BalanceFacts {
            borrowed: None,
            asset: text("BTC"),
            balance: Balance { free: amount(random), locked: amount(random) },
        };
        let balances: Vec<_> = (0..random.below(4)).map(|_| balance(random)).collect();
        let balances = || balances.iter().copied();
        let json = json_of(|json| executions::account_position(json, now, updated, balances()));
        let mut translated = Vec::new();
        sbe::spot::encode_event(json, Some(7), &mut translated).unwrap();
        check_direct(&translated, |it| account_position(it, (now, updated), balances(), 7));
    }
}
