//! Turns an extended market into a stock exchange: trading days, halts, downtimes, and orders that end with the day.

use super::*;
use protocol::InstrumentStatus::*;
use protocol::calendar::{Closure, SetTradingCalendar, TradingCalendar, UtcOffset};
use protocol::trading_day::*;

const HOUR_NS: u64 = 60 * MINUTE_NS;

/// The hours at which phases begin. The nights are short, so that most orders find an open market.
const DAYS: &[&[(u32, InstrumentStatus)]] = &[
    &[(0, OpeningAuction), (3, Trading), (20, ClosingAuction), (23, Closed)],
    &[
        (0, OpeningAuction),
        (3, Trading),
        (9, ClosingAuction),
        (11, Closed),
        (12, Trading),
        (19, ClosingAuction),
        (22, Closed),
    ],
    &[
        (1, OpeningAuction),
        (4, CancelOnly),
        (5, Trading),
        (15, ClosingAuction),
        (18, Trading),
        (23, Closed),
    ],
    &[(4, Halt), (5, Trading), (17, Closed), (18, Trading)],
    &[(2, OpeningAuction), (22, Closed)],
    &[(0, Trading)],
];

impl RandomLog {
    /// A log of an extended market whose instruments have trading days. A day has a few hundred commands.
    pub fn stocks(seed: u64, shape: Shape) -> RandomLog {
        let trading_dates = Some(vec![0; shape.instruments as usize]);
        let mut log = RandomLog { trading_dates, ..RandomLog::extended(seed, shape) };
        let upgrade = SetRules { envelope: Envelope::INTERNAL, rules: RULES_VERSION };
        let mut commands = vec![log.set_trading_days(0).into(), upgrade.into()];
        for instrument in 0..shape.instruments {
            commands.push(log.set_usual_days(instrument));
        }
        log.setup.splice(0..0, commands.into_iter().rev().map(Step::new));
        log
    }

    /// A log with trading days for an odd seed, and one without them for an even seed.
    pub fn pairs_or_stocks(seed: u64, shape: Shape) -> RandomLog {
        if seed.is_multiple_of(2) {
            RandomLog::extended(seed, shape)
        } else {
            RandomLog::stocks(seed, shape)
        }
    }

    pub(super) fn change_for_stocks(&mut self, step: &mut Step) {
        let instrument = self.random.below(self.shape.instruments.into()) as u32;
        step.command = match step.command.clone() {
            Command::Tick(_) => {
                let longest = match self.random.below(400) {
                    0 => 60 * DAY_NS,
                    1..20 => 2 * DAY_NS,
                    _ => 3 * HOUR_NS,
                };
                let pause = self.random.below(longest);
                step.advance_ns += pause;
                self.now += pause;
                return;
            }
            Command::SetCalendar(SetCalendar { symbol, .. }) if self.random.one_in(4) => {
                return self.restore_days_later(symbol);
            }
            Command::SetTradingCalendar(plain) if self.random.one_in(3) => {
                self.restore_days_later(plain.symbol);
                if self.random.one_in(2) {
                    return;
                }
                SetTradingDays { plain: *plain, price_limit: 0 }.into()
            }
            Command::SetCalendar(_) | Command::SetTradingCalendar(_) => {
                self.restore_days_later(symbol(instrument));
                self.set_trading_days(instrument).into()
            }
            // The nights reject enough orders, so whatever else stops trading is rare or ends soon.
            Command::AcknowledgeKeys(_) => self.operator_command(instrument),
            Command::NewOrder(_)
                if self.random.one_in(15)
                    && let Some(ending) = self.endings.pop() =>
            {
                ending
            }
            Command::NewOrder(_) if self.random.one_in(80) => self.operator_command(instrument),
            Command::NewOrder(mut new) if self.random.one_in(2) => {
                self.choose_time_in_force(&mut new.request);
                new.into()
            }
            Command::NewOrder(NewOrder { envelope, request, dry_run }) => {
                self.with_details(NewOrderWithTerms {
                    envelope,
                    request,
                    terms: OrderTerms::NONE,
                    dry_run,
                })
            }
            Command::NewOrderWithTerms(plain) => self.with_details(plain),
            Command::CancelReplace(mut plain) => {
                let details = self.choose_time_in_force(&mut plain.request);
                CancelReplaceWithDetails { plain, details }.into()
            }
            Command::ModifyOrder(plain) if self.random.one_in(2) => self.change_details(plain),
            Command::NewOrderList(mut list) if self.random.one_in(20) => {
                self.choose_time_in_force(&mut list.orders[0].request);
                Command::NewOrderList(list)
            }
            Command::UpdateFixSession(plain) if self.random.one_in(2) => {
                let sent = Stamp(self.now - self.random.below(4 * DAY_NS));
                fix_session::TimedFixLogon { plain: *plain, sent }.into()
            }
            Command::CancelOrder(CancelOrder { envelope, account, order, .. })
                if self.random.one_in(8) =>
            {
                let first = OrderId(order.0.saturating_sub(self.random.below(20)));
                CancelProtectedOrders { envelope, account, first, last: order }.into()
            }
            other => other,
        };
    }

    fn trading_date(&self, instrument: u32) -> u32 {
        let dates = self.trading_dates.as_deref().unwrap_or_default();
        dates.get(instrument as usize).copied().unwrap_or(0)
    }

