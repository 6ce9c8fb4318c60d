//! The venue of a random market: instruments of every kind, accounts rich and poor, keys, fees.

use protocol::command::*;
use protocol::instrument::{AssetName, InstrumentDefinition, Symbol, filter, flag};
use protocol::*;

use engine::RULES_VERSION_OLDEST;

/// The size of a venue and the behavior of its members.
#[derive(Debug, Clone, Copy)]
pub struct Shape {
    pub instruments: u32,
    pub accounts: u32,
    /// The approximate number of open orders that one [`Market`](crate::Market) keeps.
    pub open_orders: u32,
    /// Deliberately invalid commands per thousand.
    pub bad_per_mille: u32,
}

impl Default for Shape {
    fn default() -> Shape {
        Shape { instruments: 8, accounts: 64, open_orders: 2_000, bad_per_mille: 20 }
    }
}

pub const COIN: u64 = SCALE;
/// An account's funds in each asset, and the funds that one in `POOR_EVERY` accounts gets instead.
pub const RICH: i128 = 1_000_000_000_000_000 * COIN as i128;
pub const POOR: i128 = 3_000 * COIN as i128;
const POOR_EVERY: u32 = 8;

/// The kind of instrument at one index of the list. The list repeats.
pub struct Template {
    base: &'static str,
    /// Quoted in the base of the block's first instrument, instead of USDT.
    crossed: bool,
    pub price: u64,
    pub tick: u64,
    pub step: u64,
    /// An order's quantity in steps: the minimum, and the range above it.
    pub steps_min: u64,
    pub steps_range: u64,
}

pub const TEMPLATES: &[Template] = &[
    template("BTC", 30_000 * COIN, COIN / 100, 1_000, 100, 10_000),
    // A price below 1 and no tick size, so every truncation to 10^-8 shows.
    template("DUST", 31_234_567, 1, 1, COIN / 2, 40 * COIN),
    // Tick × step is finer than 10^-8.
    Template { crossed: true, ..template("ETH", 5_230_000, 1_000, 10_000, 100, 30_000) },
    template("BRICK", 50 * COIN, COIN, COIN, 1, 40),
    template("SHIB", 750, 1, COIN, 1_000_000, 9_000_000),
    template("BNB", 2 * COIN, COIN / 10_000, COIN / 10, 20, 2_000),
    template("STOP", 400 * COIN, COIN / 10, COIN / 100, 10, 900),
    template("ZERO", 100 * COIN, COIN / 4, COIN / 10, 5, 60),
];

const fn template(
    base: &'static str,
    price: u64,
    tick: u64,
    step: u64,
    steps_min: u64,
    steps_range: u64,
) -> Template {
    Template { base, crossed: false, price, tick, step, steps_min, steps_range }
}

pub fn template_of(index: u32) -> &'static Template {
    &TEMPLATES[index as usize % TEMPLATES.len()]
}

/// Text that is known to fit.
pub fn text<const N: usize>(text: &str) -> Text<N> {
    Text::new(text).unwrap_or(Text::EMPTY)
}

pub fn base_name(index: u32) -> String {
    let block = index as usize / TEMPLATES.len();
    let base = template_of(index).base;
    if block == 0 { base.into() } else { format!("{base}{block}") }
}

fn quote_name(index: u32) -> String {
    match template_of(index).crossed {
        true => base_name(index - index % TEMPLATES.len() as u32),
        false => "USDT".into(),
    }
}

pub fn symbol(index: u32) -> Symbol {
    text(&format!("{}{}", base_name(index), quote_name(index)))
}

pub fn account_name(index: u32) -> AccountName {
    text(&format!("member{}", index + 1))
}

/// The filters of a market that is not extended.
pub const FILTERS: u32 = filter::PRICE
    | filter::PERCENT_PRICE_BY_SIDE
    | filter::LOT_SIZE
    | filter::MARKET_LOT_SIZE
    | filter::MIN_NOTIONAL
    | filter::NOTIONAL
    | filter::MAX_NUM_ORDERS
    | filter::MAX_POSITION
    | filter::MAX_NUM_ORDER_AMENDS;

