//! The definition of a contract, and its leverage brackets.

use crate::futures::arithmetic::scaled;
use crate::ids::{SECOND_NS, Stamp};
use crate::instrument::{AssetName, InstrumentDefinition, Symbol};
use crate::number::{Amount, Price, SCALE};
use crate::words::StpMode;

/// Binance's tables have up to 12 brackets.
pub const BRACKETS_MAX: usize = 16;
pub const LEVERAGE_MAX: u16 = 1_000;
/// The leverage of a new account, unless the first bracket allows less.
pub const LEVERAGE_DEFAULT: u16 = 20;
/// The highest mark, index or order price of a contract: 1,000,000,000.
pub const CONTRACT_PRICE_MAX: Price = Price(1_000_000_000 * SCALE);
/// The highest cap of a bracket: 10^20.
pub const BRACKET_CAP_MAX: Amount = Amount(10i128.pow(28));
/// Funding rates are in units of 10^-8, and lie between -100 % and 100 %.
pub const FUNDING_RATE_MAX: i64 = SCALE as i64;
/// The longest funding interval: 7 days.
pub const FUNDING_INTERVAL_S_MAX: u32 = 7 * 86_400;
/// The self-trade prevention modes that a contract may allow, as a set of [`StpMode::bit`].
pub const CONTRACT_STP_MODES: u16 =
    StpMode::ExpireTaker.bit() | StpMode::ExpireMaker.bit() | StpMode::ExpireBoth.bit();

part! {
    /// The margin rules for notionals above the previous bracket's cap, up to this one's.
    #[derive(Default)]
    pub struct Bracket {
        /// 0 marks an unused entry.
        pub cap: Amount,
        /// The maintenance margin rate, in units of 10^-8.
        pub rate: u32,
        /// The highest leverage.
        pub leverage: u16,
    }
}

/// A bracket with the values that follow from those before it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BracketRange {
    pub bracket: Bracket,
    pub floor: Amount,
    /// Binance's `cum`: subtracted from notional × rate, so that the maintenance margin has no jumps.
    pub deduction: Amount,
}

part! {
    /// What a contract has in addition to its instrument definition.
    pub struct ContractDefinition {
        /// The symbol that `/fapi` shows, such as BTCUSDT. It is unique among contracts and never changes.
        pub name: Symbol,
        /// The name that `/fapi` shows for the wallet, such as USDT. Transfers go to and from the spot asset of
        /// this name.
        pub margin_asset: AssetName,
        /// The spot symbol whose book gives index and mark; empty if there is none.
        pub index_symbol: Symbol,
        /// Unused entries come last.
        pub brackets: [Bracket; BRACKETS_MAX],
        pub funding_interval_s: u32,
        /// The rate unless a source or an operator gives one. This and the next two are in units of 10^-8.
        pub funding_rate: i64,
        pub liquidation_fee: u32,
        /// How far from the mark a MARKET order may trade, as a fraction of it. 0 means no limit.
        pub take_bound: u32,
    }
}

