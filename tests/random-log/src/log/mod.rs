//! A generator of complete random logs.

mod extended;
mod fix;
mod short_sales;
mod stocks;

use engine::{Engine, RULES_VERSION, RULES_VERSION_OLDEST};
use protocol::command::*;
use protocol::event::Event;
use protocol::instrument::{InstrumentDefinition, Symbol, filter};
use protocol::*;
use story::{Numbering, SlotTracker, Step};

use crate::futures::FuturesMarket;
use crate::market::ExtendedMarket;
use protocol::random::Random;
use random_market::venue::*;
use random_market::{Market, RandomExt};

/// The `Slots` that address the steps of a log for this build's engine.
pub fn slots() -> SlotTracker {
    SlotTracker::new(RULES_VERSION_OLDEST..=RULES_VERSION)
}

/// Generates everything that a log may hold: a venue, its market, and random changes to both.
#[derive(Debug)]
pub struct RandomLog {
    random: Random,
    shape: Shape,
    market: ExtendedMarket,
    /// The remaining setup steps, with the next one last.
    setup: Vec<Step>,
    /// Commands that restore the venue to its previous state.
    repairs: Vec<Command>,
    transfers: u64,
    extended: bool,
    /// Commands that will later end the auctions and halts of an extended log.
    endings: Vec<Command>,
    /// The log time of the last step.
    now: u64,
    futures: Option<Box<FuturesMarket>>,
    /// Set for a log of stocks: the trading date of each instrument, or 0.
    trading_dates: Option<Vec<u32>>,
    has_short_sales: bool,
}

const SLOTS: u64 = 4;

impl RandomLog {
    pub fn new(seed: u64, shape: Shape) -> RandomLog {
        RandomLog::build(seed, shape, false)
    }

    /// A log of an extended market.
    pub fn extended(seed: u64, shape: Shape) -> RandomLog {
        RandomLog::build(seed, shape, true)
    }

    /// A log of an extended market and of three contracts, which get most of the commands. Their insurance
    /// account follows the accounts of the shape.
    pub fn futures(seed: u64, shape: Shape) -> RandomLog {
        let futures = Some(Box::new(FuturesMarket::new(seed, shape)));
        RandomLog { futures, ..RandomLog::extended(seed, shape) }
    }

