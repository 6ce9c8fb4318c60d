//! The scenarios in which an operator makes another exchange, most of them from a node of the running cluster.

use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use sdk::ReservedPort;
use serde_json::json;

use crate::branch::{Branch, NODE, copy_folder, texts};
use crate::client::{FUTURES_SYMBOL, NODES, NewOrder, SYMBOL};
use crate::cluster::{Cluster, NO_FULL_DISK, TIMEOUT_MS};
use crate::history::FillList;
use crate::node::Node;
use crate::probes;
use crate::verdicts::Check;

/// Only a branch trades this symbol.
const OWN_SYMBOL: &str = "LTCUSDT";

/// A failure in a branch does not end the run.
fn check(cluster: &mut Cluster, check: Check, steps: impl FnOnce(&mut Cluster) -> Result<()>) {
    let failure = steps(cluster).err().map(|error| format!("{error:#}"));
    cluster.client.expect(check, failure.is_none(), || failure.unwrap_or_default());
}

pub(crate) fn restore(cluster: &mut Cluster) -> Result<()> {
    cluster.note("restore", cluster.witness);
    probes::remove_log_up_to(cluster, cluster.witness, 1)?;
    check(cluster, Check::Archive, restore_with_archive);
    check(cluster, Check::Restore, restore_behind_database);
    Ok(())
}

fn restore_with_archive(cluster: &mut Cluster) -> Result<()> {
    let branch = Branch::new(cluster, &json!({}))?;
    branch.restore_from(cluster.node(cluster.witness))?;
    // Retention may still be writing a file, which then gets another name.
    let (from, to) =
        (cluster.node(cluster.witness).data.join("archive/."), branch.node.data.join("archive"));
    cluster.until("a copy of the archive", |_| copy_folder(&from, &to).ok())?;
    branch.node.tool(&["unarchive"])?;
    let first = branch.node.first_sequence();
    ensure!(first == Some(1), "after `unarchive` the log begins at {first:?}");
    branch.node.tool(&["verify"]).map(drop)
}

/// The history database has trades from after the backup.
fn restore_behind_database(cluster: &mut Cluster) -> Result<()> {
    let mut branch = Branch::new(cluster, &json!({ "history.fills": 2 }))?;
    branch.restore_from(cluster.node(cluster.witness))?;
    branch.start(cluster)?;
    let prices = |branch: &Branch| {
        let parameters = json!({ "symbol": OWN_SYMBOL });
        let fills =
            branch.client.signed(NODE, ("GET", "/api/v3/myTrades"), "buyer", &parameters).ok()?;
        Some(texts(&fills, "price"))
    };
    trade(cluster, &branch, 200, 5)?;
    cluster.until_done("fills from the history database", |_| {
        prices(&branch).filter(|it| it.len() >= 5)
    })?;
    branch.stop(cluster)?;
    branch.restore()?;
    branch.start(cluster)?;
    trade(cluster, &branch, 300, 3)?;
    // An error is right too.
    let Some(shown) = prices(&branch) else { return Ok(()) };
    ensure!(
        shown.len() >= 3 && shown.iter().all(|it| it.starts_with("300.")),
        "after 3 fills at 300, myTrades has {shown:?}"
    );
    Ok(())
}

fn trade(cluster: &mut Cluster, branch: &Branch, price: u32, count: usize) -> Result<()> {
    for (account, side) in [("buyer", "BUY"), ("seller", "SELL")].repeat(count) {
        branch.place(
            cluster,
            NewOrder { symbol: OWN_SYMBOL, side, price, ..NewOrder::resting(account) },
        )?;
    }
    Ok(())
}

pub(crate) fn fork(cluster: &mut Cluster) -> Result<()> {
    let [node, ..] = cluster.shuffled(NODES);
    cluster.note("fork", node);
    let place = |it: &mut Cluster| {
        Some(it.client.place(node, NewOrder::resting("marker")).0).filter(|it| it.id.is_some())
    };
    let before = cluster.until("an order", place)?.name;
    let at = probes::last_sequence(cluster, node)?.to_string();
    let after = cluster.until("an order", place)?.name;
    let mut branch = Branch::new(cluster, &json!({}))?;
    check(cluster, Check::Fork, |cluster| {
        // The command reaches the disk a moment after its response.
        let words = ["fork", "--at", &at, "--out", &branch.node.data.to_string_lossy()];
        cluster.until("a fork", |it| it.node(node).tool(&words).ok())?;
        branch.start(cluster)?;
        let open = branch.open_orders(cluster, "marker")?;
        ensure!(
            open.contains(&before) && !open.contains(&after),
            "a fork between {before} and {after} has {open:?}"
        );
        for account in ["trader-1", "futures-1"] {
            let fills = cluster
                .until_done("the fills of a fork", |_| branch.client.fills(NODE, account, None))?;
            cluster.client.history().fill_lists.push(FillList {
                node,
                account: account.to_owned(),
                fills,
            });
        }
        branch.stop(cluster)
    });
    check(cluster, Check::DamagedViews, |_| damage_views(&branch.node));
    probes::cancel_orders(cluster, node, "marker")
}