impl ContractDefinition {
    /// The brackets in use, from the smallest.
    pub fn ranges(&self) -> impl Iterator<Item = BracketRange> + Clone + '_ {
        let used = self.brackets.iter().take_while(|bracket| !bracket.cap.is_zero());
        used.scan(BracketRange::default(), |range, &bracket| {
            let floor = range.bracket.cap;
            let increase = scaled(floor, bracket.rate.saturating_sub(range.bracket.rate).into());
            *range = BracketRange { bracket, floor, deduction: range.deduction + increase };
            Some(*range)
        })
    }

    /// The maintenance margin of a position. Above the last cap, the last bracket applies.
    pub fn maintenance_margin(&self, notional: Amount) -> Amount {
        let (size, mut margin) = (notional.abs(), Amount::ZERO);
        for BracketRange { bracket, deduction, .. } in self.ranges() {
            margin = scaled(size, bracket.rate.into()) - deduction;
            if size <= bracket.cap {
                break;
            }
        }
        margin
    }

    /// The largest notional that this leverage allows; 0 if no bracket allows it.
    pub fn notional_max(&self, leverage: u16) -> Amount {
        let allowed =
            self.brackets.iter().take_while(|bracket| bracket.leverage >= leverage.max(1));
        allowed.last().map_or(Amount::ZERO, |bracket| bracket.cap)
    }

    /// Whether a position of this notional may have this leverage.
    #[inline]
    pub fn allows(&self, leverage: u16, notional: Amount) -> bool {
        let mut allowed = self.brackets.iter().take_while(|bracket| bracket.leverage >= leverage);
        allowed.any(|bracket| notional <= bracket.cap)
    }

    pub fn leverage_max(&self) -> u16 {
        self.brackets[0].leverage
    }

    /// The leverage of an account that has not chosen one.
    pub fn default_leverage(&self) -> u16 {
        LEVERAGE_DEFAULT.min(self.leverage_max())
    }

    /// The latest multiple of the funding interval at or before `now`, and the next one.
    pub fn funding_times(&self, now: Stamp) -> (Stamp, Stamp) {
        let interval = u64::from(self.funding_interval_s.max(1)) * SECOND_NS;
        let latest = now.0 - now.0 % interval;
        (Stamp(latest), Stamp(latest.saturating_add(interval)))
    }

    /// Returns what is wrong with the definition, if anything.
    pub fn fault(&self) -> Option<&'static str> {
        let (used, unused) = self.brackets.split_at(self.ranges().count());
        let each = |holds: fn(&Bracket) -> bool| used.iter().all(holds);
        let checks = [
            (!self.name.is_empty(), "the name is empty"),
            (!self.margin_asset.is_empty(), "the margin asset is empty"),
            (!used.is_empty(), "there is no bracket"),
            (unused.iter().all(|it| *it == Bracket::default()), "a bracket has a cap of 0"),
            (
                each(|it| Amount::ZERO < it.cap && it.cap <= BRACKET_CAP_MAX),
                "the cap of a bracket must be above 0 and at most 10^20",
            ),
            (
                each(|it| (1..=LEVERAGE_MAX).contains(&it.leverage)),
                "the leverage of a bracket must be from 1 to 1,000",
            ),
            (
                each(|it| u64::from(it.rate) * u64::from(it.leverage) < SCALE),
                "the maintenance rate of a bracket must be below 1 / its leverage",
            ),
            (
                used.is_sorted_by(|one, next| one.cap < next.cap),
                "the caps of the brackets must rise",
            ),
            (
                used.is_sorted_by(|one, next| one.rate <= next.rate),
                "the maintenance rates of the brackets must not fall",
            ),
            (
                used.is_sorted_by(|one, next| one.leverage >= next.leverage),
                "the leverages of the brackets must not rise",
            ),
            (
                (1..=FUNDING_INTERVAL_S_MAX).contains(&self.funding_interval_s),
                "the funding interval must be from 1 second to 7 days",
            ),
            (is_funding_rate(self.funding_rate), "the funding rate must be from -1 to 1"),
            (u64::from(self.liquidation_fee) < SCALE, "the liquidation fee must be below 1"),
            (u64::from(self.take_bound) < SCALE, "the market take bound must be below 1"),
        ];
        checks.into_iter().find(|(holds, _)| !holds).map(|(_, fault)| fault)
    }
}

pub fn is_funding_rate(rate: i64) -> bool {
    (-FUNDING_RATE_MAX..=FUNDING_RATE_MAX).contains(&rate)
}

impl InstrumentDefinition {
    /// The instrument of a contract, without filters. It allows none of spot's order kinds and features, so
    /// only the commands of futures can place orders.
    pub fn of_contract(symbol: Symbol, base: AssetName, wallet: AssetName) -> InstrumentDefinition {
        InstrumentDefinition {
            order_kinds: 0,
            flags: 0,
            permissions: 0,
            default_stp_mode: StpMode::ExpireMaker,
            allowed_stp_modes: CONTRACT_STP_MODES,
            ..InstrumentDefinition::open(symbol, base, wallet)
        }
    }

    /// Whether a contract may have this definition.
    pub fn suits_contract(&self) -> bool {
        (self.order_kinds, self.flags) == (0, 0)
            && self.allowed_stp_modes & !CONTRACT_STP_MODES == 0
            && !self.status.is_auction()
            && self.reference_price <= CONTRACT_PRICE_MAX
    }
}
