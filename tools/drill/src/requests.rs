//! The orders and cancels that the traders have sent, with their outcomes.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::ops::Range;
use std::path::Path;

use load::failover::{OrderEvent, OrderResult};

/// The table grows in blocks, because copying millions of orders would delay the traders.
const BLOCK_LENGTH: usize = 1 << 16;
/// An order is late if its response takes this much longer than the fastest one.
pub(super) const LATE_US: u64 = 100_000;
/// A cancel gets this code if its order was filled first.
const CODE_ALREADY_CLOSED: i32 = -2011;

/// The outcome of an order as its trader knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OrderOutcome {
    /// According to its response, or to a later query.
    Accepted {
        order: u64,
    },
    /// Reported as not executed.
    Rejected {
        code: i32,
    },
    Unknown,
}

/// How a trader's wait for a response has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Completion {
    InFlight,
    Response,
    /// The node closed the connection.
    Closed,
    /// The node was silent, or responded that the outcome is unknown.
    Timeout,
}

/// An order or a cancel as its trader saw it. Times count from the start of the drill.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Request {
    /// Its time in the schedule.
    pub(super) due_us: u64,
    pub(super) sent_us: u64,
    pub(super) ended_us: u64,
    /// The node to which it was sent, from 1.
    pub(super) node: u8,
    pub(super) is_cancel: bool,
    pub(super) completion: Completion,
    pub(super) outcome: OrderOutcome,
}

const _: () =
    assert!(size_of::<Request>() <= 48, "five million must fit into a quarter of a gigabyte");

impl Request {
    pub(super) fn has_response(&self) -> bool {
        self.completion == Completion::Response
    }

    /// Whether its own response has accepted it.
    pub(super) fn is_accepted(&self) -> bool {
        self.has_response() && matches!(self.outcome, OrderOutcome::Accepted { .. })
    }

    /// The error code of its response. A cancel that comes too late is a part of normal trading, and has none.
    pub(super) fn rejection(&self) -> Option<i32> {
        let OrderOutcome::Rejected { code } = self.outcome else { return None };
        (self.has_response() && code != CODE_ALREADY_CLOSED).then_some(code)
    }

    /// It includes the time for which the order could not be sent.
    pub(super) fn latency_us(&self) -> u64 {
        self.ended_us.saturating_sub(self.due_us)
    }
}

/// By number, which is the order in which they were sent.
#[derive(Debug, Default)]
pub(super) struct Requests {
    blocks: Vec<Vec<Request>>,
    count: usize,
    /// The shortest time in which an order was accepted.
    round_trip_us: Option<u64>,
}

impl Requests {
    pub(super) fn add(&mut self, event: &OrderEvent) {
        match *event {
            OrderEvent::Sent { number, node, due_ns, sent_ns, is_cancel } => {
                assert_eq!(number as usize, self.count, "each order is sent once");
                self.push(Request {
                    due_us: due_ns / 1_000,
                    sent_us: sent_ns / 1_000,
                    ended_us: 0,
                    node: node as u8 + 1,
                    is_cancel,
                    completion: Completion::InFlight,
                    outcome: OrderOutcome::Unknown,
                });
            }
            OrderEvent::Ended { number, at_ns, result } => {
                let request = self.get_mut(number as usize);
                request.ended_us = at_ns / 1_000;
                request.completion = Completion::Response;
                match result {
                    OrderResult::Accepted { order } => {
                        request.outcome = OrderOutcome::Accepted { order }
                    }
                    OrderResult::Rejected { code } => {
                        request.outcome = OrderOutcome::Rejected { code: code as i32 }
                    }
                    OrderResult::Unknown(order) if order.is_closed => {
                        request.completion = Completion::Closed
                    }
                    OrderResult::Unknown(_) => request.completion = Completion::Timeout,
                }
                if request.is_accepted() {
                    let time_us = request.ended_us.saturating_sub(request.sent_us);
                    self.round_trip_us = Some(self.round_trip_us.unwrap_or(time_us).min(time_us));
                }
            }
        }
    }

    pub(super) fn push(&mut self, request: Request) {
        if self.count.is_multiple_of(BLOCK_LENGTH) {
            self.blocks.push(Vec::with_capacity(BLOCK_LENGTH));
        }
        self.blocks[self.count / BLOCK_LENGTH].push(request);
        self.count += 1;
    }

    /// The part of each latency that comes from the distance to the nodes.
    pub(super) fn round_trip_us(&self) -> u64 {
        self.round_trip_us.unwrap_or(0)
    }

    /// Whether the response came long after the order's time in the schedule, for this distance.
    pub(super) fn is_late(&self, request: &Request) -> bool {
        request.latency_us() > self.round_trip_us() + LATE_US
    }

    pub(super) const fn count(&self) -> usize {
        self.count
    }

    pub(super) fn get(&self, number: usize) -> &Request {
        &self.blocks[number / BLOCK_LENGTH][number % BLOCK_LENGTH]
    }

    pub(super) fn get_mut(&mut self, number: usize) -> &mut Request {
        &mut self.blocks[number / BLOCK_LENGTH][number % BLOCK_LENGTH]
    }

    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &Request> {
        self.blocks.iter().flatten()
    }

    /// The numbers of the orders that were sent in this time.
    pub(super) fn sent_in(&self, time_us: Range<u64>) -> Range<usize> {
        let sent_before = |us: u64| {
            self.blocks
                .iter()
                .map(|block| block.partition_point(|request| request.sent_us < us))
                .sum()
        };
        sent_before(time_us.start)..sent_before(time_us.end)
    }

    /// The orders that were sent from this time on and accepted by their responses, the newest first.
    pub(super) fn accepted_after(&self, sent_us: u64) -> impl Iterator<Item = &Request> {
        let later = self.iter().rev().take_while(move |request| request.sent_us >= sent_us);
        later.filter(|request| request.is_accepted())
    }

    /// Writes `orders.csv` into this folder.
    pub(super) fn write_to(&self, folder: &Path) -> io::Result<()> {
        let mut file = BufWriter::new(File::create(folder.join("orders.csv"))?);
        writeln!(
            file,
            "number,node,is_cancel,due_us,sent_us,ended_us,completion,order_id,error_code"
        )?;
        for (number, request) in self.iter().enumerate() {
            let Request { due_us, sent_us, ended_us, node, is_cancel, completion, outcome } =
                request;
            write!(
                file,
                "{number},{node},{is_cancel},{due_us},{sent_us},{ended_us},{completion:?},"
            )?;
            match outcome {
                OrderOutcome::Accepted { order } => writeln!(file, "{order},")?,
                OrderOutcome::Rejected { code } => writeln!(file, ",{code}")?,
                OrderOutcome::Unknown => writeln!(file, ",")?,
            }
        }
        file.flush()
    }
}

/// The number in a client order id `DRILL-NUMBER`. `None` if the id is not of this drill's traders.
pub(super) fn number_of(drill: &str, client_order_id: &str) -> Option<usize> {
    client_order_id.strip_prefix(drill)?.strip_prefix('-')?.parse().ok()
}

#[cfg(test)]
impl Request {
    /// An order to node 1 that was sent on time and got a response.
    pub(super) fn example(time_us: Range<u64>, outcome: OrderOutcome) -> Request {
        Request {
            due_us: time_us.start,
            sent_us: time_us.start,
            ended_us: time_us.end,
            node: 1,
            is_cancel: false,
            completion: Completion::Response,
            outcome,
        }
    }
}
