//! Random admin commands for an extended market: auctions, risk limits, trading rules and calendars.

use super::*;
use crate::venue::{risk_limits, trading_rules};
use protocol::calendar::{Closure, SetTradingCalendar, TradingCalendar, UtcOffset};
use protocol::rounds::BeginRound;

impl RandomLog {
    pub(super) fn more_venue_command(&mut self) -> Command {
        let envelope = Envelope::INTERNAL;
        let account = self.random.below(u64::from(self.shape.accounts)) as u32;
        let instrument = self.random.below(u64::from(self.shape.instruments)) as u32;
        match self.random.below(59) {
            57 | 58 => SetCommissionAsset { envelope, is_quote: !self.random.one_in(3) }.into(),
            54 | 55 => self.set_price_model(instrument),
            56 => {
                let name = text(self.random.pick(&["", "USDT", "LDBNB"]));
                DefineAsset { envelope, name }.into()
            }
            48..52 => {
                let (account, is_enabled) = (account_name(account), !self.random.one_in(4));
                SetBnbBurn { envelope, account, is_enabled }.into()
            }
            52 => self.delist(instrument),
            53 => {
                let steps_per_second = self.random.below(4) * 1_000;
                self.set_synthetic_history(instrument, steps_per_second)
            }
            40..43 => {
                // Acknowledges from the first command on, or up to date. The next two cases make that stale.
                let sequence = Sequence(self.random.pick(&[0, 1, u64::MAX, u64::MAX]));
                self.repairs.push(AcknowledgeKeys { envelope, sequence: Sequence(0) }.into());
                AcknowledgeKeys { envelope, sequence }.into()
            }
            43..45 => {
                let (account, key) = (account_name(account), text("moving"));
                let (kind, permissions) = (KeyKind::Hmac, key_permission::TRADE);
                let material = Bytes::new(b"sealed").unwrap_or(Bytes::EMPTY);
                AddKey { envelope, account, key, kind, permissions, material }.into()
            }
            45 => {
                let fields = [self.random.below(2) as u32; CONFIGURED_FIELDS_MAX];
                RecordConfiguration { envelope, item: self.random.below(3), fields }.into()
            }
            46 => SkipCommand { envelope, sequence: Sequence(0) }.into(),
            47 => SkippedCommand { envelope }.into(),
            0..10 => self.auction(instrument),
            10..20 => self.set_risk_limits(account, instrument),
            20..22 => {
                let account = match self.random.below(12) {
                    0 => AccountName::EMPTY,
                    1 => text("nobody"),
                    _ => account_name(account),
                };
                let engaged = !self.random.one_in(4);
                self.repairs.push(SetKillSwitch { envelope, account, engaged: false }.into());
                if engaged {
                    SetKillSwitch { envelope, account, engaged }.into()
                } else {
                    BeginRound { envelope, account }.into()
                }
            }
            22..29 => self.set_trading_rules(instrument),
            29..36 => self.set_calendar(instrument),
            36 => SetRules { envelope, rules: RULES_VERSION }.into(),
            37 => {
                let window_s = self.random.below(3) as u32 * 120;
                SetIdempotencyWindow { envelope, window_s }.into()
            }
            _ => {
                self.repairs.push(
                    SetVenueLimits {
                        envelope,
                        limits: VenueLimits { open_orders_max: 1_000, ..VenueLimits::default() },
                    }
                    .into(),
                );
                let mut limit = || self.random.below(8) as u32 * 3;
                let limits = VenueLimits {
                    open_orders_max: 1_000,
                    algo_orders_max: limit(),
                    iceberg_orders_max: limit() / 3,
                    order_lists_max: limit() / 3,
                };
                SetVenueLimits { envelope, limits }.into()
            }
        }
    }

    /// A delisting at once, soon, or never. The instrument is listed again later.
    fn delist(&mut self, instrument: u32) -> Command {
        let (envelope, symbol) = (Envelope::INTERNAL, symbol(instrument));
        let status = InstrumentStatus::Trading;
        self.endings.push(SetInstrumentStatus { envelope, symbol, status }.into());
        let at = self.random.pick(&[Stamp(0), Stamp(self.now + MILLISECOND_NS), Stamp::NEVER]);
        DelistInstrument { envelope, symbol, at }.into()
    }

