//! Tests of the gateway core against a fake node.

use std::sync::Arc;
use std::sync::Mutex;
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};

use protocol::command::{CancelAllOrders, Envelope, OrderRequest};
use protocol::event::CommandBegan;
use protocol::event::{CommandRefused, OrderAccepted, RateLimitSet};
use protocol::{AccountId, Command, Event, OrderId, RejectReason, Sequence, Stamp};
use protocol::{CommandPart, ExecutionId, RateLimitInterval, RateLimitKind};

use super::limits::{ClientId, LimitScope};
use super::order_core::placed;
use super::publishers::LatencyPublisher;
use super::*;
use crate::latency::LatencySelection;
use crate::testing::{ALICE, FakeLink, INSTRUMENT, NOW, gateway};
use crate::{Gateway, Options};

/// A pending request that forwards its events to a channel.
struct ForwardingRequest(Sender<Vec<Event>>);

impl PendingRequest for ForwardingRequest {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, _: &OrderState) {
        self.0.send(executed.events.to_vec()).unwrap();
    }

    fn fail(self: Box<Self>, why: Failure) {
        panic!("{why:?}");
    }
}

#[test]
fn a_command_that_overtook_a_lost_one_gets_its_response_when_resent() {
    let (gateway, link, _) = gateway_with_two_apis();
    let receiver = place(&gateway, 0).unwrap();
    let sent = link.take_sent().remove(0);
    for reason in [RejectReason::NumberGap, RejectReason::NumberGap, RejectReason::UnknownOrder] {
        assert_eq!(receiver.try_recv(), Err(TryRecvError::Empty));
        link.publish(&sent, &[CommandRefused { part: CommandPart::Whole, reason }.into()]);
        gateway.current_views().unwrap();
    }
    let rejected = CommandRefused { part: CommandPart::Whole, reason: RejectReason::UnknownOrder };
    assert!(receiver.try_recv().unwrap().contains(&rejected.into()));
}

#[derive(Debug, Clone, PartialEq)]
enum Notice {
    Began,
    Event(Event),
    Shutdown,
}

/// What the APIs were notified of, in order, each with the API's number.
type Notices = Arc<Mutex<Vec<(u32, Notice)>>>;

/// An API that records its notifications. Each number is a type of its own.
struct Recorder<const N: u32>(Notices);

impl<const N: u32> ClientApi for Recorder<N> {
    fn began(&mut self, _: &CommandBegan, _: &Views) {
        self.0.lock().unwrap().push((N, Notice::Began));
    }

    fn apply(&mut self, event: &Event, _: &CommandBegan, _: &Views) {
        self.0.lock().unwrap().push((N, Notice::Event(event.clone())));
    }

    fn shut_down(&mut self, _: Stamp) {
        self.0.lock().unwrap().push((N, Notice::Shutdown));
    }
}

impl<const N: u32> LatencyPublisher for Recorder<N> {
    fn wants_latency(&self) -> LatencySelection {
        LatencySelection { all: N == 2, accounts: vec![ALICE, AccountId(10 + N)] }
    }

    fn publish_latency(&mut self, _: &crate::latency::LatencyReport, _: (Stamp, u64)) {}
}

fn gateway_with_two_apis() -> (Arc<Gateway>, FakeLink, Notices) {
    let (link, notices) = (FakeLink::default(), Notices::default());
    let gateway =
        gateway(&Options { rate_limits: true, order_threads: 2, ..Options::default() }, &link);
    let first = gateway.views().register(Recorder::<1>(Arc::clone(&notices)));
    let second = gateway.views().register(Recorder::<2>(Arc::clone(&notices)));
    gateway.views().latency_publishers.add(first);
    gateway.views().latency_publishers.add(second);
    (gateway, link, notices)
}

fn any_command() -> Command {
    CancelAllOrders { envelope: Envelope::INTERNAL, account: ALICE, instrument: INSTRUMENT }.into()
}

/// Sends an order of Alice from a thread that reads no events first. Returns `None` if she is over her limit.
fn place(gateway: &Gateway, thread: usize) -> Option<Receiver<Vec<Event>>> {
    let ((sender, receiver), mut core) = (channel(), gateway.order_threads[thread].lock());
    let reservation = Some(core.reserve_orders(ALICE, 1, NOW).ok()?);
    let alice = CommandSender { reservation, ..CommandSender::of(ALICE) };
    assert!(core.send(any_command(), alice, Box::new(ForwardingRequest(sender))).is_ok());
    Some(receiver)
}

fn accepted(order: u64) -> Event {
    let request = OrderRequest { account: ALICE, instrument: INSTRUMENT, ..OrderRequest::EMPTY };
    OrderAccepted { order: OrderId(order), execution: ExecutionId(order), request }.into()
}

