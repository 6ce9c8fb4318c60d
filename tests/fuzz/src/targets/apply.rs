//! Fuzzes the engine with any command in a well-formed envelope. It must not panic, all totals must add up,
//! every executed command must get a response, and its state must survive a save and load.

mod futures;
mod mirror;
mod values;
mod venue;

use engine::Engine;
use protocol::command::*;
use protocol::event::CommandBegan;
use protocol::fix_session::*;
use protocol::random::Random;
use protocol::*;

use crate::choices::Choices;
use crate::feedback::note;
use crate::target::Target;
use values::*;

pub const TARGET: Target =
    Target { name: "apply", run: apply, corpus, words: &[], length_max: 4_096 };

/// The interval at which all totals are checked and the state is saved and loaded.
const CHECK_INTERVAL: u64 = 32;
/// Slots that gateways join.
const SLOTS: u8 = 2;
const BEGINNING: Stamp = Stamp(1_767_225_600 * SECOND_NS);

/// The first byte chooses the venue, and the rest choose the commands.
pub fn apply(data: &[u8]) {
    let mut choices = Choices::new(data);
    let mut exchange = Exchange::new();
    let venue = choices.below(40);
    exchange.has_mirrors = (16..24).contains(&venue) || venue >= 32;
    exchange.has_futures = venue >= 24;
    match venue % 8 {
        0 => {}
        1 => exchange.open_venue(Amount(1_000 * i128::from(SCALE))),
        2 => exchange.open_venue(Amount::MAX),
        _ => exchange.open_venue(Amount(i128::MAX >> 40)),
    }
    while !choices.is_over() {
        let command = exchange.command(&mut choices);
        let stamp = exchange.stamp(&mut choices);
        exchange.apply(stamp, &command);
    }
    exchange.check();
}

fn corpus() -> Vec<Vec<u8>> {
    let mut random = Random::new(11);
    let mut inputs: Vec<Vec<u8>> = (0..40u8)
        .map(|venue| {
            let length = 64 << (venue % 6);
            [venue].into_iter().chain((0..length).map(|_| random.number() as u8)).collect()
        })
        .collect();
    inputs.push(vec![3]);
    inputs
}

/// An engine, and the state that its clients would track.
struct Exchange {
    engine: Engine,
    /// A copy that was loaded from the engine's state earlier. It must behave identically.
    twin: Option<Engine>,
    sequence: Sequence,
    now: Stamp,
    has_genesis: bool,
    slots: [Origin; SLOTS as usize],
    last_order: OrderId,
    last_list: OrderListId,
    transfers: u64,
    has_mirrors: bool,
    has_futures: bool,
    /// The assets that are the wallets of contracts.
    wallets: Vec<AssetId>,
}

impl Exchange {
    fn new() -> Exchange {
        Exchange {
            engine: Engine::new(),
            twin: None,
            sequence: Sequence(0),
            now: BEGINNING,
            has_genesis: false,
            slots: std::array::from_fn(|slot| Origin {
                node: 1,
                slot: slot as u8,
                ..Default::default()
            }),
            last_order: OrderId::NONE,
            last_list: OrderListId::NONE,
            transfers: 0,
            has_mirrors: false,
            has_futures: false,
            wallets: Vec::new(),
        }
    }

