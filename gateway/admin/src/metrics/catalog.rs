//! The meaning of each metric. `cargo xtask golden` writes docs/reference/metrics.md from it.

/// Names with their meanings. The name of a counter ends with `_total`.
type Group = &'static [(&'static str, &'static str)];

const GROUPS: &[(&str, Group)] = &[
    ("Node", NODE),
    ("Clients", CLIENTS),
    ("Trading", TRADING),
    ("Cluster and standby", CLUSTER),
    ("Outputs", OUTPUTS),
    ("Feeds", FEEDS),
    ("Process", PROCESS),
];

const NODE: Group = &[
    ("build_info", "1, with the label `version`"),
    ("up", "0 after the node has failed"),
    ("disk_full", "1 while nothing can be written"),
    ("disk_short", "1 while the disk is so full that the remaining space is reserved for cancels"),
    ("disk_stalled", "1 once a write or sync has hung for 5 seconds"),
    ("data_missing", "1 while the data folder or the log is deleted or moved"),
    ("node_warnings", "Faults that /readyz lists while the node is ready"),
    ("disk_free_bytes", "Free space on the data folder's file system"),
    ("disk_size_bytes", "Size of the data folder's file system"),
    ("log_bytes_total", "Position in the log, by `stage`: appended, committed, applied, published"),
    ("log_commands_total", "Sequence number of the last command that has reached each `stage`"),
    ("clock_apart_seconds", "How far log time is ahead of the clock"),
];

const CLIENTS: Group = &[
    ("sockets", "Open sockets of all kinds"),
    ("sockets_max", "Maximum number of open sockets allowed"),
    ("sockets_opened_total", "Sockets that were opened"),
    ("connections", "Open WebSockets and streams over HTTP"),
    ("connections_max", "Maximum number of connections allowed"),
    ("pending_requests", "Requests that wait for the engine"),
    ("pending_requests_max", "Maximum number of pending requests allowed"),
    ("unsent_bytes", "Output that clients have not read yet"),
    ("unread_bytes", "Input of incomplete requests"),
    ("bans", "Banned clients"),
    ("tls_handshakes_total", "Successful TLS handshakes"),
    ("tls_handshake_failures_total", "Failed TLS handshakes, by `reason`"),
    ("tls_plain_rejected_total", "Connections rejected for lack of TLS"),
    ("tls_certificate_expiry_seconds", "Unix time at which the certificate expires"),
    ("fix_connections", "Open FIX connections, by `dialect`"),
    ("fix_connections_opened_total", "FIX connections that sent a message"),
    ("fix_messages_received_total", "FIX messages from clients"),
    ("fix_messages_sent_total", "FIX messages to clients"),
    ("fix_rejects_total", "Sent FIX rejections"),
];

const TRADING: Group = &[
    ("commands_total", "Executed commands by `kind`, including those replayed at startup"),
    ("refusals_total", "Rejected commands, by `reason`"),
    ("trades_total", "Trades, by `symbol`"),
    ("request_seconds", "Histogram of the time from an order to its response"),
    ("stage_seconds", "Histogram of order latency, by `stage`"),
    (
        "view_lag_commands",
        "Commands not yet visible in queries and market data. Above a limit, new orders wait",
    ),
    ("order_books_wrong", "Symbols whose order-by-order book is not published because of a bug"),
];

const CLUSTER: Group = &[
    ("cluster_has_leader", "1 while the cluster has a leader"),
    ("cluster_leads", "1 on the leader"),
    ("cluster_link_up", "1 while the link to `node` is up"),
    ("cluster_link_encrypted", "1 while the link to `node` is up and encrypted"),
    ("cluster_split", "1 while another node has a different log history and a leader of its own"),
    ("cluster_rejected_nodes", "Rejected nodes, such as duplicates"),
    ("cluster_behind_commands", "Committed commands not yet executed here"),
    ("cluster_elections_total", "Leaders seen since startup"),
    ("cluster_last_pause_seconds", "Duration of the last period without a leader"),
    ("site_is_standby", "1 on a standby"),
    ("site_fenced", "1 after another site has taken over"),
    ("site_split", "1 while another site was promoted too"),
    (
        "standby_following",
        "Number of standbys that follow the log. On a standby, 1 while it follows its primary",
    ),
    (
        "standby_lag_seconds",
        "Seconds of the most recent trading that `standby` may not have on disk yet",
    ),
    ("standby_behind_commands", "Commands that `standby` lacks"),
    ("standby_late", "1 while the lag exceeds `standby.lag_max_ms`"),
];

