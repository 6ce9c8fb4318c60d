//! Values for commands: usually ones that make orders match, sometimes arbitrary ones.

use protocol::command::*;
use protocol::instrument::{InstrumentDefinition, Symbol, filter};
use protocol::*;

use crate::choices::Choices;

pub(super) const ACCOUNTS: &[&str] = &["alice", "bob", "carol", "dave"];
pub(super) const NAMES: &[&str] = &["a", "b", "c", "d", "e", "f", "", "ü"];
/// The last one is a stock.
pub(super) const SYMBOLS: &[(&str, &str, &str)] =
    &[("BTCUSDT", "BTC", "USDT"), ("ETHBTC", "ETH", "BTC"), ("ETH", "ETH", "USDT")];

/// Text that is known to fit.
pub(super) fn text<const N: usize>(text: &str) -> Text<N> {
    Text::new(text).unwrap_or(Text::EMPTY)
}

pub(super) fn account(choices: &mut Choices<'_>) -> AccountId {
    match choices.byte() {
        choice @ 0..248 => AccountId(1 + u32::from(choice) % 4),
        248..252 => AccountId::VENUE,
        _ => AccountId(choices.extreme() as u32),
    }
}

/// Usually the first instrument, so that orders match.
pub(super) fn instrument(choices: &mut Choices<'_>) -> InstrumentId {
    match choices.byte() {
        0..176 => InstrumentId(1),
        choice @ 176..252 => InstrumentId(1 + u32::from(choice) % 3),
        _ => InstrumentId(choices.extreme() as u32),
    }
}

pub(super) fn account_name(choices: &mut Choices<'_>) -> AccountName {
    match choices.byte() {
        choice @ 0..240 => text(ACCOUNTS[usize::from(choice) % ACCOUNTS.len()]),
        _ => text(choices.pick(NAMES)),
    }
}

pub(super) fn symbol(choices: &mut Choices<'_>) -> Symbol {
    match choices.byte() {
        choice @ 0..240 => text(SYMBOLS[usize::from(choice) % SYMBOLS.len()].0),
        _ => text(choices.pick(NAMES)),
    }
}

pub(super) fn client_order_id(choices: &mut Choices<'_>) -> ClientOrderId {
    text(choices.pick(NAMES))
}

/// Mostly around 100, where orders cross.
pub(super) fn price(choices: &mut Choices<'_>) -> u64 {
    match choices.byte() {
        choice @ 0..160 => (96 + u64::from(choice) % 8) * SCALE,
        choice @ 160..192 => 1 + u64::from(choice) % 8,
        192..216 => Price::MAX.0,
        216..224 => choices.number() >> 1,
        _ => choices.extreme(),
    }
}

pub(super) fn quantity(choices: &mut Choices<'_>) -> u64 {
    match choices.byte() {
        choice @ 0..128 => (1 + u64::from(choice) % 16) * SCALE / 4,
        choice @ 128..160 => 1 + u64::from(choice) % 4,
        160..192 => Quantity::MAX.0,
        192..208 => choices.number() >> 1,
        _ => choices.extreme(),
    }
}

/// Order options: often none, one, or all at once.
pub(super) fn terms(choices: &mut Choices<'_>) -> OrderTerms {
    let mut terms = OrderTerms::NONE;
    let wanted = choices.byte();
    if wanted & 0b1001 == 1 {
        terms.iceberg = Quantity(match choices.byte() {
            choice @ 0..160 => (1 + u64::from(choice) % 8) * SCALE / 8,
            _ => quantity(choices),
        });
    }
    if wanted & 0b1010 == 2 {
        terms.trailing_delta = match choices.byte() {
            choice @ 0..160 => 1 + u32::from(choice) * 8,
            160..192 => 9_999 + u32::from(choices.byte() % 4),
            _ => choices.extreme() as u32,
        };
    }
    if wanted & 0b1100 == 4 {
        terms.peg = choices.pick(PegPrice::ALL);
        terms.peg_level = match choices.byte() {
            choice @ 0..240 => choice % 3,
            _ => choices.extreme() as u8,
        };
    }
    terms
}

