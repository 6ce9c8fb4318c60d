//! The mark price and the funding of a mirrored contract (docs/reference/futures-markets.md). They come from the
//! source where it has them, and otherwise from its book and from the contract's definition.

use feed::update::Change;
use protocol::futures::{
    ContractDefined, ContractDefinition, ContractPricesSet, PriceMode, SetContractPrices,
    SettleFunding,
};
use protocol::{
    AccountId, AssetId, Command, Envelope, InstrumentId, MILLISECOND_NS, MINUTE_NS, Price,
    SECOND_NS, Stamp,
};

/// The source's clock may be ahead of ours by this much when it moves on to the next funding time.
const CLOCK_SKEW_NS: u64 = MINUTE_NS;

/// The fallback mark price, used while the source provides none.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Fallback {
    /// The source has no book either.
    None,
    /// The middle of the source's book, which is sent once a second.
    Middle(Price),
    /// The last price of a synthetic book. The engine then follows each of its points by itself.
    LastPrice(Price),
}

pub(crate) struct SourceContract {
    pub(crate) definition: ContractDefinition,
    instrument: InstrumentId,
    pub(crate) wallet: AssetId,
    pub(crate) insurance: AccountId,
    /// The source's newest prices, and the time up to which they are valid.
    mark: Price,
    index: Price,
    valid_until: Stamp,
    /// The lowest and the highest mark since the last one that was sent.
    unsent: Option<[Price; 2]>,
    /// `None` unless the source has given a rate.
    rate: Option<i64>,
    /// 0 until the clock has started.
    next_funding: Stamp,
    /// The source has named `next_funding`.
    is_announced: bool,
    /// The rate and the time that the source has announced for after `next_funding`.
    following: Option<(Option<i64>, Stamp)>,
    last_paid: Stamp,
    /// The last prices that were sent, and when.
    sent: Option<(SetContractPrices, Stamp)>,
}

impl SourceContract {
    pub(crate) fn new(defined: &ContractDefined) -> SourceContract {
        SourceContract {
            definition: defined.contract,
            instrument: defined.instrument,
            wallet: defined.wallet,
            insurance: defined.insurance,
            mark: Price::ZERO,
            index: Price::ZERO,
            valid_until: Stamp(0),
            unsent: None,
            rate: None,
            next_funding: Stamp(0),
            is_announced: false,
            following: None,
            last_paid: Stamp(0),
            sent: None,
        }
    }

    /// Continues an earlier run or another node, so that the funding times since its end are paid.
    pub(crate) fn restore(&mut self, stored: &ContractPricesSet) {
        (self.rate, self.next_funding) = (Some(stored.funding_rate), stored.next_funding);
        self.sent = None;
    }

    /// Takes a change of the source at the time `now`.
    pub(crate) fn apply(&mut self, change: &Change, now: Stamp) {
        match *change {
            Change::Mark { mark, index, until } if !mark.is_zero() => {
                (self.mark, self.index, self.valid_until) = (mark, index, until);
                let [low, high] = self.unsent.unwrap_or([mark; 2]);
                self.unsent = Some([low.min(mark), high.max(mark)]);
            }
            Change::FundingRate { rate, time } => {
                let has_come = self.next_funding.0 <= now.0.saturating_add(CLOCK_SKEW_NS);
                if time > self.next_funding && self.is_announced && has_come {
                    self.following = Some((rate, time));
                } else if time.0 == 0 {
                    self.rate = rate.or(self.rate);
                } else if time > self.last_paid {
                    (self.rate, self.next_funding) = (rate.or(self.rate), time);
                    (self.is_announced, self.following) = (true, None);
                }
            }
            _ => {}
        }
    }

    /// Whether the source has sent a mark before, but has no valid one now.
    pub(crate) fn has_lost_mark(&self, now: Stamp) -> bool {
        let was_valid = self.sent.is_some_and(|(_, time)| time <= self.valid_until);
        was_valid && now > self.valid_until
    }

    /// The mark that the engine has, unless it follows the points of a synthetic book.
    pub(crate) fn sent_mark(&self) -> Option<Price> {
        let (sent, _) = self.sent.filter(|it| it.0.mode != PriceMode::Trades)?;
        Some(sent.mark).filter(|it| !it.is_zero())
    }

