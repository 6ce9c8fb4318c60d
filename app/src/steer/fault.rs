//! `outcry fault`: adds, lists and removes fault rules. A rule belongs to one gateway, so every node gets it.

use std::io::Write;

use anyhow::{Result, anyhow, ensure};
use clap::Subcommand;
use exchange::arguments::Settings;
use serde_json::{Map, Value};

use crate::contact::AdminClient;

#[derive(Debug, Subcommand)]
pub enum Fault {
    /// Add a rule, or the rules of a scenario of `outcry certify`
    Add {
        /// Name of the rule, or of a scenario such as timeout-placed
        name: String,
        /// Fields of the rule, as in on=order.place do=fail as=timeout executed=true times=1
        #[arg(value_name = "FIELD=VALUE", value_parser = field)]
        fields: Vec<(String, Value)>,
        #[command(flatten)]
        settings: Settings,
    },
    /// Remove a rule, or the rules of a scenario
    Remove {
        /// Name of the rule or of the scenario
        #[arg(required_unless_present = "all")]
        name: Option<String>,
        /// Remove all rules
        #[arg(long, conflicts_with = "name")]
        all: bool,
        #[command(flatten)]
        settings: Settings,
    },
    /// List the rules with their hits
    List(Settings),
}

pub fn fault(command: &Fault, out: &mut dyn Write) -> Result<()> {
    match command {
        Fault::Add { name, fields, settings } => {
            let client = AdminClient::of(settings, super::CHANGE)?;
            let rules = if fields.is_empty() {
                let hint = "To add a rule of your own, give its fields, such as on=order.place";
                scenario_rules(name).map_err(|error| anyhow!("{error:#}\n{hint}."))?
            } else {
                vec![(name.clone(), Value::Object(Map::from_iter(fields.iter().cloned())))]
            };
            for (name, rule) in rules {
                let added = client.request_all("PUT", &path_of(&name), &rule)?;
                writeln!(
                    out,
                    "added {name}: {}",
                    added[0]["summary"].as_str().unwrap_or_default()
                )?;
            }
        }
        Fault::Remove { name, settings, .. } => {
            remove(name.as_deref(), &AdminClient::of(settings, super::CHANGE)?, out)?
        }
        Fault::List(settings) => list(&AdminClient::of(settings, super::WATCH)?, out)?,
    }
    Ok(())
}

/// Whole numbers, `true`, `false`, lists and objects are JSON. Everything else is a string.
fn field(text: &str) -> Result<(String, Value), &'static str> {
    let (name, value) = text.split_once('=').ok_or("expected FIELD=VALUE, as in on=order.place")?;
    let json =
        serde_json::from_str::<Value>(value).ok().filter(|json| !json.is_number() || json.is_i64());
    Ok((name.to_owned(), json.unwrap_or_else(|| value.into())))
}

fn path_of(name: &str) -> String {
    format!("faults/{}", sdk::encoded(name))
}

fn scenario_rules(scenario: &str) -> Result<Vec<(String, Value)>> {
    let rules = crate::scenario_rules::of(scenario)?;
    Ok(rules.into_iter().map(|(name, rule)| (name, Value::Object(rule.definition))).collect())
}

/// The rules of all nodes.
fn rules(client: &AdminClient) -> Result<Vec<Value>> {
    let lists = client.request_all("GET", "faults", &Value::Null)?;
    Ok(lists.iter().filter_map(Value::as_array).flatten().cloned().collect())
}

fn names(rules: &[Value]) -> Vec<&str> {
    let mut names = Vec::from_iter(rules.iter().filter_map(|rule| rule["name"].as_str()));
    names.sort_unstable();
    names.dedup();
    names
}

fn remove(name: Option<&str>, client: &AdminClient, out: &mut dyn Write) -> Result<()> {
    let before = rules(client)?;
    let mut removed = names(&before);
    if let Some(name) = name {
        let of_scenario = scenario_rules(name).unwrap_or_default();
        removed.retain(|rule| *rule == name || of_scenario.iter().any(|(known, _)| known == rule));
        ensure!(
            !removed.is_empty(),
            "there is no rule {name}: `outcry fault list` shows the rules"
        );
    }
    for name in &removed {
        // A node that has restarted lacks the rule.
        for base in client.running_nodes()? {
            let _ = client.request_at(&base, "DELETE", &path_of(name), &Value::Null);
        }
    }
    let after = rules(client)?;
    for name in removed {
        ensure!(!names(&after).contains(&name), "{name} was not removed: try again");
        writeln!(out, "removed {name}")?;
    }
    Ok(())
}

fn list(client: &AdminClient, out: &mut dyn Write) -> Result<()> {
    let rules = rules(client)?;
    if rules.is_empty() {
        writeln!(out, "no rules")?;
    }
    for name in names(&rules) {
        let copies = Vec::from_iter(rules.iter().filter(|rule| rule["name"] == name));
        let hits: u64 = copies.iter().filter_map(|rule| rule["hit"].as_u64()).sum();
        let state =
            if copies.iter().all(|rule| rule["ended"] == true) { "ended" } else { "active" };
        let summary = copies[0]["summary"].as_str().unwrap_or_default();
        writeln!(out, "{name}: {summary} ({state}, hits: {hits})")?;
    }
    Ok(())
}
