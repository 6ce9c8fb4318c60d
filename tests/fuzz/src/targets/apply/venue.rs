//! The commands of an operator.

use super::*;

impl Exchange {
    pub(super) fn venue_command(&mut self, choice: u8, choices: &mut Choices<'_>) -> Command {
        let envelope = Envelope::INTERNAL;
        match choice {
            200..205 => self.transfer(choices).into(),
            205..208 => lending_command(choices),
            208..214 => DefineInstrument { envelope, definition: redefined(choices) }.into(),
            214..226 => {
                // Trading usually resumes, or nothing more would happen.
                let status = match choices.byte() {
                    0..96 => InstrumentStatus::Trading,
                    _ => choices.pick(InstrumentStatus::ALL),
                };
                SetInstrumentStatus { envelope, symbol: symbol(choices), status }.into()
            }
            226..232 => {
                let (symbol, rules) = (symbol(choices), trading_rules(choices));
                SetTradingRules { envelope, symbol, rules }.into()
            }
            232 => {
                let symbol = symbol(choices);
                let calendar = trading_calendar(choices);
                let enters_phase = choices.byte() < 128;
                let plain =
                    calendar::SetTradingCalendar { envelope, symbol, calendar, enters_phase };
                let date = calendar.local_date(self.engine.now());
                match choices.byte() {
                    ..96 => plain.into(),
                    96..208 => trading_day::SetTradingDays {
                        plain,
                        price_limit: u32::from(choices.byte()) << 19,
                    }
                    .into(),
                    208..224 => trading_day::EndTradingDay { envelope, symbol, date }.into(),
                    224..230 => {
                        let price = Price(price(choices));
                        trading_day::SetLastClose { envelope, symbol, price }.into()
                    }
                    230..240 => trading_day::LiftHalt { envelope, symbol }.into(),
                    _ => trading_day::SetPhase {
                        envelope,
                        symbol,
                        phase: choices.pick(InstrumentStatus::ALL),
                    }
                    .into(),
                }
            }
            233 => SetCommissionAsset { envelope, is_quote: choices.byte() < 160 }.into(),
            234 => {
                let (symbol, entries) = (symbol(choices), calendar(choices));
                SetCalendar { envelope, symbol, entries }.into()
            }
            235..238 => SetRiskLimits {
                envelope,
                account: if choices.byte() < 96 { Text::EMPTY } else { account_name(choices) },
                symbol: if choices.byte() < 96 { Text::EMPTY } else { symbol(choices) },
                limits: risk_limits(choices),
            }
            .into(),
            238 | 239 => {
                let account =
                    if choices.byte() < 128 { Text::EMPTY } else { account_name(choices) };
                match choices.byte() {
                    0..32 => protocol::rounds::BeginRound { envelope, account }.into(),
                    byte => SetKillSwitch { envelope, account, engaged: byte >= 192 }.into(),
                }
            }
            240 => {
                let permissions = match choices.byte() {
                    0..192 => account_permission::ALL,
                    bits => bits % 16,
                };
                let trade_group = u32::from(choices.byte() % 3);
                DefineAccount { envelope, name: account_name(choices), trade_group, permissions }
                    .into()
            }
            241 if choices.byte() < 128 => {
                let (account, is_enabled) = (account_name(choices), choices.byte() < 192);
                SetBnbBurn { envelope, account, is_enabled }.into()
            }
            242 if choices.byte() < 64 => {
                let (symbol, at) = (symbol(choices), Stamp(choices.extreme()));
                DelistInstrument { envelope, symbol, at }.into()
            }
            243 if choices.byte() < 64 => {
                let history = protocol::instrument::SyntheticHistory {
                    seed: choices.number(),
                    price: Price(choices.extreme()),
                    tick: Price(choices.extreme()),
                    step: Quantity(choices.extreme()),
                    volume_per_second: Quantity(choices.extreme()),
                };
                SetSyntheticHistory { envelope, symbol: symbol(choices), history }.into()
            }
            243 if choices.byte() < 96 => {
                let model = protocol::price_model::PriceModel {
                    seed: choices.number(),
                    origin: Stamp(choices.extreme()),
                    price: Price(choices.extreme()),
                    time: Stamp(choices.extreme()),
                    tick: Price(choices.extreme()),
                    step: Quantity(choices.extreme()),
                    volume_per_second: Quantity(choices.extreme()),
                    volatility: choices.extreme(),
                    trend: choices.extreme().cast_signed(),
                    has_book: choices.byte() < 128,
                };
                let symbol = symbol(choices);
                protocol::price_model::SetPriceModel { envelope, symbol, model }.into()
            }
            244 if choices.byte() < 32 => {
                let name = Text::new(choices.pick(&["", "USDT", "LDBNB"])).unwrap_or_default();
                DefineAsset { envelope, name }.into()
            }
            241..245 => {
                let scope = choices.pick(FeeScope::ALL);
                let name = match scope {
                    FeeScope::Venue => Text::EMPTY,
                    FeeScope::Instrument => symbol(choices),
                    FeeScope::Account => account_name(choices),
                };
                let rates = [0, 1, 100_000, COMMISSION_RATE_MAX, COMMISSION_RATE_MAX + 1, u32::MAX];
                let (maker, taker) = (choices.pick(&rates), choices.pick(&rates));
                SetFees { envelope, scope, name, maker, taker }.into()
            }
            245 | 246 => AddKey {
                envelope,
                account: account_name(choices),
                key: text(choices.pick(NAMES)),
                kind: choices.pick(KeyKind::ALL),
                permissions: choices.byte() % 16,
                material: Bytes::new(choices.take(4)).unwrap_or(Bytes::EMPTY),
            }
            .into(),
            247 => RemoveKey { envelope, key: text(choices.pick(NAMES)) }.into(),
            248 => SetRateLimit {
                envelope,
                kind: choices.pick(RateLimitKind::ALL),
                interval: choices.pick(RateLimitInterval::ALL),
                interval_count: u32::from(choices.byte() % 3),
                limit: choices.extreme() as u32,
            }
            .into(),
            249 => {
                let mut limit = || u32::from(choices.byte() % 16);
                let limits = VenueLimits {
                    open_orders_max: limit(),
                    algo_orders_max: limit(),
                    iceberg_orders_max: limit(),
                    order_lists_max: limit(),
                };
                SetVenueLimits { envelope, limits }.into()
            }
            250 => SetRules { envelope, rules: u32::from(choices.byte() % 8) }.into(),
            251 => {
                let window_s = choices.pick(&[0, 1, 60, 3_600, u32::MAX]);
                SetIdempotencyWindow { envelope, window_s }.into()
            }
            252 => {
                Genesis { envelope, seed: choices.number(), rules: u32::from(choices.byte() % 7) }
                    .into()
            }
            253 => AcknowledgeKeys { envelope, sequence: Sequence(choices.extreme()) }.into(),
            254 => {
                let fields = [u32::from(choices.byte() % 2); CONFIGURED_FIELDS_MAX];
                RecordConfiguration { envelope, item: choices.byte().into(), fields }.into()
            }
            _ => GatewayJoined { envelope, nonce: choices.byte().into() }.into(),
        }
    }

