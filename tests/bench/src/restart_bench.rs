//! Benchmark of restart time: from the start of a killed exchange to its first response to an order, with
//! many open orders and many commands after the last snapshot.

use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use bus::Bus;
use clap::Args;
use colo::{Session, Update};
use protocol::hash::hash_bytes;
use protocol::{OrderId, Price, Quantity, SCALE, Side};
use sdk::{Credentials, Rest};

use crate::sandbox::{Process, Sandbox, wait_for};
use crate::{Result, machine};

const KEY: &str = "restart";
const SECRET: &str = "the-secret-of-the-bench";
/// Price levels of each side.
const LEVELS: u64 = 5_000;
const IN_FLIGHT: usize = 2_000;

#[derive(Debug, Args)]
pub struct Arguments {
    /// Open orders in the snapshot
    #[arg(long, default_value_t = 1_000_000)]
    orders: u64,
    /// Commands after it: orders and cancels in turn
    #[arg(long, default_value_t = 1_000_000)]
    tail: u64,
    /// Cancel any open order, not the oldest
    #[arg(long)]
    scattered: bool,
    /// Restarts of `run node`, and of `serve`
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..))]
    rounds: u8,
    /// Measure this build of `outcry` instead of the bench's own
    #[arg(long)]
    pub program: Option<PathBuf>,
}

/// Fills an exchange with orders, then kills and restarts it repeatedly.
pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let Arguments { orders, tail, rounds, .. } = *arguments;
    print(&machine::describe());
    let sandbox = Sandbox::new(arguments.program.clone(), &configuration())?;
    let mut node = sandbox.start(&["run", "node"])?;
    let mut gateway = Some(sandbox.start(&["run", "gateway"])?);
    // The trader stays attached to the end, because the node cancels the orders of a program that exits.
    let trader = Trader::fill(&sandbox, arguments)?;
    let mut last = trader.placed;
    print(&format!("{orders} open orders, a tail of {tail} commands; start to first response, ms"));
    for command in [&["run", "node"][..], &["serve"]] {
        let mut times = Vec::new();
        // A gateway that keeps running has read all events by the time it responds.
        order(gateway.as_ref().unwrap_or(&node), &mut last)?;
        gateway = gateway.filter(|_| command != ["serve"]);
        for _ in 0..rounds {
            drop(node);
            let began = Instant::now();
            node = sandbox.start(command)?;
            order(gateway.as_ref().unwrap_or(&node), &mut last)?;
            times.push(began.elapsed().as_millis());
        }
        let each = format!("{times:?}");
        times.sort_unstable();
        print(&format!("{:<10}median {:>6}  {each}", command.join(" "), times[times.len() / 2]));
    }
    Ok(())
}

/// Places an order over REST. It must get the id after the last one, which shows that no order was lost.
fn order(gateway: &Process, last: &mut u64) -> Result<()> {
    let base = gateway.http()?;
    let order = [
        ("symbol", "XY"),
        ("side", "BUY"),
        ("type", "LIMIT_MAKER"),
        ("quantity", "1"),
        ("price", "60"),
    ];
    let credentials = Credentials::new(KEY, SECRET);
    let body = Rest::new(base).signed(&credentials, "POST", "/api/v3/order", &order)?.text();
    *last += 1;
    match body.contains(&format!("\"orderId\":{last},")) {
        true => Ok(()),
        false => Err(format!("order {last} is answered with {body}").into()),
    }
}

fn configuration() -> String {
    format!(
        "[log]\nsnapshot_interval_s = 0\n\
         [[instrument]]\nsymbol = \"XY\"\nbase = \"X\"\nquote = \"Y\"\n\
         [[account]]\nname = \"maker\"\nbalances = {{ X = \"100000000\", Y = \"10000000000\" }}\n\
         [[account.key]]\nkey = \"{KEY}\"\nkind = \"hmac\"\nsecret = \"{SECRET}\"\n\
         permissions = [\"TRADE\", \"USER_DATA\", \"UNLIMITED\"]\n"
    )
}

/// Triggers the first snapshot and waits for it. The snapshot of the views is written last.
fn snapshot(sandbox: &Sandbox) -> Result<()> {
    Bus::find(&sandbox.path("data"), "bench")?.ok_or("the node is gone")?.request_snapshot();
    wait_for("the snapshot", || {
        let mut names =
            fs::read_dir(sandbox.path("data/views"))?.flatten().map(|it| it.file_name());
        Ok(names.any(|name| name.to_str().and_then(store::snapshot::sequence_of).is_some()))
    })
}

/// A co-located program whose orders rest. It is the only trader, so their ids count from 1.
struct Trader {
    session: Session,
    placed: u64,
}

impl Trader {
    fn fill(sandbox: &Sandbox, arguments: &Arguments) -> Result<Trader> {
        let mut trader = Trader { session: Session::open(sandbox.path("data"), KEY)?, placed: 0 };
        let mut ids = (0..arguments.orders).map(|_| trader.place()).collect::<Result<Vec<_>>>()?;
        trader.wait_for_responses(0)?;
        snapshot(sandbox)?;
        for canceled in 0..arguments.tail / 2 {
            ids.push(trader.place()?);
            let open = &mut ids[canceled as usize..];
            if arguments.scattered {
                open.swap(0, hash_bytes(b"cancel", canceled) as usize % open.len());
            }
            if trader.session.order(open[0]).is_none() {
                // The order is still in flight.
                trader.wait_for_responses(0)?;
            }
            trader.session.cancel(open[0])?;
        }
        trader.wait_for_responses(0)?;
        Ok(trader)
    }

    fn place(&mut self) -> Result<OrderId> {
        self.wait_for_responses(IN_FLIGHT)?;
        let level = hash_bytes(b"level", self.placed) % (2 * LEVELS);
        let side = if level < LEVELS { Side::Buy } else { Side::Sell };
        let instrument = self.session.market().by_symbol("XY").ok_or("no instrument")?.id;
        let price = Price((LEVELS + level) * SCALE / 100);
        self.session.place(self.session.limit(instrument, side, Quantity(SCALE), price))?;
        self.placed += 1;
        Ok(OrderId(self.placed))
    }

    /// Reads responses until at most `pending_max` commands are in flight.
    fn wait_for_responses(&mut self, pending_max: usize) -> Result<()> {
        if self.session.unanswered() <= pending_max {
            return Ok(());
        }
        wait_for("answers", || {
            let mut rejection = None;
            self.session.poll(|update| {
                if let Update::Answer(response) = update {
                    rejection = rejection.or(response.refusal);
                }
            })?;
            match rejection {
                None => Ok(self.session.unanswered() <= pending_max),
                Some(reason) => Err(format!("the exchange refuses a command: {reason}").into()),
            }
        })
    }
}
