//! An engine with one mirror, and an audit of its events at each command.

use std::collections::BTreeMap;

use ::feed::update::{Change, MarketUpdate};
use ::mirror::SourceBook;
use engine::{Engine, RULES_VERSION};
use protocol::mirror::{MirrorPolicy, SetMirror, SourceChange, UpdateMirror, UpdateScope};
use protocol::*;
use story::{SlotTracker, Story, StoryParser};

use crate::itch_audit::Audit;
use crate::order_stream::Follower;

pub const INSTRUMENT: InstrumentId = InstrumentId(1);
pub const MIRROR: AccountId = AccountId(1);

pub struct Exchange {
    pub engine: Engine,
    pub now: Stamp,
    /// The events since they were last taken.
    pub events: Vec<Event>,
    slots: SlotTracker,
    language: StoryParser,
    story: Story,
    source: SourceBook,
    depth: u32,
    balances: BTreeMap<(AccountId, AssetId), Amount>,
    /// The ledger of market impact, rebuilt from the events.
    pub taken: BTreeMap<(Side, Price, u64), Quantity>,
    /// Checks the stream `@orders` after each command.
    pub follower: Option<Follower>,
    /// Checks the ITCH feed after each command, if there is a follower.
    pub itch: Audit,
}

impl Exchange {
    pub fn new(policy: MirrorPolicy, lot: Quantity) -> Exchange {
        Exchange::followed_by(None, policy, lot)
    }

    pub fn followed_by(
        follower: Option<Follower>,
        policy: MirrorPolicy,
        lot: Quantity,
    ) -> Exchange {
        let mut exchange = Exchange {
            engine: Engine::new(),
            now: Stamp(0),
            events: Vec::new(),
            slots: random_log::slots(),
            language: StoryParser::new(RULES_VERSION),
            story: Story::new(),
            source: SourceBook::default(),
            depth: policy.depth,
            balances: BTreeMap::new(),
            taken: BTreeMap::new(),
            follower,
            itch: Audit::default(),
        };
        let mut lines = format!("genesis;join;instrument XY X/Y lot {lot}../{lot}");
        let much = 10u128.pow(24);
        for name in ["source", "alice"] {
            lines += &format!(";account {name};deposit {name} {much} X;deposit {name} {much} Y");
        }
        for line in lines.split(';').chain(["fees venue maker 0.001 taker 0.002"]) {
            exchange.send(line);
        }
        let [symbol, account] = ["XY", "source"].map(|it| Text::new(it).unwrap());
        exchange.apply(SetMirror { envelope: Envelope::INTERNAL, symbol, account, policy }.into());
        assert_eq!(exchange.rejections(), []);
        exchange
    }

    /// Executes a story line, which must also format back to the same text.
    pub fn send(&mut self, line: &str) {
        let command = self.language.parse(line).unwrap().unwrap().command;
        if line.starts_with("mirror") || line.starts_with("clock") {
            let again = self.language.parse(&self.story.command_line(&command));
            assert_eq!(again.unwrap().unwrap().command, command);
        }
        self.apply(command);
    }

    /// Applies a market update, and returns what was sent to the engine. `None` if there was nothing to send or
    /// the source was lost.
    pub fn follow(&mut self, step: &MarketUpdate) -> Option<(UpdateScope, Vec<SourceChange>)> {
        self.now = step.time;
        step.changes.iter().for_each(|change| self.source.apply(change));
        if let Some(Change::Lost { .. }) = step.changes.first() {
            self.send("mirror XY lost gap");
        }
        if step.update_id != 0 {
            self.source.touch();
        }
        let (scope, changes) = self.source.take_update(self.depth)?;
        UpdateMirror::parts(INSTRUMENT, scope, &changes).for_each(|part| self.apply(part.into()));
        Some((scope, changes))
    }

    pub fn levels(&self, side: Side) -> impl Iterator<Item = (Price, Amount)> {
        self.engine.order_book(INSTRUMENT).unwrap().levels(side).map(|it| (it.price, it.quantity))
    }

    /// Takes the events, and returns the reasons of the rejections among them.
    pub fn rejections(&mut self) -> Vec<RejectReason> {
        let rejection =
            |it| if let Event::CommandRefused(it) = it { Some(it.reason) } else { None };
        self.events.drain(..).filter_map(rejection).collect()
    }

    /// Replaces the engine with one that is loaded from its snapshot.
    pub fn restart(&mut self) {
        let mut saved = Vec::new();
        self.engine.save(&mut saved);
        self.engine = Engine::load(&saved).unwrap();
    }

    pub fn apply(&mut self, command: Command) {
        let (_, command) = self.slots.resolve(&story::Step::new(command));
        let (sequence, mut events) = (self.engine.last_sequence().next(), Vec::new());
        self.engine
            .apply_to_vec(&Sequenced { sequence, stamp: self.now, command: &command }, &mut events);
        if let Command::DefineInstrument(_) | Command::DefineAccount(_) = command {
            events.iter().for_each(|event| self.language.observe(event));
            events.iter().for_each(|event| drop(self.story.line(event)));
        }
        self.audit(&events);
        if let Some(follower) = &mut self.follower {
            follower.follow(&self.engine, &events);
            self.itch.follow(&self.engine, &events);
        }
        self.events.append(&mut events);
    }

    /// Checks that every asset is conserved, and that each ledger entry continues from the previous one.
    fn audit(&mut self, events: &[Event]) {
        let mut sums = [Amount::ZERO; 3];
        for event in events {
            match event {
                Event::BalanceChanged(it) => {
                    let before = self.balances.insert((it.account, it.asset), it.free + it.locked);
                    sums[it.asset.0 as usize] += it.free + it.locked - before.unwrap_or_default();
                }
                Event::OrderFilled(it) => sums[it.commission_asset.0 as usize] += it.commission,
                Event::TransferExecuted(it) => sums[it.asset.0 as usize] -= it.amount,
                Event::ImpactChanged(it) => {
                    let before = self.taken.insert((it.side, it.price, it.order), it.taken);
                    assert_eq!(before.unwrap_or_default(), it.taken_before);
                    self.taken.retain(|_, taken| !taken.is_zero());
                }
                _ => {}
            }
        }
        assert_eq!(sums, [Amount::ZERO; 3], "{events:?}");
    }
}
