//! `outcry state`: prints the books, balances, positions and open orders of an exchange after a given command.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;

use anyhow::{Result, bail, ensure};
use cli_support::text::choices;
use engine::{Engine, OpenOrder, OpenPosition};
use node::offline::Folder;
use node::venue::VenueState;
use protocol::command::AccountName;
use protocol::futures::{AlgoAccepted, ContractPricesSet, MarginType, PositionSide};
use protocol::instrument::Symbol;
use protocol::{AccountId, Amount, Event, InstrumentId, Price, Side};
use serde_json::{Value, json};

use crate::point_in_time::{PointInTime, utc};

/// Selects the output. Without an account or a symbol it covers the entire exchange.
#[derive(Debug, Clone, Default)]
pub struct StateFilter {
    pub account: Option<String>,
    pub symbol: Option<String>,
    pub json: bool,
}

/// The levels of a book in the text output. The JSON output has all.
const LEVELS_SHOWN: usize = 10;

/// Prints the state at a point in time, or at the end of the log for `None`.
pub fn state(
    data: &Path,
    at: Option<PointInTime>,
    filter: &StateFilter,
    out: &mut dyn Write,
) -> Result<()> {
    let folder = Folder::open(data)?;
    let last = at.map_or(Ok(u64::MAX), |at| at.command(&folder))?;
    let engine = folder.at(last)?;
    let view = StateView::of(&engine, filter)?;
    match filter.json {
        true => writeln!(out, "{:#}", view.to_json())?,
        false => view.write(out)?,
    }
    Ok(())
}

struct StateView<'a> {
    engine: &'a Engine,
    venue: VenueState,
    symbols: Vec<(Symbol, InstrumentId)>,
    accounts: Vec<(AccountName, AccountId)>,
    orders: Vec<OpenOrder>,
    /// The prices of each contract.
    prices: BTreeMap<InstrumentId, ContractPricesSet>,
    positions: Vec<OpenPosition>,
    algos: Vec<AlgoAccepted>,
    /// A filter by account alone hides the books, and a filter by symbol alone hides the accounts.
    has_books: bool,
    has_accounts: bool,
}

struct ShownBalance {
    asset: String,
    free: String,
    locked: String,
    borrowed: Option<String>,
}

impl<'a> StateView<'a> {
    fn of(engine: &'a Engine, filter: &StateFilter) -> Result<StateView<'a>> {
        let venue = VenueState::of(engine);
        let is_wanted = |filter: &Option<String>, name: &str| {
            filter.as_ref().is_none_or(|filter| filter == name)
        };
        let symbols = venue.instruments.keys().filter(|it| is_wanted(&filter.symbol, it.as_str()));
        let symbols: Vec<_> =
            symbols.filter_map(|it| Some((*it, engine.instrument_named(it)?))).collect();
        let accounts = venue.accounts.iter().map(|(name, account)| (*name, account.id));
        let accounts: Vec<_> =
            accounts.filter(|(name, _)| is_wanted(&filter.account, name.as_str())).collect();
        if let (Some(symbol), true) = (&filter.symbol, symbols.is_empty()) {
            let known = choices(symbol, venue.instruments.keys().map(|name| name.as_str()));
            bail!("there was no symbol {symbol} then: {known}");
        }
        if let Some(account) = &filter.account {
            ensure!(
                !accounts.is_empty(),
                "there was no account {account} then: {}",
                choices(account, venue.accounts.keys().map(|name| name.as_str()))
            );
        }
        let is_shown = |order: &OpenOrder| {
            symbols.iter().any(|(_, id)| *id == order.request.instrument)
                && accounts.iter().any(|(_, id)| *id == order.request.account)
        };
        // Without this shortcut, each order would be compared with all symbols and accounts.
        let is_all = filter.symbol.is_none() && filter.account.is_none();
        let orders = engine.open_orders().into_iter().filter(|it| is_all || is_shown(it)).collect();
        let has_books = filter.symbol.is_some() || filter.account.is_none();
        let has_accounts = filter.account.is_some() || filter.symbol.is_none();
        let has_symbol = |id: InstrumentId| symbols.iter().any(|it| it.1 == id);
        let (mut positions, mut algos) = (engine.positions(), engine.open_algo_orders());
        positions.retain(|it| has_symbol(it.instrument) && !it.position.is_flat());
        algos.retain(|it| has_symbol(it.request.instrument));
        let prices = contract_prices(engine);
        Ok(StateView {
            engine,
            venue,
            symbols,
            accounts,
            orders,
            prices,
            positions,
            algos,
            has_books,
            has_accounts,
        })
    }

    fn levels(&self, instrument: InstrumentId, side: Side) -> Vec<(String, String, u32)> {
        let Some(book) = self.engine.order_book(instrument) else { return Vec::new() };
        let levels = book.public_levels(side);
        levels.map(|it| (it.price.to_string(), it.quantity.to_string(), it.orders)).collect()
    }

    /// Zero balances without a debt are left out.
    fn balances(&self, account: AccountId) -> Vec<ShownBalance> {
        let balance = |asset| {
            let (free, locked) = self.engine.balance(account, asset);
            let borrowed = self.engine.borrowed(account, asset);
            if free.is_zero() && locked.is_zero() && borrowed.is_zero() {
                return None;
            }
            Some(ShownBalance {
                asset: self.venue.asset_name(asset)?.to_string(),
                free: free.to_string(),
                locked: locked.to_string(),
                borrowed: (!borrowed.is_zero()).then(|| borrowed.to_string()),
            })
        };
        self.venue.assets().filter_map(balance).collect()
    }

    fn status(&self, symbol: &Symbol) -> &'static str {
        self.venue.instruments.get(symbol).map_or("", |it| it.status.as_str())
    }

