//! Tests a live mirror on a node whose disk has room only for cancels.

use std::sync::Arc;
use std::thread;

use ::feed::update::{Change, Detail, Listing, MarketUpdate};
use ::mirror::{LiveMirrors, MirrorStatus, Mirrors};
use bus::EventReader;
use core_tests::support::{attach, fused, simulated};
use node::{Node, RunningNode, venue};
use protocol::mirror::{MirrorPolicy, SetMirror};
use protocol::*;
use replication::{Durability, SystemClock};
use store::SimDisk;
use story::StoryParser;
use test_support::until;

use super::exchange::INSTRUMENT;

fn venue() -> Vec<Command> {
    let mut language = StoryParser::new(engine::RULES_VERSION);
    let lines = "genesis;instrument XY X/Y;account source;deposit source 1000 Y";
    let commands = lines.split(';').map(|line| language.parse(line).unwrap().unwrap().command);
    let [symbol, account] = ["XY", "source"].map(|it| Text::new(it).unwrap());
    let (envelope, policy) = (Envelope::INTERNAL, MirrorPolicy::CONSERVATIVE);
    commands.chain([SetMirror { envelope, symbol, account, policy }.into()]).collect()
}

fn mirror_status() -> MirrorStatus {
    let [venue, market, symbol, base, quote] = ["binance", "spot", "XY", "X", "Y"].map(Into::into);
    let listing = Listing {
        venue,
        market,
        symbol,
        base,
        quote,
        multiplier: 1,
        tick: Price(1),
        lot: Quantity(1),
        notional_min: Amount::ZERO,
        price: Price::ZERO,
        detail: Detail::Levels,
        ticks: Vec::new(),
        candle_ns: 0,
        exchange_info: None,
        contract: Default::default(),
    };
    MirrorStatus::new(&[(Text::new("XY").unwrap(), listing)], true).unwrap()
}

fn bid(price: u64) -> Change {
    Change::Level { side: Side::Buy, price: Price(price * SCALE), quantity: Quantity(SCALE) }
}

#[test]
fn a_mirror_is_withdrawn_while_the_disk_is_full_and_comes_back_with_what_it_missed() {
    let options = simulated(SimDisk::new().shared(), Durability::Async);
    let (mut node, _) = Node::open(&options, Box::new(SystemClock::default())).unwrap();
    let reader = EventReader::from_now(&node.readers()).unwrap();
    let [admin, mut slot] = [0, 1].map(|slot| attach(&mut node, slot));
    venue::set_up(admin, 1, &venue(), || node.poll().map(drop)).unwrap();
    slot.join(1, || node.poll().map(drop)).unwrap();
    slot.read_with(reader);
    let running = RunningNode::start(node, &fused()).unwrap();
    slot.set_waker(running.waker());
    let mirror_status = Arc::new(mirror_status());
    let live = LiveMirrors::new(
        Mirrors::new(slot, Arc::clone(&mirror_status), &[], Box::new(|| Ok(()))).unwrap(),
    );
    let watching = thread::spawn({
        let live = live.clone();
        move || live.run(|| None, drop)
    });
    let follow = |update, changes| {
        let step = MarketUpdate { update_id: update, changes, ..MarketUpdate::default() };
        live.follow(&[step], |_| Default::default(), std::time::Instant::now()).unwrap();
    };
    let fidelity = || mirror_status.fidelity().remove(0);

    follow(1, vec![Change::Snapshot, bid(5)]);
    until("the first book", || fidelity().source_update == 1);
    mirror_status.set_disk_full(true);
    until("the withdrawal", || fidelity().withdrawn.is_some());
    assert_eq!(fidelity().withdrawn.unwrap().as_str(), "the disk is full");
    follow(2, vec![bid(6)]);
    mirror_status.set_disk_full(false);
    until("the second book", || fidelity().source_update == 2);
    let reported = fidelity();
    assert_eq!(
        (reported.withdrawn, reported.withdrawals, reported.updates, reported.equal_updates),
        (None, 1, 2, 2)
    );

    mirror_status.stop();
    watching.join().unwrap().unwrap();
    let node = running.stop().unwrap();
    let bids = node.apply.engine().order_book(INSTRUMENT).unwrap().levels(Side::Buy);
    assert_eq!(bids.map(|level| level.price.0 / SCALE).collect::<Vec<_>>(), [6, 5]);
}
