//! `--futures`: which markets become contracts, their terms, and where their marks and funding come from
//! (docs/reference/futures-markets.md).

use anyhow::{Context, Result, bail, ensure};
use cli_support::escaped::Escaped;
use config::{Config, Fees, Instrument, contract};
use feed::update::{ContractCoverage, Detail, Listing};
use inspect::point_in_time::utc;
use pnl::text::exact;
use protocol::futures::ContractDefinition;
use protocol::instrument::{Filters, LotSize, Symbol, filter};
use protocol::{
    Amount, FeeScope, InstrumentDefinition, MILLISECOND_NS, MINUTE_NS, Price, Quantity, SCALE,
    SECOND_NS, Stamp,
};
use recordings::uncovered;
use serde_json::Value;

/// The market of Binance's USD-M futures in a listing.
pub const USDM: &str = "usdm";
/// A shorter time without mark prices is not reported. One missing candle of a minute is.
const MARK_GAP_MIN_NS: u64 = MINUTE_NS - SECOND_NS;
/// The funding rates may end this long before the prices do.
const FUNDING_MISSING_MAX_NS: u64 = 24 * 60 * MINUTE_NS;

/// A mirrored contract, and where its mark price and funding come from.
#[derive(Debug, Clone)]
pub struct MirroredContract {
    pub symbol: Symbol,
    pub terms: ContractDefinition,
    pub mark: String,
    pub funding: String,
    /// What the recording lacks, as whole sentences.
    pub warnings: Vec<String>,
}

/// Returns for each listing whether it becomes a contract. A recorded spot market stays one beside futures of
/// the same pair.
pub(crate) fn choose(listings: &[Listing], is_live: bool) -> Result<Vec<bool>> {
    let has_futures = |spot: &Listing| {
        listings
            .iter()
            .any(|it| it.market != "spot" && (&it.base, &it.quote) == (&spot.base, &spot.quote))
    };
    let is_contract = |it: &Listing| match is_live {
        true => it.market == USDM,
        false => it.market != "spot" || !has_futures(it),
    };
    if let Some(it) = listings.iter().find(|it| it.market == "coinm") {
        bail!(
            "--futures: {} is settled in the coin (COIN-M), and only USD-M futures are supported: leave it out",
            Escaped(&it.symbol)
        );
    }
    ensure!(
        listings.iter().any(is_contract),
        "--futures needs a mirror of USD-M futures, as in --mirror binance-usdm:BTCUSDT"
    );
    Ok(listings.iter().map(is_contract).collect())
}

/// Makes the contract of a definition that has the venue's names. Its exchangeInfo, if any, gives the terms.
pub(crate) fn define(listing: &Listing, shown: InstrumentDefinition) -> Result<Instrument> {
    let mut defined = contract::define(shown)?;
    let response = listing.exchange_info.as_ref().filter(|_| listing.market == USDM);
    if let Some((response, terms)) = response.zip(defined.contract.as_mut()) {
        let response: Value = serde_json::from_str(response).context("its exchangeInfo")?;
        let entry = &response["symbols"][0];
        let kind = entry["contractType"].as_str().unwrap_or_default();
        ensure!(
            kind.ends_with("PERPETUAL"),
            "it has a delivery date, and only perpetuals are supported"
        );
        let rate = |field| number(entry, field).and_then(|it| u32::try_from(it).ok());
        terms.liquidation_fee = rate("liquidationFee").unwrap_or(terms.liquidation_fee);
        terms.take_bound = rate("marketTakeBound").unwrap_or(terms.take_bound);
        if let Some(places @ 0..8) =
            entry["pricePrecision"].as_u64().filter(|_| listing.multiplier == 1)
        {
            defined.definition.quote_precision = places as u8;
        }
        for it in entry["filters"].as_array().into_iter().flatten() {
            set_filter(&mut defined.definition.filters, it);
        }
    }
    Ok(defined)
}

/// Parses a signed percentage or fraction to units of 10^-8.
pub fn funding_rate(text: &str) -> Result<i64, &'static str> {
    let rate = cli_support::rate::signed(text).filter(|rate| rate.unsigned_abs() <= SCALE / 10);
    rate.ok_or("expected a rate from -10% to 10%, as in 0.01%, or a fraction, as in 0.0001")
}

