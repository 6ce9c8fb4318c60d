//! Tests that the read models of futures equal the engine over random commands, also after a save and load,
//! and that spot's lookups and the ITCH feed show nothing of them.

use std::collections::{BTreeMap, BTreeSet};

use accounts::{Account, Accounts, Kept, Page};
use engine::Engine;
use itch::{Message, MessageSink, Session, Translator};
use marketdata::orders::OrderBooks;
use marketdata::{History, Market};
use protocol::futures::{LiquidationBegan, MarginLacked, MarginType};
use protocol::{Amount, AssetId, Event, InstrumentId, Sequence, Sequenced, Stamp};
use random_log::{RandomLog, Shape, slots};

const COMMANDS: u64 = 3_000;
const HISTORY: History = History { trades: 50, aggregate_trades: 50, candles: 5 };
const EVERYTHING: Kept = Kept { closed_orders_max: 100_000, fills_max: 100_000 };

/// Runs a random log with contracts, and passes the engine and the events of each command to `after`.
fn play(seed: u64, mut after: impl FnMut(&Engine, Stamp, &[Event])) {
    let shape = Shape { instruments: 2, accounts: 5, open_orders: 40, ..Shape::default() };
    let (mut log, mut slots) = (RandomLog::futures(seed, shape), slots());
    let (mut engine, mut events) = (Engine::new(), Vec::new());
    for sequence in (1..=COMMANDS).map(Sequence) {
        let (stamp, command) = slots.resolve(&log.next());
        engine.apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut events);
        events.iter().for_each(|event| log.observe(event));
        after(&engine, stamp, &events);
        events.clear();
    }
}

struct Models {
    accounts: Accounts,
    market: Market,
}

impl Models {
    fn new(kept: Kept) -> Models {
        Models { accounts: Accounts::new(kept, 1), market: Market::new(HISTORY) }
    }

    fn apply(&mut self, event: &Event, stamp: Stamp) {
        self.accounts.apply(event, stamp);
        self.market.apply(event, stamp);
    }

    fn wallet_of(&self, contract: InstrumentId) -> AssetId {
        self.market.contract(contract).unwrap().1.wallet
    }

    fn assert_state(&self, engine: &Engine) {
        let (mut expected, mut open_interest) = (BTreeMap::new(), BTreeMap::new());
        for it in engine.positions().iter().filter(|it| !it.position.is_flat()) {
            let key = (it.account, it.instrument, it.position_side);
            expected.insert(key, (it.position, it.leverage, it.margin_type));
            *open_interest.entry(it.instrument).or_default() += it.position.quantity.0.max(0);
        }
        let mut positions = BTreeMap::new();
        for account in self.accounts.iter() {
            for (instrument, side, _) in account.futures.positions() {
                let it = self.accounts.position_figures(account.id, instrument, side).unwrap();
                let key = (account.id, instrument, side);
                positions.insert(key, (it.position, it.leverage, it.margin_type));
            }
            for (asset, balance) in account.all_balances() {
                assert_eq!((balance.free, balance.locked), engine.balance(account.id, asset));
            }
        }
        assert_eq!(positions, expected);
        for (it, contract) in self.market.contracts() {
            assert_eq!(contract.open_interest.0, open_interest.get(&it.id).copied().unwrap_or(0));
        }
        self.assert_orders(engine);
    }

    fn assert_orders(&self, engine: &Engine) {
        let open = self.accounts.iter().flat_map(Account::all_open);
        let open = open.map(|id| self.accounts.any_order(id).unwrap());
        let open = open.filter(|it| it.contract.is_some());
        let mut open: Vec<_> =
            open.map(|it| (it.id, it.contract, it.price, it.quantity.0 - it.executed.0)).collect();
        open.sort_by_key(|it| it.0);
        let expected = engine.open_orders().into_iter().filter(|it| it.contract.is_some());
        let expected = expected.map(|it| (it.order, it.contract, it.request.price, it.remaining.0));
        assert_eq!(open, expected.collect::<Vec<_>>());
        let algos = self.accounts.iter().flat_map(|it| it.futures.open_algos());
        let algos: BTreeMap<_, _> = algos.map(|it| (it.id, it.request)).collect();
        let expected = engine.open_algo_orders().into_iter().map(|it| (it.algo, it.request));
        assert_eq!(algos, expected.collect());
    }

    fn assert_income_adds_up(&self) {
        for account in self.accounts.iter() {
            for (asset, wallet) in &account.futures.wallets {
                let rows = account.futures.income.iter().filter(|it| it.asset == *asset);
                let income = Amount(rows.map(|it| it.amount.0).sum());
                assert_eq!(income, wallet.cross + wallet.isolated, "{}", account.name);
            }
            assert!(account.futures.income.iter().is_sorted_by(|one, next| one.id < next.id));
        }
    }

    /// Compares with what the engine found when it rejected an order.
    fn assert_available(&self, it: &MarginLacked) {
        let margin = self.accounts.margin(it.account, self.wallet_of(it.instrument));
        match self.accounts.settings(it.account, it.instrument).unwrap().margin_type {
            MarginType::Cross => assert_eq!(margin.available, it.available.max(Amount::ZERO)),
            MarginType::Isolated => assert!(it.available <= margin.available),
        }
    }

