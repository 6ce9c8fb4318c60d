//! The real outages of the drills, against the daily downtime that 99.99 % allows.

use std::path::Path;
use std::process::Stdio;

use crate::Result;
use crate::sandbox::outcry;

/// None has `--rto`, so the drill fails if an outage, or the sum of one run's outages, exceeds 8.64 seconds.
const DRILLS: [&str; 3] = [
    "drill failover --fault all --runs 1 --load 500",
    "drill failover --nodes 1 --runs 1 --load 500",
    "drill standby --load 200",
];

/// Prints the result of each drill. Errors: one has missed the budget, or has failed in another way.
pub(crate) fn run(program: Option<&Path>, print: &mut dyn FnMut(&str)) -> Result<()> {
    let mut failed = Vec::new();
    for drill in DRILLS {
        print(&format!("\noutcry {drill}"));
        let ended = outcry(program)?.args(drill.split(' ')).stderr(Stdio::inherit()).output()?;
        String::from_utf8_lossy(&ended.stdout).lines().for_each(&mut *print);
        if !ended.status.success() {
            failed.push(format!("`outcry {drill}`"));
        }
    }
    if failed.is_empty() {
        return Ok(());
    }
    Err(format!("these drills have failed: {}", failed.join(", ")).into())
}
