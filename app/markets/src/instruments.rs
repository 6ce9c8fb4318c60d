//! Instruments for the symbols of other markets, and the commands that make them mirrors.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, bail, ensure};
use config::import::import_response;
use config::{Changes, Deposit, Instrument, Source, Venue};
use feed::adapter::{BINANCE_US, GENERATED_A};
use feed::update::Listing;
use node::venue::VenueState;
use pnl::MIRROR_ACCOUNT;
use protocol::command::{AccountName, DefineAccount, SetFees, Transfer, account_permission};
use protocol::instrument::{
    AssetName, FILTER_MAX, LotSize, PercentPriceBySide, PriceFilter, Symbol, TrailingDelta, filter,
};
use protocol::mirror::{MirrorPolicy, SetMirror, WithdrawMirror};
use protocol::rounds::MARKET_FUNDS;
use protocol::{
    Amount, Command, Envelope, FeeScope, InstrumentDefinition, InstrumentStatus, Price, Quantity,
    SCALE, Stamp, StpMode, Text, TransferDirection,
};

use crate::price_models::GeneratedBooks;
use crate::{contracts, demo_account};

/// The mirror account's balance in each asset: more than any book holds.
const MIRROR_FUNDS: Amount = Amount(10i128.pow(33));
/// What the demo's accounts get of a mirrored asset that the demo does not have.
pub const DEMO_FUNDS: Amount = Amount(1_000_000_000 * SCALE as i128);
/// The same of a futures wallet. With more, no position would ever have a liquidation price.
pub const DEMO_WALLET_FUNDS: Amount = Amount(10_000 * SCALE as i128);
/// A generated symbol brings them at least this many dollars' worth of each asset.
const GENERATED_FUNDS_DOLLARS: u32 = 100_000;
/// The limits of the filters that a recording does not state. No order reaches them.
const COUNT_MAX: u32 = 1_000_000;
const PRICE_MULTIPLE_MAX: u64 = 10_000;
const ICEBERG_PARTS_MAX: u32 = 1_000;
const TRAILING_DELTA_MAX: u32 = 1_000_000;

/// What the demo's accounts get of the base asset and the quote asset of a generated symbol.
pub fn generated_funds(definition: &InstrumentDefinition) -> [Amount; 2] {
    generator::amounts_worth(GENERATED_FUNDS_DOLLARS, definition)
}

/// Binance Spot's symbols keep their names, or else those of another venue with its API, as do symbols that occur only
/// once in a recording. Others get their venue as a suffix. Contracts count apart from spot symbols.
///
/// `mirrors` has the values of `--mirror`, and is empty for a recording.
pub fn define(
    listings: &[Listing],
    mirrors: &[String],
    is_futures: bool,
) -> Result<Vec<Instrument>> {
    let is_live = !mirrors.is_empty();
    let mut all = Vec::new();
    let kinds = match is_futures {
        true => contracts::choose(listings, is_live)?,
        false => vec![false; listings.len()],
    };
    let listings = || listings.iter().zip(kinds.iter().copied());
    let (mut pairs, mut symbols) = (BTreeMap::<_, usize>::new(), BTreeSet::new());
    listings().for_each(|(it, kind)| *pairs.entry((&it.base, &it.quote, kind)).or_default() += 1);
    let first_with_binances_api = |of: &Listing| {
        let has_pair = |venue: &&str| {
            listings().any(|(other, _)| {
                [&other.base, &other.quote, &other.market] == [&of.base, &of.quote, &of.market]
                    && other.venue == *venue
            })
        };
        ["binance", BINANCE_US, GENERATED_A].into_iter().find(has_pair)
    };
    for (listing, is_contract) in listings() {
        let Listing { venue, market, symbol, .. } = listing;
        let is_single = pairs.get(&(&listing.base, &listing.quote, is_contract)) == Some(&1);
        let suffix = match (venue.as_str(), market.as_str()) {
            _ if has_plain_name(listing, mirrors)? => String::new(),
            (venue, "spot") if first_with_binances_api(listing) == Some(venue) => String::new(),
            _ if (!is_live || is_contract) && is_single => String::new(),
            ("binance", other) | (other, "spot") => format!("_{other}"),
            _ => format!("_{venue}_{market}"),
        };
        // The name of a venue can be any text of a table's cell.
        let suffix = suffix
            .to_uppercase()
            .replace(|letter: char| !letter.is_alphanumeric() && letter != '.', "_");
        let mut listing = listing.clone();
        if !is_live && listing.exchange_info.is_none() && listing.notional_min.is_zero() {
            listing.notional_min = usual_order_value_min(&listing.quote);
        }
        let defined = define_one(&listing, &suffix, is_contract)
            .with_context(|| format!("{symbol} of {venue} cannot be an instrument here"))?;
        ensure!(
            symbols.insert(defined.definition.symbol),
            "{symbol} of {venue} and another one would both be {}: leave one out",
            defined.definition.symbol
        );
        all.push(Instrument { source: Source::Flag("mirror".to_owned()), ..defined });
    }
    Ok(all)
}