    fn positions_of(&self, account: AccountId) -> impl Iterator<Item = &OpenPosition> {
        self.positions.iter().filter(move |it| it.account == account)
    }

    fn algos_of(&self, account: AccountId) -> impl Iterator<Item = &AlgoAccepted> {
        self.algos.iter().filter(move |it| it.request.account == account)
    }

    fn unrealized(&self, open: &OpenPosition) -> Amount {
        open.position
            .unrealised(self.prices.get(&open.instrument).map_or(Price::ZERO, |it| it.mark))
    }

    fn symbol_of(&self, instrument: InstrumentId) -> String {
        let found = self.symbols.iter().find(|(_, id)| *id == instrument);
        found.map_or_else(String::new, |(symbol, _)| symbol.to_string())
    }

    fn to_json(&self) -> Value {
        let side = |instrument, side| -> Value {
            let levels = self.levels(instrument, side).into_iter();
            levels.map(|(price, quantity, orders)| json!([price, quantity, orders])).collect()
        };
        let symbols = self.symbols.iter().filter(|_| self.has_books).map(|(symbol, id)| {
            let mut json = json!({
                "symbol": symbol.as_str(),
                "status": self.status(symbol),
                "bids": side(*id, Side::Buy),
                "asks": side(*id, Side::Sell),
            });
            if let Some(it) = self.prices.get(id) {
                json["markPrice"] = it.mark.to_string().into();
                json["indexPrice"] = it.index.to_string().into();
                json["fundingRate"] = Amount(it.funding_rate.into()).to_string().into();
            }
            json
        });
        let accounts = self.accounts.iter().filter(|_| self.has_accounts).map(|(name, id)| {
            let balances = self.balances(*id).into_iter();
            let balances = balances.map(|ShownBalance { asset, free, locked, borrowed }| {
                let mut json = json!({ "asset": asset, "free": free, "locked": locked });
                if let Some(borrowed) = borrowed {
                    json["borrowed"] = borrowed.into();
                }
                json
            });
            let orders = self.orders.iter().filter(|order| order.request.account == *id);
            json!({
                "account": name.as_str(),
                "balances": balances.collect::<Value>(),
                "orders": orders.map(|it| self.order_json(it)).collect::<Value>(),
                "positions": self.positions_of(*id).map(|it| self.position_json(it)).collect::<Value>(),
                "algoOrders": self.algos_of(*id).map(|it| self.algo_json(it)).collect::<Value>(),
            })
        });
        json!({
            "sequence": self.engine.last_sequence().0,
            "time": utc(self.engine.now()),
            "stateHash": format!("{:016x}", self.engine.state_hash()),
            "symbols": symbols.collect::<Value>(),
            "accounts": accounts.collect::<Value>(),
        })
    }

    fn order_json(&self, order: &OpenOrder) -> Value {
        let request = &order.request;
        let mut json = json!({
            "orderId": order.order.0,
            "clientOrderId": request.client_order_id.as_str(),
            "symbol": self.symbol_of(request.instrument),
            "side": request.side.as_str(),
            "type": request.kind.as_str(),
            "price": request.price.to_string(),
            "stopPrice": request.stop_price.to_string(),
            "remaining": order.remaining.to_string(),
            "executedQty": order.executed.to_string(),
            "time": utc(order.placed),
        });
        if let Some(terms) = order.contract {
            json["positionSide"] = terms.position_side.as_str().into();
            json["reduceOnly"] = terms.is_reduce_only.into();
        }
        json
    }

    fn position_json(&self, open: &OpenPosition) -> Value {
        json!({
            "symbol": self.symbol_of(open.instrument),
            "positionSide": open.position_side.as_str(),
            "quantity": open.position.quantity.to_string(),
            "entryPrice": open.position.entry_price().to_string(),
            "unrealized": self.unrealized(open).to_string(),
            "leverage": open.leverage,
            "marginType": open.margin_type.as_str(),
            "isolatedWallet": open.position.wallet.to_string(),
        })
    }