/// A price multiplier, near 1 or far from it.
pub(super) fn multiple(choices: &mut Choices<'_>) -> u64 {
    match choices.byte() {
        0..64 => 0,
        choice @ 64..192 => SCALE / 64 * u64::from(choice),
        192..224 => SCALE << 32,
        _ => choices.extreme(),
    }
}

pub(super) fn trading_rules(choices: &mut Choices<'_>) -> TradingRules {
    let mut rules = TradingRules::default();
    for _ in 0..choices.below(8) {
        match choices.below(8) {
            0 => rules.bid_limit_up = multiple(choices),
            1 => rules.bid_limit_down = multiple(choices),
            2 => rules.ask_limit_up = multiple(choices),
            3 => rules.ask_limit_down = multiple(choices),
            4 => rules.external_reference = Price(price(choices)),
            5 => {
                let widths = [1, 1_000, BUCKET_WIDTH_MS_MAX, choices.extreme() as u32];
                let counts = [1, 7, REFERENCE_BUCKETS_MAX, choices.extreme() as u32];
                (rules.bucket_width_ms, rules.bucket_count) =
                    (choices.pick(&widths), choices.pick(&counts));
            }
            6 => {
                let bands = [SCALE / 100, SCALE / 20, SCALE << 32, choices.extreme()];
                let lengths = [1, 60, VOLATILITY_AUCTION_S_MAX, choices.extreme() as u32];
                rules.volatility_band = choices.pick(&bands);
                rules.volatility_auction_s = choices.pick(&lengths);
            }
            _ => rules.volatility_minutes = u32::from(choices.byte() % 64),
        }
    }
    rules
}

pub(super) fn trading_calendar(choices: &mut Choices<'_>) -> calendar::TradingCalendar {
    let mut wanted = calendar::TradingCalendar::weekly_in_utc(calendar(choices));
    let minutes = [0, 60, -300, 1_080, -1_080, i16::MIN];
    wanted.offsets[0].minutes = choices.pick(&minutes);
    if choices.byte() < 128 {
        wanted.offsets[1].from = choices.extreme() as u32;
        wanted.offsets[1].minutes = choices.pick(&minutes);
    }
    for closure in &mut wanted.closures[..choices.below(3)] {
        closure.day = choices.extreme() as u16;
        closure.second = choices.pick(&[0, 1, 46_800, 86_399, 86_400]);
    }
    wanted
}

pub(super) fn calendar(choices: &mut Choices<'_>) -> Calendar {
    let mut entries = [CalendarEntry::NONE; CALENDAR_ENTRIES_MAX];
    let used = choices.below(CALENDAR_ENTRIES_MAX + 1);
    for entry in entries.iter_mut().take(used) {
        *entry = CalendarEntry {
            weekdays: if choices.byte() < 250 { 1 + choices.byte() % 127 } else { choices.byte() },
            second: match choices.byte() {
                choice @ 0..240 => u32::from(choice) * 360,
                240..250 => 86_399,
                _ => choices.extreme() as u32,
            },
            status: choices.pick(&[
                InstrumentStatus::Trading,
                InstrumentStatus::OpeningAuction,
                InstrumentStatus::Trading,
                InstrumentStatus::ClosingAuction,
                InstrumentStatus::Closed,
                InstrumentStatus::Trading,
                InstrumentStatus::Halt,
            ]),
        };
    }
    if choices.byte() >= 250 {
        entries[choices.below(CALENDAR_ENTRIES_MAX)].status = choices.pick(InstrumentStatus::ALL);
    }
    entries
}