/// The instrument at this index, counted from 0. Each enforced filter is present on one instrument and absent
/// on another.
pub fn definition(index: u32) -> InstrumentDefinition {
    let Template { price, tick, step, .. } = *template_of(index);
    let (base, quote) = (text(&base_name(index)), text(&quote_name(index)));
    let mut definition = InstrumentDefinition::open(symbol(index), base, quote);
    let filters = &mut definition.filters;
    match index as usize % TEMPLATES.len() {
        0 => {
            filters.present = filter::PRICE
                | filter::LOT_SIZE
                | filter::MARKET_LOT_SIZE
                | filter::PERCENT_PRICE_BY_SIDE
                | filter::NOTIONAL
                | filter::MAX_NUM_ORDERS
                | filter::MAX_NUM_ORDER_AMENDS;
            (filters.price.min, filters.price.max) = (Price(tick), Price(1_000_000 * COIN));
            (filters.lot_size.min, filters.lot_size.max) = (Quantity(step), Quantity(9_000 * COIN));
            filters.market_lot_size.max = Quantity(COIN);
            filters.percent_price_by_side.bid_multiplier_up = 5 * COIN;
            filters.percent_price_by_side.bid_multiplier_down = COIN / 5;
            filters.percent_price_by_side.ask_multiplier_up = 5 * COIN;
            filters.percent_price_by_side.ask_multiplier_down = COIN / 5;
            filters.percent_price_by_side.average_minutes = 5;
            filters.notional.min = Amount(100 * i128::from(COIN));
            filters.notional.max = Amount(9_000_000 * i128::from(COIN));
            filters.notional.apply_min_to_market = true;
            filters.notional.average_minutes = 5;
            (filters.max_num_orders, filters.max_num_order_amends) = (200, 10);
            (filters.price.tick, filters.lot_size.step) = (Price(tick), Quantity(step));
        }
        1 => {}
        2 => {
            filters.present = filter::PRICE
                | filter::LOT_SIZE
                | filter::PERCENT_PRICE_BY_SIDE
                | filter::MIN_NOTIONAL;
            filters.percent_price_by_side.bid_multiplier_up = COIN * 101 / 100;
            filters.percent_price_by_side.ask_multiplier_up = COIN * 102 / 100;
            filters.percent_price_by_side.bid_multiplier_down = COIN * 98 / 100;
            filters.percent_price_by_side.ask_multiplier_down = COIN * 99 / 100;
            filters.percent_price_by_side.average_minutes = 1;
            filters.min_notional.min = Amount(60_000);
            filters.min_notional.apply_to_market = true;
            filters.min_notional.average_minutes = 1;
            (filters.price.tick, filters.lot_size.step) = (Price(tick), Quantity(step));
        }
        3 => {
            filters.present =
                filter::PRICE | filter::LOT_SIZE | filter::MARKET_LOT_SIZE | filter::MAX_NUM_ORDERS;
            filters.market_lot_size.min = Quantity(2 * COIN);
            filters.market_lot_size.max = Quantity(30 * COIN);
            filters.market_lot_size.step = Quantity(2 * COIN);
            filters.max_num_orders = 25;
            (filters.price.tick, filters.lot_size.step) = (Price(tick), Quantity(step));
            definition.allowed_stp_modes =
                StpMode::None.bit() | StpMode::ExpireTaker.bit() | StpMode::ExpireBoth.bit();
            definition.flags &= !flag::AMEND;
        }
        4 => {
            filters.present = filter::PRICE | filter::LOT_SIZE | filter::MAX_POSITION;
            filters.max_position = Amount(RICH + 60_000_000 * i128::from(COIN));
            (filters.price.tick, filters.lot_size.step) = (Price(tick), Quantity(step));
            definition.reference_price = Price(price);
        }
        5 => {
            filters.present = filter::LOT_SIZE
                | filter::PERCENT_PRICE_BY_SIDE
                | filter::MIN_NOTIONAL
                | filter::NOTIONAL;
            filters.percent_price_by_side.bid_multiplier_up = 2 * COIN;
            filters.percent_price_by_side.ask_multiplier_down = COIN / 2;
            filters.min_notional.min = Amount(5 * i128::from(COIN));
            filters.notional.max = Amount(300 * i128::from(COIN));
            filters.notional.apply_max_to_market = true;
            filters.lot_size.step = Quantity(step);
            definition.reference_price = Price(price);
            definition.flags &= !(flag::QUOTE_ORDER_QUANTITY | flag::CANCEL_REPLACE);
            definition.order_kinds &= !(OrderKind::StopLoss.bit() | OrderKind::TakeProfit.bit());
        }
        6 => {
            filters.present = filter::PRICE
                | filter::LOT_SIZE
                | filter::MAX_NUM_ORDERS
                | filter::MAX_NUM_ORDER_AMENDS;
            (filters.max_num_orders, filters.max_num_order_amends) = (60, 2);
            (filters.price.tick, filters.lot_size.step) = (Price(tick), Quantity(step));
            definition.reference_price = Price(price);
            definition.default_stp_mode = StpMode::ExpireMaker;
        }
        // Every filter is present, and each is disabled by its zero values.
        _ => filters.present = FILTERS & !filter::MAX_POSITION,
    }
    definition
}