    pub(super) fn set_synthetic_history(
        &mut self,
        instrument: u32,
        steps_per_second: u64,
    ) -> Command {
        let Template { price, tick, step, .. } = *template_of(instrument);
        let history = instrument::SyntheticHistory {
            seed: self.random.number(),
            price: Price(price),
            tick: Price(tick),
            step: Quantity(step),
            volume_per_second: Quantity(step * steps_per_second),
        };
        let (envelope, symbol) = (Envelope::INTERNAL, symbol(instrument));
        SetSyntheticHistory { envelope, symbol, history }.into()
    }

    /// A valid model, an invalid one, or the removal.
    pub(super) fn set_price_model(&mut self, instrument: u32) -> Command {
        let Template { price, tick, step, .. } = *template_of(instrument);
        let mut model = price_model::PriceModel {
            seed: self.random.below(2),
            origin: SlotTracker::BEGINNING,
            price: Price(price),
            time: SlotTracker::BEGINNING,
            tick: Price(tick),
            step: Quantity(step),
            volume_per_second: Quantity(step * 1_000),
            volatility: self.random.pick(&[0, SCALE, SCALE, 21 * SCALE]),
            trend: self.random.pick(&[0, -1_000_000]),
            has_book: false,
        };
        if self.random.one_in(4) {
            model = price_model::PriceModel::default();
        }
        let symbol = symbol(instrument);
        price_model::SetPriceModel { envelope: Envelope::INTERNAL, symbol, model }.into()
    }

    /// A command that starts an auction, ends one, or is sent during one.
    fn auction(&mut self, instrument: u32) -> Command {
        let (envelope, symbol) = (Envelope::INTERNAL, symbol(instrument));
        let status = |status| SetInstrumentStatus { envelope, symbol, status }.into();
        self.endings.push(status(InstrumentStatus::Trading));
        status(self.random.pick(&[
            InstrumentStatus::OpeningAuction,
            InstrumentStatus::OpeningAuction,
            InstrumentStatus::ClosingAuction,
            InstrumentStatus::Trading,
            InstrumentStatus::Closed,
            InstrumentStatus::Halt,
        ]))
    }

    fn set_risk_limits(&mut self, account: u32, instrument: u32) -> Command {
        let random = &mut self.random;
        let account = match random.below(8) {
            0 => text("nobody"),
            1 | 2 => AccountName::EMPTY,
            _ => account_name(account),
        };
        let of = symbol(instrument);
        let symbol = match random.below(8) {
            0 => text("NOTHING"),
            1..4 => Symbol::EMPTY,
            _ => of,
        };
        let Template { price, step, steps_range, .. } = *template_of(instrument);
        let worth = notional(Price(price), Quantity(step)).0 * i128::from(steps_range);
        let day = i128::from(step * steps_range) * i128::from(1 + random.below(40));
        let mut limits = RiskLimits::default();
        match random.below(6) {
            0 => limits.order_notional_max = Amount(worth / i128::from(1 + random.below(8))),
            1 => limits.open_orders_max = 1 + random.below(12) as u32,
            2 => limits.day_quantity_max = Amount(day),
            3 => limits.collar = random.below(COIN / 50),
            4 => {
                let bad = random.pick(&[-1, Amount::MAX.0, Amount::MAX.0 + 1]);
                limits.day_quantity_max = Amount(bad);
            }
            _ => limits.order_notional_max = Amount(worth),
        }
        self.repairs.push(risk_limits(account, symbol, RiskLimits::default()));
        risk_limits(account, symbol, limits)
    }

