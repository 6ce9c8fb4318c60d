//! Benchmark of a three-node cluster against a single node, with the same commands, all on this machine.
//! It also times the failovers.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use bus::Readers;
use clap::{Parser, ValueEnum};
use node::{
    ClusterConfig, ClusterView, Links, Node, NodeOptions, RunningNode, WaitStrategy, begin_cluster,
};
use replication::{Clock, Durability, LinkKey, NodeId, SystemClock};
use sdk::ReservedPort;
use store::CursorKind;
use workload::QUANTILE_NAMES;

use crate::measurements::{Measurements, median};
use crate::pipeline::{self, Folders, RING_BYTES, Sender, drive, hash_after, threads};
use crate::tape::{Length, Tape};
use crate::{Result, failover, machine};

const NODES: usize = 3;
/// The longest wait for the nodes.
const TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Debug, Parser)]
pub struct Arguments {
    /// Commands of the throughput run
    #[arg(long, default_value_t = 300_000)]
    commands: u64,
    /// Round trips with one command in flight
    #[arg(long, default_value_t = 10_000)]
    latency: u64,
    #[arg(long, default_value_t = 7)]
    seed: u64,
    #[arg(long, default_value_t = 3)]
    rounds: usize,
    /// Run only this part
    #[arg(long, value_name = "PART")]
    only: Option<Part>,
    /// Another build of `outcry`, for the part `failover`
    #[arg(long, value_name = "FILE")]
    pub program: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    /// Three nodes beside one
    Throughput,
    /// The drills; fails if the outages of a fault exceed 8.64 seconds
    Failover,
}

/// The results for one cluster size.
#[derive(Default)]
struct ClusterResults {
    measurements: Measurements,
    /// CPU time per node and command in each round, in nanoseconds.
    cpu: Vec<u64>,
}

/// Runs the benchmark and passes each line of output to `print`.
pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    if arguments.only != Some(Part::Failover) {
        compare_throughput(arguments, print)?;
    }
    if arguments.only != Some(Part::Throughput) {
        failover::run(arguments.program.as_deref(), print)?;
    }
    Ok(())
}

fn compare_throughput(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let Arguments { commands, latency, seed, rounds, .. } = *arguments;
    print(&format!(
        "{NODES} nodes beside one, all on this machine: {}; {rounds} rounds, medians; one producer, \
         {commands} commands; round trips with one in flight",
        machine::describe()
    ));
    let names: String =
        QUANTILE_NAMES.iter().map(|name| format!(" {:>11}", format!("{name} ns"))).collect();
    print(&format!("{:<16}{:>14}{names}  CPU ns a command and node", "", "commands/s"));
    let length = Length { pipelined: commands, serial: latency };
    let tape = Tape::generate(seed, &random_market::Shape::default(), 1, length);
    for durability in [Durability::Memory, Durability::Async, Durability::Sync] {
        let (mut single, mut together) = (ClusterResults::default(), ClusterResults::default());
        for _ in 0..rounds {
            measure(durability, 1, &tape, length, &mut single)?;
            measure(durability, NODES, &tape, length, &mut together)?;
        }
        let name = pipeline::name(durability);
        let (cpu_single, cpu_together) = (median(&single.cpu), median(&together.cpu));
        print(&format!("{:<16}{}  {cpu_single}", format!("{name}, one"), single.measurements));
        let rate = together.measurements.per_second() / single.measurements.per_second();
        let cpu = cpu_together as f64 / cpu_single.max(1) as f64;
        let later =
            together.measurements.quantiles()[0].saturating_sub(single.measurements.quantiles()[0]);
        print(&format!(
            "{:<16}{}  {cpu_together}: {rate:.2} of one node's commands/s, {cpu:.2} of its CPU, {} µs \
             later",
            format!("{name}, three"),
            together.measurements,
            later / 1_000
        ));
    }
    print(
        "  every command answered once and in order; all nodes have the same events, in all rounds",
    );
    Ok(())
}