/// Gives the rate of `--funding-rate` to the contracts whose recording has no funding rates. Without the flag,
/// each of them needs a configured rate.
pub fn set_fixed_rates(
    listings: &[Listing],
    defined: &mut [Instrument],
    given: Option<i64>,
    config: &mut Config,
) -> Result<()> {
    for (listing, instrument) in listings.iter().zip(defined) {
        let symbol = instrument.definition.symbol;
        let terms = instrument.contract.as_mut().filter(|_| listing.contract.funding.is_empty());
        let Some(terms) = terms else { continue };
        let Some(rate) = given else {
            ensure!(
                config.is_given(&format!("contract.{symbol}.funding_rate")),
                "{symbol} has no funding rates in these files: add their file (`outcry market fetch \
                 --kind fundingRate` downloads it), or choose a fixed rate, as in --funding-rate 0.01%"
            );
            continue;
        };
        terms.funding_rate = rate;
        let configured =
            config.venue.instruments.iter_mut().find(|it| it.definition.symbol == symbol);
        if let Some(terms) = configured.and_then(|it| it.contract.as_mut()) {
            terms.funding_rate = rate;
        }
    }
    Ok(())
}

/// Adds a warning to the first contract for which a plain `[fees]` may have been meant.
pub fn warn_of_spot_fees(contracts: &mut [MirroredContract], fees: &[Fees]) {
    let has_scope = |scope| fees.iter().any(|fees| fees.scope == scope);
    let lacks_fees =
        |contract: &&mut MirroredContract| fees.iter().all(|fees| fees.name != contract.symbol);
    if has_scope(FeeScope::Venue)
        && !has_scope(FeeScope::Account)
        && let Some(contract) = contracts.iter_mut().find(lacks_fees)
    {
        contract.warnings.push(format!(
            "[fees] applies to spot alone, so futures pay their default fees. Set those with --fee, or with \
             [fees.instrument.\"{}\"].",
            contract.symbol
        ));
    }
}

/// A decimal string above 0, in units of 10^-8.
fn number(entry: &Value, field: &str) -> Option<u64> {
    Price::parse(entry[field].as_str()?).ok().map(|it| it.0).filter(|it| *it > 0)
}

/// The listing has the minimum notional already.
fn set_filter(filters: &mut Filters, given: &Value) -> Option<()> {
    let lots = || {
        let [min, max, step] = ["minQty", "maxQty", "stepSize"].map(|it| number(given, it));
        Some(LotSize { min: Quantity(min?), max: Quantity(max?), step: Quantity(step?) })
    };
    filters.present |= match given["filterType"].as_str()? {
        "PRICE_FILTER" => {
            let (min, max) = number(given, "minPrice").zip(number(given, "maxPrice"))?;
            filters.price.tick = number(given, "tickSize").map_or(filters.price.tick, Price);
            // Ticks are counted from the minimum here.
            let min = Price(min.next_multiple_of(filters.price.tick.0.max(1)));
            (filters.price.min, filters.price.max) = (min, Price(max));
            filter::PRICE
        }
        "LOT_SIZE" => {
            filters.lot_size = lots()?;
            filter::LOT_SIZE
        }
        "MARKET_LOT_SIZE" => {
            filters.market_lot_size = lots()?;
            filter::MARKET_LOT_SIZE
        }
        "PERCENT_PRICE" => {
            let band = &mut filters.percent_price;
            (band.multiplier_up, band.multiplier_down) =
                number(given, "multiplierUp").zip(number(given, "multiplierDown"))?;
            filter::PERCENT_PRICE
        }
        "MAX_NUM_ORDERS" => {
            filters.max_num_orders = given["limit"].as_u64()?.try_into().ok()?;
            filter::MAX_NUM_ORDERS
        }
        _ => 0,
    };
    Some(())
}

impl MirroredContract {
    pub fn live(symbol: Symbol, terms: &ContractDefinition) -> MirroredContract {
        let (mark, funding) = ("the venue's".to_owned(), "the venue's".to_owned());
        MirroredContract { symbol, terms: *terms, mark, funding, warnings: Vec::new() }
    }