    /// Defines instruments without filters, and accounts that are funded in every asset.
    fn open_venue(&mut self, balance: Amount) {
        let envelope = Envelope::INTERNAL;
        self.do_now(Genesis { envelope, seed: 3, rules: engine::RULES_VERSION });
        for slot in 0..SLOTS {
            let envelope = Envelope { origin: self.slots[usize::from(slot)], ..envelope };
            self.do_now(GatewayJoined { envelope, nonce: 1 });
        }
        for (name, trade_group) in ACCOUNTS.iter().zip([1, 1, 0, 0]) {
            let mut permissions = account_permission::ALL;
            if trade_group == 0 {
                permissions |= account_permission::SHORT_SALES;
            }
            let name = text(name);
            self.do_numbered(DefineAccount { envelope, name, trade_group, permissions });
        }
        for index in 0..SYMBOLS.len() {
            match self.has_futures && index < futures::CONTRACTS {
                true => self.do_numbered(futures::contract(index)),
                false => {
                    self.do_numbered(DefineInstrument { envelope, definition: definition(index) })
                }
            }
        }
        for name in ACCOUNTS {
            let name = text(name);
            for asset in [if self.has_futures { futures::WALLET } else { "BTC" }, "ETH", "USDT"] {
                self.transfers += 1;
                self.do_numbered(Transfer {
                    envelope,
                    transfer: text(&self.transfers.to_string()),
                    account: name,
                    asset: text(asset),
                    direction: TransferDirection::Deposit,
                    // `balance` is the limit for all accounts together.
                    amount: Amount(balance.0 / 4),
                });
            }
        }
        let (scope, name) = (FeeScope::Venue, Text::EMPTY);
        self.do_numbered(SetFees { envelope, scope, name, maker: 100_000, taker: 100_000 });
    }

    fn do_now(&mut self, command: impl Into<Command>) {
        self.apply(self.now, &command.into());
    }

    fn do_numbered(&mut self, command: impl Into<Command>) {
        let mut command = command.into();
        let origin = &self.slots[0];
        command.envelope_mut().origin = Origin { number: origin.number + 1, ..*origin };
        self.apply(self.now, &command);
    }

    fn apply(&mut self, stamp: Stamp, command: &Command) {
        self.sequence = self.sequence.next();
        self.now = stamp;
        let input = Sequenced { sequence: self.sequence, stamp, command };
        let mut events = Vec::new();
        self.engine.apply_to_vec(&input, &mut events);
        if let Some(twin) = &mut self.twin {
            let mut others = Vec::new();
            twin.apply_to_vec(&input, &mut others);
            assert_eq!(events, others, "the state that was read back went another way");
        }
        self.wallets.extend(events.iter().filter_map(|event| match event {
            Event::ContractDefined(it) => Some(it.wallet),
            _ => None,
        }));
        self.check_response(&input, &events);
        self.observe(command, &events);
        if self.sequence.0.is_multiple_of(CHECK_INTERVAL) {
            self.check();
        }
    }

    /// A response starts with `CommandBegan` and ends with `CommandAnswered`. Rejections come between the two,
    /// and consequences after them.
    fn check_response(&self, input: &Sequenced<'_>, events: &[Event]) {
        let (command, sequence) = (input.command, input.sequence);
        let Envelope { origin, session, request, .. } = *command.envelope();
        let Some((first, rest)) = events.split_first() else {
            let last = self.slots.iter().find(|slot| slot.slot == origin.slot);
            let is_copy = last.is_some_and(|last| origin.number <= last.number);
            assert!(command.is_numbered() && is_copy, "no answer to {command:?}");
            note("a copy");
            return;
        };
        let (stamp, kind) = (input.stamp, command.kind());
        let began = CommandBegan { sequence, stamp, origin, session, request, kind };
        assert_eq!(*first, Event::CommandBegan(began));
        let is_responded = |event: &Event| matches!(event, Event::CommandAnswered(_));
        let end = rest.iter().position(is_responded).expect("an end of the answer");
        let (response, consequences) = rest.split_at(end);
        assert_eq!(consequences[0], Event::CommandAnswered(event::CommandAnswered { sequence }));
        for event in &consequences[1..] {
            let belongs_in_response = matches!(
                event,
                Event::CommandBegan(_)
                    | Event::CommandAnswered(_)
                    | Event::CommandRefused(_)
                    | Event::OrderAccepted(_)
                    | Event::OrderAcceptedWithTerms(_)
                    | Event::OrderListAccepted(_)
                    | Event::OrderTested(_)
            );
            // A triggered order can take from a synthetic book.
            let is_maker = matches!(event, Event::OrderAccepted(it) if it.request.client_order_id.as_str() == format!("mirror-{}", it.order.0));
            // Algo orders and liquidations place orders.
            let is_placed = matches!(event, Event::OrderAccepted(it) if consequences.iter().any(|terms| matches!(terms, Event::ContractTermsSet(terms) if terms.order == it.order)));
            assert!(!belongs_in_response || is_maker || is_placed, "behind the answer: {event:?}");
        }
        for event in response {
            match event {
                Event::CommandRefused(rejected) => note((kind, rejected.part, rejected.reason)),
                Event::OrderClosed(closed) => note((kind, closed.status, closed.reason)),
                Event::MatchPrevented(prevented) => note((kind, prevented.mode)),
                event => note((kind, event.kind())),
            }
        }
        note((kind, events.len().ilog2()));
        self.check_records(events);
    }

