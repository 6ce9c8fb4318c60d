//! Switchovers, forced promotions, and the return of the old primary. `outcry drill standby` does them under load.

use harness::cluster::is_ready;

use super::*;
use crate::serve::fix_client::{Client, value};
use crate::serve::socket::Socket;

/// Trades at a price above the bids. Returns the ids of both orders, and that of the trade.
fn trade(server: &Server, seller: &Credentials, buyer: &Credentials) -> ([u64; 2], u64) {
    let sold = Trader::new(server, seller).limit(SYMBOL, "SELL", "1", "100").ok();
    let bought = Trader::new(server, buyer).limit(SYMBOL, "BUY", "1", "100").ok();
    let orders = [&sold, &bought].map(|order| order["orderId"].as_u64().unwrap());
    (orders, bought["fills"][0]["tradeId"].as_u64().unwrap())
}

#[test]
fn a_switchover_keeps_the_orders_the_ids_and_the_numbers_of_a_fix_session() {
    let sites = Sites::new(2);
    let demo = |node: usize| {
        let setting = Setting::demo(&sites.folder.path().join(node.to_string()));
        sites.listening(node, setting.with(&["--no-bots"]).set("demo.extras", "fix"))
    };
    let primary = demo(1).start();
    let key = primary.demo_key("A");
    let setting = demo(2).set("standby.of", &sites.addresses(2, &[1])[0]);
    copy_key(&demo(1), &setting);
    let mut standby = setting.start();
    let mut rejected = Client::standard(&standby, "FIX_OE", "EARLY");
    rejected.send_logon(&key, "141=Y");
    assert!(rejected.expect("35=5").contains("standby"));

    let resting = "55=LTCUSDT|54=1|38=1|40=2|44=90|59=1";
    let mut first = Client::standard(&primary, "FIX_OE", "BOT");
    first.send_logon(&key, "141=Y");
    first.expect("35=A");
    first.send("D", &format!("11=a|{resting}"));
    let order: u64 = value(&first.expect("150=0"), 37).parse().unwrap();
    let mut stream = Socket::open(&primary.ws, "/ws/btcusdt@trade");
    let mut user_data = primary.logged_on(&key);
    user_data.ok("userDataStream.subscribe", &serde_json::json!({}));
    let mut market_data = Client::standard(&primary, "FIX_MD", "PRICES");
    market_data.send_logon(&key, "141=Y");
    market_data.expect("35=A");
    let settings = setting.settings_at(&standby.http);
    let text = output(|out| outcry::standby::promote(&settings, false, out)).unwrap();
    assert_eq!(stream.next()["e"], "serverShutdown");
    assert!(market_data.expect("35=5").contains("fenced"));
    let (_, _, reason) = user_data.until_closed();
    assert!(reason.contains("fenced"), "{reason}");
    assert!(text.contains("without loss"), "{text}");
    assert_eq!(role(&primary), "fenced");
    assert_rejects_orders(&primary, &key);

    standby.env = crate::serve::child::read_env(&setting.data().join("demo.env"));
    let mut second = Client::standard(&standby, "FIX_OE", "BOT");
    second.sent = first.sent;
    second.send_logon(&key, "");
    second.received = second.peek_number() - 1;
    assert!(second.received >= first.received, "the numbers start again");
    second.expect("35=A");
    second.send("D", &format!("97=Y|11=a|{resting}"));
    second.expect(&format!("150=I|39=0|37={order}"));
    assert_eq!(bid(&standby, &key), order + 1);
}