/// Lets recorded stocks be sold short. They keep their names, such as ACMEUSD, unless the configuration has a stock with
/// the same shares: only one instrument can lend those.
pub fn mark_stocks(recorded: &mut [Instrument], are_stocks: bool, configured: &Venue) {
    for instrument in recorded.iter_mut().filter(|instrument| instrument.contract.is_none()) {
        let definition = &mut instrument.definition;
        let mut stocks = configured.stocks().map(|stock| &stock.definition);
        let same =
            stocks.find(|stock| stock.base == definition.base && stock.quote == definition.quote);
        if let Some(stock) = same {
            definition.symbol = stock.symbol;
        }
        if are_stocks {
            definition.flags |= protocol::instrument::flag::STOCK;
        }
    }
}

/// Whether a flag such as `--mirror bitget:BTCUSDT=BTCUSDT` asks for the name without a suffix.
fn has_plain_name(listing: &Listing, mirrors: &[String]) -> Result<bool> {
    let mut named = mirrors.iter().filter_map(|flag| flag.split_once('='));
    let Some((source, name)) =
        named.find(|(source, _)| source.eq_ignore_ascii_case(&listing.name()))
    else {
        return Ok(false);
    };
    let plain = definition(listing, "")?.symbol;
    ensure!(
        name.eq_ignore_ascii_case(plain.as_str()),
        "a mirror's name must be that of its assets: write --mirror {source}={plain}"
    );
    Ok(true)
}

/// Binance's usual minimum of an order's value; 0 for a quote asset that it does not have.
fn usual_order_value_min(quote: &str) -> Amount {
    let units = match quote {
        "USDT" | "USDC" | "FDUSD" | "BUSD" | "TUSD" | "EUR" => 5 * SCALE,
        "BNB" => SCALE / 100,
        "ETH" => SCALE / 1_000,
        "BTC" => SCALE / 10_000,
        _ => 0,
    };
    Amount(units.into())
}

pub fn define_one(listing: &Listing, suffix: &str, is_contract: bool) -> Result<Instrument> {
    let shown = definition(listing, suffix)?;
    if is_contract {
        contracts::define(listing, shown)
    } else {
        Ok(Instrument::new(shown, Source::Default))
    }
}

fn definition(listing: &Listing, suffix: &str) -> Result<InstrumentDefinition> {
    let bundle =
        if listing.multiplier == 1 { String::new() } else { listing.multiplier.to_string() };
    let base = AssetName::new(&format!("{bundle}{}", listing.base))?;
    let quote = AssetName::new(&listing.quote)?;
    let mut defined = match listing.exchange_info.as_ref().filter(|_| listing.market == "spot") {
        Some(response) => {
            let imported = import_response("its exchangeInfo", response.as_bytes())?;
            if let Some(rejected) = imported.rejected.first() {
                bail!("{rejected}");
            }
            *imported.instruments.first().context("its exchangeInfo has no symbol")?
        }
        None => by_grid(
            listing,
            InstrumentDefinition::open(Symbol::new(&format!("{base}{quote}"))?, base, quote),
        ),
    };
    defined.symbol = Symbol::new(&format!("{}{suffix}", defined.symbol))?;
    (defined.status, defined.reference_price) = (InstrumentStatus::Trading, listing.price);
    Ok(defined)
}