    /// Every event must survive encoding and decoding, and only a futures wallet may be negative.
    fn check_records(&self, events: &[Event]) {
        let mut bytes = Vec::new();
        events.iter().for_each(|event| event.encode(&mut bytes));
        let read = Records::new(&bytes).map(|view| Event::decode(&view.expect("a record")));
        assert!(read.zip(events).all(|(read, event)| read.as_ref() == Ok(event)));
        for event in events {
            match event {
                Event::BalanceChanged(balance) if !self.wallets.contains(&balance.asset) => {
                    assert!(balance.free >= Amount::ZERO && balance.locked >= Amount::ZERO);
                }
                Event::Trade(trade) => {
                    assert!(trade.quantity.is_valid() && !trade.quantity.is_zero());
                    assert_eq!(trade.quote, notional(trade.price, trade.quantity));
                }
                _ => {}
            }
        }
    }

    fn observe(&mut self, command: &Command, events: &[Event]) {
        let origin = command.envelope().origin;
        let is_counted = !events.iter().any(|event| match event {
            Event::CommandRefused(rejected) => matches!(
                rejected.reason,
                RejectReason::NoGenesis | RejectReason::StaleIncarnation | RejectReason::NumberGap
            ),
            _ => false,
        });
        let slot = self.slots.iter_mut().find(|slot| slot.slot == origin.slot);
        if let Some(slot) = slot.filter(|_| is_counted && command.is_numbered()) {
            slot.number = slot.number.max(origin.number);
        }
        for event in events {
            match event {
                Event::RulesSet(_) => self.has_genesis = true,
                Event::GatewayAdmitted(admitted) => {
                    for slot in self.slots.iter_mut().filter(|slot| slot.slot == admitted.slot) {
                        (slot.incarnation, slot.number) = (admitted.incarnation, 0);
                    }
                }
                Event::OrderIdsSkipped(skipped) => self.last_order = OrderId(skipped.next.0 - 1),
                Event::Promoted(promoted) => {
                    self.last_order.0 += promoted.id_gap;
                    self.last_list.0 += promoted.id_gap;
                }
                Event::OrderAccepted(accepted) => self.accept(accepted.order),
                Event::OrderAcceptedWithTerms(accepted) => self.accept(accepted.order),
                Event::OrderListAccepted(accepted) => {
                    assert_eq!(accepted.list, self.last_list.next(), "a gap in the list ids");
                    self.last_list = accepted.list;
                }
                _ => {}
            }
        }
    }

    fn accept(&mut self, order: OrderId) {
        assert_eq!(order, self.last_order.next(), "a gap in the order ids");
        self.last_order = order;
    }

    /// Checks all totals, and that the state survives a save and load.
    fn check(&mut self) {
        self.engine.check_invariants();
        let mut state = Vec::new();
        self.engine.save(&mut state);
        let loaded = Engine::load(&state).expect("a state that was saved");
        loaded.check_invariants();
        assert_eq!(loaded.state_hash(), self.engine.state_hash());
        let mut again = Vec::new();
        loaded.save(&mut again);
        assert_eq!(state, again);
        self.twin = Some(loaded);
    }

    // Commands.

    fn stamp(&self, choices: &mut Choices<'_>) -> Stamp {
        let passed = match choices.byte() {
            0..176 => 0,
            176..208 => MILLISECOND_NS,
            208..228 => SECOND_NS,
            228..240 => MINUTE_NS,
            240..246 => 61 * MINUTE_NS,
            246..254 => u64::from(choices.byte()) * 60 * MINUTE_NS,
            254 => choices.number() >> 12,
            _ => choices.extreme(),
        };
        Stamp(self.now.0.saturating_add(passed))
    }

