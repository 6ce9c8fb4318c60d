//! Writes commands as story lines.

use protocol::command::*;
use protocol::hex;
use protocol::*;
use std::fmt::{self, Write};

use super::settings::*;
use super::values::{lower, rate, short, write_nonzero};
use super::wording::{CommandFormatter, Form};
use crate::words::*;
use protocol::text::OneLine;

impl CommandFormatter<'_> {
    pub(super) fn write_command(&self, command: &Command, out: &mut impl Write) -> fmt::Result {
        let out = &mut OneLine(out);
        match command {
            Command::Genesis(it) => write!(out, "genesis rules {} seed {}", it.rules, it.seed),
            Command::SetRules(it) => write!(out, "rules {}", it.rules),
            Command::Tick(_) => write!(out, "tick"),
            Command::GatewayJoined(it) => write!(out, "join nonce {}", it.nonce),
            Command::DefineInstrument(it) => self.write_definition(&it.definition, out),
            Command::SetInstrumentStatus(it) => {
                write!(out, "status {} {}", self.named(&it.symbol), it.status)
            }
            Command::DefineAccount(it) => {
                write!(out, "account {}", self.named(&it.name))?;
                write_account_settings(it.trade_group, it.permissions, out)
            }
            Command::AddKey(it) => {
                write!(out, "key {} {} {}", self.named(&it.account), self.named(&it.key), it.kind)?;
                write_set(out, " may", it.permissions.into(), KEY_PERMISSIONS)?;
                self.write_material(it.material.as_bytes(), out)
            }
            Command::RemoveKey(it) => write!(out, "remove {}", self.named(&it.key)),
            Command::SetFees(it) => {
                let scope = lower(it.scope);
                let name = match it.scope {
                    FeeScope::Venue if it.name.is_empty() => String::new(),
                    _ => format!(" {}", self.named(&it.name)),
                };
                if !name.is_empty() && [it.maker, it.taker] == [COMMISSION_RATE_NONE; 2] {
                    return write!(out, "fees {scope}{name} none");
                }
                write!(out, "fees {scope}{name} maker {} taker {}", rate(it.maker), rate(it.taker))
            }
            Command::SetRateLimit(it) => {
                write!(out, "limit {} {}", it.kind, it.limit)?;
                write!(out, " per {} {}", it.interval_count, it.interval)
            }
            Command::SetVenueLimits(it) => write_venue_limits(&it.limits, out),
            Command::SetIdempotencyWindow(it) => write!(out, "names kept {}s", it.window_s),
            Command::RecordConfiguration(it) => {
                write!(out, "configuration item {}", it.item)?;
                it.fields.iter().try_for_each(|field| write!(out, " {field}"))
            }
            Command::AcknowledgeKeys(it) => write!(out, "keys seen {}", it.sequence),
            Command::SkipCommand(it) => write!(out, "skip command {}", it.sequence),
            Command::Fence(fence) => {
                write!(out, "fence epoch {} for {}", fence.epoch, fence.successor)
            }
            Command::SkipAllIds(skip) if skip.envelope.request != 0 => {
                let request = skip.envelope.request;
                write!(out, "skip_all_ids until {} request={request}", skip.complete_until)
            }
            Command::SkipAllIds(skip) => write!(out, "skip_all_ids until {}", skip.complete_until),
            Command::Promote(promote) => {
                write!(out, "promote {} epoch {}", promote.cause, promote.epoch)?;
                write!(out, " until {}", promote.complete_until)
            }
            Command::SkippedCommand(_) => write!(out, "skipped command"),
            Command::SetBnbBurn(it) => {
                write!(out, "bnb_burn {} {}", self.named(&it.account), on_or_off(it.is_enabled))
            }
            Command::DelistInstrument(it) => {
                write!(out, "delist {}", self.named(&it.symbol))?;
                write_delisting(it.at, out)
            }
            Command::SetSyntheticHistory(it) => {
                write!(out, "history {}", self.named(&it.symbol))?;
                write_history(&it.history, out)
            }
            Command::SetPriceModel(set) => {
                write!(out, "model {}", self.named(&set.symbol))?;
                write_price_model(&set.model, out)
            }
            Command::DefineAsset(define) => {
                write!(out, "define asset {}", self.named(&define.name))
            }
            Command::TimedFixLogon(logon) => {
                self.write_fix_update(&logon.plain.update, out)?;
                write!(out, " sent={}", logon.sent.0)
            }
            Command::UpdateFixSession(it) => self.write_fix_update(&it.update, out),
            Command::SetRiskLimits(it) => {
                write!(out, "risk {} {}", self.or_all(&it.account), self.or_all(&it.symbol))?;
                write_risk_limits(&it.limits, out)
            }
            Command::BeginRound(begin) if begin.account.is_empty() => write!(out, "round all"),
            Command::BeginRound(begin) => write!(out, "round {}", self.named(&begin.account)),
            Command::SetKillSwitch(it) => {
                let of = match it.account.is_empty() {
                    true => "venue".into(),
                    false => self.named(&it.account),
                };
                write!(out, "kill {of} {}", on_or_off(it.engaged))
            }
            Command::SetTradingRules(it) => {
                write!(out, "rules {}", self.named(&it.symbol))?;
                write_trading_rules(&it.rules, out)
            }
            Command::SetTradingCalendar(set) => {
                let now = if set.enters_phase { " now" } else { "" };
                write!(out, "hours {}{now}", self.named(&set.symbol))?;
                write_trading_calendar(&set.calendar, out)
            }
            Command::SetTradingDays(set) => {
                write!(out, "day limit {} ", rate(set.price_limit))?;
                out.write_str(&self.command_line(&set.plain.into()))
            }
            Command::EndTradingDay(end) => {
                let day = date::day_text(end.date.into());
                write!(out, "day end {} {day}", self.or_all(&end.symbol))
            }
            Command::SetPhase(set) => {
                write!(out, "day phase {} {}", self.named(&set.symbol), set.phase)
            }
            Command::LiftHalt(lift) => write!(out, "day resume {}", self.named(&lift.symbol)),
            Command::SetLastClose(set) => {
                write!(out, "day close {} {}", self.named(&set.symbol), short(set.price))
            }
            Command::SetMarginRates(set) => super::short_sales::write_rates(&set.rates, out),
            Command::SetLendingTerms(set) => {
                super::short_sales::write_terms(self.named(&set.symbol), &set.terms, out)
            }
            Command::RecallShares(recall) => {
                write!(out, "lending recall {} ", self.named(&recall.symbol))?;
                write!(out, "from {} {}", self.named(&recall.account), short(recall.quantity))
            }
            Command::SetLoan(set) => {
                write!(out, "lending debt {} ", self.named(&set.account))?;
                write!(out, "{} {}", short(set.borrowed), self.named(&set.asset))
            }
            Command::CheckMargin(check) => {
                let account = self.named(&check.account);
                write!(out, "lending check {account} {}", self.named(&check.asset))
            }
            Command::ModifyOrderWithDetails(modify) => {
                out.write_str(&self.command_line(&modify.plain.into()))?;
                self.write_details(&modify.details, out)?;
                super::trading_days::write_conditions(modify.stop_price, modify.time_in_force, out)
            }
            Command::NewOrderWithDetails(NewOrderWithDetails { plain, details, is_restored }) => {
                write!(out, "{} ", self.account(plain.request.account))?;
                self.write_request(&plain.request, &plain.terms, out)?;
                self.write_details(details, out)?;
                out.write_str(if plain.dry_run { " dry" } else { "" })?;
                out.write_str(if *is_restored { " restored" } else { "" })
            }
            Command::CancelReplaceWithDetails(replace) => {
                self.write_order_command(&replace.plain.into(), out)?;
                self.write_details(&replace.details, out)
            }
            Command::SetCommissionAsset(set) => out.write_str(commission_asset(set.is_quote)),
            Command::SetCalendar(it) => {
                write!(out, "calendar {}", self.named(&it.symbol))?;
                write_calendar(&it.entries, out)
            }
            Command::Transfer(it) => {
                let verb = match it.direction {
                    TransferDirection::Deposit => "deposit",
                    TransferDirection::Withdrawal => "withdraw",
                };
                let amount = short(it.amount);
                write!(
                    out,
                    "{verb} {} {amount} {}",
                    self.named(&it.account),
                    self.named(&it.asset)
                )?;
                write!(out, " as {}", self.named(&it.transfer))
            }
            _ => self.write_mirror_command(command, out),
        }
    }

    pub(super) fn command_line(&self, command: &Command) -> String {
        let mut line = String::new();
        // Writing to a `String` cannot fail.
        let _ = self.write_command(command, &mut line);
        line
    }

    pub(super) fn write_order_command(
        &self,
        command: &Command,
        out: &mut impl Write,
    ) -> fmt::Result {
        match command {
            Command::NewOrder(it) => {
                write!(out, "{} ", self.account(it.request.account))?;
                self.write_request(&it.request, &OrderTerms::NONE, out)?;
                out.write_str(if it.dry_run { " dry" } else { "" })
            }
            Command::NewOrderWithTerms(it) => {
                write!(out, "{} ", self.account(it.request.account))?;
                self.write_request(&it.request, &it.terms, out)?;
                // Without order options, this marker is all that distinguishes the line from a `NewOrder`.
                out.write_str(if it.terms == OrderTerms::NONE { " without_terms" } else { "" })?;
                out.write_str(if it.dry_run { " dry" } else { "" })
            }
            Command::NewOrderList(it) => self.write_list(it, out),
            Command::CancelOrderList(it) => {
                write!(out, "{} list", self.start(it.account, "cancel", it.instrument))?;
                if it.list != OrderListId::NONE {
                    write!(out, " L{}", it.list)?;
                }
                self.write_name("list", &it.list_client_order_id, out)?;
                self.write_name("as", &it.cancel_client_order_id, out)
            }
            Command::CancelProtectedOrders(cancel) => {
                let account = self.account_or_all(cancel.account);
                write!(out, "mass cancel {account} orders={}-{}", cancel.first, cancel.last)
            }
            Command::MassCancel(it) => {
                write!(out, "mass cancel {}", self.account_or_all(it.account))?;
                if it.instrument != InstrumentId::NONE {
                    write!(out, " {}", self.symbol(it.instrument))?;
                }
                match it.cause {
                    MassCancelCause::Client => write!(out, " client"),
                    MassCancelCause::Administrator => Ok(()),
                    MassCancelCause::Disconnect => out.write_str(" disconnect"),
                }
            }
            Command::CancelOrder(it) => {
                write!(out, "{} #{}", self.start(it.account, "cancel", it.instrument), it.order)?;
                write_restrictions(it.restrictions, out)
            }
            Command::CancelNamedOrder(it) => {
                out.write_str(&self.start(it.account, "cancel", it.instrument))?;
                self.write_named(it.order, &it.client_order_id, out)?;
                write!(out, " as={}", self.named(&it.cancel_client_order_id))?;
                write_restrictions(it.restrictions, out)
            }
            Command::CancelAllOrders(it) => {
                write!(out, "{} all", self.start(it.account, "cancel", it.instrument))
            }
            Command::CancelReplace(it) => {
                write!(out, "{} replace", self.account(it.request.account))?;
                self.write_named(it.cancel_order, &it.cancel_original_client_order_id, out)?;
                self.write_name("as", &it.cancel_client_order_id, out)?;
                write_restrictions(it.restrictions, out)?;
                if it.mode == CancelReplaceMode::AllowFailure {
                    out.write_str(" allow_failure")?;
                }
                out.write_str(" with ")?;
                self.write_request(&it.request, &it.terms, out)
            }
            Command::AmendOrder(it) => {
                out.write_str(&self.start(it.account, "amend", it.instrument))?;
                self.write_named(it.order, &it.client_order_id, out)?;
                write!(out, " to {} as={}", short(it.quantity), self.named(&it.new_client_order_id))
            }
            Command::ModifyOrder(it) => {
                out.write_str(&self.start(it.account, "modify", it.instrument))?;
                self.write_named(it.order, &it.client_order_id, out)?;
                write!(out, " to {} @ {}", short(it.quantity), short(it.price))?;
                write!(out, " as={}", self.named(&it.new_client_order_id))
            }
            Command::ReplaceOrder(it) => {
                write!(out, "{} #{}", self.start(it.account, "move", it.instrument), it.order)?;
                write!(out, " to {} @ {}", short(it.quantity), short(it.price))
            }
            _ => self.write_futures_command(command, out),
        }
    }

    /// `alice oco sell … / sell … list=id`: orders in the order of the command.
    fn write_list(&self, command: &NewOrderList, out: &mut impl Write) -> fmt::Result {
        let NewOrderList { account, instrument, kind, orders, .. } = command;
        let kind = lower(kind);
        write!(out, "{} {kind}{}", self.account(*account), self.at(*instrument))?;
        let used = orders.iter().rposition(|it| *it != ListedOrder::EMPTY).map_or(0, |at| at + 1);
        for (at, ListedOrder { request, terms }) in orders[..used].iter().enumerate() {
            out.write_str(if at == 0 { " " } else { " / " })?;
            if request.account != *account {
                write!(out, "by {} ", self.account(request.account))?;
            }
            let symbol = match request.instrument == *instrument && self.form != Form::Quoted {
                true => String::new(),
                false => format!(" {}", self.symbol(request.instrument)),
            };
            self.write_request_at(request, terms, &symbol, out)?;
        }
        self.write_id("list", &command.list_client_order_id, out)
    }

    pub(super) fn write_request(
        &self,
        request: &OrderRequest,
        terms: &OrderTerms,
        out: &mut impl Write,
    ) -> fmt::Result {
        self.write_request_at(request, terms, &self.at(request.instrument), out)
    }

    /// Writes an order. `symbol` is empty, or the symbol with a leading space.
    fn write_request_at(
        &self,
        request: &OrderRequest,
        terms: &OrderTerms,
        symbol: &str,
        out: &mut impl Write,
    ) -> fmt::Result {
        let OrderRequest { kind, side, quantity, price, stop_price, .. } = *request;
        if kind != OrderKind::Limit {
            write!(out, "{} ", lower(kind))?;
        }
        write!(out, "{}{symbol} ", lower(side))?;
        if request.quantity_unit == QuantityUnit::Quote {
            out.write_str("quote ")?;
        }
        write!(out, "{}", short(quantity))?;
        if kind.is_limit() && terms.peg == PegPrice::None || !price.is_zero() {
            write!(out, " @ {}", short(price))?;
        }
        if kind.is_contingent() && terms.trailing_delta == 0 || !stop_price.is_zero() {
            write!(out, " stop {}", short(stop_price))?;
        }
        if request.time_in_force != TimeInForce::Gtc {
            write!(out, " {}", lower(request.time_in_force))?;
        }
        if request.stp_mode != StpMode::None {
            write!(out, " stp={}", lower(request.stp_mode))?;
        }
        if (request.strategy_id, request.strategy_type) != (0, 0) {
            write!(out, " strategy={}/{}", request.strategy_id, request.strategy_type)?;
        }
        write_terms(terms, out)?;
        self.write_id("id", &request.client_order_id, out)
    }

    pub(super) fn write_named(
        &self,
        order: OrderId,
        id: &ClientOrderId,
        out: &mut impl Write,
    ) -> fmt::Result {
        if order != OrderId::NONE {
            write!(out, " #{order}")?;
        }
        self.write_name("id", id, out)
    }

    /// The short form omits the material; the parser then uses its default secret.
    fn write_material(&self, material: &[u8], out: &mut impl Write) -> fmt::Result {
        match (material.is_empty(), self.form) {
            (true, _) => out.write_str(" without material"),
            (false, Form::Short) => Ok(()),
            (false, _) => write!(out, " material {}", hex::encode(material)),
        }
    }
}

fn write_terms(terms: &OrderTerms, out: &mut impl Write) -> fmt::Result {
    write_nonzero(" iceberg=", terms.iceberg, out)?;
    write_nonzero(" trailing=", terms.trailing_delta, out)?;
    if (terms.peg, terms.peg_level) == (PegPrice::None, 0) {
        return Ok(());
    }
    let peg = match terms.peg {
        PegPrice::None => "none",
        PegPrice::Primary => "primary",
        PegPrice::Market => "market",
    };
    write!(out, " peg={peg}")?;
    write_nonzero("+", terms.peg_level, out)
}

pub(super) fn write_restrictions(
    restrictions: CancelRestrictions,
    out: &mut impl Write,
) -> fmt::Result {
    match restrictions {
        CancelRestrictions::None => Ok(()),
        _ => write!(out, " {}", lower(restrictions)),
    }
}