    fn operator_command(&mut self, instrument: u32) -> Command {
        let envelope = Envelope::INTERNAL;
        let symbol = symbol(instrument);
        let date = self.trading_date(instrument) + u32::from(self.random.one_in(3));
        match self.random.below(20) {
            0 => EndTradingDay { envelope, symbol, date }.into(),
            1 => EndTradingDay { envelope, symbol: Symbol::EMPTY, date }.into(),
            2..8 => {
                self.endings.push(SetPhase { envelope, symbol, phase: Trading }.into());
                SetPhase { envelope, symbol, phase: self.random.pick(InstrumentStatus::ALL) }.into()
            }
            8..12 => {
                self.endings.push(LiftHalt { envelope, symbol }.into());
                SetInstrumentStatus { envelope, symbol, status: Halt }.into()
            }
            12..14 => {
                let ticks = self.random.below(41) as i64 - 20;
                let price = self.market.base.price(instrument as usize, ticks);
                let price = self.random.pick(&[price, price, price, Price::ZERO, Price(u64::MAX)]);
                SetLastClose { envelope, symbol, price }.into()
            }
            _ => LiftHalt { envelope, symbol }.into(),
        }
    }

    /// An order without a limit price is taken for a stop order, as are some others.
    fn change_details(&mut self, plain: ModifyOrder) -> Command {
        let instrument = plain.instrument.0.wrapping_sub(1) % self.shape.instruments;
        let mut request = OrderRequest { instrument: plain.instrument, ..OrderRequest::EMPTY };
        let details = self.choose_time_in_force(&mut request);
        let mut stop_price = Price::ZERO;
        if plain.price.is_zero() || self.random.one_in(3) {
            let ticks = self.random.below(41) as i64 - 20;
            stop_price = self.market.base.price(instrument as usize, ticks);
        }
        let time_in_force = request.time_in_force;
        ModifyOrderWithDetails { plain, stop_price, time_in_force, details }.into()
    }

    fn with_details(&mut self, mut plain: NewOrderWithTerms) -> Command {
        let details = self.choose_time_in_force(&mut plain.request);
        NewOrderWithDetails { plain, details, is_restored: self.random.one_in(50) }.into()
    }

    /// Returns details that nearly always fit the order.
    fn choose_time_in_force(&mut self, request: &mut OrderRequest) -> OrderDetails {
        use TimeInForce::*;
        let choices: &[TimeInForce] = match request.kind {
            _ if self.random.one_in(20) => TimeInForce::ALL,
            OrderKind::Limit => &[Gtc, Gtc, Gtc, Day, Day, Day, Gtd, Gtd, AtOpening, AtClose],
            OrderKind::Market => &[Gtc, Gtc, Gtc, Gtc, AtOpening, AtClose],
            _ => &[Gtc, Gtc, Day, Gtd],
        };
        if request.time_in_force == Gtc {
            request.time_in_force = self.random.pick(choices);
        }
        let customer_account = text(self.random.pick(&["", "C-1", "fund/7"]));
        let mut details = OrderDetails { customer_account, ..OrderDetails::NONE };
        if request.time_in_force == Gtd || self.random.one_in(100) {
            let yesterday =
                self.trading_date(request.instrument.0.wrapping_sub(1)).saturating_sub(1);
            details.expire_date = yesterday + self.random.below(5) as u32;
        }
        if request.side == Side::Sell || self.random.one_in(100) {
            details.short_sale = self.random.pick(ShortSale::ALL);
        }
        details
    }

    fn restore_days_later(&mut self, changed: Symbol) {
        let instrument = (0..self.shape.instruments).find(|&index| symbol(index) == changed);
        let restore = self.set_usual_days(instrument.expect("the log names only its own symbols"));
        self.endings.push(restore);
    }

    /// Trading days with limits that let most orders in.
    fn set_usual_days(&mut self, instrument: u32) -> Command {
        let price_limit = self.random.pick(&[0, 500_000, 10_000_000]);
        SetTradingDays { price_limit, ..self.set_trading_days(instrument) }.into()
    }

    fn set_trading_days(&mut self, instrument: u32) -> SetTradingDays {
        let random = &mut self.random;
        let mut calendar = TradingCalendar::NONE;
        let weekdays = random.pick(&[0b001_1111, 0b111_1111, 0b111_1111, 0b111_1111]);
        let phases = if random.one_in(2) { DAYS[0] } else { random.pick(DAYS) };
        for (entry, &(hour, status)) in calendar.entries.iter_mut().zip(phases) {
            *entry = CalendarEntry { weekdays, second: hour * 3_600, status };
        }
        let minutes = random.pick(&[0, -300, 660]);
        let from = ((self.now + random.below(5 * DAY_NS)) / SECOND_NS) as u32;
        calendar.offsets[0].minutes = minutes;
        calendar.offsets[1] = UtcOffset { from, minutes: minutes + random.pick(&[-60, 60]) };
        let day = (self.now / DAY_NS + random.below(4)) as u16;
        calendar.closures[0] = Closure { day, second: random.pick(&[0, 13 * 3_600]) };
        if random.one_in(3) {
            calendar = calendar.with_nyse_holidays();
        }
        let price_limit = random.pick(&[
            0,
            0,
            1,
            50_000,
            500_000,
            10_000_000,
            PRICE_LIMIT_MAX,
            PRICE_LIMIT_MAX + 1,
        ]);
        let plain = SetTradingCalendar {
            envelope: Envelope::INTERNAL,
            symbol: symbol(instrument),
            calendar,
            enters_phase: !random.one_in(4),
        };
        SetTradingDays { plain, price_limit }
    }
}