fn damage_views(node: &Node) -> Result<()> {
    node.tool(&["verify"])?;
    for entry in fs::read_dir(node.data.join("views"))? {
        let entry = entry?;
        File::options()
            .write(true)
            .open(entry.path())?
            .write_all_at(b"damage", entry.metadata()?.len() / 2)?;
    }
    ensure!(
        node.tool(&["verify"]).is_err(),
        "it passes a folder in which all saved views are damaged"
    );
    Ok(())
}

/// A copy runs beside its original, whose log is in memory. Then the original crashes and is renamed.
pub(crate) fn copy(cluster: &mut Cluster) -> Result<()> {
    cluster.note("copied folder", 0);
    let mut original = Branch::new(cluster, &json!({ "log.durability": "memory" }))?;
    let mut copy = Branch::new(cluster, &original.node.settings)?;
    copy.node.runtime.clone_from(&original.node.runtime);
    check(cluster, Check::Copy, |cluster| {
        original.start(cluster)?;
        let mut placed = vec![original.place(cluster, NewOrder::resting("buyer"))?.name];
        original.stop(cluster)?;
        copy_folder(&original.node.data, &copy.node.data)?;
        original.start(cluster)?;
        copy.start(cluster)?;
        for _ in 0..2 {
            placed.push(original.place(cluster, NewOrder::resting("buyer"))?.name);
            copy.place(cluster, NewOrder::resting("seller"))?;
        }
        copy.stop(cluster)?;
        original.node.kill();
        let renamed = original.node.data.with_file_name("renamed");
        fs::rename(&original.node.data, &renamed)?;
        original.node.data = renamed;
        original.start(cluster)?;
        let (own, other) =
            (original.open_orders(cluster, "buyer")?, original.open_orders(cluster, "seller")?);
        ensure!(
            placed.iter().all(|it| own.contains(it)) && other.is_empty(),
            "it acknowledged {placed:?}, and has {own:?} and the copy's {other:?}"
        );
        Ok(())
    });
    Ok(())
}

/// A new cluster skips a command. Then it gets a second node, and is forked and restored.
pub(crate) fn skip(cluster: &mut Cluster) -> Result<()> {
    cluster.note("skipped command", 0);
    let links = [ReservedPort::take()?, ReservedPort::take()?];
    let nodes = links.each_ref().map(|it| it.address.to_string());
    let member =
        |it: usize| json!({ "cluster.node": it, "cluster.nodes": nodes, "report.enabled": false });
    let (mut first, second) =
        (Branch::new(cluster, &member(1))?, Branch::new(cluster, &member(2))?);
    let (forked, restored) = (Branch::new(cluster, &json!({}))?, Branch::new(cluster, &json!({}))?);
    check(cluster, Check::Skip, |cluster| {
        first.node.configured(&["cluster", "begin"])?;
        first.start(cluster)?;
        let good = first.place(cluster, NewOrder::resting("buyer"))?.name;
        let bad = first.place(cluster, NewOrder::resting("buyer"))?.name;
        let sequence = halt_at(cluster, &mut first.node, &bad)?;
        first.node.start()?;
        skip_command(cluster, &first.node, &sequence)?;
        first.wait_ready(cluster)?;
        let later = first.place(cluster, NewOrder::immediate("seller"))?.name;
        sequence_of(cluster, &first.node, &later)?;
        second.node.wipe(&first.node.data)?;
        first.node.tool(&[
            "fork",
            "--at",
            &sequence,
            "--out",
            &forked.node.data.to_string_lossy(),
        ])?;
        restored.restore_from(&first.node)?;
        for (name, mut branch) in
            [("a new node", second), ("a fork", forked), ("a restored backup", restored)]
        {
            let open = branch
                .start(cluster)
                .and_then(|()| branch.open_orders(cluster, "buyer"))
                .context(name)?;
            ensure!(
                open.contains(&good) && !open.contains(&bad),
                "{bad} was skipped, and {name} has {open:?}"
            );
        }
        Ok(())
    });
    Ok(())
}