    /// Compares with what the engine found when it liquidated a position.
    fn assert_equity(&self, it: &LiquidationBegan) {
        let margin = self.accounts.margin(it.account, self.wallet_of(it.instrument));
        let own = self.accounts.position_figures(it.account, it.instrument, it.position_side);
        let own = own.unwrap();
        let cross = margin.positions.iter().filter(|it| it.margin_type == MarginType::Cross);
        let figures = match it.margin_type {
            MarginType::Isolated => (own.isolated_margin, own.maintenance_margin),
            MarginType::Cross => (
                margin.cross_wallet + margin.cross_unrealised,
                Amount(cross.map(|it| it.maintenance_margin.0).sum()),
            ),
        };
        assert_eq!((own.mark, figures), (it.mark, (it.equity, it.maintenance_margin)));
    }
}

#[test]
fn the_read_models_of_futures_equal_the_engine() {
    let (mut rejections, mut liquidations) = (0, 0);
    for seed in 0..4 {
        let mut models = Models::new(EVERYTHING);
        play(seed, |engine, stamp, events| {
            for event in events {
                match event {
                    Event::MarginLacked(it) => {
                        models.assert_available(it);
                        rejections += 1;
                    }
                    Event::LiquidationBegan(it) => {
                        models.assert_equity(it);
                        liquidations += 1;
                    }
                    _ => {}
                }
                models.apply(event, stamp);
            }
            if engine.last_sequence().0 % 5 == 0 {
                models.assert_state(engine);
                models.assert_income_adds_up();
            }
        });
    }
    assert!(rejections > 0 && liquidations > 0, "{rejections}, {liquidations}");
}

#[test]
fn the_read_models_of_futures_survive_a_save_and_load() {
    for (seed, kept) in [(4, EVERYTHING), (5, Kept { closed_orders_max: 7, fills_max: 5 })] {
        let (mut steady, mut renewed) = (Models::new(kept), Models::new(kept));
        play(seed, |engine, stamp, events| {
            for models in [&mut steady, &mut renewed] {
                events.iter().for_each(|event| models.apply(event, stamp));
                models.accounts.settle();
            }
            if engine.last_sequence().0 % 97 == 0 {
                renewed.accounts =
                    Accounts::load(&renewed.accounts.save(), &Default::default(), kept, 2).unwrap();
                renewed.market =
                    Market::load(&renewed.market.save(), &Default::default(), HISTORY).unwrap();
                assert!(renewed.accounts.save() == steady.accounts.save());
                assert!(
                    renewed
                        .market
                        .contracts()
                        .map(|it| it.1)
                        .eq(steady.market.contracts().map(|it| it.1))
                );
                renewed.assert_state(engine);
                for (one, other) in renewed.accounts.iter().zip(steady.accounts.iter()) {
                    assert_eq!(one.open(), other.open());
                    for (wallet, _) in steady.market.wallets() {
                        let margin = |it: &Models| it.accounts.margin(one.id, wallet);
                        assert_eq!(margin(&renewed), margin(&steady));
                    }
                }
            }
        });
        assert!(steady.market.contracts().any(|it| !it.1.fundings.is_empty()));
    }
}

/// The locate codes of all messages.
#[derive(Default)]
struct Locates(BTreeSet<u32>);

impl MessageSink for Locates {
    fn begin_session(&mut self, _: Session, _: Stamp) {}

    fn message(&mut self, message: &Message) {
        self.0.insert(message.locate.into());
    }
}

#[test]
fn spot_shows_nothing_of_futures() {
    let (mut models, mut books) = (Models::new(EVERYTHING), OrderBooks::default());
    let (mut translator, mut locates) = (Translator::default(), Locates::default());
    let session = Session([b'1'; 10]);
    play(6, |engine, stamp, events| {
        for event in events {
            models.apply(event, stamp);
            books.apply(event);
            translator.apply(event, || session, &mut locates).unwrap();
        }
        match engine.last_sequence().0 % 1_000 {
            300 => translator = Translator::load(&translator.save()).unwrap(),
            600 => translator = exchange::snapshot_state::translator_of(engine),
            _ => {}
        }
    });
    let Models { accounts, market } = &models;
    assert_eq!(market.instruments().count() + 3, market.all_instruments().len());
    assert!(market.instruments().all(|it| locates.0.contains(&it.id.0)));
    for (it, contract) in market.contracts() {
        assert!(market.instrument(it.id).is_none() && market.by_symbol(it.symbol()).is_none());
        assert!(!locates.0.contains(&it.id.0) && !books.book(it.id).unwrap().is_wrong());
        for account in accounts.iter() {
            assert!(!account.balances.contains_key(&contract.wallet));
            let orders = accounts.orders_in(account.id, it.id, &Page::newest(usize::MAX));
            let mut orders = orders.iter().map(|order| order.id);
            assert!(orders.all(|id| accounts.order(id).is_none() && !account.open().contains(&id)));
        }
    }
    for (asset, _) in market.all_assets() {
        let is_of_spot = market.instruments().any(|it| [it.base, it.quote].contains(&asset));
        assert_eq!(market.assets().any(|it| it.0 == asset), is_of_spot);
    }
}