    pub(crate) fn next_funding(&self) -> Stamp {
        if self.next_funding.0 == 0 { Stamp::NEVER } else { self.next_funding }
    }

    /// The next time at which [`SourceContract::pass_time`] has commands, if the source changes nothing.
    pub(crate) fn next_due(&self, fallback: Fallback) -> Stamp {
        let mark = match (self.sent, fallback) {
            (Some((_, time)), _) if time <= self.valid_until => {
                Stamp(self.valid_until.0.saturating_add(MILLISECOND_NS))
            }
            (Some((sent, time)), Fallback::Middle(middle)) if middle != sent.mark => {
                Stamp((time.0 / SECOND_NS + 1) * SECOND_NS)
            }
            _ => Stamp::NEVER,
        };
        mark.min(self.next_funding())
    }

    /// The command that moves the mark along with the next point of a synthetic book.
    pub(crate) fn path(&mut self, mark: Price, now: Stamp) -> Command {
        let command = self.prices(PriceMode::Path, mark, Price::ZERO);
        (self.sent, self.unsent) = (Some((command, now)), None);
        command.into()
    }

    /// Forgets the marks before the newest one, which the clock has skipped.
    pub(crate) fn skip_marks(&mut self) {
        self.unsent = None;
    }

    /// Appends the prices and payments that are due at `now`.
    pub(crate) fn pass_time(&mut self, now: Stamp, fallback: Fallback, out: &mut Vec<Command>) {
        if self.next_funding.0 == 0 {
            self.next_funding = self.definition.funding_times(now).1;
        }
        for mark in self.unsent.take().into_iter().flatten().filter(|it| *it != self.mark) {
            out.push(self.prices(PriceMode::Source, mark, self.index).into());
        }
        while self.next_funding <= now {
            self.send_prices(now, fallback, true, out);
            let (envelope, instrument, time) =
                (Envelope::INTERNAL, self.instrument, self.next_funding);
            let rate = self.rate.unwrap_or(self.definition.funding_rate);
            out.push(SettleFunding { envelope, instrument, time, rate, mark: Price::ZERO }.into());
            self.is_announced = self.following.is_some();
            let usual = (None, self.definition.funding_times(time).1);
            let (rate, next) = self.following.take().unwrap_or(usual);
            (self.rate, self.next_funding, self.last_paid) = (rate.or(self.rate), next, time);
        }
        self.send_prices(now, fallback, false, out);
    }

    /// Appends the current prices if they have changed, or if a payment needs them.
    fn send_prices(
        &mut self,
        now: Stamp,
        fallback: Fallback,
        is_needed: bool,
        out: &mut Vec<Command>,
    ) {
        let is_valid = now <= self.valid_until;
        let command = match fallback {
            _ if is_valid => self.prices(PriceMode::Source, self.mark, self.index),
            Fallback::None => self.prices(PriceMode::Source, Price::ZERO, Price::ZERO),
            Fallback::Middle(middle) => self.prices(PriceMode::Source, middle, Price::ZERO),
            Fallback::LastPrice(price) => self.prices(PriceMode::Trades, price, Price::ZERO),
        };
        let has_changed = self.sent.is_none_or(|(sent, time)| {
            let has_moved = (sent.mark, sent.index) != (command.mark, command.index);
            let is_price_due = match command.mode {
                PriceMode::Trades => sent.mode != PriceMode::Trades,
                _ if is_valid || sent.mark.is_zero() => has_moved || sent.mode == PriceMode::Trades,
                _ => has_moved && now.0 / SECOND_NS > time.0 / SECOND_NS,
            };
            is_price_due
                || self.has_lost_mark(now)
                || (sent.funding_rate, sent.next_funding)
                    != (command.funding_rate, command.next_funding)
        });
        if has_changed || is_needed || !out.is_empty() {
            self.sent = Some((command, now));
            out.push(command.into());
        } else if is_valid {
            self.sent = Some((command, now));
        }
    }

    fn prices(&self, mode: PriceMode, mark: Price, index: Price) -> SetContractPrices {
        SetContractPrices {
            envelope: Envelope::INTERNAL,
            instrument: self.instrument,
            mode,
            index: if index.is_zero() { mark } else { index },
            mark,
            has_funding_rate: true,
            funding_rate: self.rate.unwrap_or(self.definition.funding_rate),
            next_funding: self.next_funding,
        }
    }
}
