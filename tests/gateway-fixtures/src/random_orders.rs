//! Orders and fills with random values in all fields, for tests of encoders.

use accounts::Order;
use gateway_core::facts::FillFacts;
use protocol::command::{OrderRequest, OrderTerms};
use protocol::event::{MatchPrevented, OrderFilled};
use protocol::random::Random;
use protocol::*;

pub const EXECUTION_TYPES: [&str; 7] =
    ["NEW", "CANCELED", "REPLACED", "REJECTED", "TRADE", "EXPIRED", "TRADE_PREVENTION"];

/// Zero, or a number of any size up to 63 bits.
pub fn units(random: &mut Random) -> u64 {
    if random.chance(1, 4) { 0 } else { random.number() >> random.between(1, 60) }
}

/// Sometimes too large for a mantissa.
pub fn amount(random: &mut Random) -> Amount {
    Amount(i128::from(units(random)) * random.pick(&[1, 1, 1, 1_000_000]))
}

pub fn stamp(random: &mut Random) -> Stamp {
    Stamp(random.between(1 << 60, 1 << 61))
}

pub fn order(random: &mut Random) -> Order {
    let request = OrderRequest {
        side: random.pick(Side::ALL),
        kind: random.pick(OrderKind::ALL),
        client_order_id: Text::new("mine").expect("a short text"),
        ..OrderRequest::EMPTY
    };
    let status = random.pick(OrderStatus::ALL);
    // A pending order of a list is never by quote quantity.
    let quote_quantity = if status == OrderStatus::PendingNew { 0 } else { units(random) };
    Order {
        time_in_force: random.pick(TimeInForce::BINANCE),
        stp_mode: random.pick(StpMode::ALL),
        status,
        price: Price(units(random)),
        stop_price: Price(units(random)),
        quantity: Quantity(units(random)),
        quote_quantity: Quantity(quote_quantity),
        executed: Quantity(units(random)),
        executed_quote: amount(random),
        prevented: Quantity(units(random)),
        strategy_id: units(random) as i64,
        strategy_type: units(random) as u32,
        updated: stamp(random),
        working: random.chance(1, 2).then(|| stamp(random)),
        close_reason: random.chance(1, 2).then(|| random.pick(CloseReason::ALL)),
        terms: OrderTerms {
            iceberg: Quantity(units(random)),
            trailing_delta: random.below(3) as u32,
            peg: random.pick(PegPrice::ALL),
            peg_level: random.below(3) as u8,
        },
        pegged_price: Price(units(random)),
        trailing: random.chance(1, 2).then(|| stamp(random)),
        list: OrderListId(random.below(3)),
        refusal: random.chance(1, 2).then_some(RejectReason::WouldMatchImmediately),
        ..Order::of(OrderId(random.below(9)), &request, stamp(random))
    }
}

pub fn fill(random: &mut Random) -> FillFacts {
    let fill = OrderFilled {
        order: OrderId(1),
        account: AccountId(1),
        instrument: InstrumentId(1),
        execution: ExecutionId(1),
        trade: TradeId(units(random)),
        side: Side::Buy,
        is_maker: random.chance(1, 2),
        status: OrderStatus::Filled,
        price: Price(units(random)),
        quantity: Quantity(units(random)),
        cumulative_quantity: Quantity::ZERO,
        cumulative_quote: Amount::ZERO,
        commission: amount(random),
        commission_asset: AssetId(1),
    };
    FillFacts { fill, commission_asset: Text::new("BNB").expect("a short text") }
}

pub fn prevention(random: &mut Random) -> MatchPrevented {
    MatchPrevented {
        instrument: InstrumentId(1),
        prevented_match: PreventedMatchId(units(random)),
        mode: random.pick(StpMode::ALL),
        price: Price(units(random)),
        maker_order: OrderId(random.below(9)),
        taker_order: OrderId(random.below(9)),
        maker_account: AccountId(1),
        taker_account: AccountId(1),
        trade_group: random.below(3) as u32,
        maker_execution: ExecutionId(1),
        taker_execution: ExecutionId(2),
        maker_prevented: Quantity(units(random)),
        taker_prevented: Quantity(units(random)),
        maker_prevented_total: Quantity::ZERO,
        taker_prevented_total: Quantity::ZERO,
    }
}