    fn command(&mut self, choices: &mut Choices<'_>) -> Command {
        let envelope = Envelope::INTERNAL;
        let mut command: Command = match choices.byte() {
            _ if self.has_mirrors && choices.byte() < 112 => mirror::command(choices),
            _ if self.has_futures && choices.byte() < 176 => {
                let (request, order) = (self.request(choices), self.order(choices));
                futures::command(choices, request, order)
            }
            0..64 => NewOrder {
                envelope,
                request: self.request(choices),
                dry_run: choices.byte() == 255,
            }
            .into(),
            64..96 => {
                let (request, terms) = (self.request(choices), terms(choices));
                let dry_run = choices.byte() == 255;
                NewOrderWithTerms { envelope, request, terms, dry_run }.into()
            }
            96..124 => self.list(choices).into(),
            124..134 => CancelOrder {
                envelope,
                account: account(choices),
                instrument: instrument(choices),
                order: self.order(choices),
                restrictions: choices.pick(CancelRestrictions::ALL),
            }
            .into(),
            134..142 => CancelNamedOrder {
                envelope,
                account: account(choices),
                instrument: instrument(choices),
                order: self.order(choices),
                client_order_id: client_order_id(choices),
                cancel_client_order_id: client_order_id(choices),
                restrictions: choices.pick(CancelRestrictions::ALL),
            }
            .into(),
            142..146 => {
                let (account, instrument) = (account(choices), instrument(choices));
                CancelAllOrders { envelope, account, instrument }.into()
            }
            146..162 => CancelReplace {
                terms: terms(choices),
                envelope,
                mode: choices.pick(CancelReplaceMode::ALL),
                restrictions: choices.pick(CancelRestrictions::ALL),
                cancel_order: self.order(choices),
                cancel_original_client_order_id: client_order_id(choices),
                cancel_client_order_id: client_order_id(choices),
                request: self.request(choices),
            }
            .into(),
            168..171 => self.modification(choices).into(),
            171..174 => ModifyOrderWithDetails {
                plain: self.modification(choices),
                stop_price: if choices.byte() < 128 { Price::ZERO } else { Price(price(choices)) },
                time_in_force: choices.pick(TimeInForce::ALL),
                details: OrderDetails::NONE,
            }
            .into(),
            162..168 => AmendOrder {
                envelope,
                account: account(choices),
                instrument: instrument(choices),
                order: self.order(choices),
                client_order_id: match choices.byte() {
                    0..224 => Text::EMPTY,
                    _ => client_order_id(choices),
                },
                new_client_order_id: match choices.byte() {
                    0..224 => text(&format!("a{}", self.sequence)),
                    _ => client_order_id(choices),
                },
                quantity: Quantity(quantity(choices)),
            }
            .into(),
            174..180 => ReplaceOrder {
                envelope,
                account: account(choices),
                instrument: instrument(choices),
                order: self.order(choices),
                price: Price(price(choices)),
                quantity: Quantity(quantity(choices)),
            }
            .into(),
            180..185 => CancelOrderList {
                envelope,
                account: account(choices),
                instrument: instrument(choices),
                list: OrderListId(match choices.byte() {
                    back @ 0..240 => self.last_list.0.saturating_sub(u64::from(back) % 4),
                    _ => choices.extreme(),
                }),
                list_client_order_id: match choices.byte() {
                    0..224 => Text::EMPTY,
                    _ => client_order_id(choices),
                },
                cancel_client_order_id: client_order_id(choices),
            }
            .into(),
            187 => CancelProtectedOrders {
                envelope,
                account: AccountId(u32::from(choices.byte() % 4)),
                first: OrderId(u64::from(choices.byte() % 16)),
                last: OrderId(choices.byte().into()),
            }
            .into(),
            185..187 => MassCancel {
                envelope,
                account: if choices.byte() < 64 { AccountId(0) } else { account(choices) },
                instrument: if choices.byte() < 64 {
                    InstrumentId::NONE
                } else {
                    instrument(choices)
                },
                cause: choices.pick(MassCancelCause::ALL),
            }
            .into(),
            188..191 => {
                let update = FixSessionUpdate {
                    account: account(choices),
                    comp_id: text(choices.pick(&["DESK", "ALGO", ""])),
                    action: choices.pick(FixSessionAction::ALL),
                    responds_to: 0,
                    msg_type: Text::EMPTY,
                    body: Bytes::EMPTY,
                };
                let plain = UpdateFixSession { envelope, update };
                match choices.byte() {
                    ..192 => plain.into(),
                    sent => fix_session::TimedFixLogon { plain, sent: Stamp(sent.into()) }.into(),
                }
            }
            191 => self.fence_or_promotion(choices),
            192..200 => Tick { envelope }.into(),
            other => self.venue_command(other, choices),
        };
        self.address(&mut command, choices);
        command
    }