    fn set_trading_rules(&mut self, instrument: u32) -> Command {
        let envelope = Envelope::INTERNAL;
        let symbol = symbol(instrument);
        let mut rules = trading_rules(instrument);
        self.repairs.push(SetTradingRules { envelope, symbol, rules }.into());
        let random = &mut self.random;
        let near = COIN / 1_000 * (1_000 + random.below(20));
        match random.below(14) {
            0 => rules.external_reference = Price(template_of(instrument).price),
            1 => rules.external_reference = Price(Price::MAX.0 + 1),
            2 => (rules.bucket_width_ms, rules.bucket_count) = (1 + random.below(90) as u32, 3),
            3 => rules.bucket_count = random.below(700) as u32,
            4 => rules.bid_limit_up = near,
            5 => rules.ask_limit_down = 2 * COIN - near,
            6 => rules.ask_limit_up = near,
            7 => rules.bid_limit_down = 2 * COIN - near,
            8 => rules.bid_limit_up = (COIN << 32) + random.below(2),
            9 => rules.volatility_band = near - COIN,
            10 => rules.volatility_minutes = random.below(63) as u32,
            11 => rules.volatility_auction_s = random.pick(&[0, 1, 86_400, 86_401]),
            12 => rules.bucket_width_ms = random.pick(&[0, 50, 3_600_000, 3_600_001]),
            _ => {
                (rules.volatility_band, rules.volatility_auction_s) = (near - COIN + 1, 1);
                rules.volatility_minutes = random.below(2) as u32;
            }
        }
        SetTradingRules { envelope, symbol, rules }.into()
    }

    /// The calendar's times are near, so that some of them are reached.
    fn set_calendar(&mut self, instrument: u32) -> Command {
        let envelope = Envelope::INTERNAL;
        let symbol = symbol(instrument);
        let mut entries = [CalendarEntry::NONE; CALENDAR_ENTRIES_MAX];
        let random = &mut self.random;
        let used = random.below(5) as usize;
        for entry in &mut entries[..used] {
            let ahead = random.pick(&[1, 1, 60, 1_200, 7_200]);
            let second = self.now / SECOND_NS + random.below(ahead * 3);
            entry.second = (second % 86_400) as u32;
            entry.weekdays = 1 + random.below(127) as u8;
            entry.status = random.pick(InstrumentStatus::ALL);
            if entry.status == InstrumentStatus::VolatilityAuction && !random.one_in(4) {
                entry.status = InstrumentStatus::Trading;
            }
        }
        let at = random.below(CALENDAR_ENTRIES_MAX as u64) as usize;
        match random.below(16) {
            0 => entries[at].weekdays = 128,
            1 => entries[at].second += 86_400,
            2 => entries[at].status = InstrumentStatus::Halt,
            _ => {}
        }
        let status = InstrumentStatus::Trading;
        self.endings.push(SetInstrumentStatus { envelope, symbol, status }.into());
        if self.random.one_in(2) {
            return SetCalendar { envelope, symbol, entries }.into();
        }
        let calendar = self.in_time_zone(entries);
        let enters_phase = self.random.one_in(2);
        SetTradingCalendar { envelope, symbol, calendar, enters_phase }.into()
    }

    /// Moves the entries into a zone whose clock changes soon, and may add a closure for today.
    fn in_time_zone(&mut self, entries: Calendar) -> TradingCalendar {
        let mut calendar = TradingCalendar::weekly_in_utc(entries);
        let random = &mut self.random;
        let now = self.now / SECOND_NS;
        let minutes: i16 = random.pick(&[0, -300, 330, 780, 1_081]);
        let shift = i64::from(minutes) * 60;
        calendar.offsets[0].minutes = minutes;
        for entry in calendar.entries.iter_mut().filter(|entry| entry.weekdays != 0) {
            entry.second = (i64::from(entry.second) + shift).rem_euclid(86_400) as u32;
        }
        let soon = random.pick(&[3, 100, 3_600]);
        if !random.one_in(3) {
            let from = (now + random.below(2 * soon) - soon / 2) as u32;
            let minutes = minutes + random.pick(&[-60, -1, 1, 60]);
            calendar.offsets[1] = UtcOffset { from, minutes };
        }
        if random.one_in(2) {
            let close = (now + random.below(3 * soon)).saturating_add_signed(shift);
            let second = if random.one_in(4) { 0 } else { (close % 86_400) as u32 };
            calendar.closures[0] = Closure { day: (close / 86_400) as u16, second };
        }
        calendar
    }
}