    pub fn generated(symbol: Symbol, terms: &ContractDefinition) -> MirroredContract {
        let mark = "the generated price".to_owned();
        let funding = format!("fixed at {} %", exact(Amount(i128::from(terms.funding_rate) * 100)));
        MirroredContract { symbol, terms: *terms, mark, funding, warnings: Vec::new() }
    }

    /// Fails if funding rates are missing within `span`, or if the marks do not fit the traded prices.
    pub fn recorded(
        listing: &Listing,
        (symbol, terms): (Symbol, &ContractDefinition),
        span: (Stamp, Stamp),
    ) -> Result<MirroredContract> {
        let ContractCoverage { marks, mark_candle_ns, funding } = &listing.contract;
        let late_funding_warning = check_funding(symbol, funding, span)?;
        ensure!(
            marks.is_empty() || *mark_candle_ns > 0 || listing.candle_ns == 0,
            "{symbol}: single mark prices would not fit the prices that are generated inside its candles: \
             take trades or a book, or candles of mark prices"
        );
        let is_finer = !marks.is_empty() && *mark_candle_ns + SECOND_NS <= listing.candle_ns;
        let length_warning = is_finer.then(|| {
            format!(
                "{symbol} has traded candles that are longer than its mark candles. Where those are played, \
                 its mark is the traded price."
            )
        });
        let traded = match listing.detail {
            Detail::Trades => "the traded price",
            _ => "the middle of the recorded book",
        };
        let (rate, minutes) =
            (exact(Amount(i128::from(terms.funding_rate) * 100)), terms.funding_interval_s / 60);
        let interval = if minutes % 60 == 0 {
            format!("{} h", minutes / 60)
        } else {
            format!("{minutes} min")
        };
        let configured = format!("{rate} % every {interval}");
        let mut gaps = uncovered(marks, span).filter(|it| it.1.0 - it.0.0 >= MARK_GAP_MIN_NS);
        let mark_warning = match marks.is_empty() {
            true => Some(format!(
                "{symbol} has no recorded mark prices, so its mark is {traded}. Name them with --mark."
            )),
            false => gaps.next().map(|(from, to)| {
                let more = if gaps.next().is_some() { " and at later times" } else { "" };
                format!(
                    "{symbol} has no mark prices {}{more}. Its mark is {traded} then.",
                    between(from, to)
                )
            }),
        };
        let funding_warning = funding.is_empty().then(|| {
            format!("{symbol} has no recorded funding rates, so long positions pay {configured}.")
        });
        Ok(MirroredContract {
            symbol,
            terms: *terms,
            mark: if marks.is_empty() { traded } else { "recorded" }.to_owned(),
            funding: if funding.is_empty() { configured } else { "recorded".to_owned() },
            warnings: [mark_warning, length_warning, funding_warning, late_funding_warning]
                .into_iter()
                .flatten()
                .collect(),
        })
    }
}

/// A download ends its candles and its funding rates at different times, so the last payments may be missing. Returns
/// a warning about those, and fails if others are.
fn check_funding(
    symbol: Symbol,
    covered: &[(Stamp, Stamp)],
    span: (Stamp, Stamp),
) -> Result<Option<String>> {
    let Some((from, to)) = uncovered(covered, span).next().filter(|_| !covered.is_empty()) else {
        return Ok(None);
    };
    let last_covered = covered.last().map_or(Stamp(0), |(_, last)| *last);
    if from > last_covered && to.0 - last_covered.0 <= FUNDING_MISSING_MAX_NS {
        return Ok(Some(format!(
            "{symbol} has no funding rates from {} on, so its last rate is paid then.",
            utc(from)
        )));
    }
    let when = if from == to { format!("at {}", utc(from)) } else { between(from, to) };
    let shorter = if from > span.0 {
        format!(", or end earlier with --to {}", utc(from))
    } else if to < span.1 {
        format!(", or begin later with --from {}", utc(Stamp(to.0 + MILLISECOND_NS)))
    } else {
        String::new()
    };
    bail!(
        "{symbol}: the funding rates {when} are missing: add their file (`outcry market fetch \
         --kind fundingRate` downloads it){shorter}"
    )
}

fn between(from: Stamp, to: Stamp) -> String {
    format!("from {} to {}", utc(from), utc(to))
}