/// Repeats `outcry cluster skip` until the node that is starting accepts it.
fn skip_command(cluster: &mut Cluster, node: &Node, sequence: &str) -> Result<()> {
    let mut errors = Vec::new();
    let skipped = cluster.within(TIMEOUT_MS, |_| {
        let result = node.configured(&["cluster", "skip", sequence]);
        result.map_err(|error| errors.push(format!("{error:#}"))).ok()
    })?;
    errors.dedup();
    ensure!(
        skipped.is_some(),
        "the skip failed: {errors:?}; the node says: {}",
        node.exit_message()
    );
    Ok(())
}

/// Waits until an order is in the log on disk.
fn sequence_of(cluster: &mut Cluster, node: &Node, order: &str) -> Result<String> {
    let id = format!("id={order}");
    cluster.until("an order in the log", |_| {
        let replay = node.tool(&["replay"]).ok()?;
        let line = replay.lines().find(|line| line.split(' ').any(|it| it == id))?;
        line.split_whitespace().next().map(str::to_owned)
    })
}

/// Leaves the folder as an engine panic at this order does: with the file `halted`, and without the order's events.
fn halt_at(cluster: &mut Cluster, node: &mut Node, order: &str) -> Result<String> {
    let sequence = sequence_of(cluster, node, order)?;
    node.kill();
    let mut files = node.segments("events")?;
    files.extend(fs::read_dir(&node.runtime)?.flatten().map(|it| it.path().join("run/events")));
    files.iter().filter(|it| it.exists()).try_for_each(fs::remove_file)?;
    let program = fs::metadata(&node.program)?;
    fs::write(
        node.data.join("halted"),
        format!("{sequence}\nprogram {} {}\na panic\n", program.len(), program.mtime()),
    )?;
    Ok(sequence)
}

/// An exchange runs on a small file system, which only its own process sees.
pub(crate) fn fill_disk(cluster: &mut Cluster) -> Result<()> {
    let mut branch = Branch::new(cluster, &json!({ "log.segment_bytes": 512 << 10 }))?;
    let disk = branch.node.data.to_string_lossy().into_owned();
    fs::create_dir(&disk)?;
    let wrapper = [
        "unshare",
        "--map-root-user",
        "--mount",
        "sh",
        "-c",
        r#"mount -t tmpfs -o size=16m tmpfs "$0" && exec "$@""#,
        &disk,
    ];
    if !Command::new("env").args(wrapper).arg("true").output()?.status.success() {
        cluster.leave_out(NO_FULL_DISK);
        return Ok(());
    }
    cluster.note("full disk", 0);
    branch.node.wrapper = wrapper.map(str::to_owned).to_vec();
    branch.node.data.push("data");
    check(cluster, Check::FullDisk, |cluster| {
        branch.start(cluster)?;
        let resting = branch.place(cluster, NewOrder::resting("buyer"))?.name;
        let filler = format!("/proc/{}/root{disk}/filler", branch.node.id().unwrap_or(0));
        let mut file = File::create(&filler)?;
        while file.write_all(&[0; 4096]).is_ok() {}
        drop(file);
        let (client, spot) = (&branch.client, NewOrder::immediate("filler"));
        let futures =
            NewOrder { symbol: FUTURES_SYMBOL, price: 100, ..NewOrder::immediate("futures-1") };
        let mut socket = client.connect(NODE)?;
        cluster.until_done("the rejection of an order", |_| {
            socket.place_many(spot, 50);
            client.place(NODE, spot).1.code().filter(|it| *it == -1008)
        })?;
        let response = client.place(NODE, futures).1;
        ensure!(response.code() == Some(-1008), "a futures order got {}", response.body);
        let parameters = json!({ "symbol": SYMBOL, "origClientOrderId": resting });
        let response = client.signed(NODE, ("DELETE", "/api/v3/order"), "buyer", &parameters);
        ensure!(response.is_ok(), "a cancel got {}", response.body);
        fs::remove_file(filler)?;
        branch.place(cluster, futures).map(drop)
    });
    Ok(())
}
