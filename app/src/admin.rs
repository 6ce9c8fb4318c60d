//! The `outcry cluster` commands that go to a running node's admin API.

use std::cmp::Ordering;
use std::fmt::Write as _;
use std::io::Write;

use anyhow::{Result, bail};
use cli_support::text::shell_word;
use config::Names;
use exchange::addresses::data_flag;
use exchange::arguments::Settings;
use exchange::settings::load_with_names;
use exchange::start::start_flags::words_of;
use node::NodeFile;
use sdk::cluster;
use serde_json::{Value, json};

use crate::contact::{AdminClient, Rejected};
use crate::discovery::{self, Exchange};
use crate::standby::{list, promotion_text};
use crate::which_exchange::{Purpose, Role};

const CHANGE: Purpose = Purpose::Change(Role::Cluster);

/// Prints one line per node, and then what the loss of one more node would mean.
pub fn cluster_status(settings: &Settings, out: &mut dyn Write) -> Result<()> {
    Ok(write!(out, "{}", status_text(&status(settings)?))?)
}

/// Prints the same status as the admin API has it.
pub fn cluster_json(settings: &Settings, out: &mut dyn Write) -> Result<()> {
    Ok(writeln!(out, "{:#}", status(settings)?)?)
}

fn status(settings: &Settings) -> Result<Value> {
    AdminClient::of(settings, Purpose::Watch(Role::Cluster))?.get("cluster")
}

/// Hands the leadership over, and returns when it has moved.
pub fn lead(settings: &Settings, node: u8, out: &mut dyn Write) -> Result<()> {
    let state = ask_leader(settings, "lead", "cluster/leader", node)?;
    Ok(writeln!(out, "node {} leads, term {}", state["leader"], state["term"])?)
}

/// Removes a node from the cluster, and prints the remaining nodes.
pub fn remove(settings: &Settings, node: u8, out: &mut dyn Write) -> Result<()> {
    let state = ask_leader(settings, "remove", "cluster/remove", node)?;
    Ok(write!(out, "node {node} is removed\n{}", status_text(&state))?)
}

/// Sends the request of `outcry cluster SUBCOMMAND NODE` to the leader. If only a follower is reached, the error has
/// the command that reaches the leader.
fn ask_leader(settings: &Settings, subcommand: &str, path: &str, node: u8) -> Result<Value> {
    let client = AdminClient::of(settings, CHANGE)?;
    let error = match client.post_to_leader(path, &json!({ "node": node })) {
        Err(error)
            if error.downcast_ref::<Rejected>().is_some_and(|rejected| rejected.status == 409) =>
        {
            error
        }
        result => return result,
    };
    let state = client.get("cluster")?;
    let leader = cluster::leader([&state]).filter(|leader| state["node"] != *leader);
    let Some(leader) = leader else { return Err(error) };
    let command = format!("outcry cluster {subcommand} {node}");
    if let Some(exchange) = running_node(&client, leader) {
        bail!("node {leader} leads, so run: {command} {}", data_flag(&exchange.folder));
    }
    // The machines of a cluster usually have the same paths.
    let command = [vec![command], words_of(settings)].concat().join(" ");
    let nodes = load_with_names(settings, Names::AlsoOthers)?.local.cluster.nodes;
    match nodes.get(leader - 1).and_then(|address| address.rsplit_once(':')) {
        Some((host, _)) => {
            let host = shell_word(host.trim_matches(['[', ']']));
            bail!("node {leader} leads, so run: ssh {host} {command}")
        }
        None => bail!("node {leader} leads, so run this on its machine: {command}"),
    }
}

/// The node with this number of the client's cluster, if it runs on this machine.
fn running_node(client: &AdminClient, number: usize) -> Option<Exchange> {
    let cluster = client.exchange.as_ref()?.cluster?;
    let is_node = |exchange: &Exchange| {
        let file = NodeFile::read(&store::Disk, &exchange.data);
        exchange.cluster == Some(cluster)
            && file.is_ok_and(|file| file.identity.node as usize == number)
    };
    discovery::running_nodes().into_iter().find(is_node)
}

/// Prints where each node's log ends, and recovers the cluster from the longest log.
pub fn recover(settings: &Settings, force: bool, out: &mut dyn Write) -> Result<()> {
    let contact = AdminClient::of(settings, CHANGE)?;
    for member in list(&contact.get("cluster")?["members"]) {
        let (node, last) = (&member["node"], &member["lastFrame"]);
        match last.is_null() {
            true => writeln!(out, "node {node}  does not respond")?,
            false => writeln!(
                out,
                "node {node}  log ends at frame {} of term {}",
                last["index"], last["term"]
            )?,
        }
    }
    out.flush()?;
    let body = json!({ "force": force });
    let recovered = contact.request("POST", "cluster/recover", &body)?;
    if let Some(promotion) = recovered.get("promotion") {
        writeln!(out, "recovered {}", promotion_text(promotion))?;
    }
    let node = &recovered["node"];
    Ok(writeln!(
        out,
        "node {node} has the longest log and leads; the others join it by themselves"
    )?)
}

/// Writes the decision to skip a command to the log.
pub fn skip(settings: &Settings, sequence: u64, out: &mut dyn Write) -> Result<()> {
    let body = json!({ "sequence": sequence });
    AdminClient::of(settings, CHANGE)?.request("POST", "cluster/skip", &body)?;
    Ok(writeln!(out, "command {sequence} is skipped, and the engine goes on")?)
}

