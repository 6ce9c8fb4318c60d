//! Tests of idle streams, connection renewal and rejected subscriptions.

use super::*;

/// Returns the request id of the pending idle check.
fn pending_check(harness: &Harness) -> Option<u64> {
    match harness.out.actions.last() {
        Some(Action::CheckBook { id, .. }) => Some(*id),
        _ => None,
    }
}

fn respond_to_check(harness: &mut Harness, words: &str) {
    let id = pending_check(harness).expect("no look");
    // From here on, the check is no longer the last action.
    harness.out.actions.push(Action::Ping);
    let body = snapshot(99, words);
    harness.input(Input::Response { id, status: 200, retry_after_s: None, body: body.as_bytes() });
}

/// Advances time while the connection stays alive.
fn wait(harness: &mut Harness, seconds: u64) {
    for _ in 0..seconds {
        harness.input(Input::Ping);
        harness.later(1);
    }
}

fn renewals(harness: &Harness) -> usize {
    harness.out.actions.iter().filter(|order| matches!(order, Action::Renew { .. })).count()
}

#[test]
fn a_quiet_market_is_checked_less_and_less_often() {
    let mut harness = synced();
    for seconds in [25, 50, 100, 200] {
        wait(&mut harness, seconds - 1);
        assert_eq!(pending_check(&harness), None, "{seconds}");
        wait(&mut harness, 2);
        respond_to_check(&mut harness, "1@99 1@98/1@101");
        assert_eq!(harness.state(), FeedState::Synced);
    }
    // An update resets the interval.
    harness.text(spot(11, 11, "5@99/"));
    wait(&mut harness, 26);
    respond_to_check(&mut harness, "5@99 1@98/1@101");
    assert_eq!((harness.state(), renewals(&harness)), (FeedState::Synced, 0));
}

#[test]
fn a_book_that_is_never_silent_is_checked_sooner() {
    let mut harness = synced();
    for update in 11..1_500 {
        harness.text(spot(update, update, "5@99/"));
        wait(&mut harness, 1);
    }
    wait(&mut harness, 3);
    assert_eq!(pending_check(&harness), None);
    wait(&mut harness, 2);
    respond_to_check(&mut harness, "6@99/1@101");
    wait(&mut harness, 6);
    respond_to_check(&mut harness, "6@99/1@101");
    let reason = harness.source().reason();
    assert!(reason.starts_with("silent for 1"), "{reason}");
    // A book that was idle recently is not checked early.
    let mut harness = synced();
    for update in 11..1_500 {
        harness.text(spot(update, update, "5@99/"));
        wait(&mut harness, if update % 100 == 11 { 20 } else { 1 });
    }
    wait(&mut harness, 22);
    assert_eq!((pending_check(&harness), harness.state()), (None, FeedState::Synced));
}

#[test]
fn a_dead_stream_is_stale_and_replaced() {
    let mut harness = synced();
    wait(&mut harness, 26);
    respond_to_check(&mut harness, "5@99/1@101");
    // The update may still be in flight.
    assert_eq!(harness.state(), FeedState::Synced);
    wait(&mut harness, 6);
    respond_to_check(&mut harness, "6@99/1@101");
    assert_eq!(harness.state(), FeedState::Stale);
    let reason = harness.source().reason().to_owned();
    let (begin, end) = ("silent for 3", " s, and the venue's book has changed");
    assert!(reason.starts_with(begin) && reason.ends_with(end), "{reason}");
    assert!(harness.out.notes.contains(&reason));
    assert_eq!(renewals(&harness), 1);
    // Pings on the connection do not change that.
    wait(&mut harness, 5);
    assert_eq!(harness.state(), FeedState::Stale);
    harness.input(Input::Renewed);
    assert_eq!(harness.state(), FeedState::Resyncing);
    harness.respond(200, None, &snapshot(50, "7@99/1@101"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "7@99/1@101"));
    // The new connection is silent too, which is detected sooner. Each renewal waits longer than the last.
    wait(&mut harness, 6);
    respond_to_check(&mut harness, "8@99/1@101");
    wait(&mut harness, 6);
    respond_to_check(&mut harness, "8@99/1@101");
    assert_eq!((harness.state(), renewals(&harness)), (FeedState::Stale, 2));
    harness.input(Input::Renewed);
    wait(&mut harness, 3);
    harness.respond(200, None, &snapshot(60, "7@99/1@101"));
    for _ in 0..2 {
        wait(&mut harness, 6);
        respond_to_check(&mut harness, "8@99/1@101");
    }
    assert_eq!((harness.state(), renewals(&harness)), (FeedState::Stale, 2));
    wait(&mut harness, 10);
    assert_eq!(renewals(&harness), 3);
}

