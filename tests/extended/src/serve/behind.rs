//! A snapshot transfer to a node whose disk is full.

use std::fs;
use std::io::Write;

use harness::http::rest;
use harness::retention::with_node_3_far_behind;
use sdk::{ReservedPort, Signal};
use test_support::until;

use crate::small_disk::with_small_disk;

#[test]
fn readyz_names_a_disk_that_is_too_full_for_the_snapshot() {
    let folder = tempfile::tempdir().unwrap();
    let (mut settings, mut servers, _) = with_node_3_far_behind(folder.path());
    let port = ReservedPort::take().unwrap();
    let late = settings.remove(2).listening_at(&port);
    let Some(mut launcher) = with_small_disk(&late.data(), 32) else { return };
    let old_data = folder.path().join("old");
    fs::rename(late.data(), &old_data).unwrap();
    fs::create_dir(late.data()).unwrap();
    launcher.args(["sh", "-c", r#"cp -a "$0"/. "$1" && shift && exec "$@""#]);
    launcher.arg(&old_data).arg(late.data());

    // The disk is filled after the node has opened its logs, and before it learns that it is behind.
    servers.iter_mut().for_each(|server| server.process.pause());
    let process = late.spawn_with(&mut launcher);
    // The node closes its port for a moment when it finds that it is behind, so any request can fail.
    let says = |words: &str| {
        let response = rest(&format!("http://{}", port.address)).request("GET", "/readyz", &[], "");
        response.is_ok_and(|response| String::from_utf8_lossy(&response.body).contains(words))
    };
    until("the node runs alone", || says("no majority"));
    let filler = format!("/proc/{}/root{}/filler", process.id(), late.data().display());
    let mut file = fs::File::create(&filler).unwrap();
    let bytes = vec![1; 33 << 20];
    file.write_all(&bytes).unwrap_err();
    servers.iter_mut().for_each(|server| server.process.signal(Signal::CONT));
    until("the cause", || {
        // The node frees some space when it removes a file that it could not finish.
        file.write_all(&bytes).unwrap_err();
        says("a fetched snapshot cannot be saved")
    });
    drop(file);
    fs::remove_file(&filler).unwrap();
    until("the node is ready", || says(r#""state":"ready""#));
}