    /// Mostly a promotion, because little else can happen behind a fence.
    fn fence_or_promotion(&self, choices: &mut Choices<'_>) -> Command {
        let envelope = Envelope::INTERNAL;
        let next = u64::from(choices.byte() % 4);
        if choices.byte() < 64 {
            let epoch = self.engine.epochs().current();
            return epoch::Fence { envelope, epoch, successor: next }.into();
        }
        let cause = choices.pick(epoch::PromotionCause::ALL);
        epoch::Promote { envelope, epoch: next, cause, complete_until: self.now }.into()
    }

    /// Fills in the envelope: usually with a slot's next number, sometimes with another one, sometimes expired.
    fn address(&self, command: &mut Command, choices: &mut Choices<'_>) {
        let slot = self.slots[choices.below(self.slots.len())];
        let numbered = command.is_numbered();
        let is_late = command.is_order() && choices.byte() == 255;
        let is_of_fix = matches!(command, Command::UpdateFixSession(_) | Command::TimedFixLogon(_));
        let envelope = command.envelope_mut();
        envelope.origin = match choices.byte() {
            _ if !numbered => Origin { incarnation: 0, number: 0, ..slot },
            252 => slot,
            253 => Origin { number: choices.extreme(), ..slot },
            254 => {
                Origin { incarnation: choices.extreme() as u32, number: slot.number + 1, ..slot }
            }
            255 => Origin { node: choices.byte(), number: slot.number + 1, ..slot },
            _ => Origin { number: slot.number + 1, ..slot },
        };
        envelope.request = 7;
        envelope.session = match u32::from(choices.byte()) {
            session if is_of_fix || session >= 250 => FIX_CONNECTION_IDS.start + session % 2,
            session => session,
        };
        if is_late {
            envelope.deadline = Stamp(self.now.0.wrapping_add(choices.extreme()).wrapping_sub(16));
        }
    }

    fn request(&self, choices: &mut Choices<'_>) -> OrderRequest {
        let kind = match choices.byte() {
            0..128 => OrderKind::Limit,
            128..160 => OrderKind::Market,
            _ => choices.pick(OrderKind::ALL),
        };
        // Usually well-formed.
        let is_odd = choices.byte() == 255;
        let time_in_force = match choices.byte() {
            0..160 if !is_odd => TimeInForce::Gtc,
            _ if !is_odd && matches!(kind, OrderKind::Market | OrderKind::LimitMaker) => {
                TimeInForce::Gtc
            }
            _ => choices.pick(TimeInForce::ALL),
        };
        let by_quote = choices.byte() % 2 == 1 && (is_odd || kind == OrderKind::Market);
        OrderRequest {
            account: account(choices),
            instrument: instrument(choices),
            side: choices.pick(Side::ALL),
            kind,
            time_in_force,
            stp_mode: if choices.byte() < 96 { StpMode::None } else { choices.pick(StpMode::ALL) },
            quantity_unit: if by_quote { QuantityUnit::Quote } else { QuantityUnit::Base },
            price: Price(if is_odd || kind.is_limit() { price(choices) } else { 0 }),
            quantity: Quantity(quantity(choices)),
            stop_price: Price(if is_odd || kind.is_contingent() { price(choices) } else { 0 }),
            client_order_id: match choices.byte() {
                0..224 => text(&format!("n{}", self.sequence)),
                _ => client_order_id(choices),
            },
            strategy_id: choices.byte().into(),
            strategy_type: 0,
        }
    }

