//! Pre-trade risk limits (docs/internals/rules.md §13).

use alloc::collections::BTreeMap;
use protocol::command::RiskLimits;
use protocol::{AccountId, Amount, DAY_NS, InstrumentId, Quantity, Stamp};

/// The UTC day of log time, since 1970.
pub(crate) fn day_of(now: Stamp) -> u32 {
    u32::try_from(now.0 / DAY_NS).unwrap_or(u32::MAX)
}

/// The quantity that an account traded on an instrument on one day.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct DailyVolume {
    pub(crate) day: u32,
    pub(crate) quantity: Amount,
}

impl DailyVolume {
    /// The day of an instrument with trading days. No UTC day is later, so midnight does not restart its count.
    pub(crate) const TRADING_DAY: u32 = u32::MAX;

    #[inline]
    pub(crate) fn add(&mut self, day: u32, quantity: Quantity) {
        if self.day < day {
            *self = DailyVolume { day, quantity: Amount::ZERO };
        }
        self.quantity += quantity.into();
    }

    pub(crate) fn on(&self, day: u32) -> Amount {
        if self.day >= day { self.quantity } else { Amount::ZERO }
    }
}

/// The configured limits. An id of `NONE` means every account or every instrument.
#[derive(Debug, Default)]
pub(crate) struct RiskTable {
    pub(crate) entries: BTreeMap<(AccountId, InstrumentId), RiskLimits>,
}

/// The limits that apply to an order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ApplicableLimits {
    pub(crate) limits: RiskLimits,
    /// The limits are specific to the instrument, so only its open orders are counted.
    pub(crate) of_instrument: bool,
}

impl RiskTable {
    /// Returns the most specific entry. Entries are not merged.
    #[inline(always)]
    pub(crate) fn of(
        &self,
        account: AccountId,
        instrument: InstrumentId,
    ) -> Option<ApplicableLimits> {
        if self.entries.is_empty() { None } else { self.search(account, instrument) }
    }

    fn search(&self, account: AccountId, instrument: InstrumentId) -> Option<ApplicableLimits> {
        let (everyone, everywhere) = (AccountId::NONE, InstrumentId::NONE);
        let scopes = [
            (account, instrument),
            (account, everywhere),
            (everyone, instrument),
            (everyone, everywhere),
        ];
        scopes.into_iter().find_map(|scope| {
            let limits = *self.entries.get(&scope)?;
            Some(ApplicableLimits { limits, of_instrument: scope.1 != everywhere })
        })
    }
}
