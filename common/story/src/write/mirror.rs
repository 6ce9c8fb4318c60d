//! Writes lines about mirrors and the clock of a recorded market.

use protocol::mirror::*;
use protocol::synthetic::{BookShape, SourcePoint};
use protocol::*;
use std::fmt::{self, Write};

use super::values::{lower, short, write_nonzero};
use super::wording::CommandFormatter;
use crate::words::quoted;

impl CommandFormatter<'_> {
    pub(super) fn write_mirror_command(
        &self,
        command: &Command,
        out: &mut impl Write,
    ) -> fmt::Result {
        match command {
            Command::SetMirror(it) => {
                write!(out, "mirror {} by {}", self.named(&it.symbol), self.named(&it.account))?;
                write_policy(&it.policy, out)
            }
            Command::WithdrawMirror(it) => {
                let verb = if it.keeps_orders { "ended" } else { "lost" };
                write!(
                    out,
                    "mirror {} {verb} {}",
                    self.named(&it.symbol),
                    quoted(it.reason.as_str())
                )
            }
            Command::UpdateMirror(it) => {
                write!(out, "mirror {} {}", self.symbol(it.instrument), it.scope)?;
                out.write_str(if it.is_first { "" } else { " ..." })?;
                for change in it.used() {
                    out.write_str(if change.is_trade { " traded " } else { " " })?;
                    write_source_entry(change.side, change.quantity, change.price, out)?;
                    write_nonzero(" order ", change.order, out)?;
                }
                out.write_str(if it.is_last { "" } else { " ..." })
            }
            Command::PlayTrades(it) => {
                let BookShape { spread, slippage, depth } = it.shape;
                let [spread, slippage] = [spread, slippage].map(|rate| short(Price(rate.into())));
                write!(out, "mirror {} plays spread {spread}", self.symbol(it.instrument))?;
                write!(out, " slippage {slippage} depth {}", short(depth))?;
                it.used().try_for_each(|point| write_point(point, out))?;
                out.write_str(if it.is_last { "" } else { " ..." })
            }
            Command::SetSourcePosition(set) => {
                let SourcePosition { book, trade } = set.position;
                write!(out, "mirror {} read", self.symbol(set.instrument))?;
                write!(out, " {} {} {} {}", book.id, book.time.0, trade.id, trade.time.0)
            }
            Command::SkipTradeIds(it) => {
                write!(out, "mirror {} skips {}", self.symbol(it.instrument), it.count)
            }
            Command::MoveClock(it) => write_movement(&it.movement, out),
            _ => self.write_order_command(command, out),
        }
    }

    pub(super) fn write_mirror_event(&self, event: &Event, out: &mut impl Write) -> fmt::Result {
        match event {
            Event::MirrorSet(it) if it.account == AccountId::NONE => {
                write!(out, "{} is no mirror any more", self.symbol(it.instrument))
            }
            Event::MirrorSet(it) => {
                write!(
                    out,
                    "mirror {} by {}",
                    self.symbol(it.instrument),
                    self.account(it.account)
                )?;
                write_policy(&it.policy, out)
            }
            Event::MirrorWithdrawn(it) => {
                write!(out, "mirror{} withdrawn: {}", self.at(it.instrument), it.reason)
            }
            Event::ImpactChanged(it) => {
                write!(out, "impact{} ", self.at(it.instrument))?;
                write_source_entry(it.side, it.taken, it.price, out)?;
                write_nonzero(" order ", it.order, out)?;
                write!(out, ", before {}", short(it.taken_before))
            }
            Event::SourceTraded(it) => {
                write!(out, "source trades{}", self.at(it.instrument))?;
                it.each().try_for_each(|(_, trade)| {
                    write!(out, " ${} ", trade.trade)?;
                    write_source_entry(trade.taker_side, trade.quantity, trade.price, out)
                })
            }
            Event::SyntheticBookSet(it) => {
                write!(out, "synthetic book{}", self.at(it.instrument))?;
                Side::ALL.iter().try_for_each(|&side| match it.book.levels(side).next() {
                    Some((price, quantity)) => {
                        out.write_str(" ")?;
                        write_source_entry(side, quantity, price, out)
                    }
                    None => out.write_str(" empty"),
                })
            }
            Event::SourcePositionSet(set) => {
                let SourcePosition { book, trade } = set.position;
                let at = self.at(set.instrument);
                write!(
                    out,
                    "the source{at} is read up to update {} and trade {}",
                    book.id, trade.id
                )
            }
            Event::TradeIdsSkipped(it) => {
                write!(out, "{} trade ids{} are skipped", it.count, self.at(it.instrument))
            }
            Event::OrderRequeued(it) => write!(out, "requeued #{}", it.order),
            Event::ClockMoved(it) => write_movement(&it.movement, out),
            _ => Ok(()),
        }
    }
}

fn write_policy(it: &MirrorPolicy, out: &mut impl Write) -> fmt::Result {
    write!(out, " impact={} ms={} queue={}", it.impact, it.impact_ms, it.queue)?;
    write!(out, " crossing={} depth={} status={}", it.crossing, it.depth, it.withdrawn_status)
}

fn write_source_entry(
    side: Side,
    quantity: Quantity,
    price: Price,
    out: &mut impl Write,
) -> fmt::Result {
    write!(out, "{} {} @ {}", lower(side), short(quantity), short(price))
}

fn write_point(it: &SourcePoint, out: &mut impl Write) -> fmt::Result {
    out.write_str(if it.is_continuous { " moves " } else { " jumps " })?;
    out.write_str(if it.is_trade { "traded " } else { "" })?;
    write_source_entry(it.taker, it.quantity, it.price, out)?;
    write_nonzero(" time ", it.stamp.0, out)
}

fn write_movement(it: &ClockMove, out: &mut impl Write) -> fmt::Result {
    write!(out, "clock {}", it.action)?;
    write_nonzero(" speed=", Price(it.speed), out)?;
    if it.until == Stamp::NEVER { Ok(()) } else { write!(out, " until {}", it.until.0) }
}