    /// An order list, usually well-formed for its kind, with prices on both sides of 100.
    fn list(&self, choices: &mut Choices<'_>) -> NewOrderList {
        let kind = choices.pick(OrderListKind::ALL);
        let (account, instrument) = (account(choices), instrument(choices));
        let pending_side = if kind.pays() { Side::Sell } else { choices.pick(Side::ALL) };
        let all = Quantity(quantity(choices));
        let working = usize::from(kind.has_working_order());
        let mut orders = [ListedOrder::EMPTY; LISTED_ORDERS_MAX];
        for (index, order) in orders.iter_mut().enumerate().take(kind.orders()) {
            let is_pending = index >= working;
            let kinds = match (is_pending, kind.has_pair(), index == working) {
                (false, ..) => &[OrderKind::Limit, OrderKind::LimitMaker],
                (true, true, true) => &[OrderKind::StopLoss, OrderKind::StopLossLimit][..],
                (true, true, false) => {
                    &[OrderKind::LimitMaker, OrderKind::TakeProfit, OrderKind::TakeProfitLimit]
                }
                (true, false, _) => OrderKind::ALL,
            };
            let kind_of_order = choices.pick(kinds);
            let is_low = (index == working) == (pending_side == Side::Sell);
            let near = if is_low { 92 } else { 101 } + u64::from(choices.byte()) % 8;
            let near = Price(near * SCALE);
            let other_side = if kind.pays() { Side::Buy } else { choices.pick(Side::ALL) };
            order.request = OrderRequest {
                account,
                instrument,
                side: if is_pending { pending_side } else { other_side },
                kind: kind_of_order,
                price: if kind_of_order.is_limit() { near } else { Price::ZERO },
                stop_price: if kind_of_order.is_contingent() { near } else { Price::ZERO },
                quantity: if is_pending && kind.pays() { Quantity::ZERO } else { all },
                client_order_id: text(&format!("l{}-{index}", self.sequence)),
                ..OrderRequest::EMPTY
            };
            if choices.byte() >= 192 {
                order.terms = terms(choices);
            }
        }
        // Some are nonsense.
        for _ in 0..usize::from(choices.byte()).saturating_sub(216) % 4 {
            let order = &mut orders[choices.below(LISTED_ORDERS_MAX)];
            match choices.below(6) {
                0 => order.request = self.request(choices),
                1 => order.request.price = Price(price(choices)),
                2 => order.request.quantity = Quantity(quantity(choices)),
                3 => order.request.side = order.request.side.opposite(),
                4 => order.terms = terms(choices),
                _ => *order = ListedOrder::EMPTY,
            }
        }
        let list_client_order_id = match choices.byte() {
            0..128 => text(&format!("l{}", self.sequence)),
            _ => client_order_id(choices),
        };
        let envelope = Envelope::INTERNAL;
        NewOrderList { envelope, account, instrument, kind, list_client_order_id, orders }
    }

    /// An id near the latest one, so that the order often exists.
    fn order(&self, choices: &mut Choices<'_>) -> OrderId {
        match choices.byte() {
            back @ 0..240 => OrderId(self.last_order.0.saturating_sub(u64::from(back) % 12)),
            240..248 => OrderId::NONE,
            _ => OrderId(choices.extreme()),
        }
    }

    fn modification(&mut self, choices: &mut Choices<'_>) -> ModifyOrder {
        ModifyOrder {
            envelope: Envelope::INTERNAL,
            account: account(choices),
            instrument: instrument(choices),
            order: self.order(choices),
            client_order_id: Text::EMPTY,
            new_client_order_id: client_order_id(choices),
            price: Price(price(choices)),
            quantity: Quantity(quantity(choices)),
        }
    }
}
