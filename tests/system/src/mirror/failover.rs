//! Three nodes read one venue with their own delays, gaps and disconnects, and take turns as the leader.

use ::feed::update::{Change, MarketUpdate};
use ::mirror::{PositionTracker, SourceBook};
use protocol::mirror::*;
use protocol::random::Random;
use protocol::*;

use super::exchange::{Exchange, INSTRUMENT, MIRROR};

const STEPS: u64 = 300;
const STEP_NS: u64 = 100 * MILLISECOND_NS;
const SEEDS: u64 = 100;
/// The quantity of the bid at this price is the number of the step, so a book shows its age.
const AGE_PRICE: u64 = 80;

fn level(side: Side, price: u64, quantity: u64) -> Change {
    Change::Level { side, price: Price(price * SCALE), quantity: Quantity(quantity * SCALE) }
}

/// The whole book at a step. Now and then an ask crosses the local bid at 100 for two seconds.
fn book(seed: u64, step: u64) -> Vec<Change> {
    let mut random = Random::lane(seed, step / 20);
    let crossing = if step >= 20 && random.chance(1, 3) { 5 } else { 0 };
    vec![
        level(Side::Buy, AGE_PRICE, step + 1),
        level(Side::Sell, 110, 9),
        level(Side::Sell, 99, crossing),
    ]
}

fn trade(seed: u64, step: u64) -> Change {
    let quantity = Quantity(Random::lane(!seed, step).between(1, 9) * SCALE);
    Change::Trade { taker: Side::Sell, price: Price(95 * SCALE), quantity }
}

#[derive(Default)]
struct Node {
    source: SourceBook,
    position: PositionTracker,
    /// The step that it reads next, and how many steps its feed is late.
    next: u64,
    delay: u64,
    /// `Some` while it has no book: the step from which it gets a snapshot.
    lost_until: Option<u64>,
}

struct Cluster {
    exchange: Exchange,
    nodes: [Node; 3],
    leader: usize,
    seed: u64,
    logs_positions: bool,
    filled: Quantity,
    newest_book: Amount,
    has_gone_back: bool,
}

impl Cluster {
    fn new(seed: u64, logs_positions: bool) -> Cluster {
        let mut cluster = Cluster {
            exchange: Exchange::new(MirrorPolicy::CONSERVATIVE, Quantity(SCALE)),
            nodes: std::array::from_fn(|_| Node { lost_until: Some(0), ..Node::default() }),
            leader: 0,
            seed,
            logs_positions,
            filled: Quantity::ZERO,
            newest_book: Amount::ZERO,
            has_gone_back: false,
        };
        cluster.read_until(0);
        cluster.exchange.send("alice buy 1000000 @ 100");
        assert_eq!(cluster.exchange.rejections(), []);
        cluster
    }

    fn read_until(&mut self, now: u64) {
        for index in 0..self.nodes.len() {
            while self.nodes[index].next + self.nodes[index].delay <= now {
                let node = &mut self.nodes[index];
                let step = node.next;
                node.next += 1;
                if node.lost_until.take_if(|until| *until <= step).is_some() {
                    self.follow(
                        index,
                        step,
                        [vec![Change::Snapshot], book(self.seed, step)].concat(),
                    );
                } else if node.lost_until.is_none() {
                    self.follow(index, step, vec![trade(self.seed, step)]);
                    self.follow(index, step, book(self.seed, step));
                }
            }
        }
    }

    fn follow(&mut self, index: usize, step: u64, changes: Vec<Change>) {
        let time = Stamp((step + 1) * STEP_NS);
        let update = MarketUpdate { time, changes, ..MarketUpdate::default() };
        let node = &mut self.nodes[index];
        if node.position.read(&update, SourceMessage { id: step + 1, time }) {
            update.changes.iter().for_each(|change| node.source.apply(change));
            self.send(index);
        }
    }

