//! Tests of the definition of an outage, on a model of a cluster whose times the tests supply.

use std::ops::Range;

use super::Waits;
use crate::requests::{Completion, OrderOutcome, Request, Requests};

const FAULT_MS: u64 = 3_000;
const END_MS: u64 = 20_000;

#[derive(Clone)]
struct Model {
    /// The time between two orders.
    interval_ms: u64,
    round_trip_ms: u64,
    /// The cluster responds only at multiples of this time: before the fault, and after it.
    batch_ms: [u64; 2],
    /// The start and the length of each time in which it does not respond.
    pauses_ms: Vec<(u64, u64)>,
}

const NEAR: Model =
    Model { interval_ms: 1, round_trip_ms: 2, batch_ms: [1, 1], pauses_ms: Vec::new() };
const FAR: Model =
    Model { interval_ms: 20, round_trip_ms: 300, batch_ms: [1, 1], pauses_ms: Vec::new() };
const SLOW: Model =
    Model { interval_ms: 1, round_trip_ms: 2, batch_ms: [200, 200], pauses_ms: Vec::new() };

impl Model {
    fn paused(self, pauses_ms: &[(u64, u64)]) -> Model {
        Model { pauses_ms: pauses_ms.to_vec(), ..self }
    }

    fn requests(&self) -> Requests {
        let mut requests = Requests::default();
        for due_ms in (0..END_MS).step_by(self.interval_ms as usize) {
            let arrived_ms = due_ms + self.round_trip_ms / 2;
            let batch_ms = self.batch_ms[usize::from(arrived_ms >= FAULT_MS)];
            let mut served_ms = arrived_ms.next_multiple_of(batch_ms);
            for &(start_ms, length_ms) in &self.pauses_ms {
                if served_ms > start_ms {
                    served_ms = served_ms.max(start_ms + length_ms);
                }
            }
            let time_us = us(due_ms..served_ms + self.round_trip_ms / 2);
            requests.push(Request::example(time_us, OrderOutcome::Accepted { order: 1 }));
        }
        requests
    }

    fn outage_ms(&self) -> [u64; 2] {
        outage_ms(&self.requests())
    }
}

const fn us(time_ms: Range<u64>) -> Range<u64> {
    time_ms.start * 1_000..time_ms.end * 1_000
}

/// The longest outage, and the downtime.
fn outage_ms(requests: &Requests) -> [u64; 2] {
    let waits = Waits::of(0..requests.count(), requests);
    let outages = waits.outages(&us(1_000..FAULT_MS), &(FAULT_MS * 1_000..u64::MAX));
    [outages.longest_us() / 1_000, outages.total_us() / 1_000]
}

#[test]
fn responses_that_are_as_slow_as_before_the_fault_are_no_outage() {
    let far_with_few_orders = Model { interval_ms: 500, ..FAR };
    let far_and_slow = Model { round_trip_ms: 300, ..SLOW };
    for model in [NEAR, FAR, SLOW, far_with_few_orders, far_and_slow] {
        assert_eq!(model.outage_ms(), [0, 0]);
    }
}

#[test]
fn a_pause_has_its_whole_length_at_any_distance_and_on_a_slow_machine() {
    let pauses = [(4_000, 2_000), (9_000, 600)];
    assert_eq!(NEAR.paused(&pauses).outage_ms(), [2_000, 2_600]);
    assert_eq!(SLOW.paused(&pauses).outage_ms(), [2_000, 2_600]);
    // The last order before each pause was served 10 ms before it.
    assert_eq!(FAR.paused(&pauses).outage_ms(), [2_010, 2_620]);
}

#[test]
fn a_far_client_sees_a_pause_that_is_shorter_than_its_round_trip() {
    assert_eq!(FAR.paused(&[(4_000, 100)]).outage_ms(), [110, 110]);
}

#[test]
fn short_waits_do_not_add_up_but_the_longest_of_them_is_the_outage() {
    let short = [(4_000, 10), (5_000, 49), (6_000, 30)];
    assert_eq!(NEAR.paused(&short).outage_ms(), [49, 49]);
    assert_eq!(NEAR.paused(&[(4_000, 49), (5_000, 50), (6_000, 60)]).outage_ms(), [60, 110]);
}

#[test]
fn a_cluster_that_is_slower_after_the_fault_is_down_once_its_waits_are_half_as_long_again() {
    assert_eq!(Model { batch_ms: [200, 300], ..SLOW }.outage_ms(), [0, 0]);
    // From the fault to the last response, nothing was served between the batches.
    assert_eq!(Model { batch_ms: [200, 500], ..SLOW }.outage_ms(), [500, 17_000]);
}

#[test]
fn a_latency_that_rises_and_stays_is_an_outage_only_while_no_response_arrives() {
    let mut requests = NEAR.requests();
    for number in 4_000..requests.count() {
        requests.get_mut(number).ended_us += 400_000;
    }
    assert_eq!(outage_ms(&requests), [401, 401]);
}

#[test]
fn one_pause_before_the_fault_hides_no_outage() {
    assert_eq!(NEAR.paused(&[(1_500, 1_000), (4_000, 300)]).outage_ms(), [300, 300]);
}

#[test]
fn a_wait_of_the_usual_length_is_an_outage_if_a_response_was_lost_in_it() {
    let mut requests = SLOW.requests();
    let lost = requests.get_mut(4_050);
    lost.completion = Completion::Closed;
    lost.ended_us = 4_100_000;
    assert_eq!(outage_ms(&requests), [200, 200]);
}
