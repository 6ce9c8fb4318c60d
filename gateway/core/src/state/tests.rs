//! Tests of the gateway core against a fake node.

use std::sync::Mutex;
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};

use protocol::command::{CancelAllOrders, Envelope, OrderRequest};
use protocol::event::{CommandRefused, OrderAccepted, RateLimitSet};
use protocol::{CommandPart, ExecutionId, RateLimitInterval, RateLimitKind};

use super::*;
use crate::latency::LatencySelection;
use crate::testing::{ALICE, FakeLink, INSTRUMENT, NOW, host};

/// A pending request that forwards its events to a channel.
struct ForwardingRequest(Sender<Vec<Event>>);

impl PendingRequest for ForwardingRequest {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, _: &mut Views) {
        self.0.send(executed.events.to_vec()).unwrap();
    }

    fn fail(self: Box<Self>, why: Failure) {
        panic!("{why:?}");
    }
}

#[test]
fn a_command_that_overtook_a_lost_one_gets_its_response_when_resent() {
    let reasons = [RejectReason::NumberGap, RejectReason::NumberGap, RejectReason::UnknownOrder];
    let (link, options) = (FakeLink::default(), Options::default());
    let views = Views::new(&options, host());
    let mut core = GatewayCore::new(Box::new(link.clone()), views, options);
    let (sender, receiver): (_, Receiver<Vec<Event>>) = channel();
    let envelope = Envelope::INTERNAL;
    let cancel = CancelAllOrders { envelope, account: ALICE, instrument: INSTRUMENT };
    let alice = super::CommandSender { account: ALICE, orders: 0, received_at: None };
    assert!(core.send(cancel.into(), alice, ForwardingRequest(sender)).is_ok());
    let sent = link.take_sent().remove(0);
    for reason in reasons {
        link.publish(&sent, &[CommandRefused { part: CommandPart::Whole, reason }.into()]);
    }
    for _ in 0..2 {
        core.pump().unwrap();
        assert_eq!(receiver.try_recv(), Err(TryRecvError::Empty));
    }
    core.pump().unwrap();
    let rejected = CommandRefused { part: CommandPart::Whole, reason: reasons[2] };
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

    fn wants_latency(&self) -> LatencySelection {
        LatencySelection { all: N == 2, accounts: vec![ALICE, AccountId(10 + N)] }
    }

    fn shut_down(&mut self, _: Stamp) {
        self.0.lock().unwrap().push((N, Notice::Shutdown));
    }
}

fn core_with_two_apis() -> (GatewayCore, FakeLink, Notices) {
    let (link, notices) = (FakeLink::default(), Notices::default());
    let options = Options { rate_limits: true, ..Options::default() };
    let views = Views::new(&options, host());
    let mut core = GatewayCore::new(Box::new(link.clone()), views, options);
    core.register(Recorder::<1>(Arc::clone(&notices)));
    core.register(Recorder::<2>(Arc::clone(&notices)));
    (core, link, notices)
}

fn any_command() -> Command {
    CancelAllOrders { envelope: Envelope::INTERNAL, account: ALICE, instrument: INSTRUMENT }.into()
}

/// Sends a request that counts as one order of Alice; its response comes through the receiver.
fn place(core: &mut GatewayCore) -> Receiver<Vec<Event>> {
    let (sender, receiver) = channel();
    let alice = super::CommandSender { account: ALICE, orders: 1, received_at: None };
    assert!(core.send(any_command(), alice, ForwardingRequest(sender)).is_ok());
    receiver
}

fn accepted(order: u64) -> Event {
    let request = OrderRequest { account: ALICE, instrument: INSTRUMENT, ..OrderRequest::EMPTY };
    OrderAccepted { order: OrderId(order), execution: ExecutionId(order), request }.into()
}

