//! Writes events and commands as a human-readable story: one line each, using the account, symbol and asset
//! names from earlier events. Orders are `#id`, lists `Lid`, trades `$id`.
//!
//! `outcry replay` prints this format, and the golden stories of the tests are compared with it. It omits key
//! secrets, execution and book update ids, and client order ids that a gateway generated (`auto…`). A
//! [`StoryRecorder`] omits nothing from a command.

mod commands;
mod fix;
mod futures;
mod mirror;
mod recorder;
mod settings;
mod short_sales;
mod trading_days;
mod values;
mod wording;

use protocol::command::OrderTerms;
use protocol::event::*;
use protocol::names::Names;
use protocol::*;
use std::fmt::{self, Write};

use crate::words::*;
use protocol::text::OneLine;
use settings::*;
use values::{lower, rate, short, write_nonzero};
use wording::{CommandFormatter, Form};

pub use recorder::StoryRecorder;

/// Writes events and commands as lines, with the names that it learns from events.
#[derive(Debug, Clone, Default)]
pub struct Story {
    names: Names,
    /// The response is complete, so further events are consequences.
    responded: bool,
}

const DAY_S: u64 = 86_400;

impl Story {
    pub fn new() -> Story {
        Story::default()
    }

    /// For a story that begins in the middle of a log.
    pub fn with_names(names: Names) -> Story {
        Story { names, responded: false }
    }

    /// Writes an event as a line without a newline. Writes nothing for the events that only delimit a command.
    /// Consequences, which follow the response, begin with `then`.
    pub fn write(&mut self, event: &Event, out: &mut impl Write) -> fmt::Result {
        let out = &mut OneLine(out);
        self.names.learn(event);
        match event {
            Event::CommandBegan(_) => self.responded = false,
            Event::CommandAnswered(_) => self.responded = true,
            _ if self.responded && !matches!(event, Event::StateHashed(_)) => {
                out.write_str("then ")?;
            }
            _ => {}
        }
        self.wording(Form::Short).write_event(event, out)
    }

    /// Returns the line of an event; empty for the events that only delimit a command.
    pub fn line(&mut self, event: &Event) -> String {
        let mut line = String::new();
        // Writing to a `String` cannot fail.
        let _ = self.write(event, &mut line);
        line
    }

    /// The line of a command.
    pub fn command_line(&self, command: &Command) -> String {
        self.wording(Form::Short).command_line(command)
    }

    fn wording(&self, form: Form) -> CommandFormatter<'_> {
        CommandFormatter { names: &self.names, form }
    }
}