#[test]
fn a_promotion_that_either_side_did_not_survive_is_completed_by_repeating_it() {
    let sites = Sites::new(2);
    let mut primary = sites.setting(1).start();
    let key = primary.key("demo-a", &UNLIMITED);
    let setting = sites.new_standby(2, &[1]).set("standby.lag_max_ms", "3600000");
    let mut standby = setting.start();
    let order = bid(&primary, &key);
    wait_for_orders(&standby, &key, &[order]);

    // The request for the fence arrives, and its confirmation does not. If the standby notices that first, it
    // sends no request.
    until("a fence", || {
        sites.links.heal();
        wait_for_state(&standby, "following");
        sites.links.set_direction(1, 2, Rule::Held);
        assert!(sites.promote(2, &standby, false).unwrap_err().contains("--force"));
        role(&primary) == "fenced"
    });
    wait_for(&standby, "/readyz", "perhaps nobody trades");
    assert_ne!(site_status(&primary)["takeover"], "finished");
    primary.process.kill();
    standby.process.kill();
    sites.links.heal();
    let standby = setting.start();
    assert_rejects_orders(&standby, &key);
    // This attempt must not replace the id that the fence names.
    sites.promote(2, &standby, false).unwrap_err();
    let primary = sites.setting(1).start();
    assert_rejects_orders(&primary, &key);
    for site in [&primary, &standby] {
        wait_for(site, "/readyz", "so nobody trades. Repeat `outcry standby promote`");
    }
    wait_for_state(&standby, "following");

    let text = until("the promotion", || sites.promote(2, &standby, false));
    assert!(text.contains("without loss"), "{text}");
    drop(standby);
    let promoted = setting.start();
    assert_eq!(sites.promote(2, &promoted, false).unwrap(), text);
    assert_eq!(bid(&promoted, &key), order + 1);
    wait_for(&primary, "/readyz", "another site has taken over");
    assert_rejects_orders(&primary, &key);
}

#[test]
fn a_forced_promotion_reuses_no_id_and_the_old_primary_is_fenced_and_lists_what_was_lost() {
    let sites = Sites::new(2);
    let primary = sites.setting(1).start();
    let buyer = primary.key("demo-a", &UNLIMITED);
    let seller = primary.key("demo-b", &UNLIMITED);
    let standby = sites.new_standby(2, &[1]).start();
    let kept = bid(&primary, &buyer);
    wait_for_orders(&standby, &buyer, &[kept]);
    sites.cut(2);
    wait_for_state(&standby, "disconnected");
    let (lost_orders, lost_trade) = trade(&primary, &seller, &buyer);
    assert!(sites.promote(2, &standby, false).unwrap_err().contains("--force"));
    assert_eq!(role(&primary), "primary");

    let text = sites.promote(2, &standby, true).unwrap();
    assert!(text.contains("may be lost") && text.contains("not fenced yet"), "{text}");
    let promoted = standby;
    wait_for(&promoted, "/readyz", "the former primary is not fenced yet");
    let lost_later = bid(&primary, &buyer);
    let (new_orders, new_trade) = trade(&promoted, &seller, &buyer);
    assert!(new_orders[0] > lost_later && new_trade > lost_trade, "{new_orders:?} {new_trade}");

    sites.links.heal();
    wait_for(&primary, "/readyz", "fenced");
    assert_rejects_orders(&primary, &buyer);
    until("the news of the fence", || {
        site_status(&promoted)["promotion"]["isFormerPrimaryFenced"] == true
    });
    let later = bid(&promoted, &buyer);
    assert!(sites.rejoin(1, 2).unwrap_err().contains("stop the exchange"));
    primary.stop();

    let data = sites.setting(1).data();
    let read_lost = || fs::read_to_string(data.join("lost.json")).unwrap();
    let text = sites.rejoin(1, 2).unwrap();
    assert!(text.contains("demo-a: orders 2, fills 1"), "{text}");
    let first_list = read_lost();
    let lost: Value = serde_json::from_str(&first_list).unwrap();
    let ids = |account: &str| {
        let orders = rows(&lost["accounts"][account]["orders"]).iter();
        Vec::from_iter(orders.map(|order| order["orderId"].as_u64().unwrap()))
    };
    assert_eq!(ids("demo-b"), [lost_orders[0]]);
    assert_eq!(ids("demo-a"), [lost_orders[1], lost_later]);
    assert!(sites.rejoin(1, 2).unwrap().contains("unchanged"));

    let returned = sites.standby_of(1, &[2]).start();
    wait_for_orders(&returned, &buyer, &[kept, later]);
    returned.stop();
    assert!(sites.rejoin(1, 2).unwrap().contains("unchanged"));
    assert_eq!(read_lost(), first_list);
    let mut report = Vec::new();
    let is_intact = inspect::verify::verify(&data.join("before-rejoin-1"), &mut report).unwrap();
    assert!(is_intact, "{}", String::from_utf8_lossy(&report));
}