    fn send(&mut self, index: usize) {
        let node = &mut self.nodes[index];
        if index != self.leader || self.logs_positions && node.position.is_book_behind() {
            return node.source.resend_snapshot();
        }
        let Some((scope, changes)) = node.source.take_update(0) else { return };
        if let Some(position) = node.position.take_position().filter(|_| self.logs_positions) {
            let set = SetSourcePosition {
                envelope: Envelope::INTERNAL,
                instrument: INSTRUMENT,
                position,
            };
            self.exchange.apply(set.into());
        }
        UpdateMirror::parts(INSTRUMENT, scope, &changes)
            .for_each(|part| self.exchange.apply(part.into()));
        for event in std::mem::take(&mut self.exchange.events) {
            match event {
                Event::OrderFilled(fill) if fill.account != MIRROR => {
                    self.filled.0 += fill.quantity.0
                }
                Event::SourcePositionSet(set) => {
                    let followers =
                        self.nodes.iter_mut().enumerate().filter(|(other, _)| *other != index);
                    followers.for_each(|(_, node)| node.position.set_logged(set.position));
                }
                Event::CommandRefused(refused) => panic!("{refused:?}"),
                _ => {}
            }
        }
        let mut bids = self.exchange.levels(Side::Buy);
        let (_, age) = bids.find(|(price, _)| price.0 == AGE_PRICE * SCALE).unwrap();
        self.has_gone_back |= age < self.newest_book;
        self.newest_book = self.newest_book.max(age);
    }

    fn lose_venue(&mut self, index: usize, steps: u64, new_delay: u64) {
        let node = &mut self.nodes[index];
        node.source.apply(&Change::Lost { reason: String::new() });
        node.lost_until = Some(node.next + steps);
        node.delay = new_delay;
        if index == self.leader {
            self.exchange.send("mirror XY lost gap");
        }
    }

    /// The old leader starts again from a snapshot of the engine, with a new connection.
    fn kill_leader(&mut self, successor: usize) {
        self.exchange.send("mirror XY lost election");
        self.exchange.restart();
        let killed = std::mem::replace(&mut self.leader, successor);
        let Node { next, delay, .. } = self.nodes[killed];
        self.nodes[killed] = Node { next, delay, lost_until: Some(next + 2), ..Node::default() };
        let mut described = Vec::new();
        self.exchange.engine.describe(&mut described);
        for event in described {
            if let Event::SourcePositionSet(set) = event {
                self.nodes[killed].position.set_logged(set.position);
            }
        }
        self.nodes[successor].source.resend_snapshot();
        self.send(successor);
    }
}

/// What went wrong at any time of a run.
struct Anomalies {
    /// The cluster has filled more than one undisturbed node.
    has_overfilled: bool,
    has_book_gone_back: bool,
}

fn run(seed: u64, logs_positions: bool) -> Anomalies {
    let mut undisturbed = Cluster::new(seed, false);
    let mut cluster = Cluster::new(seed, logs_positions);
    let mut random = Random::new(seed);
    cluster.nodes[1].delay = random.below(15);
    cluster.nodes[2].delay = random.below(15);
    let mut has_overfilled = false;
    for now in 1..STEPS {
        undisturbed.read_until(now);
        cluster.read_until(now);
        if random.chance(1, 20) {
            cluster.kill_leader((cluster.leader + 1 + random.place(2)) % 3);
        } else if random.chance(1, 40) {
            cluster.lose_venue(random.place(3), random.below(8), random.below(15));
        }
        has_overfilled |= cluster.filled > undisturbed.filled;
    }
    assert!(cluster.filled.0 > undisturbed.filled.0 / 3, "seed {seed}: the mirror hardly traded");
    Anomalies { has_overfilled, has_book_gone_back: cluster.has_gone_back }
}

#[test]
fn the_fills_never_exceed_those_of_one_undisturbed_node_and_the_book_never_goes_back() {
    for seed in 0..SEEDS {
        let anomalies = run(seed, true);
        assert!(!anomalies.has_overfilled, "seed {seed}: a trade has filled orders twice");
        assert!(!anomalies.has_book_gone_back, "seed {seed}: an older book replaced a newer one");
    }
}

#[test]
fn without_positions_in_the_log_a_failover_can_fill_too_much() {
    assert!((0..SEEDS).any(|seed| run(seed, false).has_overfilled));
}

#[test]
fn without_positions_in_the_log_a_failover_can_take_the_book_back() {
    assert!((0..SEEDS).any(|seed| run(seed, false).has_book_gone_back));
}