/// Bots read filters by their position, so all that Binance has are listed.
fn by_grid(listing: &Listing, mut open: InstrumentDefinition) -> InstrumentDefinition {
    let filters = &mut open.filters;
    filters.present = filter::PRICE
        | filter::LOT_SIZE
        | filter::ICEBERG_PARTS
        | filter::MARKET_LOT_SIZE
        | filter::TRAILING_DELTA
        | filter::PERCENT_PRICE_BY_SIDE
        | filter::NOTIONAL
        | filter::MAX_NUM_ORDERS
        | filter::MAX_NUM_ORDER_LISTS
        | filter::MAX_NUM_ALGO_ORDERS
        | filter::MAX_NUM_ORDER_AMENDS;
    filters.price = PriceFilter { min: listing.tick, max: Price(FILTER_MAX), tick: listing.tick };
    filters.lot_size = any_lots_of(listing);
    filters.iceberg_parts = ICEBERG_PARTS_MAX;
    filters.market_lot_size = LotSize { max: Quantity(FILTER_MAX), ..filters.market_lot_size };
    filters.trailing_delta = TrailingDelta {
        min_above: 1,
        max_above: TRAILING_DELTA_MAX,
        min_below: 1,
        max_below: TRAILING_DELTA_MAX,
    };
    filters.percent_price_by_side = PercentPriceBySide {
        bid_multiplier_up: PRICE_MULTIPLE_MAX * SCALE,
        bid_multiplier_down: SCALE / PRICE_MULTIPLE_MAX,
        ask_multiplier_up: PRICE_MULTIPLE_MAX * SCALE,
        ask_multiplier_down: SCALE / PRICE_MULTIPLE_MAX,
        average_minutes: 0,
    };
    filters.notional.min = listing.notional_min;
    filters.notional.max = Amount(FILTER_MAX.into());
    filters.notional.apply_min_to_market = !listing.notional_min.is_zero();
    filters.max_num_orders = COUNT_MAX;
    filters.max_num_order_lists = COUNT_MAX;
    filters.max_num_algo_orders = COUNT_MAX;
    filters.max_num_order_amends = COUNT_MAX;
    InstrumentDefinition { default_stp_mode: StpMode::ExpireMaker, ..open }
}

fn any_lots_of(listing: &Listing) -> LotSize {
    LotSize { min: listing.lot, max: Quantity(FILTER_MAX), step: listing.lot }
}

/// Gives an instrument the tick that its recording has at this recorded time. If an exchangeInfo file has stated
/// another, that file is of another time, and so is its lot.
pub fn set_tick_of_time(definition: &mut InstrumentDefinition, listing: &Listing, time: Stamp) {
    let tick = listing.tick_at(time);
    if !listing.ticks.is_empty() && tick != definition.filters.price.tick {
        *definition = definition.with_tick(tick);
        let filters = &mut definition.filters;
        filters.lot_size = any_lots_of(listing);
        filters.market_lot_size.min = Quantity::ZERO;
        filters.market_lot_size.step = Quantity::ZERO;
    }
}

