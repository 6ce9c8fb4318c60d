//! Admin routes for futures: the prices and funding of contracts, and the positions of accounts.

use accounts::Account;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::{Contract, Instrument};
use protocol::futures::{
    CONTRACT_PRICE_MAX, DeleveragePosition, MarginType, ModifyContractOrder, PositionSide,
    PriceMode, SetContractPrices, SetPosition, SettleFunding, is_funding_rate, mul_div, scaled,
};
use protocol::{Amount, Envelope, InstrumentId, Price, Quantity, Side, Stamp};
use serde::Deserialize;

use super::request::{
    Admin, AdminResult, amount, decimal, find, find_instrument, list, object, rejection,
};

const DEMO_MAKER: &str = gateway_core::state::own_accounts::DEMO_BOTS[0];

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewPrices {
    index: Option<String>,
    mark: Option<String>,
    funding_rate: Option<String>,
    #[serde(default)]
    follow: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Funding {
    rate: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewPosition {
    quantity: String,
    entry_price: Option<String>,
    position_side: Option<String>,
    leverage: Option<u16>,
    margin_type: Option<String>,
    isolated_wallet: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Deleveraging {
    quantity: Option<String>,
    price: Option<String>,
    position_side: Option<String>,
}

impl Admin<'_> {
    pub(super) fn prices(&self, symbol: &str) -> AdminResult {
        let core = self.core()?;
        let (instrument, contract) = find_contract(&core.views, symbol)?;
        Ok(object(|json| {
            json.text_field("symbol", instrument.definition.symbol.as_str());
            write_prices(json, contract);
        }))
    }

    /// Pins the prices, or lets them follow their source again.
    pub(super) async fn set_prices(&self, symbol: &str) -> AdminResult {
        let NewPrices { index, mark, funding_rate, follow } = self.read()?;
        if follow == (index.is_some() || mark.is_some() || funding_rate.is_some()) {
            let text = "body: send any of mark, index and fundingRate, or only \"follow\": true";
            return Err(rejection(400, text));
        }
        let mark = mark.map(|it| price("mark", &it)).transpose()?;
        let index = index.map(|it| price("index", &it)).transpose()?.or(mark);
        let funding_rate = funding_rate.map(|it| rate("fundingRate", &it)).transpose()?;
        let instrument = find_contract(&self.core()?.views, symbol)?.0.id;
        let moves = demo_quotes_moved(&self.core()?.views, instrument, mark);
        for modification in moves.into_iter().flatten() {
            // The maker may have canceled the order meanwhile.
            let _ = self.submit(modification).await;
        }
        self.ensure(SetContractPrices {
            envelope: Envelope::INTERNAL,
            instrument,
            mode: if follow { PriceMode::Release } else { PriceMode::Pin },
            index: index.unwrap_or(Price::ZERO),
            mark: mark.unwrap_or(Price::ZERO),
            has_funding_rate: funding_rate.is_some(),
            funding_rate: funding_rate.unwrap_or(0),
            next_funding: Stamp(0),
        })
        .await?;
        self.prices(symbol)
    }

    /// Pays funding now, in addition to the scheduled payments.
    pub(super) async fn settle_funding(&self, symbol: &str) -> AdminResult {
        let requested: Funding = self.read()?;
        let given = requested.rate.map(|it| rate("rate", &it)).transpose()?;
        let command = {
            let core = self.core()?;
            let (instrument, contract) = find_contract(&core.views, symbol)?;
            SettleFunding {
                envelope: Envelope::INTERNAL,
                instrument: instrument.id,
                time: Stamp(0),
                rate: given.unwrap_or(contract.funding_rate),
                mark: current_mark(contract)?,
            }
        };
        self.submit(command).await?;
        let now = self.core()?.views.stamp;
        Ok(object(|json| {
            json.text_field("symbol", symbol);
            json.decimal_field("rate", Amount(command.rate.into()));
            json.decimal_field("mark", command.mark);
            json.time_field("time", now);
        }))
    }

    pub(super) fn positions(&self, name: &str) -> AdminResult {
        let core = self.core()?;
        let account = find(&core.views, name)?;
        Ok(list(|json| write_positions(json, &core.views, account)))
    }

    /// Replaces a position without a trade.
    pub(super) async fn set_position(&self, name: &str, symbol: &str) -> AdminResult {
        let requested: NewPosition = self.read()?;
        let command = position_command(&self.core()?.views, name, symbol, &requested)?;
        self.ensure(command).await?;
        self.position(name, symbol, command.position_side)
    }

    /// Closes a position or a part of it, as Binance's auto-deleveraging does.
    pub(super) async fn deleverage(&self, name: &str, symbol: &str) -> AdminResult {
        let requested: Deleveraging = self.read()?;
        let quantity = requested.quantity.map(|it| decimal("quantity", &it)).transpose()?;
        let command = {
            let core = self.core()?;
            let (account, (instrument, _)) =
                (find(&core.views, name)?, find_contract(&core.views, symbol)?);
            let position_side =
                position_side(account, requested.position_side.as_deref(), Amount::ZERO)?;
            let size = account.futures.position(instrument.id, position_side).quantity.abs();
            let step = instrument.definition.filters.lot_size.step.max(Quantity(1));
            if quantity.is_some_and(|it| it == 0 || i128::from(it) > size.0 || it % step.0 != 0) {
                return Err(rejection(
                    400,
                    format!(
                        "quantity: send a multiple of {step} up to the position's size, {size}"
                    ),
                ));
            }
            DeleveragePosition {
                envelope: Envelope::INTERNAL,
                account: account.id,
                instrument: instrument.id,
                position_side,
                quantity: Quantity(quantity.unwrap_or(0)),
                price: requested.price.map_or(Ok(Price::ZERO), |it| price("price", &it))?,
            }
        };
        self.submit(command).await?;
        self.position(name, symbol, command.position_side)
    }

    fn position(&self, name: &str, symbol: &str, side: PositionSide) -> AdminResult {
        let core = self.core()?;
        let (account, (instrument, _)) =
            (find(&core.views, name)?, find_contract(&core.views, symbol)?);
        Ok(object(|json| write_position(json, &core.views, account, instrument, side)))
    }
}

/// Moves the quotes of the demo's maker along with the mark. The maker itself would follow only after
/// stops had filled at its old prices.
fn demo_quotes_moved(
    views: &Views,
    id: InstrumentId,
    mark: Option<Price>,
) -> Option<Vec<ModifyContractOrder>> {
    let (mark, (instrument, contract)) =
        (mark?, views.market.contract(id).filter(|it| !it.1.mark.is_zero())?);
    let side = if mark < contract.mark { Side::Buy } else { Side::Sell };
    let tick = instrument.definition.filters.price.tick.0.max(1);
    let open = views
        .accounts
        .by_name(DEMO_MAKER)?
        .on(id)?
        .open()
        .filter_map(|it| views.accounts.any_order(it));
    let moved = open.filter(|it| it.side == side).map(|it| ModifyContractOrder {
        envelope: Envelope::INTERNAL,
        account: it.account,
        instrument: id,
        order: it.id,
        client_order_id: it.client_order_id,
        side,
        price: Price(
            mul_div(it.price.0.into(), mark.0.into(), contract.mark.0.into()) as u64 / tick * tick,
        ),
        quantity: it.quantity,
    });
    Some(moved.collect())
}

fn position_command(
    views: &Views,
    name: &str,
    symbol: &str,
    requested: &NewPosition,
) -> Result<SetPosition, ApiError> {
    let (account, (instrument, contract)) = (find(views, name)?, find_contract(views, symbol)?);
    let quantity = signed_amount("quantity", &requested.quantity)?;
    let step = i128::from(instrument.definition.filters.lot_size.step.0.max(1));
    if quantity.0 % step != 0 {
        let text = format!("quantity: send a multiple of the step size, {}", Amount(step));
        return Err(rejection(400, text));
    }
    let entry_price = match &requested.entry_price {
        Some(text) => price("entryPrice", text)?,
        None => current_mark(contract)?,
    };
    let leverage_max = contract.definition.leverage_max();
    if requested.leverage.is_some_and(|it| !(1..=leverage_max).contains(&it)) {
        return Err(rejection(400, format!("leverage: from 1 to {leverage_max}")));
    }
    let parse = |text: &str| {
        MarginType::parse(text).ok_or_else(|| rejection(400, "marginType: CROSSED or ISOLATED"))
    };
    let margin_type = requested.margin_type.as_deref().map(parse).transpose()?;
    let wallet = requested.isolated_wallet.as_deref().map(|it| amount("isolatedWallet", it));
    let wallet = wallet.transpose()?;
    Ok(SetPosition {
        envelope: Envelope::INTERNAL,
        account: account.id,
        instrument: instrument.id,
        position_side: position_side(account, requested.position_side.as_deref(), quantity)?,
        quantity,
        cost: scaled(quantity, entry_price.0),
        leverage: requested.leverage.unwrap_or(0),
        has_margin_type: margin_type.is_some(),
        margin_type: margin_type.unwrap_or(MarginType::Cross),
        has_wallet: wallet.is_some(),
        wallet: wallet.unwrap_or(Amount::ZERO),
    })
}

/// In hedge mode, the sign of the quantity chooses the side.
fn position_side(
    account: &Account,
    given: Option<&str>,
    quantity: Amount,
) -> Result<PositionSide, ApiError> {
    let (allowed, why): (&[PositionSide], _) = match (account.futures.is_hedged, quantity.0) {
        (false, _) => (&[PositionSide::Both], "BOTH, because the account is in one-way mode"),
        (true, 1..) => (&[PositionSide::Long], "LONG for a quantity above 0 in hedge mode"),
        (true, ..0) => (&[PositionSide::Short], "SHORT for a quantity below 0 in hedge mode"),
        (true, 0) => (PositionSide::of_mode(true), "LONG or SHORT, whichever is to be removed"),
    };
    let side = match (given, allowed) {
        (None, [only]) => Some(*only),
        _ => given.and_then(PositionSide::parse).filter(|it| allowed.contains(it)),
    };
    side.ok_or_else(|| rejection(400, format!("positionSide: {why}")))
}

fn find_contract<'v>(
    views: &'v Views,
    symbol: &str,
) -> Result<(&'v Instrument, &'v Contract), ApiError> {
    let found = find_instrument(views, symbol).ok();
    found.and_then(|it| Some((it, it.contract.as_deref()?))).ok_or_else(|| {
        let text = match views.market.contract_by_symbol(symbol) {
            Some((it, _)) => format!("no such contract: its name here is {}", it.definition.symbol),
            None => "no such contract: GET /admin/v1/instruments lists them".to_owned(),
        };
        rejection(404, text)
    })
}

fn current_mark(contract: &Contract) -> Result<Price, ApiError> {
    let mark = Some(contract.mark).filter(|it| !it.is_zero());
    mark.ok_or_else(|| rejection(409, "the contract has no mark price yet: set its prices first"))
}

fn price(name: &str, text: &str) -> Result<Price, ApiError> {
    let price = Some(Price(decimal(name, text)?));
    price
        .filter(|it| !it.is_zero() && *it <= CONTRACT_PRICE_MAX)
        .ok_or_else(|| rejection(400, format!("{name}: a price above 0 and at most 1000000000")))
}

fn signed_amount(name: &str, text: &str) -> Result<Amount, ApiError> {
    let (sign, size) = text.strip_prefix('-').map_or((1, text), |size| (-1, size));
    Ok(Amount(sign * i128::from(decimal(name, size)?)))
}

fn rate(name: &str, text: &str) -> Result<i64, ApiError> {
    let rate = i64::try_from(signed_amount(name, text)?.0).ok().filter(|it| is_funding_rate(*it));
    rate.ok_or_else(|| {
        rejection(
            400,
            format!("{name}: a decimal from -1 to 1; 0.0001 is a hundredth of a percent"),
        )
    })
}

/// Adds the field `contract` to the object of an instrument that is one.
pub(super) fn write_contract(json: &mut Json, instrument: &Instrument) {
    let Some(contract) = instrument.contract.as_deref() else { return };
    json.object_field("contract", |json| {
        json.text_field("apiSymbol", contract.definition.name.as_str());
        json.text_field("wallet", instrument.definition.quote.as_str());
        write_prices(json, contract);
        json.decimal_field("openInterest", contract.open_interest);
    });
}

fn write_prices(json: &mut Json, contract: &Contract) {
    json.decimal_field("index", contract.index);
    json.decimal_field("mark", contract.mark);
    json.decimal_field("fundingRate", Amount(contract.funding_rate.into()));
    json.time_field("nextFundingTime", contract.next_funding);
    json.flag_field("pinned", contract.is_pinned);
}

/// Writes the open positions as the items of a list.
pub(super) fn write_positions(json: &mut Json, views: &Views, account: &Account) {
    for (id, side, position) in account.futures.positions() {
        if let Some(instrument) = views.market.any_instrument(id).filter(|_| !position.is_flat()) {
            json.object(|json| write_position(json, views, account, instrument, side));
        }
    }
}

fn write_position(
    json: &mut Json,
    views: &Views,
    account: &Account,
    instrument: &Instrument,
    side: PositionSide,
) {
    let figures = views.accounts.position_figures(account.id, instrument.id, side);
    let Some(figures) = figures else { return };
    let position = figures.position;
    json.text_field("symbol", instrument.definition.symbol.as_str());
    json.text_field("positionSide", side.as_str());
    json.decimal_field("quantity", position.quantity);
    json.decimal_field("entryPrice", figures.entry_price);
    json.decimal_field("mark", figures.mark);
    json.decimal_field("unrealized", figures.unrealised);
    json.decimal_field("liquidationPrice", figures.liquidation_price);
    json.number_field("leverage", figures.leverage);
    json.text_field("marginType", figures.margin_type.as_str());
    json.decimal_field("isolatedWallet", position.wallet);
}
