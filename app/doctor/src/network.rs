//! Checks of the network between clients and the exchange.

use std::time::Duration;

use super::machine::{Finding, Fix, Machine, listed, numbers};

const CARDS: &str = "/sys/class/net";
const NODES: &str = "/sys/devices/system/node";
/// A typical kernel needs a tenth of this.
const ROUND_TRIP_SLOW: Duration = Duration::from_micros(300);
/// The listen backlog that the exchange uses.
const BACKLOG: u64 = 1_024;

/// Memory on another NUMA node is slower to reach, for both the network card and the cores.
pub(super) fn numa(machine: &Machine) -> Finding {
    let nodes = machine.names(NODES, "node");
    if nodes.len() < 2 {
        return match nodes.is_empty() {
            true => Finding::not_seen("no information about NUMA nodes"),
            false => Finding::fine("there is one node"),
        };
    }
    let cards = machine.names(CARDS, "").into_iter().filter_map(|card| {
        let node = machine.read(&format!("{CARDS}/{card}/device/numa_node"))?;
        // It is -1 if the node is unknown.
        Some((card, node.parse::<usize>().ok()?))
    });
    let Some((card, node)) = cards.into_iter().next() else {
        return Finding::not_seen(format!(
            "{} nodes; no network card reports its node",
            nodes.len()
        ));
    };
    let near = machine.read(&format!("{NODES}/node{node}/cpulist")).unwrap_or_default();
    let seen = format!("{card} is on node {node}, whose cores are {near}");
    if machine.cores.is_subset(&numbers(&near)) {
        return Finding::fine(seen);
    }
    let advice = format!("choose threads.cores among {near}, not {}", listed(&machine.cores));
    Finding::costs(seen, "messages cross between the nodes", Fix::Manual(advice))
}

pub(super) fn loopback(machine: &Machine) -> Finding {
    let times = machine.measured.round_trip;
    let seen = format!("round trip of {times}");
    if times.median < ROUND_TRIP_SLOW {
        return Finding::fine(seen);
    }
    let advice = "look for a sandbox or a firewall that handles each packet".to_owned();
    Finding::costs(seen, "each order and its response take that long", Fix::Manual(advice))
}

/// A Docker container has one end of a veth pair, whose other end is attached to the host's bridge.
pub(super) fn container(machine: &Machine) -> Finding {
    let is_inside = ["/.dockerenv", "/run/.containerenv"].iter().any(|it| machine.exists(it));
    if !is_inside {
        return Finding::fine("this is no container of Docker or Podman");
    }
    let is_paired = |card: &String| {
        let number = |file: &str| machine.read(&format!("{CARDS}/{card}/{file}"));
        card != "lo" && number("iflink") != number("ifindex")
    };
    match machine.names(CARDS, "").into_iter().find(is_paired) {
        None => Finding::fine("the container has the host's network"),
        Some(card) => {
            let advice =
                "start the container with `--network host`: see `outcry docs operate/tuning`";
            let cost = "each packet passes through the host's bridge; not measured from here";
            let seen = format!("{card} is behind a bridge");
            Finding::costs(seen, cost, Fix::Manual(advice.to_owned()))
        }
    }
}

pub(super) fn listen_backlog(machine: &Machine) -> Finding {
    let file = "/proc/sys/net/core/somaxconn";
    let Some(waiting) = machine.read(file).and_then(|it| it.parse::<u64>().ok()) else {
        return Finding::not_seen("no information about the listen backlog");
    };
    let seen = format!("{waiting} connections may wait to be accepted");
    if waiting >= BACKLOG {
        return Finding::fine(seen);
    }
    let command = format!("echo 4096 > {}", machine.path(file));
    let cost = "if more connect at once, some wait a second or longer";
    Finding::costs(seen, cost, Fix::Command(command))
}

/// TCP Fast Open needs no check. It is listed because tuning guides recommend it.
pub(super) fn fast_open(_: &Machine) -> Finding {
    Finding::fine("not used: clients keep their connections")
}