    /// Runs `commands` commands, and passes the events of each to `on_events`.
    pub fn play(mut self, commands: u64, mut on_events: impl FnMut(Sequence, Stamp, &[Event])) {
        let (mut slots, mut engine) = (slots(), Engine::new());
        let mut events: Vec<Event> = Vec::new();
        for sequence in (1..=commands).map(Sequence) {
            let (stamp, command) = slots.resolve(&self.next());
            engine.apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut events);
            events.iter().for_each(|event| self.observe(event));
            on_events(sequence, stamp, &events);
            events.clear();
        }
    }

    fn build(seed: u64, shape: Shape, extended: bool) -> RandomLog {
        let mut random = Random::new(seed);
        let mut market = Market::new(random.number(), shape, 1..shape.accounts + 1);
        market.uses_stp_transfer = extended;
        let mut venue = venue_commands(&shape);
        if extended {
            venue.extend(crate::venue::more_venue_commands(&shape));
        }
        let mut venue = venue.into_iter();
        let mut setup: Vec<Step> = Vec::new();
        if random.one_in(2) {
            setup.push(Step::new(Tick { envelope: Envelope::INTERNAL }));
            setup.push(Step::new(define_account(0, 0)));
        }
        setup.extend(venue.next().map(Step::new));
        let joins = (0..SLOTS as u8 - 1).map(|slot| Step { slot, ..Step::new(joined(7)) });
        setup.extend(joins);
        setup.extend(venue.map(Step::new));
        setup.reverse();
        let mut log = RandomLog {
            random,
            shape,
            market: ExtendedMarket::new(market),
            setup,
            repairs: Vec::new(),
            transfers: 0,
            extended,
            endings: Vec::new(),
            now: SlotTracker::BEGINNING.0,
            futures: None,
            trading_dates: None,
            has_short_sales: false,
        };
        // A history needs the newest rules, and can only be set before the first trade.
        if extended && seed % 4 == 1 {
            let upgrade = SetRules { envelope: Envelope::INTERNAL, rules: RULES_VERSION };
            let history = log.set_synthetic_history(0, 1_000);
            let commands = [log.set_price_model(1), history, upgrade.into()];
            log.setup.splice(0..0, commands.map(Step::new));
        }
        log
    }

    #[expect(clippy::should_implement_trait, reason = "it never ends, and it is shown events")]
    pub fn next(&mut self) -> Step {
        if let Some(step) = self.setup.pop() {
            return step;
        }
        if let Some(command) = self.futures.as_mut().and_then(|it| it.next_scripted()) {
            return Step::new(command);
        }
        let random = &mut self.random;
        let advance_ns = match random.below(2_000) {
            0 => 90 * MINUTE_NS,
            1..10 => random.below(3 * MINUTE_NS),
            10..1_000 => random.below(20 * MILLISECOND_NS),
            _ => 0,
        };
        self.now += advance_ns;
        let slot = random.below(SLOTS - 1) as u8;
        let mut step = Step { advance_ns, slot, ..Step::new(joined(0)) };
        step.command = match random.below(1_000) {
            0..10 => Tick { envelope: Envelope::INTERNAL }.into(),
            10..12 => joined(random.number()).into(),
            12..35 => self.repairs.pop().unwrap_or_else(|| self.order_command()),
            35..65 => self.venue_command(),
            65..85 if self.extended => self.more_venue_command(),
            85..105 if self.extended => Tick { envelope: Envelope::INTERNAL }.into(),
            105..165 if self.extended => self.repairs.pop().unwrap_or_else(|| self.order_command()),
            165..174 if self.extended => self.endings.pop().unwrap_or_else(|| self.order_command()),
            174..190 if self.extended => self.update_fix_session(),
            190..205 if self.extended => {
                let mut command = self.order_command();
                command.envelope_mut().session = self.fix_connection();
                command
            }
            300.. if let Some(futures) = &mut self.futures => futures.next(),
            _ => self.order_command(),
        };
        if self.trading_dates.is_some() {
            self.change_for_stocks(&mut step);
            if self.has_short_sales {
                self.change_for_short_sales(&mut step);
            }
            // A gap in the numbers would reject a gateway's commands for whole trading days.
            return step;
        }
        match self.random.below(400) {
            0 => step.numbering = Numbering::Again,
            1 => step.numbering = Numbering::Skip,
            2 => step.numbering = Numbering::Stale,
            // No gateway has joined the last slot.
            3 => step.slot = SLOTS as u8 - 1,
            4..8 => step.deadline_ns = Some(-i128::from(self.random.below(3))),
            8..50 => step.deadline_ns = Some(self.random.below(SECOND_NS).into()),
            _ => {}
        }
        step
    }

    fn order_command(&mut self) -> Command {
        if self.extended { Market::next_of(&mut self.market) } else { self.market.base.next() }
    }

    pub fn observe(&mut self, event: &Event) {
        if let Event::TradingDaySet(set) = event
            && let Some(dates) = &mut self.trading_dates
        {
            dates[set.instrument.0 as usize - 1] = set.day.date;
        }
        if self.extended {
            self.market.observe(event);
        } else {
            self.market.base.observe(event);
        }
        if let Some(futures) = &mut self.futures {
            futures.observe(event);
        }
    }

    fn venue_command(&mut self) -> Command {
        let envelope = Envelope::INTERNAL;
        let account = self.random.below(u64::from(self.shape.accounts)) as u32;
        let instrument = self.random.below(u64::from(self.shape.instruments)) as u32;
        match self.random.below(40) {
            0..14 => self.transfer(account, instrument),
            14..18 => {
                let symbol = symbol(instrument);
                let status = self.random.pick(InstrumentStatus::ALL);
                let trading = InstrumentStatus::Trading;
                self.repairs.push(SetInstrumentStatus { envelope, symbol, status: trading }.into());
                SetInstrumentStatus { envelope, symbol, status }.into()
            }
            18..22 => {
                let definition = self.definition(instrument);
                self.repairs.push(DefineInstrument { envelope, definition }.into());
                let definition = self.redefine(definition);
                DefineInstrument { envelope, definition }.into()
            }
            22..25 => {
                self.repairs.push(define_account(account, account_permission::ALL).into());
                let bits = self.random.below(9) as u8;
                let changed = define_account(account, bits);
                let trade_group = self.random.below(3) as u32;
                match self.random.below(4) {
                    0 => DefineAccount { name: AccountName::EMPTY, ..changed }.into(),
                    1 => DefineAccount { trade_group, ..changed }.into(),
                    _ => changed.into(),
                }
            }
            25..30 => self.fees(account, instrument),
            30..34 => self.key(account),
            34..36 => SetRateLimit {
                envelope,
                kind: self.random.pick(RateLimitKind::ALL),
                interval: self.random.pick(RateLimitInterval::ALL),
                interval_count: self.random.below(3) as u32,
                limit: self.random.below(2) as u32 * 10,
            }
            .into(),
            36..38 => {
                self.repairs.push(
                    SetVenueLimits {
                        envelope,
                        limits: VenueLimits { open_orders_max: 1_000, ..VenueLimits::default() },
                    }
                    .into(),
                );
                let open_orders_max = self.random.below(12) as u32;
                SetVenueLimits {
                    envelope,
                    limits: VenueLimits { open_orders_max, ..VenueLimits::default() },
                }
                .into()
            }
            38 => SetRules { envelope, rules: self.random.below(3) as u32 }.into(),
            _ => Genesis { envelope, seed: 2, rules: self.random.below(3) as u32 }.into(),
        }
    }

    fn definition(&self, index: u32) -> InstrumentDefinition {
        match self.extended {
            true => crate::venue::extended_definition(index),
            false => definition(index),
        }
    }

    fn transfer(&mut self, account: u32, instrument: u32) -> Command {
        self.transfers += 1;
        // One in eight has an id that was used, or none.
        let id = match self.random.below(16) {
            0 => String::new(),
            1 => format!("moved-{}", 1 + self.random.below(self.transfers)),
            _ => format!("moved-{}", self.transfers),
        };
        let account = match self.random.one_in(20) {
            true => text("nobody"),
            false => account_name(account),
        };
        let asset = match self.random.below(20) {
            0 => "NOTHING".into(),
            1..10 => "USDT".into(),
            _ => base_name(instrument),
        };
        let small = i128::from(self.random.below(1_000 * COIN));
        let amount = match self.random.below(24) {
            0 => 0,
            1 => -small,
            2 => Amount::MAX.0,
            3 => Amount::MAX.0 + 1,
            4 => RICH + small,
            _ => small,
        };
        let direction = self.random.pick(TransferDirection::ALL);
        transfer(&id, account, &asset, direction, amount)
    }

    fn fees(&mut self, account: u32, instrument: u32) -> Command {
        let (account, symbol) = (account_name(account), symbol(instrument));
        let rate = self.random.pick(&[0, 0, 1, 100_000, 99_999_999, 100_000_000, 100_000_001]);
        let other = self.random.below(1_000_000) as u32;
        let scope = self.random.pick(FeeScope::ALL);
        let name = match scope {
            _ if self.random.one_in(16) => "nobody",
            FeeScope::Venue => "",
            FeeScope::Instrument => symbol.as_str(),
            FeeScope::Account => account.as_str(),
        };
        match self.random.one_in(2) {
            true => fees(scope, name, rate, other).into(),
            false => fees(scope, name, other, rate).into(),
        }
    }

    fn key(&mut self, account: u32) -> Command {
        let key = add_key(self.random.below(u64::from(self.shape.accounts)) as u32, account);
        let permissions = self.random.below(10) as u8;
        let remove = RemoveKey { envelope: Envelope::INTERNAL, key: key.key };
        match self.random.below(8) {
            0..3 => remove.into(),
            3 => AddKey { key: ApiKey::EMPTY, ..key }.into(),
            4 => AddKey { material: Bytes::EMPTY, ..key }.into(),
            5 => AddKey { account: text("nobody"), ..key }.into(),
            _ => AddKey { permissions, ..key }.into(),
        }
    }

    /// Another definition of the same symbol: a valid change, the same again, or one with a single fault.
    fn redefine(&mut self, mut definition: InstrumentDefinition) -> InstrumentDefinition {
        let random = &mut self.random;
        let filters = &mut definition.filters;
        match random.below(22) {
            0 => definition.quote = text("OTHER"),
            1 => definition.base = definition.quote,
            2 => definition.base_precision = 9,
            3 => filters.notional.average_minutes = 61,
            4 => filters.present |= 1 << 31,
            5 => filters.max_position = Amount(-1),
            6 => filters.price.max = Price(Price::MAX.0 + 1),
            7 => definition.allowed_stp_modes &= !definition.default_stp_mode.bit(),
            8 => definition.symbol = Symbol::EMPTY,
            9 => definition.status = random.pick(InstrumentStatus::ALL),
            10 => definition.order_kinds = random.below(128) as u16,
            11 => definition.flags = random.number() as u32,
            12 => definition.allowed_stp_modes = 1 | random.below(64) as u16,
            13 => definition.reference_price = Price(random.below(2) * 100 * COIN),
            14 => {
                let all = if self.extended { filter::KNOWN } else { FILTERS };
                filters.present = random.number() as u32 & all;
            }
            15 => filters.price.tick = Price(filters.price.tick.0 * 10),
            16 => filters.lot_size.step = Quantity(filters.lot_size.step.0 * 10),
            17 => {
                filters.present |= filter::MAX_NUM_ORDERS;
                filters.max_num_orders = random.below(6) as u32;
            }
            18 => {
                filters.present |= filter::MAX_POSITION;
                filters.max_position = Amount(i128::from(random.below(2)) * RICH);
            }
            19 => {
                filters.present |= filter::PERCENT_PRICE_BY_SIDE;
                filters.percent_price_by_side.average_minutes = random.below(61) as u32;
                filters.percent_price_by_side.bid_multiplier_up = COIN;
                filters.percent_price_by_side.ask_multiplier_down = COIN * 999 / 1_000;
            }
            20 => definition.filters.max_num_algo_orders += 1,
            _ => {}
        }
        definition
    }
}

fn joined(nonce: u64) -> GatewayJoined {
    GatewayJoined { envelope: Envelope::INTERNAL, nonce }
}
