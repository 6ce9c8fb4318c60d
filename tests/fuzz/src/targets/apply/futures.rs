//! Commands of futures, with ordinary and with extreme numbers.

use protocol::command::OrderRequest;
use protocol::futures::*;
use protocol::instrument::InstrumentDefinition;
use protocol::*;

use super::values::*;
use crate::choices::Choices;

/// The contracts have the symbols of `SYMBOLS`, so that all other commands reach them. The last symbol is spot's.
pub(super) const CONTRACTS: usize = 2;
pub(super) const WALLET: &str = "USDT.F";

pub(super) fn contract(index: usize) -> DefineContract {
    let (symbol, base, _) = SYMBOLS[index];
    let mut brackets = [Bracket::default(); BRACKETS_MAX];
    brackets[0] = Bracket { cap: Amount(1_000 * i128::from(SCALE)), rate: 500_000, leverage: 100 };
    brackets[1] = Bracket { cap: BRACKET_CAP_MAX, rate: 2_500_000, leverage: 20 };
    let definition = InstrumentDefinition::of_contract(text(symbol), text(base), text(WALLET));
    DefineContract {
        envelope: Envelope::INTERNAL,
        definition: InstrumentDefinition { reference_price: Price(100 * SCALE), ..definition },
        contract: ContractDefinition {
            name: text(symbol),
            margin_asset: text("USDT"),
            index_symbol: text(if index == 0 { "" } else { SYMBOLS[CONTRACTS].0 }),
            brackets,
            funding_interval_s: 3_600,
            funding_rate: 10_000,
            liquidation_fee: 1_250_000,
            take_bound: 5_000_000 * index as u32,
        },
        insurance: text(ACCOUNTS[ACCOUNTS.len() - 1]),
    }
}

/// `request` is a spot order, and `order` the id of one of the latest orders.
pub(super) fn command(
    choices: &mut Choices<'_>,
    mut request: OrderRequest,
    order: OrderId,
) -> Command {
    let OrderRequest { account, instrument, side, .. } = request;
    let envelope = Envelope::INTERNAL;
    let position_side =
        if choices.byte() < 192 { PositionSide::Both } else { choices.pick(PositionSide::ALL) };
    if choices.byte() < 240 {
        request.stp_mode = StpMode::ExpireMaker;
    }
    let is_reduce_only = choices.byte() >= 208;
    let plain = match choices.byte() {
        0..104 => {
            NewContractOrder { envelope, request, position_side, is_reduce_only, dry_run: false }
                .into()
        }
        104..128 => {
            let request = AlgoRequest { position_side, is_reduce_only, ..algo(choices, &request) };
            NewAlgoOrder { envelope, request }.into()
        }
        128..140 => {
            let OrderRequest { price, quantity, .. } = request;
            let client_order_id = Text::EMPTY;
            ModifyContractOrder {
                envelope,
                account,
                instrument,
                order,
                client_order_id,
                side,
                price,
                quantity,
            }
            .into()
        }
        140..176 => SetContractPrices {
            envelope,
            instrument,
            mode: choices.pick(PriceMode::ALL),
            index: Price(price(choices)),
            mark: if choices.byte() < 240 { Price(price(choices)) } else { CONTRACT_PRICE_MAX },
            has_funding_rate: choices.byte() >= 192,
            funding_rate: rate(choices),
            next_funding: Stamp(if choices.byte() < 224 { 0 } else { choices.extreme() }),
        }
        .into(),
        176..188 => {
            let time = Stamp(if choices.byte() < 192 { 0 } else { choices.extreme() });
            let mark = Price(if choices.byte() < 192 { 0 } else { price(choices) });
            SettleFunding { envelope, instrument, time, rate: rate(choices), mark }.into()
        }
        188..208 => set_position(choices, &request, position_side).into(),
        208..216 => {
            SetLeverage { envelope, account, instrument, leverage: leverage(choices) }.into()
        }
        216..224 => SetMarginType {
            envelope,
            account,
            instrument,
            margin_type: choices.pick(MarginType::ALL),
        }
        .into(),
        224..228 => SetPositionMode { envelope, account, is_hedged: choices.byte() < 128 }.into(),
        228..234 => {
            MoveMargin { envelope, account, instrument, position_side, amount: amount(choices) }
                .into()
        }
        234..242 => {
            let [from, to] = [(); 2].map(|()| AssetId(choices.below(6) as u32));
            MoveFunds { envelope, account, from, to, amount: amount(choices) }.into()
        }
        242..246 => {
            let algo = AlgoId(ALGO_ID_BASE.0 + choices.below(8) as u64);
            CancelAlgoOrder { envelope, account, algo, client_algo_id: Text::EMPTY }.into()
        }
        246..248 => CancelAllAlgoOrders { envelope, account, instrument }.into(),
        248..251 => {
            SetCountdown { envelope, account, instrument, duration_ms: choices.extreme() }.into()
        }
        _ => redefined_contract(choices).into(),
    };
    if choices.byte() < 192 { plain } else { of_version_11(choices, plain) }
}