#[test]
fn two_apis_get_every_event_and_the_shutdown_in_registration_order() {
    let (gateway, link, notices) = gateway_with_two_apis();
    link.publish(&any_command(), &[accepted(1)]);
    gateway.current_views().unwrap();
    gateway.shut_down();
    let responded = protocol::event::CommandAnswered { sequence: Sequence(1) }.into();
    let each =
        [Notice::Began, Notice::Event(accepted(1)), Notice::Event(responded), Notice::Shutdown];
    let expected: Vec<_> = each.into_iter().flat_map(|it| [(1, it.clone()), (2, it)]).collect();
    assert_eq!(*notices.lock().unwrap(), expected);
}

#[test]
fn two_threads_get_only_the_responses_to_their_own_requests() {
    let (gateway, link, _) = gateway_with_two_apis();
    let (of_first, of_second) = (place(&gateway, 0).unwrap(), place(&gateway, 1).unwrap());
    let sent = link.take_sent();
    link.publish(&sent[1], &[accepted(1)]);
    gateway.current_views().unwrap();
    assert_eq!(of_first.try_recv(), Err(TryRecvError::Empty));
    link.publish(&sent[0], &[accepted(2)]);
    gateway.current_views().unwrap();
    for (responses, order) in [(of_first, 2), (of_second, 1)] {
        let orders: Vec<_> = responses.try_iter().map(|events| placed(&events)).collect();
        assert_eq!(orders, [(order, 1)]);
    }
}

#[test]
fn two_threads_share_the_order_count_limit_of_an_account() {
    let (gateway, link, _) = gateway_with_two_apis();
    let (kind, interval) = (RateLimitKind::Orders, RateLimitInterval::Second);
    let limit = RateLimitSet { kind, interval, interval_count: 10, limit: 2 };
    link.publish(&any_command(), &[limit.into()]);
    gateway.current_views().unwrap();
    let _first = place(&gateway, 0).unwrap();
    link.publish(&link.take_sent()[0], &[accepted(1)]);
    gateway.order_threads[1].lock().catch_up().unwrap();
    let _second =
        place(&gateway, 1).expect("the first counts once, although its own thread still awaits it");
    assert!(place(&gateway, 0).is_none(), "one accepted, one in flight");
    let rejected = CommandRefused { part: CommandPart::Whole, reason: RejectReason::UnknownOrder };
    link.publish(&link.take_sent()[0], &[rejected.into()]);
    gateway.current_views().unwrap();
    assert!(place(&gateway, 0).is_some() && place(&gateway, 1).is_none());
}

#[test]
fn futures_have_rate_limits_of_their_own() {
    let mut limits = limits::Limits::new(&Options { rate_limits: true, ..Options::default() });
    assert!(limits.count_futures_orders(ALICE, 298, NOW).is_ok());
    assert_eq!(limits.count_futures_orders(ALICE, 3, NOW).map_err(|it| it.limit), Err(300));
    assert!(limits.count_futures_orders(ALICE, 2, NOW).is_ok(), "the rejected batch did not count");
    let client = ClientId::Address([192, 0, 2, 1].into());
    assert!(limits.charge(LimitScope::Futures, &client, 2_400, NOW).is_ok());
    for _ in 0..=limits::REJECTIONS_MAX {
        assert!(limits.charge(LimitScope::Futures, &client, 1, NOW).is_err());
    }
    assert_eq!(limits.bans(NOW).len(), 1);
    assert!(
        limits.charge(LimitScope::Spot, &client, 1, NOW).is_ok()
            && limits.reserve_orders((0, 0), ALICE, 1, NOW).is_ok()
    );
    limits.lift_ban(&client);
    assert!(limits.charge(LimitScope::Futures, &client, 1, NOW).is_ok());
}

#[test]
fn the_latencies_that_two_apis_want_are_merged() {
    let LatencySelection { all, accounts } =
        gateway_with_two_apis().0.views().latency_publishers.wants_latency();
    assert_eq!((all, accounts), (true, vec![ALICE, AccountId(11), AccountId(12)]));
}

#[test]
fn the_commands_do_not_depend_on_which_threads_send_them() {
    let commands = |threads: [usize; 4]| {
        let (gateway, link, _) = gateway_with_two_apis();
        threads.map(|thread| {
            let (_response, sent) = (place(&gateway, thread), link.take_sent().remove(0));
            link.publish(&sent, &[]);
            gateway.current_views().unwrap();
            sent
        })
    };
    assert_eq!(commands([0, 0, 0, 0]), commands([1, 0, 1, 1]));
}