#[test]
fn a_check_from_before_a_gap_is_ignored_after_it() {
    for (status, body) in [(200, snapshot(99, "6@99/1@101")), (400, String::new())] {
        let mut harness = synced();
        wait(&mut harness, 26);
        respond_to_check(&mut harness, "5@99/1@101");
        wait(&mut harness, 6);
        let id = pending_check(&harness).expect("no second look");
        harness.text(spot(13, 13, "7@99/"));
        assert_eq!(harness.state(), FeedState::Resyncing);
        let body = body.as_bytes();
        harness.input(Input::Response { id, status, retry_after_s: None, body });
        let counts = harness.source().counts();
        assert_eq!((harness.state(), counts.resyncs), (FeedState::Resyncing, 1), "{status}");
        harness.respond(200, None, &snapshot(12, "6@99/1@101"));
        assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "7@99/1@101"));
    }
}

#[test]
fn an_update_that_follows_ends_the_suspicion() {
    let mut harness = synced();
    wait(&mut harness, 26);
    respond_to_check(&mut harness, "5@99/1@101");
    harness.text(spot(11, 11, "5@99/"));
    wait(&mut harness, 10);
    assert_eq!((pending_check(&harness), harness.state()), (None, FeedState::Synced));

    let mut harness = synced();
    for _ in 0..2 {
        wait(&mut harness, 26);
        respond_to_check(&mut harness, "5@99 1@98/1@101");
    }
    assert_eq!(harness.state(), FeedState::Stale);
    // Nothing was missing: the stream has only been late.
    harness.text(spot(11, 11, "5@99/"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "5@99 1@98/1@101"));
}

