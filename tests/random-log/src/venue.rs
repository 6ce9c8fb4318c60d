//! The venue of an extended market: more filters, trading rules, calendars, risk limits, kill switches and
//! auctions.

use protocol::command::*;
use protocol::instrument::{InstrumentDefinition, Symbol, filter, flag};
use protocol::*;
use random_market::venue::*;

/// Like [`definition`], but allows all kinds of orders, and enables each further filter on some instrument.
pub(crate) fn extended_definition(index: u32) -> InstrumentDefinition {
    let mut definition = definition(index);
    let step = template_of(index).step;
    let every =
        flag::ICEBERG | flag::OCO | flag::OTO | flag::OPO | flag::TRAILING_STOP | flag::PEGGED;
    definition.flags |= every;
    definition.allowed_stp_modes |= StpMode::Transfer.bit();
    let filters = &mut definition.filters;
    match index as usize % TEMPLATES.len() {
        0 => {
            filters.present |= filter::PERCENT_PRICE
                | filter::ICEBERG_PARTS
                | filter::MAX_NUM_ALGO_ORDERS
                | filter::MAX_NUM_ICEBERG_ORDERS
                | filter::MAX_NUM_ORDER_LISTS;
            filters.percent_price.multiplier_up = 3 * COIN;
            filters.percent_price.multiplier_down = COIN / 3;
            filters.percent_price.average_minutes = 1;
            filters.iceberg_parts = 10;
            filters.max_num_algo_orders = 3;
            filters.max_num_iceberg_orders = 2;
            filters.max_num_order_lists = 2;
        }
        2 => definition.flags &= !(flag::OPO | flag::PEGGED),
        3 => definition.flags &= !(flag::ICEBERG | flag::OTO),
        4 => {
            filters.present |= filter::TRAILING_DELTA | filter::MAX_NUM_ORDER_LISTS;
            filters.trailing_delta.min_above = 5;
            filters.trailing_delta.max_above = 300;
            filters.trailing_delta.min_below = 20;
            filters.trailing_delta.max_below = 1_000;
            filters.max_num_order_lists = 1;
        }
        5 => definition.flags &= !(flag::OCO | flag::TRAILING_STOP),
        6 => {
            filters.present |= filter::PERCENT_PRICE
                | filter::ICEBERG_PARTS
                | filter::MARKET_LOT_SIZE
                | filter::MAX_NUM_ALGO_ORDERS
                | filter::MAX_NUM_ICEBERG_ORDERS;
            filters.percent_price.multiplier_up = COIN * 11 / 10;
            filters.percent_price.multiplier_down = COIN * 9 / 10;
            filters.market_lot_size.step = Quantity(5 * step);
            filters.market_lot_size.max = Quantity(700 * step);
            filters.iceberg_parts = 4;
            filters.max_num_algo_orders = 2;
            filters.max_num_iceberg_orders = 1;
        }
        // Each filter is disabled by its zero values.
        7 => filters.present = filter::KNOWN & !filter::MAX_POSITION,
        _ => {}
    }
    definition
}

/// Each rule is enabled on one instrument and disabled on another.
pub(crate) fn trading_rules(index: u32) -> TradingRules {
    let mut rules = TradingRules::default();
    match index as usize % TEMPLATES.len() {
        0 => {
            (rules.volatility_band, rules.volatility_minutes) = (COIN / 4_000, 1);
            rules.volatility_auction_s = 1;
        }
        1 => {
            (rules.bucket_width_ms, rules.bucket_count) = (7, 5);
            (rules.bid_limit_up, rules.ask_limit_down) = (COIN + 800, COIN - 800);
        }
        3 => {
            (rules.volatility_band, rules.volatility_auction_s) = (COIN / 10, 1);
            (rules.bucket_width_ms, rules.bucket_count) = (1_000, 60);
        }
        4 => {
            (rules.bucket_width_ms, rules.bucket_count) = (250, 4);
            (rules.bid_limit_up, rules.bid_limit_down) = (COIN * 51 / 50, COIN * 49 / 50);
            (rules.ask_limit_up, rules.ask_limit_down) = (COIN * 51 / 50, COIN * 49 / 50);
        }
        6 => {
            rules.external_reference = Price(template_of(index).price);
            (rules.bid_limit_up, rules.ask_limit_down) = (COIN * 21 / 20, COIN * 19 / 20);
        }
        _ => {}
    }
    rules
}

/// The account that has almost no funds.
const POORER: u32 = 5;

/// The commands that follow [`venue_commands`].
pub(crate) fn more_venue_commands(shape: &Shape) -> Vec<Command> {
    let envelope = Envelope::INTERNAL;
    let mut commands: Vec<Command> = Vec::new();
    for index in 0..shape.instruments {
        let (definition, rules) = (extended_definition(index), trading_rules(index));
        commands.push(DefineInstrument { envelope, definition }.into());
        commands.push(SetTradingRules { envelope, symbol: symbol(index), rules }.into());
    }
    // One that is short of money, and one with limits.
    let indexes = if shape.accounts > POORER { 0..shape.instruments + 1 } else { 0..0 };
    for index in indexes {
        let asset = if index == 0 { "USDT".into() } else { base_name(index - 1) };
        let (id, name) = (format!("withdrawn-{index}"), account_name(POORER));
        let direction = TransferDirection::Withdrawal;
        commands.push(transfer(&id, name, &asset, direction, RICH - POOR / 20));
    }
    let name = account_name(0);
    let limits = RiskLimits { open_orders_max: 150, collar: COIN / 2, ..RiskLimits::default() };
    commands.push(risk_limits(name, Symbol::EMPTY, limits));
    commands
}

pub(crate) fn risk_limits(account: AccountName, symbol: Symbol, limits: RiskLimits) -> Command {
    SetRiskLimits { envelope: Envelope::INTERNAL, account, symbol, limits }.into()
}