/// One round, in folders of its own.
fn measure(
    durability: Durability,
    nodes: usize,
    tape: &Tape,
    length: Length,
    measured: &mut ClusterResults,
) -> Result<()> {
    let folders: Vec<Folders> = (0..nodes).map(|_| Folders::new(None)).collect::<Result<_>>()?;
    let ports: Vec<ReservedPort> =
        (0..nodes).map(|_| ReservedPort::take()).collect::<Result<_, _>>()?;
    let mut opened = match folders.as_slice() {
        [single] => vec![single.open(durability)?],
        folders => open_cluster(folders, &ports, durability)?,
    };
    let readers: Vec<Readers> = opened.iter().map(Node::readers).collect();
    let (first, first_readers) = opened.first_mut().zip(readers.first()).ok_or("no node")?;
    let mut senders: Vec<Sender> =
        (0..=1).map(|slot| Sender::attach(slot, first, first_readers)).collect::<Result<_>>()?;
    let threads = threads(WaitStrategy::Park);
    let running: Vec<RunningNode> = opened
        .into_iter()
        .map(|node| RunningNode::start(node, &threads))
        .collect::<Result<_, _>>()?;
    let leader = running.first().ok_or("no node")?;
    if nodes > 1 {
        wait_for_all(&running)?;
    }
    senders.iter_mut().for_each(|sender| sender.gateway.set_waker(leader.waker()));
    let cpu = drive(senders, tape, length, &mut measured.measurements);
    let last = leader.cursors().load(CursorKind::Published).sequence;
    if cpu.is_ok() {
        wait_until("the nodes do not get as far as the first one", &running, || {
            running.iter().all(|it| it.cursors().load(CursorKind::Published).sequence >= last)
        })?;
    }
    // If a stage failed, that is the cause of any error of the producers, so it is reported first.
    let stopped: Vec<Node> =
        running.into_iter().map(RunningNode::stop).collect::<Result<_, _>>()?;
    measured.cpu.push(cpu?.as_nanos() as u64 / length.pipelined.max(1) / nodes as u64);
    let hashes: Vec<u64> =
        readers.iter().map(|readers| hash_after(readers, last)).collect::<Result<_>>()?;
    if hashes.iter().any(|hash| Some(hash) != hashes.first()) {
        return Err(format!("the nodes have different events: {hashes:016x?}").into());
    }
    stopped.into_iter().try_for_each(|node| Ok(node.close()?))
}

/// The first node bootstraps the cluster and will lead it.
fn open_cluster(
    folders: &[Folders],
    ports: &[ReservedPort],
    durability: Durability,
) -> Result<Vec<Node>> {
    let addresses: Vec<SocketAddr> = ports.iter().map(|port| port.address).collect();
    let key = LinkKey::derive(b"all nodes of one bench");
    let mut nodes = Vec::new();
    for (number, folders) in (1..).zip(folders) {
        let config = ClusterConfig {
            node: number,
            nodes: addresses.iter().map(ToString::to_string).collect(),
            election_timeout: None,
            encryption: replication::Encryption::Off,
            ring_bytes: RING_BYTES,
        };
        let options =
            NodeOptions { cluster_config: Some(config.clone()), ..folders.options(durability) };
        let clock = SystemClock::default();
        if number == 1 {
            begin_cluster(&options, key.clone(), clock.read())?;
        }
        let links = Links::open(&config, key.clone(), options.cluster)?;
        nodes.push(
            Node::open_with_early_readers(&options, Some(links), Box::new(clock), &mut drop)?.0,
        );
    }
    Ok(nodes)
}

/// Waits until all nodes are voters and the first one, to which the producer sends, is the leader.
fn wait_for_all(nodes: &[RunningNode]) -> Result<()> {
    wait_until("the nodes do not form a cluster", nodes, || {
        let views: Vec<ClusterView> =
            nodes.iter().map(|node| node.handle().cluster_view().unwrap_or_default()).collect();
        let is_complete = |view: &ClusterView| {
            let voters = view.members.iter().filter(|it| it.has_vote && it.is_linked);
            voters.count() == nodes.len()
        };
        let leads = views.iter().position(|view| view.status.is_leader);
        if let Some(leader) = leads.and_then(|at| nodes.get(at)).filter(|_| leads != Some(0)) {
            // On a busy machine the first node may have lost the election.
            leader.handle().hand_over(NodeId(1));
        }
        leads == Some(0) && views.iter().all(is_complete)
    })
}

fn wait_until(failure: &str, nodes: &[RunningNode], condition: impl Fn() -> bool) -> Result<()> {
    let began = Instant::now();
    while !condition() {
        if began.elapsed() > TIMEOUT || !nodes.iter().all(RunningNode::is_running) {
            return Err(failure.into());
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_nodes_respond_like_a_single_node() {
        let arguments = Arguments {
            commands: 2_000,
            latency: 20,
            seed: 7,
            rounds: 1,
            only: Some(Part::Throughput),
            program: None,
        };
        let mut lines = Vec::new();
        run(&arguments, &mut |line| lines.push(line.to_owned())).unwrap();
        assert_eq!(lines.len(), 9, "{lines:#?}");
    }
}