#[test]
fn a_silent_subscription_is_renewed_where_there_is_no_snapshot_endpoint() {
    let mut harness = Harness::bitget();
    harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
    let begun = harness.sent().len();
    let wait = |harness: &mut Harness, seconds| {
        for _ in 0..seconds {
            harness.text("pong");
            harness.later(1);
        }
    };
    wait(&mut harness, 26);
    let sent = harness.sent()[begun..].join(" ");
    assert!(sent.contains(r#""op":"subscribe""#), "{sent}");
    harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
    wait(&mut harness, 99);
    assert_eq!((harness.state(), renewals(&harness)), (FeedState::Synced, 0));
    wait(&mut harness, 8);
    assert!(harness.source().reason().ends_with(" s, and no snapshot comes"));
    assert_eq!((harness.state(), renewals(&harness)), (FeedState::Stale, 1));
    harness.input(Input::Renewed);
    harness.text(bitget("snapshot", 0, 20, 0, "2@99/1@101"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "2@99/1@101"));
}

#[test]
fn bitgets_notice_of_a_reset_opens_the_next_connection() {
    let mut harness = Harness::bitget();
    harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
    harness.text(r#"{"event":"error","code":30033,"msg":"a service upgrade"}"#);
    assert_eq!((harness.state(), renewals(&harness)), (FeedState::Synced, 1));
}

#[test]
fn the_next_connection_is_there_before_the_old_one_goes() {
    for text in [
        r#"{"e":"serverShutdown","E":1770123456789}"#,
        r#"{"stream":"!serverShutdown","data":{"e":"serverShutdown","E":1770123456789}}"#,
    ] {
        let mut harness = synced();
        harness.text(text);
        harness.text(text);
        assert_eq!((harness.state(), renewals(&harness)), (FeedState::Synced, 1));
        harness.text(spot(11, 11, "5@99/"));
        harness.text(spot(12, 13, "6@99/"));
        let emitted = harness.out.changes.len();
        harness.input(Input::Renewed);
        // A message that arrives on both connections is neither a new update nor a fault.
        harness.text(spot(11, 11, "5@99/"));
        harness.text(spot(12, 13, "6@99/"));
        assert_eq!((harness.out.changes.len(), harness.source().counts().repeated), (emitted, 0));
        harness.text(spot(14, 14, "7@99/"));
        assert_eq!(harness.book(), "7@99 1@98/1@101");
        let counts = harness.source().counts();
        assert_eq!((harness.state(), counts.gaps, counts.resyncs), (FeedState::Synced, 0, 0));
        // From then on, a duplicate is a fault again.
        harness.text(spot(14, 14, "7@99/"));
        assert_eq!(harness.source().counts().repeated, 1);
    }
}

#[test]
fn a_connection_that_takes_over_from_a_dead_one_is_watched() {
    let cuts = |harness: &Harness| {
        harness.out.actions.iter().filter(|it| matches!(it, Action::Disconnect { .. })).count()
    };
    let mut harness = synced();
    harness.text(r#"{"e":"serverShutdown","E":1}"#);
    for count in 1..=2 {
        // Stale first, then dead.
        harness.later(60);
        assert_eq!((harness.state(), cuts(&harness)), (FeedState::Stale, count));
        harness.input(Input::Renewed);
        assert_eq!(harness.state(), FeedState::Synced);
        assert!(harness.session.wake_ns() < u64::MAX);
    }
}

#[test]
fn what_both_connections_have_missed_is_a_gap() {
    let mut harness = synced();
    harness.text(r#"{"e":"serverShutdown","E":1}"#);
    harness.input(Input::Renewed);
    harness.text(spot(13, 13, "7@99/"));
    assert_eq!((harness.state(), harness.source().counts().gaps), (FeedState::Resyncing, 1));
}

#[test]
fn a_connection_is_replaced_before_the_venue_ends_it() {
    let mut harness = synced();
    let mut days = 0;
    for _ in 0..(3 * 24 * 3600 / 20) {
        harness.input(Input::Ping);
        harness.later(20);
        if pending_check(&harness).is_some() {
            respond_to_check(&mut harness, "1@99 1@98/1@101");
        }
        if renewals(&harness) > days {
            days += 1;
            harness.input(Input::Renewed);
        }
        assert_eq!(harness.state(), FeedState::Synced);
    }
    let is_cut = harness.out.actions.iter().any(|it| matches!(it, Action::Disconnect { .. }));
    assert!(days == 3 && !is_cut, "{days} {is_cut}");
}

#[test]
fn a_rejected_subscription_names_its_symbol() {
    #[track_caller]
    fn check(text: &str, state: FeedState, reason: &str) {
        let mut harness = Harness::bitget();
        harness.text(text);
        assert_eq!((harness.state(), harness.source().reason()), (state, reason));
        assert!(harness.last_note().starts_with("refused: 30001 "), "{}", harness.last_note());
        let sent = harness.sent().len();
        harness.later(599);
        let requests_before = harness.sent().iter().skip(sent).any(|it| it.contains("subscribe"));
        assert_eq!(requests_before, state != FeedState::Down, "{text}");
        harness.later(1);
        assert!(harness.sent().iter().skip(sent).any(|it| it.contains("subscribe")));
    }
    let (down, waits) = (FeedState::Down, FeedState::Buffering);
    check(
        r#"{"event":"error","arg":{"instType":"SPOT","channel":"books","instId":"BTCUSDT"},"code":30001,"msg":"no such symbol"}"#,
        down,
        "30001 no such symbol",
    );
    check(
        r#"{"event":"error","arg":{"instType":"spot","topic":"books","symbol":"BTCUSDT"},"code":"30001","msg":"gone"}"#,
        down,
        "30001 gone",
    );
    check(
        r#"{"event":"error","code":30001,"msg":"channel:books,instId:BTCUSDT is unknown"}"#,
        down,
        "30001 channel:books,instId:BTCUSDT is unknown",
    );
    // Without its trades a symbol still has a book.
    check(
        r#"{"event":"error","arg":{"instType":"SPOT","channel":"trade","instId":"BTCUSDT"},"code":30001,"msg":"no"}"#,
        waits,
        "",
    );
}

#[test]
fn a_slow_market_does_not_use_up_the_subscriptions() {
    let mut harness = Harness::bitget();
    harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
    let mut requests_before = harness.sent().len();
    // An update every half minute, for an hour.
    for id in 11..131 {
        for _ in 0..30 {
            harness.text("pong");
            harness.later(1);
            let sent = harness.sent();
            if sent[requests_before..].iter().any(|text| text.contains(r#""op":"subscribe""#)) {
                requests_before = sent.len();
                harness.text(bitget("snapshot", 0, id - 1, 0, "1@99/1@101"));
            }
        }
        harness.text(bitget("update", id - 1, id, 0, "2@99/"));
        assert_eq!(harness.state(), FeedState::Synced);
    }
    let checks = harness.sent().iter().filter(|text| text.contains("unsubscribe")).count();
    assert!((1..=3).contains(&checks), "{checks}");
}

#[test]
fn subscriptions_of_an_hour_are_counted() {
    let mut harness = Harness::bitget();
    let subscribed = |harness: &Harness| -> usize {
        let all = harness.sent();
        let all = all.iter().filter(|text| text.contains(r#""op":"subscribe""#));
        all.map(|text| text.matches("BTCUSDT").count()).sum()
    };
    // A gap every ten seconds.
    for step in 0..350 {
        harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
        for id in 11..=21 {
            harness.text(bitget("update", id - 1, id, 0, "2@99/"));
        }
        harness.text(bitget("update", 30, 31, 0, "3@99/"));
        harness.later(10);
        assert!(subscribed(&harness) <= 240, "{step}");
    }
    assert_eq!(subscribed(&harness), 240);
    assert!(harness.source().reason().starts_with("waits: "), "{}", harness.source().reason());
    // A new connection has its own hourly budget.
    assert_eq!(renewals(&harness), 1);
}

#[test]
fn a_rejection_of_the_address_is_not_the_symbols() {
    for (status, seconds) in [(403, 300), (451, 300)] {
        let mut harness = Harness::spot();
        harness.respond(status, None, "<html>\u{1b}[2J");
        assert_eq!(harness.state(), FeedState::Down);
        assert!(harness.source().reason().starts_with(&format!("HTTP {status}")));
        harness.later(seconds - 1);
        assert_eq!(harness.requests(), 1);
        harness.later(1);
        harness.respond(200, None, &snapshot(10, "1@99/1@101"));
        assert_eq!(harness.state(), FeedState::Synced);
    }
}

#[test]
fn futures_have_their_trades_at_another_address() {
    let symbols = ["BTCUSDT".to_owned(), "币安USDT".to_owned()];
    for url in ["ws://a:1", "ws://a:1/", "ws://a:1/public", "ws://a:1/market"] {
        let venue = Binance::usdm().at(Some(url), None);
        assert_eq!(
            venue.connect_url(&symbols),
            "ws://a:1/public/stream?streams=btcusdt@depth@100ms/btcusdt@bookTicker/\
             %E5%B8%81%E5%AE%89usdt@depth@100ms/%E5%B8%81%E5%AE%89usdt@bookTicker"
        );
        assert_eq!(
            venue.secondary_url(&symbols).unwrap(),
            "ws://a:1/market/stream?streams=btcusdt@aggTrade/btcusdt@markPrice@1s/\
             %E5%B8%81%E5%AE%89usdt@aggTrade/%E5%B8%81%E5%AE%89usdt@markPrice@1s"
        );
    }
    assert_eq!(Binance::spot().secondary_url(&symbols), None);
    // Trades do not show that the connection for books is alive.
    let mut harness = Harness::usdm();
    harness.respond(200, None, &snapshot(10, "1@99/1@101"));
    for id in 1..=25 {
        harness.input(Input::Secondary(
            format!(r#"{{"e":"aggTrade","E":1,"s":"BTCUSDT","a":{id},"p":"1","q":"1","m":true}}"#)
                .as_bytes(),
        ));
        harness.later(1);
    }
    assert_eq!((harness.state(), harness.source().counts().trades), (FeedState::Stale, 25));
}

#[test]
fn longer_decimals_are_as_good_in_a_snapshot_as_in_an_update() {
    let mut harness = Harness::spot();
    harness.respond(200, None, &snapshot(10, "1@99 1.000000001@98.0000000001/2@101"));
    let book = harness.source().book();
    assert_eq!(
        (harness.state(), book.scales().price, book.scales().quantity),
        (FeedState::Synced, 10, 9)
    );
    assert_eq!(book.best(Side::Sell), Some((1_010_000_000_000, 2_000_000_000)));
    let levels: Vec<_> = book.levels(Side::Buy).collect();
    assert_eq!(levels, [(990_000_000_000, 1_000_000_000), (980_000_000_001, 1_000_000_001)]);
    // A trade with more decimal places than the book is still passed on.
    harness.text(
        r#"{"e":"aggTrade","E":1,"s":"BTCUSDT","a":1,"p":"99.00000000001","q":"1","m":true}"#,
    );
    assert_eq!(harness.source().counts().rejected, 0);
    harness.text(spot(11, 11, "/0@101"));
    assert_eq!(harness.source().book().best(Side::Sell), None);
}

#[test]
fn a_recording_gets_snapshots_that_no_book_needs() {
    let options = SessionOptions {
        known_levels_min: 0,
        refresh_ns: 600 * SECOND,
        ..SessionOptions::default()
    };
    let mut harness = Harness::new(Binance::spot(), options);
    harness.respond(200, None, &snapshot(10, "1@99/1@101"));
    for (count, status) in [(2, 200), (3, 503), (4, 200), (5, 200)] {
        harness.later(if count == 4 { 1 } else { 600 });
        harness.text(spot(9 + count, 9 + count, "2@99/"));
        assert_eq!(harness.requests() as u64, count);
        harness.respond(status, None, &snapshot(500, "9@99/1@101"));
        // It changes nothing.
        assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "2@99/1@101"));
        assert_eq!((harness.source().reason(), harness.source().counts().resyncs), ("", 0));
    }
    // A failed refresh does not delay the snapshot request after a gap.
    let requests_before = harness.requests();
    harness.text(spot(20, 20, "3@99/"));
    assert_eq!((harness.state(), harness.requests()), (FeedState::Resyncing, requests_before + 1));
}

#[test]
fn a_snapshot_that_came_before_its_gap_was_seen_is_used_behind_it() {
    let mut harness = Harness::new(Binance::spot(), SessionOptions::replay());
    let offer = |harness: &mut Harness, id, words| {
        let (now, body) = (harness.now, snapshot(id, words));
        harness.session.offer(now, "BTCUSDT", body.as_bytes(), &mut harness.out);
    };
    offer(&mut harness, 10, "1@99/1@101");
    harness.text(spot(11, 11, "2@99/"));
    offer(&mut harness, 20, "5@99/1@101");
    assert_eq!(harness.book(), "2@99/1@101");
    harness.text(spot(19, 22, "6@99/"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "6@99/1@101"));
    assert_eq!(harness.source().counts().gaps, 1);
    // A snapshot that does not cover the gap is not used.
    offer(&mut harness, 22, "6@99/1@101");
    harness.text(spot(30, 31, "7@99/"));
    assert_eq!(harness.state(), FeedState::Resyncing);
}