/// Genesis, followed by everything that the shape's market needs, ordered so that nothing is rejected.
pub fn venue_commands(shape: &Shape) -> Vec<Command> {
    let envelope = Envelope::INTERNAL;
    // The oldest rules, so that a seed gives the same hashes in every build.
    let genesis = Genesis { envelope, seed: 1, rules: RULES_VERSION_OLDEST };
    let mut commands: Vec<Command> = vec![genesis.into()];
    for index in 0..shape.instruments {
        commands.push(DefineInstrument { envelope, definition: definition(index) }.into());
    }
    for index in 0..shape.accounts {
        commands.push(define_account(index, account_permission::ALL).into());
        commands.push(add_key(index, index).into());
    }
    commands.push(fees(FeeScope::Venue, "", 100_000, 100_000).into());
    if shape.instruments > 1 {
        let name = symbol(1);
        commands.push(fees(FeeScope::Instrument, name.as_str(), 12_345, 54_321).into());
    }
    if shape.accounts > 1 {
        let name = account_name(1);
        commands.push(fees(FeeScope::Account, name.as_str(), 0, 7_500_001).into());
    }
    for (kind, interval, interval_count, limit) in [
        (RateLimitKind::RequestWeight, RateLimitInterval::Minute, 1, 6_000),
        (RateLimitKind::Orders, RateLimitInterval::Second, 10, 100),
        (RateLimitKind::Orders, RateLimitInterval::Day, 1, 200_000),
        (RateLimitKind::RawRequests, RateLimitInterval::Minute, 5, 61_000),
    ] {
        commands.push(SetRateLimit { envelope, kind, interval, interval_count, limit }.into());
    }
    commands.push(
        SetVenueLimits {
            envelope,
            limits: VenueLimits { open_orders_max: 1_000, ..VenueLimits::default() },
        }
        .into(),
    );
    commands.extend(deposits(shape));
    commands
}

fn deposits(shape: &Shape) -> Vec<Command> {
    let mut assets: Vec<String> = (0..shape.instruments).map(base_name).collect();
    assets.push("USDT".into());
    let mut commands = Vec::new();
    for index in 0..shape.accounts {
        let amount = if index % POOR_EVERY == 2 { POOR } else { RICH };
        for (position, asset) in assets.iter().enumerate() {
            let id = format!("opening-{}-{}", index + 1, position + 1);
            let direction = TransferDirection::Deposit;
            commands.push(transfer(&id, account_name(index), asset, direction, amount));
        }
    }
    commands
}

pub fn define_account(index: u32, permissions: u8) -> DefineAccount {
    // Two groups of two accounts, then four accounts without a group.
    let trade_group = if index % 8 < 4 { index / 2 % 2 + index / 8 * 2 + 1 } else { 0 };
    let name = account_name(index);
    DefineAccount { envelope: Envelope::INTERNAL, name, trade_group, permissions }
}

pub fn add_key(index: u32, account: u32) -> AddKey {
    let key = text(&format!("simulated-key-{}", index + 1));
    AddKey {
        envelope: Envelope::INTERNAL,
        account: account_name(account),
        key,
        kind: KeyKind::ALL[index as usize % KeyKind::ALL.len()],
        permissions: key_permission::ALL,
        material: Bytes::new(b"no secret: nobody signs with it").unwrap_or(Bytes::EMPTY),
    }
}

pub fn fees(scope: FeeScope, name: &str, maker: u32, taker: u32) -> SetFees {
    SetFees { envelope: Envelope::INTERNAL, scope, name: text(name), maker, taker }
}

pub fn transfer(
    id: &str,
    account: AccountName,
    asset: &str,
    direction: TransferDirection,
    amount: i128,
) -> Command {
    let (transfer, asset): (_, AssetName) = (text(id), text(asset));
    let envelope = Envelope::INTERNAL;
    Transfer { envelope, transfer, account, asset, direction, amount: Amount(amount) }.into()
}