    fn algo_json(&self, AlgoAccepted { algo, request }: &AlgoAccepted) -> Value {
        json!({
            "algoId": algo.0,
            "clientAlgoId": request.client_algo_id.as_str(),
            "symbol": self.symbol_of(request.instrument),
            "side": request.side.as_str(),
            "positionSide": request.position_side.as_str(),
            "type": request.kind.as_str(),
            "quantity": request.quantity.to_string(),
            "price": request.price.to_string(),
            "triggerPrice": request.trigger_price.to_string(),
            "callbackRate": request.callback_rate,
            "workingType": request.working_type.as_str(),
            "closePosition": request.closes_position,
        })
    }

    /// Writes an account's positions and algo orders.
    fn write_futures(&self, account: AccountId, out: &mut dyn Write) -> Result<()> {
        for open in self.positions_of(account) {
            let OpenPosition { position, leverage, .. } = open;
            let side = if position.quantity.0 > 0 { "long" } else { "short" };
            let margin = match open.margin_type {
                MarginType::Cross => "cross".to_owned(),
                MarginType::Isolated => format!("isolated with {}", position.wallet),
            };
            writeln!(
                out,
                "  {side} {} {} at {}, {leverage}x {margin}, unrealized {}",
                position.quantity.abs(),
                self.symbol_of(open.instrument),
                position.entry_price(),
                self.unrealized(open)
            )?;
        }
        for AlgoAccepted { algo, request: it } in self.algos_of(account) {
            let quantity = if it.closes_position { "all".into() } else { it.quantity.to_string() };
            let (symbol, side, kind) = (self.symbol_of(it.instrument), it.side, it.kind);
            write!(out, "  #{algo} {side} {kind} {quantity} {symbol}, by {}", it.working_type)?;
            if !it.trigger_price.is_zero() {
                write!(out, " at {}", it.trigger_price)?;
            }
            if it.callback_rate > 0 {
                write!(out, ", trailing by {} basis points", it.callback_rate)?;
            }
            writeln!(out)?;
        }
        Ok(())
    }

    fn write(&self, out: &mut dyn Write) -> Result<()> {
        let (sequence, hash) = (self.engine.last_sequence(), self.engine.state_hash());
        writeln!(out, "after command {sequence}, {}, state {hash:016x}", utc(self.engine.now()))?;
        for (symbol, id) in self.symbols.iter().filter(|_| self.has_books) {
            let (bids, asks) = (self.levels(*id, Side::Buy), self.levels(*id, Side::Sell));
            writeln!(out, "\n{symbol}  {}", self.status(symbol))?;
            if let Some(it) = self.prices.get(id) {
                let rate = Amount(it.funding_rate.into());
                writeln!(out, "  mark {}, index {}, funding rate {rate}", it.mark, it.index)?;
            }
            for index in 0..LEVELS_SHOWN.min(bids.len().max(asks.len())) {
                let text = |levels: &[(String, String, u32)]| {
                    levels.get(index).map_or_else(String::new, |(price, quantity, _)| {
                        format!("{quantity:>20} at {price:>18}")
                    })
                };
                writeln!(out, "{:>42}   {}", text(&bids), text(&asks))?;
            }
        }
        for (name, id) in self.accounts.iter().filter(|_| self.has_accounts) {
            let balances = self.balances(*id);
            let orders = self.orders.iter().filter(|order| order.request.account == *id);
            writeln!(out, "\n{name}")?;
            for ShownBalance { asset, free, locked, borrowed } in balances {
                let debt = borrowed.map(|debt| format!("{debt:>24} borrowed")).unwrap_or_default();
                writeln!(out, "  {asset:<10}{free:>24} free{locked:>24} locked{debt}")?;
            }
            self.write_futures(*id, out)?;
            for order in orders {
                let (request, symbol) = (&order.request, self.symbol_of(order.request.instrument));
                writeln!(
                    out,
                    "  #{} {} {} {} {symbol}{}",
                    order.order,
                    request.side,
                    request.kind,
                    order.remaining,
                    prices(order)
                )?;
            }
        }
        Ok(())
    }
}

fn contract_prices(engine: &Engine) -> BTreeMap<InstrumentId, ContractPricesSet> {
    let mut events = Vec::new();
    engine.describe(&mut events);
    let prices = events.into_iter().filter_map(|event| match event {
        Event::ContractPricesSet(it) => Some((it.instrument, it)),
        _ => None,
    });
    prices.collect()
}

/// Returns the prices that an order has, and what it waits for.
fn prices(order: &OpenOrder) -> String {
    let (request, mut words) = (&order.request, String::new());
    if !request.price.is_zero() {
        words += &format!(" at {}", request.price);
    }
    if !request.stop_price.is_zero() {
        words += &format!(", stop at {}", request.stop_price);
    }
    if order.terms.trailing_delta > 0 {
        words += &format!(", trailing by {} basis points", order.terms.trailing_delta);
    }
    if let Some(terms) = order.contract {
        if terms.position_side != PositionSide::Both {
            words += &format!(", position {}", terms.position_side);
        }
        if terms.is_reduce_only {
            words += ", reduce-only";
        }
    }
    match (order.is_pending, order.is_waiting) {
        (true, _) => words + ", waits for its list",
        (_, true) => words + ", not triggered",
        _ => words,
    }
}
