//! Deliberately invalid commands of futures.

use protocol::futures::*;
use protocol::random::Random;
use protocol::*;

/// Gives one field a value that is probably invalid.
pub(crate) fn spoil(random: &mut Random, command: &mut Command) {
    let number = random.pick(&[0, 1, 7, CONTRACT_PRICE_MAX.0 + 1, Price::MAX.0, u64::MAX]);
    let amount = Amount(random.pick(&[0, 1, -1, Amount::MAX.0 + 1, -Amount::MAX.0 - 1]));
    let (account, instrument) =
        (AccountId(random.pick(&[0, 77_777])), InstrumentId(random.pick(&[0, 1, 77_777])));
    let (position_side, choice) = (random.pick(PositionSide::ALL), random.below(14));
    match command {
        Command::NewContractOrder(NewContractOrder {
            request,
            position_side: side,
            is_reduce_only,
            ..
        }) => match choice {
            0 => request.account = account,
            1 => request.instrument = instrument,
            2 => request.price = Price(number),
            3 => request.price.0 += 1,
            4 => request.quantity = Quantity(number),
            5 => request.quantity.0 += 1,
            6 => request.quantity.0 *= 30,
            7 => request.stop_price = Price(number),
            8 => request.kind = random.pick(OrderKind::ALL),
            9 => request.stp_mode = random.pick(StpMode::ALL),
            10 => request.quantity_unit = QuantityUnit::Quote,
            11 => request.client_order_id = Text::EMPTY,
            12 => *is_reduce_only = true,
            _ => *side = position_side,
        },
        Command::NewAlgoOrder(NewAlgoOrder { request, .. }) => match choice {
            0 => request.account = account,
            1 => request.instrument = instrument,
            2 => request.price = Price(number),
            3 => request.trigger_price = Price(number),
            4 => request.trigger_price.0 += 1,
            5 => request.quantity = Quantity(number),
            6 => request.callback_rate = number as u32,
            7 => request.closes_position ^= true,
            8 => request.is_reduce_only ^= true,
            9 => request.is_post_only = true,
            10 => request.time_in_force = TimeInForce::Ioc,
            11 => request.stp_mode = random.pick(StpMode::ALL),
            12 => request.client_algo_id = Text::EMPTY,
            _ => request.position_side = position_side,
        },
        Command::ModifyContractOrder(it) => match choice % 5 {
            0 => it.side = it.side.opposite(),
            1 => it.price = Price(number),
            2 => it.quantity = Quantity(number),
            3 => it.instrument = instrument,
            _ => it.account = account,
        },
        Command::SetContractPrices(it) => match choice % 4 {
            0 => it.instrument = instrument,
            1 => it.mark = Price(number),
            2 => it.index = Price(number),
            _ => (it.has_funding_rate, it.funding_rate) = (true, number as i64),
        },
        Command::SettleFunding(it) => match choice % 3 {
            0 => it.instrument = instrument,
            1 => it.mark = Price(number),
            _ => it.rate = number as i64,
        },
        Command::SetPosition(it) => match choice % 7 {
            0 => it.account = account,
            1 => it.instrument = instrument,
            2 => it.quantity = amount,
            3 => it.cost = amount,
            4 => it.leverage = number as u16,
            5 => (it.has_wallet, it.wallet) = (true, amount),
            _ => it.position_side = position_side,
        },
        Command::MoveMargin(it) if choice < 7 => it.amount = amount,
        Command::MoveMargin(it) => it.position_side = position_side,
        Command::MoveFunds(it) if choice < 7 => it.amount = amount,
        Command::MoveFunds(it) => it.to = AssetId(instrument.0),
        Command::SetLeverage(it) if choice < 7 => it.leverage = number as u16,
        Command::SetLeverage(it) => it.instrument = instrument,
        Command::SetMarginType(it) => it.account = account,
        Command::SetPositionMode(it) => it.account = account,
        Command::CancelAlgoOrder(it) => it.account = account,
        Command::CancelAllAlgoOrders(it) => it.instrument = instrument,
        Command::SetCountdown(it) => it.duration_ms = number,
        _ => {}
    }
}