#[test]
fn the_history_goes_on_across_the_gap_in_the_ids() {
    let sites = Sites::new(2);
    let with_history =
        |setting: Setting| setting.set("report.enabled", "true").set("history.fills", "2");
    let primary = with_history(sites.setting(1)).start();
    let buyer = primary.key("demo-a", &UNLIMITED);
    let seller = primary.key("demo-b", &UNLIMITED);
    let setting = with_history(sites.new_standby(2, &[1]));
    let standby = setting.start();
    let mut trades = Vec::from_iter((0..3).map(|_| trade(&primary, &seller, &buyer).1));
    primary.stop();
    sites.promote(2, &standby, true).unwrap();
    trades.extend((0..3).map(|_| trade(&standby, &seller, &buyer).1));
    standby.stop();

    let promoted = setting.start();
    let from = trades[1].to_string();
    let query = [("symbol", SYMBOL), ("fromId", from.as_str()), ("limit", "4")];
    for path in ["/api/v3/myTrades", "/api/v3/historicalTrades"] {
        until(path, || {
            let reply = Trader::new(&promoted, &buyer).call("GET", path, &query);
            let ids = reply.json().as_array().map(|listed| {
                Vec::from_iter(listed.iter().map(|trade| trade["id"].as_u64().unwrap()))
            });
            if ids.as_deref() == Some(&trades[1..5]) { Ok(()) } else { Err(reply.text) }
        });
    }
}

#[test]
fn the_successor_continues_the_database_of_a_fenced_primary() {
    let sites = Sites::new(2);
    let url = format!("sqlite:{}", sites.folder.path().join("shared.db").display());
    let with_history = |setting: Setting| {
        setting.set("report.enabled", "true").set("report.url", &url).set("history.fills", "1")
    };
    let primary = with_history(sites.setting(1)).start();
    let buyer = primary.key("demo-a", &UNLIMITED);
    let seller = primary.key("demo-b", &UNLIMITED);
    let setting = sites.new_standby(2, &[1]);
    let standby = setting.start();
    let mut trades = vec![trade(&primary, &seller, &buyer).1];
    until("the promotion", || sites.promote(2, &standby, false));
    let sequence = || site_status(&primary)["sequence"].as_u64();
    let fenced_at = sequence();
    until("a tick after the fence", || sequence() > fenced_at);
    primary.stop();
    standby.stop();

    let promoted = with_history(setting).start();
    trades.extend((0..3).map(|_| trade(&promoted, &seller, &buyer).1));
    until("all fills", || {
        let query = [("symbol", SYMBOL), ("fromId", "0")];
        let reply = Trader::new(&promoted, &buyer).call("GET", "/api/v3/myTrades", &query);
        let is_complete = reply.json().as_array().is_some_and(|fills| fills.len() == trades.len());
        if is_complete { Ok(()) } else { Err(reply.text) }
    });
}

