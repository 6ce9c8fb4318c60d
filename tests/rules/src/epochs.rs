//! Fences and promotions at random points of random markets (docs/internals/rules-venue.md §34).

use model::Pair;
use protocol::command::SkipAllIds;
use protocol::epoch::{Fence, Promote, PromotionCause};
use protocol::random::Random;
use protocol::{Command, Envelope, Event, RejectReason, Stamp};
use random_log::{RandomLog, Shape, slots};

const SHAPE: Shape = Shape { instruments: 3, accounts: 6, open_orders: 80, bad_per_mille: 10 };
/// The venue is set up by then.
const FIRST_STEP: u32 = 500;

fn fence_or_promotion(pair: &Pair, random: &mut Random, now: Stamp) -> Command {
    let envelope = Envelope::INTERNAL;
    let epochs = pair.engine.epochs();
    let known = [epochs.current(), epochs.fence.map_or(0, |fence| fence.successor)];
    let next = if random.chance(1, 2) { random.pick(&known) } else { random.number() };
    if random.chance(1, 2) {
        return Fence { envelope, epoch: random.pick(&known), successor: random.number() }.into();
    }
    let cause = random.pick(PromotionCause::ALL);
    Promote { envelope, epoch: next, cause, complete_until: now }.into()
}

fn is_allowed_behind_a_fence(event: &Event) -> bool {
    matches!(
        event,
        Event::CommandBegan(_)
            | Event::CommandRefused(_)
            | Event::CommandAnswered(_)
            | Event::GatewayAdmitted(_)
            | Event::StateHashed(_)
    )
}

#[test]
fn engine_and_model_agree_and_nothing_changes_behind_a_fence() {
    let mut rejected = 0;
    let mut gaps = Vec::new();
    for seed in 0..16 {
        let mut log = if seed % 2 == 0 {
            RandomLog::extended(seed, SHAPE)
        } else {
            RandomLog::futures(seed, SHAPE)
        };
        let mut pair = Pair::new();
        let mut slots = slots();
        let mut random = Random::new(seed);
        for step in 0..4_000 {
            let mut next = log.next();
            if step > FIRST_STEP && random.chance(1, 300) {
                next.command = SkipAllIds {
                    envelope: *next.command.envelope(),
                    complete_until: Stamp(step.into()),
                }
                .into();
            }
            let (stamp, command) = slots.resolve(&next);
            let is_fenced = pair.engine.epochs().fence.is_some();
            let mut events =
                pair.apply(stamp, &command).unwrap_or_else(|differ| panic!("{differ}"));
            assert!(!is_fenced || events.iter().all(is_allowed_behind_a_fence), "{events:?}");
            if step > FIRST_STEP && random.chance(1, if is_fenced { 5 } else { 100 }) {
                let command = fence_or_promotion(&pair, &mut random, stamp);
                events.extend(
                    pair.apply(stamp, &command).unwrap_or_else(|differ| panic!("{differ}")),
                );
            }
            for event in &events {
                log.observe(event);
                match event {
                    Event::CommandRefused(refused) if refused.reason == RejectReason::Fenced => {
                        rejected += 1;
                    }
                    Event::Promoted(promoted) => gaps.push(promoted.id_gap),
                    _ => {}
                }
            }
        }
        pair.engine.check_invariants();
    }
    assert!(rejected > 1_000, "{rejected}");
    assert!(gaps.contains(&0) && gaps.iter().any(|gap| *gap > 0), "{gaps:?}");
}