const OUTPUTS: Group = &[
    ("itch_sending", "1 on the node that sends ITCH"),
    ("itch_last_message", "Number of the session's last message"),
    ("itch_behind_commands", "Executed commands not yet translated"),
    ("itch_packets_total", "Packets of both lines, by `result`"),
    ("itch_requests_total", "Retransmission requests, by `result`"),
    ("itch_snapshots_total", "Connections of the snapshot server, by `result`"),
    ("itch_left_out_total", "Orders and trades that do not fit into ITCH"),
    ("fanout_publishes", "1 on the node that publishes to NATS"),
    ("fanout_connected", "1 while JetStream accepts messages"),
    ("fanout_behind_commands", "Executed commands not yet published"),
    ("fanout_messages_total", "Messages that JetStream has accepted"),
    ("fanout_failures_total", "Failed connections and messages"),
    ("report_behind_commands", "Commands that the history database `to` lacks"),
    ("report_behind_seconds", "Lag of the history database; up to 10 is normal when idle"),
    ("report_late", "1 while the history database lags over 10 minutes"),
];

const FEEDS: Group = &[
    ("feed_synced", "1 while the book is synced, by `venue`, `market` and `symbol`"),
    ("feed_fresh", "1 while `channel` arrives on time: book, trades or mark"),
    ("feed_lag_seconds", "Receive time minus event time of the last message"),
    (
        "feed_delay_seconds",
        "`feed_lag_seconds` minus its lowest recent value, which removes the clock offset",
    ),
    ("feed_obi", "Imbalance of a synced book, by `levels`"),
    ("feed_messages_total", "Messages from the venue"),
    ("feed_gaps_total", "Gaps in the venue's messages"),
    ("feed_dropped_total", "Invalid or late messages"),
];

const PROCESS: Group = &[
    ("process_start_time_seconds", "Unix time at which the process started"),
    ("process_cpu_seconds_total", "CPU time in user space and in the kernel"),
    ("process_resident_memory_bytes", "Resident memory, including mapped parts of the logs"),
    ("process_virtual_memory_bytes", "Size of the address space; only on Linux"),
    ("process_open_fds", "Open file descriptors; only on Linux"),
    ("process_max_fds", "Maximum number of open file descriptors allowed"),
    ("process_threads", "Threads; only on Linux"),
];

pub(super) struct Description {
    pub(super) help: &'static str,
    pub(super) is_counter: bool,
}

/// `name` is without `_total`, which the encoder adds.
pub(super) fn describe(name: &str) -> Description {
    let mut all = GROUPS.iter().flat_map(|(_, group)| group.iter().copied());
    let found = all.find(|(known, _)| known.trim_end_matches("_total") == name);
    debug_assert!(found.is_some(), "the catalog lacks the metric {name}");
    let (known, help) = found.unwrap_or((name, ""));
    Description { help, is_counter: known != name }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_metrics_page_has_every_meaning() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/metrics.md");
        let page = std::fs::read_to_string(path).unwrap();
        let mut expected = page.split("\n## ").next().unwrap().to_owned();
        for (heading, group) in GROUPS {
            expected += &format!("\n## {heading}\n\n");
            expected.extend(group.iter().map(|(name, help)| format!("- `{name}`: {help}\n")));
        }
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            return std::fs::write(path, expected).unwrap();
        }
        assert_eq!(page, expected, "run `cargo xtask golden`");
    }
}
