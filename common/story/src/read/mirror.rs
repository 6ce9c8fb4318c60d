//! Parses lines about mirrors and the clock of a recorded market. An account may be called `mirror` or
//! `clock`, so the first word alone does not identify these lines.
//!
//! ```text
//! mirror BTCUSDT by ACCOUNT|- [impact=decay] [ms=500] [queue=front] [crossing=whole] [depth=20] [status=HALT]
//! mirror BTCUSDT whole|changes|trades [...] [traded] buy 5 @ 100 [order 7] … [...]
//! mirror BTCUSDT plays spread 0.0002 slippage 0.0001 depth 5 moves|jumps [traded] buy 5 @ 100 [time STAMP] … [...]
//! mirror BTCUSDT skips 1000
//! mirror BTCUSDT read BOOK_ID BOOK_TIME TRADE_ID TRADE_TIME
//! mirror BTCUSDT lost|ended "reason"       clock pause|step|run|jump [speed=10] [until STAMP]
//! ```
//! `...` marks that an update has earlier or later parts.

use protocol::mirror::*;
use protocol::synthetic::*;
use protocol::*;

use super::words::*;

const ENVELOPE: Envelope = Envelope::INTERNAL;

/// Whether the words that follow `mirror` form a mirror command.
pub(super) fn is_mirror_line(words: &Words<'_>) -> bool {
    let is_verb = |it: &&str| {
        ["by", "lost", "ended", "plays", "skips", "read"].contains(it)
            || UpdateScope::parse(it).is_some()
    };
    words.0.get(1).is_some_and(is_verb)
}

/// `next_instrument` reads a symbol and returns its id.
pub(super) fn parse_mirror(
    words: &mut Words<'_>,
    next_instrument: impl FnOnce(&mut Words<'_>) -> ParseResult<InstrumentId>,
) -> ParseResult<Command> {
    let verb = words.0.remove(1).unwrap_or_default();
    if let Some(scope) = UpdateScope::parse(verb) {
        let instrument = next_instrument(words)?;
        return parse_update(instrument, scope, words);
    }
    if verb == "plays" {
        let instrument = next_instrument(words)?;
        return parse_points(instrument, words);
    }
    if verb == "read" {
        let instrument = next_instrument(words)?;
        let book = SourceMessage { id: next_number(words)?, time: Stamp(next_number(words)?) };
        let trade = SourceMessage { id: next_number(words)?, time: Stamp(next_number(words)?) };
        let position = SourcePosition { book, trade };
        return Ok(SetSourcePosition { envelope: ENVELOPE, instrument, position }.into());
    }
    if verb == "skips" {
        let (instrument, count) = (next_instrument(words)?, next_number(words)?);
        return Ok(SkipTradeIds { envelope: ENVELOPE, instrument, count }.into());
    }
    let symbol = next_name(words)?;
    if verb != "by" {
        let (reason, keeps_orders) = (next_name(words)?, verb == "ended");
        return Ok(WithdrawMirror { envelope: ENVELOPE, symbol, reason, keeps_orders }.into());
    }
    let (account, usual) = (next_name(words)?, MirrorPolicy::CONSERVATIVE);
    let policy = MirrorPolicy {
        impact: option(words, "impact", ImpactPolicy::parse, usual.impact)?,
        impact_ms: option(words, "ms", |it| it.parse().ok(), usual.impact_ms)?,
        queue: option(words, "queue", QueuePolicy::parse, usual.queue)?,
        crossing: option(words, "crossing", CrossingPolicy::parse, usual.crossing)?,
        depth: option(words, "depth", |it| it.parse().ok(), usual.depth)?,
        withdrawn_status: option(words, "status", InstrumentStatus::parse, usual.withdrawn_status)?,
    };
    Ok(SetMirror { envelope: ENVELOPE, symbol, account, policy }.into())
}

fn parse_update(
    instrument: InstrumentId,
    scope: UpdateScope,
    words: &mut Words<'_>,
) -> ParseResult<Command> {
    let is_first = !words.take("...");
    let mut changes = [SourceChange::NONE; CHANGES_PER_COMMAND];
    for change in &mut changes {
        if !["traded", "buy", "sell"].contains(&words.peek()) {
            break;
        }
        let (is_trade, side) = (words.take("traded"), next_word(words)?);
        let quantity = Quantity(parse_decimal(words.next("a quantity")?)?);
        let (price, order) = (Price(key_units(words, "@")?), key_number(words, "order", 0)?);
        *change = SourceChange { is_trade, side, price, order, quantity };
    }
    let is_last = !words.take("...");
    Ok(UpdateMirror { envelope: ENVELOPE, instrument, is_first, is_last, scope, changes }.into())
}

fn parse_points(instrument: InstrumentId, words: &mut Words<'_>) -> ParseResult<Command> {
    let shape = BookShape {
        spread: key_rate(words, "spread")?,
        slippage: key_rate(words, "slippage")?,
        depth: Quantity(key_units(words, "depth")?),
    };
    let mut points = [SourcePoint::NONE; POINTS_PER_COMMAND];
    for point in &mut points {
        let is_continuous = words.take("moves");
        if !is_continuous && !words.take("jumps") {
            break;
        }
        let (is_trade, taker) = (words.take("traded"), next_word(words)?);
        let quantity = Quantity(parse_decimal(words.next("a quantity")?)?);
        let (price, stamp) = (Price(key_units(words, "@")?), Stamp(key_number(words, "time", 0)?));
        *point = SourcePoint { stamp, price, quantity, taker, is_trade, is_continuous };
    }
    Ok(PlayTrades { envelope: ENVELOPE, instrument, shape, points, is_last: !words.take("...") }
        .into())
}

pub(super) fn parse_clock(action: ClockAction, words: &mut Words<'_>) -> ParseResult<Command> {
    words.next("an action")?;
    let speed = option(words, "speed", |it| parse_decimal(it).ok(), 0)?;
    let until = Stamp(key_number(words, "until", Stamp::NEVER.0)?);
    Ok(MoveClock { envelope: ENVELOPE, movement: ClockMove { action, speed, until } }.into())
}

fn option<T>(
    words: &mut Words<'_>,
    key: &str,
    parse: fn(&str) -> Option<T>,
    other: T,
) -> ParseResult<T> {
    let Some(text) = words.option(key) else { return Ok(other) };
    parse(text).ok_or_else(|| format!("`{text}` is not expected after {key}="))
}