    pub(super) fn transfer(&mut self, choices: &mut Choices<'_>) -> Transfer {
        self.transfers += 1;
        let transfer = match choices.byte() {
            0..240 => text(&self.transfers.to_string()),
            _ => text(choices.pick(&["1", "2", ""])),
        };
        let amount = match choices.byte() {
            0..64 => i128::from(quantity(choices)),
            64..96 => Amount::MAX.0,
            96..112 => Amount::MAX.0 + 1,
            112..128 => i128::MAX,
            128..144 => i128::MIN,
            144..160 => -i128::from(choices.extreme()),
            160..192 => Amount::MAX.0 / 5,
            _ => i128::from(choices.extreme()) << choices.below(64),
        };
        Transfer {
            envelope: Envelope::INTERNAL,
            transfer,
            account: account_name(choices),
            asset: text(choices.pick(&["BTC", "ETH", "USDT", "USDT", futures::WALLET, "X", ""])),
            direction: choices.pick(TransferDirection::ALL),
            amount: Amount(amount),
        }
    }
}

fn lending_command(choices: &mut Choices<'_>) -> Command {
    use protocol::short_sales::*;
    let envelope = Envelope::INTERNAL;
    let rates = [0, 1, 30_000_000, COMMISSION_RATE_MAX, u32::MAX];
    match choices.below(5) {
        0 => {
            let rates = MarginRates {
                initial: choices.pick(&rates),
                maintenance_long: choices.pick(&rates),
                maintenance_short: choices.pick(&rates),
            };
            SetMarginRates { envelope, rates }.into()
        }
        1 => {
            let borrowable = Quantity(choices.extreme());
            let terms = LendingTerms { fee_rate: choices.pick(&rates), borrowable };
            SetLendingTerms { envelope, symbol: symbol(choices), terms }.into()
        }
        2 => {
            let quantity = Quantity(choices.extreme());
            RecallShares { envelope, symbol: symbol(choices), account: Text::EMPTY, quantity }
                .into()
        }
        3 if choices.byte() < 128 => {
            let asset = text(choices.pick(&["ETH", "USDT"]));
            CheckMargin { envelope, account: account_name(choices), asset }.into()
        }
        _ => {
            let asset = text(choices.pick(&["ETH", "USDT", "BTC"]));
            let borrowed = Amount(choices.extreme().into());
            SetLoan { envelope, account: account_name(choices), asset, borrowed }.into()
        }
    }
}