#[test]
fn two_apis_get_every_event_and_the_shutdown_in_registration_order() {
    let (mut core, link, notices) = core_with_two_apis();
    link.publish(&any_command(), &[accepted(1)]);
    core.catch_up().unwrap();
    core.shut_down();
    let responded = protocol::event::CommandAnswered { sequence: Sequence(1) }.into();
    let each =
        [Notice::Began, Notice::Event(accepted(1)), Notice::Event(responded), Notice::Shutdown];
    let expected: Vec<_> = each.into_iter().flat_map(|it| [(1, it.clone()), (2, it)]).collect();
    assert_eq!(*notices.lock().unwrap(), expected);
}

#[test]
fn two_apis_get_only_the_responses_to_their_own_requests() {
    let (mut core, link, _) = core_with_two_apis();
    let (of_first, of_second) = (place(&mut core), place(&mut core));
    let sent = link.take_sent();
    link.publish(&sent[1], &[accepted(1)]);
    core.catch_up().unwrap();
    assert_eq!(of_first.try_recv(), Err(TryRecvError::Empty));
    link.publish(&sent[0], &[accepted(2)]);
    core.catch_up().unwrap();
    for (responses, order) in [(of_first, 2), (of_second, 1)] {
        let orders: Vec<_> = responses.try_iter().map(|events| placed(&events)).collect();
        assert_eq!(orders, [(order, 1)]);
    }
}

#[test]
fn two_apis_share_the_order_count_limit_of_an_account() {
    let (mut core, link, _) = core_with_two_apis();
    let (kind, interval) = (RateLimitKind::Orders, RateLimitInterval::Second);
    let limit = RateLimitSet { kind, interval, interval_count: 10, limit: 2 };
    link.publish(&any_command(), &[limit.into()]);
    core.catch_up().unwrap();
    let _of_first = place(&mut core);
    link.publish(&link.take_sent()[0], &[accepted(1)]);
    core.catch_up().unwrap();
    assert!(core.may_place(ALICE, 1, NOW).is_ok());
    let _of_second = place(&mut core);
    assert!(core.may_place(ALICE, 1, NOW).is_err(), "one accepted, one in flight");
}

#[test]
fn futures_have_rate_limits_of_their_own() {
    let (mut core, _, _) = core_with_two_apis();
    assert!(core.count_futures_orders(ALICE, 298, NOW).is_ok());
    assert_eq!(core.count_futures_orders(ALICE, 3, NOW).map_err(|it| it.limit), Err(300));
    assert!(core.count_futures_orders(ALICE, 2, NOW).is_ok(), "the rejected batch did not count");
    let client = ClientId::Address([192, 0, 2, 1].into());
    assert!(core.charge_in(LimitScope::Futures, &client, 2_400, NOW).is_ok());
    for _ in 0..=limits::REJECTIONS_MAX {
        assert!(core.charge_in(LimitScope::Futures, &client, 1, NOW).is_err());
    }
    assert_eq!(core.views.limits.bans(NOW).len(), 1);
    assert!(core.charge(&client, 1, NOW).is_ok() && core.may_place(ALICE, 1, NOW).is_ok());
    core.views.limits.lift_ban(&client);
    assert!(core.charge_in(LimitScope::Futures, &client, 1, NOW).is_ok());
}

#[test]
fn the_latencies_that_two_apis_want_are_merged() {
    let LatencySelection { all, accounts } = core_with_two_apis().0.apis.wants_latency();
    assert_eq!((all, accounts), (true, vec![ALICE, AccountId(11), AccountId(12)]));
}

#[test]
fn the_state_of_an_api_is_found_by_its_type() {
    let (mut core, _, notices) = core_with_two_apis();
    core.apis.get_mut::<Recorder<2>>().0 = Notices::default();
    assert!(Arc::ptr_eq(&core.apis.get::<Recorder<1>>().0, &notices));
    assert!(!Arc::ptr_eq(&core.apis.get::<Recorder<2>>().0, &notices));
}
