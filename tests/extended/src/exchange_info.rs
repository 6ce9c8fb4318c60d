//! Imports an exchangeInfo that Binance has sent.

use std::io::Read;

use config::{Config, parse, plan};
use engine::Engine;
use gateway_core::exchange_info::{import_bytes, to_json, to_toml};
use node::seal::Sealer;
use node::venue::VenueState;
use protocol::command::GatewayJoined;
use protocol::{Envelope, Event, Origin, Sequence, Sequenced, Stamp};
use serde_json::Value;
use test_support::exchange_info::check_round_trip;

const CAPTURED: &str = "binance-cryptofeed/binance_exchangeInfo_20211012.json.gz";

#[test]
fn the_captured_response_is_imported_completely_and_round_trips() {
    let Some(path) = test_support::recording(CAPTURED) else { return };
    let mut bytes = Vec::new();
    let packed = std::fs::File::open(&path).unwrap();
    flate2::read::GzDecoder::new(packed).read_to_end(&mut bytes).unwrap();
    let imported = import_bytes("captured.json", &bytes).unwrap();
    let report = "1695 instruments imported, 0 refused\n";
    assert_eq!(imported.to_string(), report);

    let sent: Value = serde_json::from_slice(&bytes).unwrap();
    let back = to_json(&imported.instruments);
    let sent = sent["symbols"].as_array().unwrap();
    assert_eq!(sent.len(), back.as_array().unwrap().len());
    for (sent, back) in sent.iter().zip(back.as_array().unwrap()) {
        check_round_trip(sent, back);
        assert_eq!(sent["permissions"], back["permissionSets"][0]);
        assert_eq!(sent["orderTypes"], back["orderTypes"]);
        let filter_types = |symbol: &Value| {
            Vec::from_iter(
                symbol["filters"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|filter| filter["filterType"].clone()),
            )
        };
        assert_eq!(filter_types(sent), filter_types(back), "{}", sent["symbol"]);
    }

    let again = import_bytes("again", serde_json::json!({"symbols": back}).to_string().as_bytes());
    assert_eq!(again.unwrap().instruments, imported.instruments);
}

#[test]
fn the_captured_instruments_enter_a_log() {
    let Some(path) = test_support::recording(CAPTURED) else { return };
    let imported = config::import::import(&path).unwrap().instruments;
    let tables = to_toml(&imported);
    let config = parse(&tables, "instruments.toml").unwrap();
    let read: Vec<_> = config.venue.instruments.iter().map(|it| it.definition).collect();
    assert!(read == imported);
    let sealer = Sealer::in_memory([9; 32]);
    let state = state_after_a_start(&config, &sealer);
    assert_eq!(state.instruments.len(), 1_695);
    assert!(plan(&config, &state, &sealer).unwrap().is_empty());
}

/// Applies the commands of a first start to an engine, which must reject none.
fn state_after_a_start(config: &Config, sealer: &Sealer) -> VenueState {
    let mut state = VenueState::default();
    let plan = plan(config, &state, sealer).unwrap();
    let origin = Origin { node: 1, slot: 0, incarnation: 1, number: 0 };
    let joined = GatewayJoined { envelope: Envelope { origin, ..Envelope::INTERNAL }, nonce: 1 };
    let mut commands = vec![plan.genesis(42).unwrap(), joined.into()];
    for (mut command, number) in plan.commands().cloned().zip(1..) {
        command.envelope_mut().origin = Origin { number, ..origin };
        commands.push(command);
    }

    let mut engine = Engine::new();
    for (command, number) in commands.iter().zip(1..) {
        let mut events: Vec<Event> = Vec::new();
        let sequenced = Sequenced { sequence: Sequence(number), stamp: Stamp(number), command };
        engine.apply_to_vec(&sequenced, &mut events);
        for event in &events {
            assert!(!matches!(event, Event::CommandRefused(_)), "{command:?}: {event:?}");
            state.apply(event);
        }
    }
    state
}