impl CommandFormatter<'_> {
    fn write_event(&self, event: &Event, out: &mut impl Write) -> fmt::Result {
        match event {
            Event::CommandBegan(_) | Event::CommandAnswered(_) => Ok(()),
            Event::CommandRefused(it) => match it.part {
                CommandPart::Whole => write!(out, "refused: {}", it.reason),
                part => write!(out, "refused {part}: {}", it.reason),
            },
            Event::StateHashed(it) => write!(out, "state {:016x}", it.state_hash),
            Event::GatewayAdmitted(it) => {
                write!(out, "slot {}.{} joined for the {}. time", it.node, it.slot, it.incarnation)
            }
            Event::MatchPrevented(it) => self.write_prevented(it, out),
            Event::Trade(it) => self.write_trade(it, out),
            Event::BookChanged(it) => {
                write!(
                    out,
                    "book{} {} {}",
                    self.at(it.instrument),
                    lower(it.side),
                    short(it.price)
                )?;
                match it.orders {
                    0 => write!(out, " empty"),
                    1 => write!(out, " has {} in 1 order", short(it.quantity)),
                    orders => write!(out, " has {} in {orders} orders", short(it.quantity)),
                }
            }
            Event::BalanceChanged(it) => {
                let account = self.account(it.account);
                let asset = self.asset(it.asset);
                write!(out, "balance {account} {} {asset}", short(it.free))?;
                match it.locked.is_zero() {
                    true => Ok(()),
                    false => write!(out, " and {} locked", short(it.locked)),
                }
            }
            Event::MarginRatesSet(_)
            | Event::LendingTermsSet(_)
            | Event::LoanChanged(_)
            | Event::BorrowFeeCharged(_)
            | Event::MarginCalled(_)
            | Event::BuyInSet(_)
            | Event::BuyInEnded(_) => short_sales::write_event(event, self, out),
            _ => self.write_order_event(event, out),
        }
    }

    fn write_venue_event(&self, event: &Event, out: &mut impl Write) -> fmt::Result {
        match event {
            Event::Fenced(fenced) => write!(out, "fenced for epoch {}", fenced.successor),
            Event::Promoted(promoted) => {
                write!(out, "epoch {} begins, ids skip {}", promoted.epoch, promoted.id_gap)
            }
            Event::RulesSet(it) => write!(out, "rules {} stand", it.rules),
            Event::AssetDefined(it) => write!(out, "asset {}", it.name),
            Event::InstrumentDefined(it) => self.write_definition(&it.definition, out),
            Event::InstrumentStatusSet(it) => {
                write!(out, "status {} {}", self.symbol(it.instrument), it.status)
            }
            Event::AccountDefined(it) => {
                write!(out, "account {}", it.name)?;
                write_account_settings(it.trade_group, it.permissions, out)
            }
            Event::KeyAdded(it) => {
                let KeyAdded { account, key, kind, permissions, .. } = **it;
                write!(out, "key {} {key} {kind}", self.account(account))?;
                write_set(out, " may", permissions.into(), KEY_PERMISSIONS)
            }
            Event::KeyRemoved(it) => {
                write!(out, "key {} {} removed", self.account(it.account), it.key)
            }
            Event::FeesSet(it) => {
                match it.scope {
                    FeeScope::Venue => write!(out, "fees venue"),
                    FeeScope::Instrument => {
                        write!(out, "fees instrument {}", self.symbol(it.instrument))
                    }
                    FeeScope::Account => {
                        write!(out, "fees account {}", self.account(it.account))
                    }
                }?;
                if it.is_removal() {
                    return write!(out, " none");
                }
                write!(out, " maker {} taker {}", rate(it.maker), rate(it.taker))
            }
            Event::RateLimitSet(it) => {
                write!(out, "limit {} {}", it.kind, it.limit)?;
                write!(out, " per {} {}", it.interval_count, it.interval)
            }
            Event::VenueLimitsSet(it) => write_venue_limits(&it.limits, out),
            Event::IdempotencyWindowSet(it) => write!(out, "names kept {}s", it.window_s),
            Event::ConfigurationRecorded(it) => write!(out, "configuration item {}", it.item),
            Event::BnbBurnSet(it) => {
                let account = self.account(it.account);
                write!(out, "bnb_burn {account} {}", on_or_off(it.is_enabled))
            }
            Event::DelistingScheduled(it) => {
                write!(out, "delist {}", self.symbol(it.instrument))?;
                write_delisting(it.at, out)
            }
            Event::InstrumentDelisted(it) => {
                write!(out, "delisted {}", self.symbol(it.instrument))
            }
            Event::SyntheticHistorySet(it) => {
                write!(out, "history {}", self.symbol(it.instrument))?;
                write_history(&it.history, out)
            }
            Event::PriceModelSet(set) => {
                write!(out, "model {}", self.symbol(set.instrument))?;
                write_price_model(&set.model, out)?;
                if set.history.is_none() {
                    return Ok(());
                }
                write!(out, ", history up to {}", short(set.history.price))
            }
            Event::RiskLimitsSet(it) => {
                let symbol = match it.instrument {
                    InstrumentId::NONE => "all".into(),
                    id => self.symbol(id),
                };
                write!(out, "risk {} {symbol}", self.account_or_all(it.account))?;
                write_risk_limits(&it.limits, out)
            }
            Event::RoundBegan(began) if began.account == AccountId::NONE => {
                write!(out, "round all")
            }
            Event::RoundBegan(began) => write!(out, "round {}", self.account(began.account)),
            Event::KillSwitchSet(it) => {
                let of = match it.account {
                    AccountId::NONE => "venue".into(),
                    id => self.account(id),
                };
                write!(out, "kill {of} {}", on_or_off(it.engaged))
            }
            Event::TradingRulesSet(it) => {
                write!(out, "rules {}", self.symbol(it.instrument))?;
                write_trading_rules(&it.rules, out)
            }
            Event::TradingCalendarSet(set) => {
                write!(out, "hours {}", self.symbol(set.instrument))?;
                write_trading_calendar(&set.calendar, out)
            }
            Event::TradingDaySet(set) => {
                write!(out, "day {}", self.symbol(set.instrument))?;
                trading_days::write_day(&set.day, out)
            }
            Event::TradingDayEnded(ended) => {
                write!(out, "ended {}", self.symbol(ended.instrument))?;
                trading_days::write_day_prices(&ended.prices, out)
            }
            Event::OrderDetailsSet(set) => {
                write!(out, "order #{}", set.order)?;
                self.write_details(&set.details, out)
            }
            Event::OrderDetailsChanged(changed) => {
                write!(out, "changed #{}", changed.order)?;
                self.write_details(&changed.details, out)?;
                trading_days::write_conditions(changed.stop_price, changed.time_in_force, out)
            }
            Event::CommissionAssetSet(set) => out.write_str(commission_asset(set.is_quote)),
            Event::CalendarSet(it) => {
                write!(out, "calendar {}", self.symbol(it.instrument))?;
                write_calendar(&it.entries, out)
            }
            Event::TransferExecuted(it) => {
                let account = self.account(it.account);
                let asset = self.asset(it.asset);
                let what = lower(it.direction);
                write!(out, "{what} {account} {} {asset}", short(it.amount))
            }
            Event::FixSessionUpdated(it) => self.write_fix_update(&it.update, out),
            _ => self.write_futures_event(event, out),
        }
    }

    fn write_order_event(&self, event: &Event, out: &mut impl Write) -> fmt::Result {
        match event {
            Event::OrderAccepted(it) => {
                write!(out, "accepted #{} {} ", it.order, self.account(it.request.account))?;
                self.write_request(&it.request, &OrderTerms::NONE, out)
            }
            Event::ReplacementRejected(it) => {
                write!(out, "rejected replacement {} ", self.account(it.request.account))?;
                self.write_request(&it.request, &it.terms, out)
            }
            Event::OrderTriggered(it) => write!(out, "triggered #{}", it.order),
            Event::OrderTested(it) => {
                write!(out, "would be accepted{}", self.at(it.instrument))
            }
            Event::OrderAmended(it) => {
                write!(out, "amended #{} from {}", it.order, short(it.quantity_before))?;
                write!(out, " to {}", short(it.quantity))?;
                let is_automatic = it.client_order_id.as_str().starts_with(AUTOMATIC);
                match it.client_order_id == it.client_order_id_before || is_automatic {
                    true => Ok(()),
                    false => write!(out, " id={}", it.client_order_id),
                }
            }
            Event::OrderRenamed(it) => {
                write!(out, "renamed #{} id={}", it.order, it.client_order_id)
            }
            Event::OrderReplaced(it) => {
                write!(out, "replaced #{} {} @ {}", it.order, short(it.quantity), short(it.price))?;
                write!(out, ", before @ {}", short(it.price_before))
            }
            Event::OrderFilled(it) => {
                let verb = match it.status {
                    OrderStatus::Filled => "filled",
                    _ => "partly filled",
                };
                let role = if it.is_maker { "maker" } else { "taker" };
                write!(out, "{verb} #{} as {role}", it.order)?;
                if it.cumulative_quantity != it.quantity {
                    write!(out, ", by now {}", short(it.cumulative_quantity))?;
                    write!(out, " for {}", short(it.cumulative_quote))?;
                }
                match it.commission.is_zero() {
                    true => Ok(()),
                    false => {
                        let asset = self.asset(it.commission_asset);
                        write!(out, ", commission {} {asset}", short(it.commission))
                    }
                }
            }
            Event::OrderClosed(it) => {
                let status = match it.status {
                    OrderStatus::Canceled => "canceled",
                    OrderStatus::Rejected => "rejected",
                    OrderStatus::ExpiredInMatch => "expired in match",
                    _ => "expired",
                };
                write!(out, "{status} #{} ({})", it.order, it.reason)?;
                if !it.cumulative_quantity.is_zero() {
                    write!(out, ", executed {}", short(it.cumulative_quantity))?;
                    write!(out, " for {}", short(it.cumulative_quote))?;
                }
                write_nonzero(", prevented ", it.prevented_quantity, out)?;
                match it.cancel_client_order_id.is_empty() {
                    true => Ok(()),
                    false => write!(out, ", by {}", it.cancel_client_order_id),
                }
            }
            _ => self.write_terms_event(event, out),
        }
    }

    fn write_terms_event(&self, event: &Event, out: &mut impl Write) -> fmt::Result {
        match event {
            Event::OrderAcceptedWithTerms(it) => {
                write!(out, "accepted #{} {} ", it.order, self.account(it.request.account))?;
                self.write_request(&it.request, &it.terms, out)?;
                write_nonzero(", pegged at ", it.pegged_price, out)?;
                out.write_str(if it.is_pending { ", pending" } else { "" })
            }
            Event::OrderListAccepted(it) => {
                let kind = lower(it.kind);
                let account = self.account(it.account);
                let at = self.at(it.instrument);
                write!(out, "list L{} {account} {kind}{at} of", it.list)?;
                for order in it.orders.iter().filter(|order| **order != OrderId::NONE) {
                    write!(out, " #{order}")?;
                }
                match it.list_client_order_id.as_str().starts_with(AUTOMATIC) {
                    true => Ok(()),
                    false => write!(out, " list={}", it.list_client_order_id),
                }
            }
            Event::OrderListDone(it) => write!(out, "list L{} done", it.list),
            Event::OrderActivated(it) => {
                write!(out, "activated #{} with {}", it.order, short(it.quantity))?;
                write_nonzero(", pegged at ", it.pegged_price, out)
            }
            Event::OrderPegged(it) => write!(out, "pegged #{} at {}", it.order, short(it.price)),
            Event::OrderRefused(it) => write!(out, "refused #{}: {}", it.order, it.reason),
            Event::TrailingStarted(it) => {
                write!(out, "trailing #{} from {}", it.order, short(it.price))
            }
            Event::IcebergRefilled(it) => {
                write!(out, "refilled #{} shows {}", it.order, short(it.quantity))
            }
            _ => self.write_auction_event(event, out),
        }
    }

    fn write_auction_event(&self, event: &Event, out: &mut impl Write) -> fmt::Result {
        match event {
            Event::IndicativeChanged(it) => {
                write!(out, "auction{} would trade ", self.at(it.instrument))?;
                if it.price.is_zero() {
                    return out.write_str("nothing");
                }
                write!(out, "{} @ {}", short(it.quantity), short(it.price))?;
                if !it.surplus.is_zero() {
                    write!(out, ", surplus {} {}", lower(it.surplus_side), short(it.surplus))?;
                }
                write_nonzero(", last ", it.reference, out)
            }
            Event::AuctionUncrossed(it) => {
                write!(out, "uncrossed{} ", self.at(it.instrument))?;
                match it.price.is_zero() {
                    true => out.write_str("nothing"),
                    false => write!(out, "{} @ {}", short(it.quantity), short(it.price)),
                }
            }
            Event::TradingInterrupted(it) => {
                write!(out, "interrupted{} at {}", self.at(it.instrument), short(it.price))?;
                write!(out, ", average {}, until ", short(it.reference))?;
                write_second(it.until.0 / SECOND_NS % DAY_S, out)
            }
            _ => self.write_venue_event(event, out),
        }
    }

    fn write_trade(&self, trade: &Trade, out: &mut impl Write) -> fmt::Result {
        let Trade { instrument, trade: id, quantity, price, quote, .. } = *trade;
        write!(out, "trade{} ${id} {} @ {}", self.at(instrument), short(quantity), short(price))?;
        write!(out, " for {} maker #{}", short(quote), trade.maker_order)?;
        write!(out, " taker #{} {}", trade.taker_order, lower(trade.taker_side))?;
        match trade.aggregate.0 == id.0 {
            true => Ok(()),
            false => write!(out, " aggregate {}", trade.aggregate),
        }
    }

    fn write_prevented(&self, it: &MatchPrevented, out: &mut impl Write) -> fmt::Result {
        let at = self.at(it.instrument);
        write!(out, "prevented{at} match {} {}", it.prevented_match.0, it.mode)?;
        write!(out, " @ {}", short(it.price))?;
        for (role, order, last, total) in [
            ("maker", it.maker_order, it.maker_prevented, it.maker_prevented_total),
            ("taker", it.taker_order, it.taker_prevented, it.taker_prevented_total),
        ] {
            write!(out, " {role} #{order} by {}", short(last))?;
            if total != last {
                write!(out, " ({} in all)", short(total))?;
            }
        }
        write_nonzero(" in group ", it.trade_group, out)
    }
}
