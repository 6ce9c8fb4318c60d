//! Mirror commands. The mirror's account may also trade on its own, and its source may send anything.

use protocol::mirror::*;
use protocol::synthetic::*;
use protocol::*;

use super::values::*;
use crate::choices::Choices;

pub(super) fn command(choices: &mut Choices<'_>) -> Command {
    let envelope = Envelope::INTERNAL;
    match choices.byte() {
        0..48 => {
            let policy = MirrorPolicy {
                impact: choices.pick(ImpactPolicy::ALL),
                impact_ms: choices.pick(&[1, 1_000, 1_000, IMPACT_MS_MAX, 0]),
                queue: choices.pick(QueuePolicy::ALL),
                crossing: choices.pick(CrossingPolicy::ALL),
                depth: 0,
                withdrawn_status: choices.pick(MirrorPolicy::WITHDRAWN_STATUSES),
            };
            SetMirror { envelope, symbol: symbol(choices), account: account_name(choices), policy }
                .into()
        }
        48..56 => {
            let (symbol, keeps_orders) = (symbol(choices), choices.byte() < 64);
            WithdrawMirror { envelope, symbol, reason: Text::EMPTY, keeps_orders }.into()
        }
        56 => {
            let book = SourceMessage { id: choices.extreme(), time: Stamp(choices.extreme()) };
            let position = SourcePosition { book, trade: book };
            SetSourcePosition { envelope, instrument: instrument(choices), position }.into()
        }
        57..60 => {
            let count = choices.pick(&[0, 1, 1_000, u64::MAX]);
            SkipTradeIds { envelope, instrument: instrument(choices), count }.into()
        }
        160.. => {
            let mut rate = || choices.pick(&[0, 0, 20_000, 1_000_000, BookShape::RATE_MAX]);
            let shape =
                BookShape { spread: rate(), slippage: rate(), depth: Quantity(quantity(choices)) };
            let mut points = [SourcePoint::NONE; POINTS_PER_COMMAND];
            points.iter_mut().take(1 + choices.below(6)).for_each(|it| *it = point(choices));
            PlayTrades {
                envelope,
                instrument: instrument(choices),
                shape,
                points,
                is_last: choices.byte() < 224,
            }
            .into()
        }
        _ => {
            let mut changes = [SourceChange::NONE; CHANGES_PER_COMMAND];
            changes.iter_mut().take(1 + choices.below(4)).for_each(|it| *it = change(choices));
            let (instrument, scope) = (instrument(choices), choices.pick(UpdateScope::ALL));
            let (is_first, is_last) = (choices.byte() < 224, choices.byte() < 224);
            UpdateMirror { envelope, instrument, is_first, is_last, scope, changes }.into()
        }
    }
}

fn change(choices: &mut Choices<'_>) -> SourceChange {
    SourceChange {
        is_trade: choices.byte() < 80,
        side: choices.pick(Side::ALL),
        price: Price(price(choices)),
        order: choices.pick(&[0, 0, 0, 0, 1, 2, 3, u64::MAX]),
        quantity: Quantity(quantity(choices)),
    }
}

fn point(choices: &mut Choices<'_>) -> SourcePoint {
    SourcePoint {
        stamp: Stamp(0),
        price: Price(price(choices)),
        quantity: Quantity(quantity(choices)),
        taker: choices.pick(Side::ALL),
        is_trade: choices.byte() < 160,
        is_continuous: choices.byte() < 160,
    }
}