/// Returns the command with options, or a related command of rules version 11.
fn of_version_11(choices: &mut Choices<'_>, plain: Command) -> Command {
    let price_match =
        if choices.byte() < 160 { PriceMatch::None } else { choices.pick(PriceMatch::ALL) };
    let good_till_s = if choices.byte() < 160 { 0 } else { choices.extreme() };
    let options =
        ContractOptions { good_till_s, price_match, ends_with_position: choices.byte() >= 224 };
    let (is_restored, price) = (choices.byte() < 128, Price(price(choices)));
    match plain {
        Command::NewContractOrder(plain) => {
            ContractOrderWithOptions { plain, options, is_restored }.into()
        }
        Command::NewAlgoOrder(plain) => {
            AlgoOrderWithOptions { plain, options, is_restored, extreme: price }.into()
        }
        Command::ModifyContractOrder(plain) => {
            ModificationWithOptions { price_match, ..plain.into() }.into()
        }
        Command::SetPosition(SetPosition {
            envelope,
            account,
            instrument,
            position_side,
            quantity,
            cost,
            ..
        }) => {
            let [wallet, expenses, realised_total, debt] =
                [(); 4].map(|()| if choices.byte() < 192 { Amount::ZERO } else { amount(choices) });
            let position = Position { quantity, cost, wallet, expenses, realised_total };
            RestorePosition { envelope, account, instrument, position_side, position, debt }.into()
        }
        Command::MoveMargin(MoveMargin {
            envelope, account, instrument, position_side, ..
        }) => {
            let quantity = Quantity(quantity(choices));
            DeleveragePosition { envelope, account, instrument, position_side, quantity, price }
                .into()
        }
        Command::SetCountdown(it) => {
            protocol::command::SkipOrderIds { envelope: it.envelope, next: OrderId(it.duration_ms) }
                .into()
        }
        other => other,
    }
}

fn algo(choices: &mut Choices<'_>, order: &OrderRequest) -> AlgoRequest {
    let (kind, is_odd) = (choices.pick(AlgoKind::ALL), choices.byte() == 255);
    let closes_position = choices.byte() >= 224;
    let trails = kind == AlgoKind::TrailingStopMarket;
    AlgoRequest {
        account: order.account,
        instrument: order.instrument,
        side: order.side,
        position_side: PositionSide::Both,
        kind,
        working_type: choices.pick(WorkingType::ALL),
        time_in_force: if kind.is_limit() || is_odd {
            order.time_in_force
        } else {
            TimeInForce::Gtc
        },
        is_post_only: order.kind == OrderKind::LimitMaker,
        stp_mode: order.stp_mode,
        quantity: if closes_position && !is_odd { Quantity::ZERO } else { order.quantity },
        price: Price(if kind.is_limit() || is_odd { price(choices) } else { 0 }),
        trigger_price: Price(price(choices)),
        callback_rate: if trails || is_odd { u32::from(choices.byte()) * 8 } else { 0 },
        is_reduce_only: false,
        closes_position,
        protects_price: false,
        client_algo_id: order.client_order_id,
    }
}

fn set_position(
    choices: &mut Choices<'_>,
    order: &OrderRequest,
    position_side: PositionSide,
) -> SetPosition {
    let (quantity, cost) = match choices.byte() {
        0..192 => (order.quantity.into(), scaled(order.quantity.into(), price(choices))),
        _ => (amount(choices), amount(choices)),
    };
    let with_sign =
        |it: Amount| Amount(if order.side == Side::Buy { it.0 } else { it.0.saturating_neg() });
    SetPosition {
        envelope: Envelope::INTERNAL,
        account: order.account,
        instrument: order.instrument,
        position_side,
        quantity: with_sign(quantity),
        cost: with_sign(cost),
        leverage: leverage(choices),
        has_margin_type: choices.byte() < 128,
        margin_type: choices.pick(MarginType::ALL),
        has_wallet: choices.byte() >= 192,
        wallet: amount(choices),
    }
}

/// A definition with some fields changed, whether or not the change is allowed.
fn redefined_contract(choices: &mut Choices<'_>) -> DefineContract {
    let mut command = contract(choices.below(SYMBOLS.len()));
    let DefineContract { definition, contract, insurance, .. } = &mut command;
    for _ in 0..choices.below(4) {
        let bracket = &mut contract.brackets[choices.below(3)];
        match choices.below(10) {
            0 => bracket.cap = amount(choices),
            1 => bracket.rate = choices.extreme() as u32,
            2 => bracket.leverage = leverage(choices),
            3 => contract.funding_interval_s = choices.extreme() as u32,
            4 => contract.funding_rate = rate(choices),
            5 => contract.liquidation_fee = choices.extreme() as u32,
            6 => contract.take_bound = choices.extreme() as u32,
            7 => *insurance = account_name(choices),
            8 => definition.filters = redefined(choices).filters,
            _ => definition.reference_price = Price(price(choices)),
        }
    }
    command
}

fn leverage(choices: &mut Choices<'_>) -> u16 {
    choices.pick(&[0, 0, 1, 3, 20, 20, 100, LEVERAGE_MAX, u16::MAX])
}

fn rate(choices: &mut Choices<'_>) -> i64 {
    let max = FUNDING_RATE_MAX;
    choices.pick(&[0, 10_000, -10_000, 3_000_000, max, -max, max + 1, i64::MIN])
}

fn amount(choices: &mut Choices<'_>) -> Amount {
    Amount(match choices.byte() {
        0..128 => i128::from(quantity(choices)),
        128..176 => -i128::from(quantity(choices)),
        176..208 => {
            choices.pick(&[Amount::MAX.0, -Amount::MAX.0, BRACKET_CAP_MAX.0, i128::MAX, i128::MIN])
        }
        _ => i128::from(choices.extreme()) << choices.below(64),
    })
}