/// Makes these instruments mirrors, initially suspended, and ends the other mirrors of an earlier run. Earlier
/// commands have `ended` some mirrors of the state.
pub fn plan(
    (of_sources, ended): (&[InstrumentDefinition], &BTreeSet<Symbol>),
    generated: &GeneratedBooks,
    (configured, demo): (&Venue, Option<&Venue>),
    state: &VenueState,
    changes: &mut Changes<'_>,
) -> Result<Vec<Command>> {
    let (envelope, account) = (Envelope::INTERNAL, AccountName::new(MIRROR_ACCOUNT)?);
    let mut commands: Vec<Command> = Vec::new();
    let mirrored = [of_sources, &generated.all].concat();
    let symbols: BTreeSet<Symbol> = of_sources.iter().map(|it| it.symbol).collect();
    let continued = BTreeSet::from_iter(generated.all.iter().map(|definition| definition.symbol));
    for (&symbol, &policy) in state
        .mirrors
        .iter()
        .filter(|(symbol, _)| !continued.contains(symbol) && !ended.contains(symbol))
    {
        let reason = Text::new("the exchange has started")?;
        commands.push(match symbols.contains(&symbol) {
            true => WithdrawMirror { envelope, symbol, reason, keeps_orders: false }.into(),
            false => SetMirror { envelope, symbol, account: Text::EMPTY, policy }.into(),
        });
    }
    if !mirrored.is_empty() && !state.account_fees.contains_key(&account) {
        let (name, permissions) = (account, account_permission::DEPOSIT);
        commands.push(DefineAccount { envelope, name, trade_group: 0, permissions }.into());
        commands
            .push(SetFees { envelope, scope: FeeScope::Account, name, maker: 0, taker: 0 }.into());
    }
    let contracts = configured.contracts().chain(demo.into_iter().flat_map(Venue::contracts));
    let mut contracts: BTreeSet<Symbol> = contracts.map(|it| it.definition.symbol).collect();
    contracts.extend(state.contracts.keys());
    let requested = &symbols | &generated.requested;
    commands.extend(deposits(&mirrored, &generated.all, &requested, &contracts, demo, state)?);
    for &InstrumentDefinition { symbol, .. } in &mirrored {
        let table = |symbol| configured.mirrors.iter().find(|it| it.symbol == symbol);
        let given = table(symbol).or(table(Symbol::EMPTY));
        let given = given.map(|it| changes.mirror(symbol, it.policy)).transpose()?;
        let current = state.mirrors.get(&symbol).copied();
        let policy = given.or(current).unwrap_or(MirrorPolicy::CONSERVATIVE);
        if current != Some(policy) || ended.contains(&symbol) {
            commands.push(SetMirror { envelope, symbol, account, policy }.into());
        }
    }
    Ok(commands)
}

/// The mirror's account gets all assets, and the demo's accounts those of the `requested` symbols.
fn deposits(
    mirrored: &[InstrumentDefinition],
    generated: &[InstrumentDefinition],
    requested: &BTreeSet<Symbol>,
    contracts: &BTreeSet<Symbol>,
    demo: Option<&Venue>,
    state: &VenueState,
) -> Result<Vec<Command>> {
    // With whether it is a futures wallet, in which the mirror's account needs no funds.
    let assets_of = |definition: &InstrumentDefinition| {
        if contracts.contains(&definition.symbol) {
            [(definition.quote, true); 2]
        } else {
            [(definition.base, false), (definition.quote, false)]
        }
    };
    let assets = mirrored.iter().flat_map(assets_of);
    let requested = mirrored.iter().filter(|definition| requested.contains(&definition.symbol));
    let requested = BTreeSet::from_iter(requested.flat_map(assets_of));
    let has_chosen_funds = demo.is_some_and(|demo| demo_account::has_chosen_funds(demo, state));
    let usual_funds = BTreeMap::from_iter(generated.iter().flat_map(|definition| {
        [definition.base, definition.quote].into_iter().zip(generated_funds(definition))
    }));
    let mut commands = Vec::new();
    for (asset, is_wallet) in BTreeSet::from_iter(assets) {
        let is_usual =
            |deposit: &Deposit| deposit.asset == asset && !demo_account::is_of_flag(&deposit.id);
        let lacking = demo.filter(|demo| !demo.deposits.iter().any(is_usual));
        let lacking = lacking.filter(|_| requested.contains(&(asset, is_wallet)));
        let spot_funds = usual_funds.get(&asset).copied().unwrap_or(DEMO_FUNDS);
        let funds = if is_wallet { DEMO_WALLET_FUNDS } else { spot_funds };
        let users = lacking.iter().flat_map(|demo| &demo.accounts).map(|it| (it.name, funds));
        let users =
            users.filter(|(name, _)| !has_chosen_funds || name.as_str() != demo_account::ACCOUNT);
        let users = users.filter(|(name, _)| {
            !demo.is_some_and(|demo| demo_account::has_cash_alone(demo, *name))
        });
        let mirror = (!is_wallet).then_some((AccountName::new(MIRROR_ACCOUNT)?, MIRROR_FUNDS));
        for (account, amount) in users.chain(mirror) {
            let transfer = Text::new(&format!("{MARKET_FUNDS}{account}/{asset}"))?;
            let (envelope, direction) = (Envelope::INTERNAL, TransferDirection::Deposit);
            if !state.transfers.contains_key(&transfer) {
                commands.push(
                    Transfer { envelope, transfer, account, asset, direction, amount }.into(),
                );
            }
        }
    }
    Ok(commands)
}