#[test]
fn two_forced_standbys_report_a_split_until_one_rejoins() {
    let sites = Sites::new(3);
    let primary = sites.setting(1).start();
    let key = primary.key("demo-a", &UNLIMITED);
    let [kept, given_up] = [(2, [1, 3]), (3, [1, 2])].map(|(node, of)| {
        let standby = sites.new_standby(node, &of).start();
        wait_for_orders(&standby, &key, &[]);
        standby
    });
    drop(primary);
    sites.cut(3);
    sites.promote(2, &kept, true).unwrap();
    sites.promote(3, &given_up, true).unwrap();
    let epoch = |server: &Server| site_status(server)["promotion"]["epoch"].take();
    assert_ne!(epoch(&kept), epoch(&given_up));
    let lost = bid(&given_up, &key);
    assert_ne!(bid(&kept, &key), lost);

    sites.links.heal();
    for server in [&kept, &given_up] {
        wait_for(server, "/readyz", "split:");
        wait_for(server, "/metrics", "\noutcry_site_split 1");
        until("a rejection", || {
            Trader::new(server, &key).limit(SYMBOL, "BUY", "1", "90").json()["code"] == -1008
        });
    }
    given_up.stop();
    until("the end of the split", || is_ready(&kept));
    sites.rejoin(3, 2).unwrap();
    let listed = fs::read_to_string(sites.setting(3).data().join("lost.json")).unwrap();
    assert!(listed.contains(&format!("\"orderId\": {lost},")), "{listed}");
    until("an order", || Trader::new(&kept, &key).limit(SYMBOL, "BUY", "1", "90").status == 200);
}

#[test]
fn a_reader_of_the_event_store_continues_at_the_new_primary() {
    use colo::{EventFollower, Followed};
    use protocol::event::OrderAccepted;

    let sites = Sites::new(2);
    let primary = sites.setting(1).start();
    let key = primary.key("demo-a", &UNLIMITED);
    let standby = sites.new_standby(2, &[1]).start();
    let mut follower = EventFollower::open(sites.setting(1).data(), None).unwrap();
    let mut placed = vec![bid(&primary, &key)];
    wait_for_orders(&standby, &key, &placed);
    sites.promote(2, &standby, false).unwrap();
    placed.push(bid(&standby, &key));
    // Its start adds commands that the new primary lacks.
    primary.stop();
    let _fenced = sites.setting(1).start();

    let mut read = Vec::new();
    let mut poll = |follower: &mut EventFollower| {
        let on_event = |followed: Followed<'_>| {
            if let Followed::Event(event) = followed
                && let Ok(accepted) = event.record.archive::<OrderAccepted>()
            {
                read.push(u64::from(accepted.order.0));
            }
        };
        follower.poll(on_event).unwrap();
        read.clone()
    };
    until("the fence", || poll(&mut follower).len() == 1 && follower.is_fenced());
    let mut moved = EventFollower::resume(sites.setting(2).data(), follower.position()).unwrap();
    until("both orders", || poll(&mut moved) == placed);
}

#[test]
fn the_restored_backup_of_a_fenced_primary_skips_its_ids_when_the_fence_is_lifted() {
    let sites = Sites::new(2);
    let setting = sites.setting(1);
    let primary = setting.start();
    let key = primary.key("demo-a", &UNLIMITED);
    let standby = sites.new_standby(2, &[1]).start();
    until("the promotion", || sites.promote(2, &standby, false));
    primary.stop();
    standby.stop();
    let backup = sites.folder.path().join("backup");
    output(|out| outcry::copies::backup(&setting.data(), &backup, out)).unwrap();
    fs::remove_dir_all(setting.data()).unwrap();
    output(|out| outcry::copies::restore(&backup, &setting.data(), out)).unwrap();

    let marker = setting.data().join("restored");
    let restored = setting.start();
    assert_rejects_orders(&restored, &key);
    assert!(marker.exists());
    sites.promote(1, &restored, true).unwrap();
    until("the skip", || !marker.exists());
    until("the restart", || is_ready(&restored));
    // The promotion alone skips fewer ids than this.
    assert!(bid(&restored, &key) >= 2_000_000_000_000);
}
