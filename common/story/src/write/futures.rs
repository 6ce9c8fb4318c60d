//! Writes lines about futures.

use protocol::command::OrderTerms;
use protocol::futures::*;
use protocol::instrument::InstrumentDefinition;
use protocol::*;
use std::fmt::{self, Write};

use super::settings::on_or_off;
use super::values::{lower, rate, short, write_nonzero};
use super::wording::CommandFormatter;
use crate::words::FUNDING_INTERVAL_S_DEFAULT;

impl CommandFormatter<'_> {
    pub(super) fn write_futures_command(
        &self,
        command: &Command,
        out: &mut impl Write,
    ) -> fmt::Result {
        match command {
            Command::DefineContract(it) => {
                out.write_str("contract ")?;
                self.write_differences(&it.definition, InstrumentDefinition::of_contract, out)?;
                write!(out, " insurance={}", self.named(&it.insurance))?;
                self.write_contract(&it.contract, out)
            }
            Command::SetContractPrices(it) => {
                write!(out, "futures prices{} {}", self.at(it.instrument), it.mode)?;
                write_nonzero(" mark=", it.mark, out)?;
                write_nonzero(" index=", it.index, out)?;
                if it.has_funding_rate {
                    write!(out, " rate={}", funding_rate(it.funding_rate))?;
                }
                write_nonzero(" next=", it.next_funding.0, out)
            }
            Command::SettleFunding(it) => {
                write!(
                    out,
                    "futures funding{} rate={}",
                    self.at(it.instrument),
                    funding_rate(it.rate)
                )?;
                write_nonzero(" mark=", it.mark, out)?;
                write_nonzero(" time=", it.time.0, out)
            }
            Command::SetPosition(it) => self.write_set_position(it, out),
            Command::SetLeverage(it) => {
                write!(out, "{} {}", self.start(it.account, "leverage", it.instrument), it.leverage)
            }
            Command::SetMarginType(it) => {
                let start = self.start(it.account, "margin_type", it.instrument);
                write!(out, "{start} {}", lower(it.margin_type))
            }
            Command::SetPositionMode(it) => {
                write!(out, "{} hedge_mode {}", self.account(it.account), on_or_off(it.is_hedged))
            }
            Command::MoveMargin(it) => {
                write!(
                    out,
                    "{} {}",
                    self.start(it.account, "add_margin", it.instrument),
                    short(it.amount)
                )?;
                write_position_side(it.position_side, out)
            }
            Command::MoveFunds(it) => {
                write!(out, "{} transfer {}", self.account(it.account), short(it.amount))?;
                write!(out, " {} {}", self.asset(it.from), self.asset(it.to))
            }
            Command::NewContractOrder(it) => {
                write!(out, "{} futures ", self.account(it.request.account))?;
                self.write_request(&it.request, &OrderTerms::NONE, out)?;
                write_position_side(it.position_side, out)?;
                write_flags(&[(it.is_reduce_only, "reduce_only"), (it.dry_run, "dry")], out)
            }
            Command::ModifyContractOrder(it) => {
                out.write_str(&self.start(it.account, "reprice", it.instrument))?;
                self.write_named(it.order, &it.client_order_id, out)?;
                write!(out, " {} {} @ {}", lower(it.side), short(it.quantity), short(it.price))
            }
            Command::NewAlgoOrder(it) => {
                write!(out, "{} algo ", self.account(it.request.account))?;
                self.write_algo(&it.request, out)
            }
            Command::CancelAlgoOrder(it) => {
                write!(out, "{} cancel_algo", self.account(it.account))?;
                if it.algo != AlgoId::NONE {
                    write!(out, " {}", it.algo)?;
                }
                self.write_named(OrderId::NONE, &it.client_algo_id, out)
            }
            Command::CancelAllAlgoOrders(it) => {
                out.write_str(&self.start(it.account, "cancel_algos", it.instrument))
            }
            Command::SetCountdown(it) => {
                write!(
                    out,
                    "{} {}ms",
                    self.start(it.account, "countdown", it.instrument),
                    it.duration_ms
                )
            }
            Command::DeleveragePosition(it) => {
                write!(
                    out,
                    "futures deleverage {} {}",
                    self.holder(it.account, it.instrument),
                    short(it.quantity)
                )?;
                write_nonzero(" price=", it.price, out)?;
                write_position_side(it.position_side, out)
            }
            Command::RestorePosition(it) => self.write_restore(it, out),
            Command::SkipOrderIds(it) => write!(out, "order_ids {}", it.next),
            _ => self.write_extended(command, out),
        }
    }

    fn write_restore(&self, it: &RestorePosition, out: &mut impl Write) -> fmt::Result {
        let Position { quantity, cost, wallet, expenses, realised_total } = it.position;
        write!(out, "futures restore {}", self.holder(it.account, it.instrument))?;
        write!(out, " {} cost {} wallet={}", short(quantity), short(cost), short(wallet))?;
        write!(
            out,
            " expenses={} realised={} debt={}",
            short(expenses),
            short(realised_total),
            short(it.debt)
        )?;
        write_position_side(it.position_side, out)
    }

    fn write_extended(&self, command: &Command, out: &mut impl Write) -> fmt::Result {
        let Some(plain) = command.plain() else { return Ok(()) };
        write!(out, "extended {}", self.command_line(&plain))?;
        match command {
            Command::ContractOrderWithOptions(it) => write_options(it.options, it.is_restored, out),
            Command::AlgoOrderWithOptions(it) => {
                write_nonzero(" extreme=", it.extreme, out)?;
                write_options(it.options, it.is_restored, out)
            }
            &Command::ModificationWithOptions(it @ ModificationWithOptions { price_match, .. }) => {
                write_options(
                    ContractOptions { price_match, ..ContractOptions::NONE },
                    false,
                    out,
                )?;
                write_flags(&[(it.is_reduce_only, "only_if_reducing")], out)?;
                if it.has_modify_id { write!(out, " modify_id={}", it.modify_id) } else { Ok(()) }
            }
            _ => out.write_str(" restored"),
        }
    }

    fn write_contract(&self, contract: &ContractDefinition, out: &mut impl Write) -> fmt::Result {
        write!(out, " name={}", self.named(&contract.name))?;
        write!(out, " margin_asset={} brackets=", self.named(&contract.margin_asset))?;
        let last = contract.brackets.iter().rposition(|it| *it != Bracket::default());
        for (at, it) in contract.brackets[..last.map_or(0, |at| at + 1)].iter().enumerate() {
            let comma = if at == 0 { "" } else { "," };
            write!(out, "{comma}{}:{}:{}", short(it.cap), rate(it.rate), it.leverage)?;
        }
        self.write_name("index", &contract.index_symbol, out)?;
        if contract.funding_interval_s != FUNDING_INTERVAL_S_DEFAULT {
            write!(out, " interval={}", contract.funding_interval_s)?;
        }
        write_nonzero(" rate=", Amount(contract.funding_rate.into()), out)?;
        write_nonzero(" liquidation_fee=", Price(contract.liquidation_fee.into()), out)?;
        write_nonzero(" take_bound=", Price(contract.take_bound.into()), out)
    }

    fn write_set_position(&self, it: &SetPosition, out: &mut impl Write) -> fmt::Result {
        write!(out, "futures position {}", self.holder(it.account, it.instrument))?;
        write!(out, " {} cost {}", short(it.quantity), short(it.cost))?;
        write_position_side(it.position_side, out)?;
        write_nonzero(" leverage=", it.leverage, out)?;
        if it.has_margin_type {
            write!(out, " margin={}", lower(it.margin_type))?;
        }
        if it.has_wallet { write!(out, " wallet={}", short(it.wallet)) } else { Ok(()) }
    }

    fn write_algo(&self, it: &AlgoRequest, out: &mut impl Write) -> fmt::Result {
        write!(out, "{} {}{}", lower(it.kind), lower(it.side), self.at(it.instrument))?;
        write!(out, " {}", short(it.quantity))?;
        write_nonzero(" @ ", it.price, out)?;
        write_nonzero(" trigger=", it.trigger_price, out)?;
        write_nonzero(" callback=", it.callback_rate, out)?;
        write_position_side(it.position_side, out)?;
        let flags = [
            (it.working_type == WorkingType::MarkPrice, "on_mark"),
            (it.time_in_force == TimeInForce::Ioc, "ioc"),
            (it.time_in_force == TimeInForce::Fok, "fok"),
            (it.is_post_only, "post_only"),
            (it.is_reduce_only, "reduce_only"),
            (it.closes_position, "close_position"),
            (it.protects_price, "protect_price"),
        ];
        write_flags(&flags, out)?;
        if it.stp_mode != StpMode::None {
            write!(out, " stp={}", lower(it.stp_mode))?;
        }
        self.write_id("id", &it.client_algo_id, out)
    }

    /// Writes the events about contracts and about the settings of accounts.
    pub(super) fn write_futures_event(&self, event: &Event, out: &mut impl Write) -> fmt::Result {
        match event {
            Event::ContractDefined(it) => {
                write!(out, "contract in {}", self.asset(it.wallet))?;
                write!(out, " insurance={}", self.account(it.insurance))?;
                self.write_contract(&it.contract, out)
            }
            Event::ContractPricesSet(it) => {
                write!(out, "prices{} mark {}", self.at(it.instrument), short(it.mark))?;
                write!(out, " index {} rate {}", short(it.index), funding_rate(it.funding_rate))?;
                out.write_str(if it.is_pinned { ", pinned" } else { "" })
            }
            Event::FundingSettled(it) => {
                write!(out, "funding{} rate {}", self.at(it.instrument), funding_rate(it.rate))?;
                write!(out, " at mark {}", short(it.mark))
            }
            Event::PositionSettingsSet(it) => {
                write!(
                    out,
                    "settings {} {}x",
                    self.holder(it.account, it.instrument),
                    it.leverage
                )?;
                write!(out, " {}", lower(it.margin_type))
            }
            Event::PositionModeSet(it) => {
                write!(out, "hedge_mode {} {}", self.account(it.account), on_or_off(it.is_hedged))
            }
            Event::FundsMoved(it) => {
                write!(out, "transfer {} {}", self.account(it.account), short(it.amount))?;
                write!(out, " from {} to {}", self.asset(it.from), self.asset(it.to))
            }
            Event::CountdownSet(it) => {
                write!(out, "countdown {}", self.holder(it.account, it.instrument))?;
                match it.until {
                    Stamp::NEVER => out.write_str(" off"),
                    until => write!(out, " until {}", until.0),
                }
            }
            Event::PositionChanged(it) => self.write_position(it, out),
            Event::LiquidationBegan(it) => self.write_liquidation(it, out),
            _ => self.write_contract_order_event(event, out),
        }
    }

    fn write_contract_order_event(&self, event: &Event, out: &mut impl Write) -> fmt::Result {
        match event {
            Event::ContractTermsSet(ContractTermsSet { order, terms, .. }) => {
                write!(out, "terms #{order}")?;
                write_position_side(terms.position_side, out)?;
                write_flags(&[(terms.is_reduce_only, "reduce_only")], out)?;
                match terms.source {
                    OrderSource::Client => Ok(()),
                    OrderSource::Algo => write!(out, " by algo {}", terms.algo),
                    source => write!(out, " by {source}"),
                }
            }
            Event::ContractOptionsSet(it) => {
                match it.order {
                    OrderId::NONE => write!(out, "options of algo {}", it.algo)?,
                    order => write!(out, "options #{order}")?,
                }
                write_options(it.options, false, out)
            }
            Event::AlgoActivated(it) => write!(out, "algo {} trails", it.algo),
            Event::ModifyIdSet(it) => write!(out, "modification {} of #{}", it.modify_id, it.order),
            Event::OrderIdsSkipped(it) => write!(out, "order ids continue at {}", it.next),
            Event::ReduceOnlyCut(it) => {
                write!(out, "cut #{} from {}", it.order, short(it.quantity_before))?;
                write!(out, " to {}: position {}", short(it.quantity), short(it.position))?;
                write!(out, ", ahead {}", short(it.ahead))
            }
            Event::MarginLacked(it) => {
                write!(out, "margin {}", self.holder(it.account, it.instrument))?;
                write!(out, " needs {} and open loss {}", short(it.margin), short(it.open_loss))?;
                write!(out, ", available {}", short(it.available))
            }
            Event::AlgoAccepted(it) => {
                write!(out, "algo {} {} ", it.algo, self.account(it.request.account))?;
                self.write_algo(&it.request, out)
            }
            Event::AlgoChanged(it) => {
                write!(out, "algo {} {}", it.algo, lower(it.status))?;
                match it.status {
                    AlgoStatus::Rejected => write!(out, ": {}", it.reason),
                    _ if it.order != OrderId::NONE => write!(out, " with #{}", it.order),
                    _ => Ok(()),
                }
            }
            Event::PositionTakenOver(it) => {
                write!(out, "takeover{} ${} of #{}", self.at(it.instrument), it.trade, it.order)?;
                write!(out, " {} {} @ {}", lower(it.side), short(it.quantity), short(it.price))?;
                write!(out, " by {}", self.account(it.insurance))
            }
            _ => self.write_mirror_event(event, out),
        }
    }

    fn write_position(&self, it: &PositionChanged, out: &mut impl Write) -> fmt::Result {
        let Position { quantity, cost, wallet, .. } = it.position;
        write!(out, "position {}", self.holder(it.account, it.instrument))?;
        write_position_side(it.position_side, out)?;
        write!(out, " {} cost {}", short(quantity), short(cost))?;
        write_nonzero(" wallet ", wallet, out)?;
        write!(out, " ({})", it.cause)?;
        write_nonzero(", realised ", it.realised, out)?;
        match it.payment.0.signum() {
            0 => Ok(()),
            1 => write!(out, ", received {}", short(it.payment)),
            _ => write!(out, ", paid {}", short(it.payment).trim_start_matches('-')),
        }
    }

    fn write_liquidation(&self, it: &LiquidationBegan, out: &mut impl Write) -> fmt::Result {
        write!(out, "liquidation {}", self.holder(it.account, it.instrument))?;
        write_position_side(it.position_side, out)?;
        write!(out, " {} {}", short(it.quantity), lower(it.margin_type))?;
        write!(out, " at mark {}: equity {}", short(it.mark), short(it.equity))?;
        write!(out, ", maintenance margin {}", short(it.maintenance_margin))?;
        write!(out, ", limit {}", short(it.price))
    }

    /// The account, and the symbol unless there is only one.
    fn holder(&self, account: AccountId, instrument: InstrumentId) -> String {
        self.account(account) + &self.at(instrument)
    }
}

fn funding_rate(rate: i64) -> String {
    short(Amount(rate.into()))
}

fn write_position_side(side: PositionSide, out: &mut impl Write) -> fmt::Result {
    match side {
        PositionSide::Both => Ok(()),
        _ => write!(out, " position={}", lower(side)),
    }
}

/// Writes the words whose flag is set.
fn write_flags(flags: &[(bool, &str)], out: &mut impl Write) -> fmt::Result {
    flags.iter().filter(|(is_set, _)| *is_set).try_for_each(|(_, word)| write!(out, " {word}"))
}

fn write_options(options: ContractOptions, is_restored: bool, out: &mut impl Write) -> fmt::Result {
    write_nonzero(" good_till=", options.good_till_s, out)?;
    if options.price_match != PriceMatch::None {
        write!(out, " match={}", lower(options.price_match))?;
    }
    write_flags(&[(options.ends_with_position, "with_position"), (is_restored, "restored")], out)
}
