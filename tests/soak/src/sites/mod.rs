//! The second part of `soak cluster`: two sites take over from each other, with every feature on.
//!
//! The first site begins as a cluster. Each round trades, may change the configuration, and ends with a takeover and a
//! rejoin. A forced takeover loses orders, so the checks of the first part do not apply: [`comparison`] compares
//! every reader, and the list of losses, with the clients' own record.

mod comparison;
mod fix_session;
mod machines;
mod takeover;
mod trading;

use std::time::Duration;

use anyhow::{Context, Result};
use protocol::random::Random;
use serde_json::json;

use crate::client::Client;
use crate::cluster::Setup;
use crate::record::{Ms, seconds};
use crate::verdicts::Check;
use machines::{FIRST_SITE, Machines, SECOND_SITE};
use takeover::{TAKEOVERS, Takeover};
use trading::Trading;

struct Run {
    machines: Machines,
    trading: Trading,
    random: Random,
    /// The nodes of the site that trades.
    primary: Vec<usize>,
    standby: usize,
}

/// Runs each kind of takeover at least once. Returns true if all checks ran and none failed.
pub(crate) fn run(setup: &Setup, length: Duration) -> Result<bool> {
    let machines = Machines::start(setup)?;
    let client = machines.client.clone();
    let mut run = Run {
        trading: Trading::new(client.clone()),
        machines,
        random: Random::lane(setup.seed, 30),
        primary: FIRST_SITE.to_vec(),
        standby: SECOND_SITE,
    };
    client.require(Check::SitesRecover, run.rounds(&client, length.as_millis() as Ms));
    let mut required = Check::of_sites();
    required.retain(|check| *check != Check::SitesFanOut || run.machines.nats.is_some());
    let (table, is_passed) = client.verdicts().summary(&required);
    println!("\n{table}");
    client.record.flush()?;
    if is_passed {
        println!("passed: two sites, seed {}", setup.seed);
    } else {
        let folder = run.machines.keep_folder();
        println!("FAILED: two sites, seed {}; record and logs: {}", setup.seed, folder.display());
    }
    Ok(is_passed)
}

impl Run {
    fn rounds(&mut self, client: &Client, length: Ms) -> Result<()> {
        let mut is_first = true;
        while is_first || client.now() < length {
            let mut left = TAKEOVERS.to_vec();
            while !left.is_empty() && (is_first || client.now() < length) {
                let mut index = self.random.place(left.len());
                // Only the first takeover is from a cluster, so half of the seeds reboot that.
                if self.primary.len() > 1 && self.random.between(0, 1) == 1 {
                    index = left.iter().position(|kind| *kind == Takeover::Reboot).unwrap_or(index);
                }
                let takeover = left.swap_remove(index);
                println!("{:>9}  {takeover:?} to node {}", seconds(client.now()), self.standby);
                self.round(takeover).with_context(|| format!("{takeover:?}"))?;
                client.add_verdict(Check::SitesRecover, None);
            }
            is_first = false;
        }
        Ok(())
    }

    fn round(&mut self, takeover: Takeover) -> Result<()> {
        let mut old = self.machines.leader_of(&self.primary)?;
        self.trading.trade(old, &mut self.random)?;
        if takeover == Takeover::Switchover {
            let clock_offset_s = self.random.pick(&[-30, -3, -1, 1, 3, 30]);
            self.machines.check_differences(self.standby, old, clock_offset_s)?;
        }
        let replaces_secret = self.random.between(0, 1) == 1;
        if replaces_secret {
            self.machines.replace_secret(&self.primary)?;
            old = self.machines.leader_of(&self.primary)?;
        }
        self.machines.back_up(old);
        self.trading.trade(old, &mut self.random)?;
        self.machines.wait_for_standby(self.standby, old)?;
        if takeover != Takeover::Switchover {
            self.lose_primary(old, takeover)?;
        }
        let new = self.standby;
        // The standby's file may be outdated, and then only --force promotes it.
        let force = takeover != Takeover::Switchover || replaces_secret;
        let promotion = self.machines.promote(new, force)?;
        comparison::check_mirror(&self.machines, new)?;
        self.machines.check_secret(new);
        self.trading.check_fix_session(new, takeover == Takeover::Switchover)?;
        self.trading.trade(new, &mut self.random)?;
        if takeover == Takeover::Switchover {
            self.machines.check_fenced(&self.primary)?;
        }
        let lost = self.machines.rejoin(&self.primary, old, new)?;
        comparison::compare(
            &mut self.machines,
            &mut self.trading,
            new,
            takeover,
            &promotion,
            &lost,
        )?;
        self.primary = vec![new];
        self.standby = old;
        self.machines.restart_with_current_secret(new)?;
        self.machines.start_standby(old, new)
    }

    fn lose_primary(&mut self, leader: usize, takeover: Takeover) -> Result<()> {
        self.machines.cut(self.standby);
        if takeover == Takeover::Retention {
            self.trading.outlast_retention(leader);
        }
        self.trading.trade(leader, &mut self.random)?;
        self.trading.change_settings(leader)?;
        self.primary.iter().for_each(|node| self.machines.kill(*node));
        for node in &self.primary {
            if takeover == Takeover::PowerFailure {
                self.machines.lose_unsynced(*node)?;
            }
            if matches!(takeover, Takeover::Reboot | Takeover::PowerFailure) {
                self.machines.reboot(*node)?;
            }
        }
        if takeover == Takeover::Reboot {
            let last = self.trading.orders.last().context("no order")?;
            self.machines.check_copies(leader, &last.name);
        }
        self.machines.client.record.write("fault", leader, &json!(format!("{takeover:?}")));
        Ok(())
    }
}