/// Mostly few limits, so that orders still pass.
pub(super) fn risk_limits(choices: &mut Choices<'_>) -> RiskLimits {
    let mut limits = RiskLimits::default();
    for _ in 0..choices.below(3) {
        let amount = match choices.byte() {
            0..224 => Amount(i128::from(choices.extreme()) << choices.below(60)),
            224..240 => Amount::MAX,
            _ => Amount(i128::MIN >> choices.below(127)),
        };
        match choices.below(4) {
            0 => limits.order_notional_max = amount,
            1 => limits.open_orders_max = u32::from(choices.byte() % 16),
            2 => limits.day_quantity_max = amount,
            _ => limits.collar = multiple(choices),
        }
    }
    limits
}

pub(super) fn definition(index: usize) -> InstrumentDefinition {
    let (symbol, base, quote) = SYMBOLS[index];
    InstrumentDefinition::open(text(symbol), text(base), text(quote))
}

/// A definition with some filters and some fields changed, whether or not the change is allowed.
pub(super) fn redefined(choices: &mut Choices<'_>) -> InstrumentDefinition {
    let mut it = definition(choices.below(SYMBOLS.len()));
    for _ in 0..choices.below(5) {
        let filters = &mut it.filters;
        match choices.below(31) {
            0 => filters.present |= 1 << choices.below(32),
            1 => filters.present = filter::KNOWN,
            2 => filters.price.min = Price(price(choices)),
            3 => filters.price.max = Price(price(choices)),
            4 => filters.price.tick = Price(choices.extreme()),
            5 => filters.lot_size.min = Quantity(quantity(choices)),
            6 => filters.lot_size.max = Quantity(quantity(choices)),
            7 => filters.lot_size.step = Quantity(choices.extreme()),
            8 => filters.market_lot_size.step = Quantity(choices.extreme()),
            9 => filters.market_lot_size.max = Quantity(quantity(choices)),
            10 => {
                let band = &mut filters.percent_price_by_side;
                (band.bid_multiplier_up, band.ask_multiplier_down) =
                    (choices.extreme(), choices.extreme());
                band.average_minutes = u32::from(choices.byte() % 64);
            }
            11 => {
                filters.min_notional.min =
                    Amount(i128::from(choices.extreme()) << choices.below(60))
            }
            12 => filters.min_notional.apply_to_market ^= true,
            13 => filters.notional.min = Amount(i128::from(choices.extreme())),
            14 => filters.notional.max = Amount(i128::from(choices.extreme()) << choices.below(60)),
            15 => {
                filters.notional.apply_min_to_market ^= true;
                filters.notional.apply_max_to_market ^= true;
                filters.notional.average_minutes = u32::from(choices.byte() % 64);
            }
            16 => filters.max_position = Amount(i128::from(choices.extreme()) << choices.below(60)),
            17 => filters.max_num_orders = u32::from(choices.byte() % 8),
            18 => filters.max_num_order_amends = u32::from(choices.byte() % 4),
            19 => it.reference_price = Price(price(choices)),
            20 => it.allowed_stp_modes = u16::from(choices.byte()),
            21 => it.order_kinds = u16::from(choices.byte()),
            22 => it.flags = choices.extreme() as u32,
            23 => filters.iceberg_parts = choices.extreme() as u32,
            24 => {
                let delta = &mut filters.trailing_delta;
                (delta.min_above, delta.max_above) =
                    (choices.extreme() as u32, choices.extreme() as u32);
                (delta.min_below, delta.max_below) =
                    (choices.extreme() as u32, choices.extreme() as u32);
            }
            25 => filters.percent_price.multiplier_up = multiple(choices),
            26 => filters.percent_price.multiplier_down = multiple(choices),
            27 => filters.max_num_algo_orders = u32::from(choices.byte() % 4),
            28 => filters.max_num_iceberg_orders = u32::from(choices.byte() % 4),
            29 => filters.max_num_order_lists = u32::from(choices.byte() % 4),
            _ => it.base = text(choices.pick(&["USDT", "BTC", "NEW", ""])),
        }
    }
    it
}