fn status_text(state: &Value) -> String {
    let members = list(&state["members"]);
    let (mut text, mut up) = (String::new(), 0);
    let mut stopping = 0;
    for member in members {
        let is_up = member["link"] == "up";
        let role = match (member["node"] == state["leader"], member["isVoter"] == true) {
            _ if !is_up => "-",
            (true, _) => "leader",
            (_, true) => "follower",
            _ => "joining",
        };
        let can_write = is_up && member["isVoter"] == true && member["disk"].is_null();
        let is_stopping = member["isStopping"] == true;
        up += usize::from(can_write && !is_stopping);
        stopping += usize::from(can_write && is_stopping);
        let link = if is_up { "up" } else { "down" };
        let _ = write!(text, "node {}  {role:<8}  {link:<4}", member["node"]);
        let (committed, matched) = (&state["committed"]["index"], member["matched"].as_u64());
        if let (Some(committed), Some(matched)) = (committed.as_u64(), matched) {
            let _ = write!(text, "  {} frames behind", committed.saturating_sub(matched));
        }
        if let Some(is_encrypted) = member["isEncrypted"].as_bool() {
            text += if is_encrypted { "  link encrypted" } else { "  link not encrypted" };
        }
        if let Some(policy) =
            state["encryption"].as_str().filter(|_| member["node"] == state["node"])
        {
            let _ = write!(text, "  this node, encryption {policy}");
        }
        if is_stopping {
            text += "  stopping";
        }
        if let Some(fault) = member["disk"].as_str() {
            let _ = write!(text, "  disk {fault}: it acknowledges nothing");
        }
        if let Some(sequence) = member["haltedAt"].as_u64() {
            let _ = write!(text, "  halted at command {sequence}: see `outcry cluster skip`");
        }
        if let Some(rejection) = member["refusal"].as_str() {
            let _ = write!(text, "  {rejection}");
        }
        text = text.trim_end().to_owned() + "\n";
    }
    // A rejected node is listed even if it is no member.
    let all = members.iter().filter(|it| it["isVoter"] == true || it["refusal"].is_null()).count();
    for problem in list(&state["problems"]).iter().filter_map(Value::as_str) {
        let _ = writeln!(text, "{problem}");
    }
    let is_halted = |it: &Value| it["link"] != "up" || !it["haltedAt"].is_null();
    let _ = match up.cmp(&(all / 2 + 1)) {
        _ if state["hasQuorum"] != true => writeln!(text, "no majority: nobody trades"),
        _ if !state["nextStep"].is_null() => Ok(()),
        _ if members.iter().all(is_halted) => writeln!(text, "the engine is halted: nobody trades"),
        Ordering::Less if up + stopping > all / 2 => {
            writeln!(text, "{up} of {all} nodes will be left: trading is about to stop")
        }
        Ordering::Less => writeln!(text, "{up} of {all} nodes can write: nobody trades"),
        Ordering::Equal => writeln!(text, "{up} of {all} nodes: one more loss stops trading"),
        Ordering::Greater => writeln!(text, "{up} of {all} nodes: one may be lost"),
    };
    if let Some(step) = state["nextStep"].as_str() {
        let _ = writeln!(text, "{step}");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_says_what_one_more_loss_means() {
        let member = |node: u32, link: &str, matched: Option<u64>| json!({ "node": node, "isVoter": true, "link": link, "matched": matched });
        let state = |third: &str, leader: Option<u32>| {
            json!({
                "leader": leader, "hasQuorum": leader.is_some(), "committed": { "index": 9 },
                "members": [
                    member(1, "up", Some(9)), member(2, "up", Some(7)), member(3, third, None),
                ],
            })
        };
        assert_eq!(
            status_text(&state("up", Some(1))),
            "node 1  leader    up    0 frames behind\n\
             node 2  follower  up    2 frames behind\n\
             node 3  follower  up\n\
             3 of 3 nodes: one may be lost\n"
        );
        assert!(
            status_text(&state("down", Some(1)))
                .ends_with("node 3  -         down\n2 of 3 nodes: one more loss stops trading\n")
        );
        assert!(status_text(&state("down", None)).ends_with("no majority: nobody trades\n"));
        let mut draining = state("up", Some(1));
        draining["members"][2]["isStopping"] = true.into();
        assert!(
            status_text(&draining)
                .ends_with("stopping\n2 of 3 nodes: one more loss stops trading\n")
        );
        let mut full = state("up", Some(1));
        full["members"][2]["disk"] = "full".into();
        let end = "disk full: it acknowledges nothing\n2 of 3 nodes: one more loss stops trading\n";
        assert!(status_text(&full).ends_with(end));
        full["members"][1]["disk"] = "stalled".into();
        assert!(status_text(&full).ends_with("1 of 3 nodes can write: nobody trades\n"));
    }

    #[test]
    fn the_status_says_which_links_are_encrypted() {
        let member = |node: u32, is_encrypted: Option<bool>| json!({ "node": node, "isVoter": true, "link": "up", "isEncrypted": is_encrypted });
        let state = json!({
            "node": 2, "leader": 1, "hasQuorum": true, "encryption": "preferred",
            "members": [member(1, Some(true)), member(2, None), member(3, Some(false))],
        });
        assert_eq!(
            status_text(&state),
            "node 1  leader    up    link encrypted\n\
             node 2  follower  up    this node, encryption preferred\n\
             node 3  follower  up    link not encrypted\n\
             3 of 3 nodes: one may be lost\n"
        );
    }
}
