//! Tests one exchange that mirrors another through a fault-injecting proxy. The two logs are compared: each
//! book that the mirror ever had must be one that the source had, in the same order.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Instant;

use engine::Engine;
use node::offline::Folder;
use protocol::mirror::UpdateScope;
use protocol::{Amount, Command, Event, Price, Records, Sequenced, Side, Stamp, Text};
use serde_json::json;
use store::reader::ReadFrom;
use store::segment::LogKind;
use test_support::until;

use super::{depth, fidelity, status};
use crate::serve::child::{Server, Setting, closed_address};
use crate::serve::feed_live::proxy::{Faults, Proxy};
use crate::serve::socket::Socket;

/// The variable that sets the seconds without faults.
const CALM_SECONDS: &str = "OUTCRY_MIRROR_SECONDS";
const CALM_SECONDS_IN_SUITE: u64 = 5;
/// The least number of books that are compared by their ids.
const BOOKS_MIN: usize = 21;

type Book = [Vec<(Price, Amount)>; 2];

/// The book after each selected command of a log, by update id.
fn books(data: &Path, is_selected: impl Fn(&Command) -> bool) -> BTreeMap<u64, Book> {
    let (folder, mut engine, mut books) =
        (Folder::open(data).unwrap(), Engine::new(), BTreeMap::new());
    let end = folder.commands_end().unwrap();
    let mut reader = folder.reader(LogKind::Commands, ReadFrom::Start, end).unwrap();
    while let Some(frame) = reader.next(end).unwrap() {
        for view in Records::new(frame.payload) {
            let command = &Command::decode(&view.unwrap()).unwrap();
            let (sequence, stamp) = (engine.last_sequence().next(), Stamp(frame.header.stamp));
            engine.apply_to_vec(&Sequenced { sequence, stamp, command }, &mut Vec::<Event>::new());
            let instrument = engine.instrument_named(&Text::new("BTCUSDT").unwrap());
            if let Some(book) =
                instrument.and_then(|it| engine.order_book(it)).filter(|_| is_selected(command))
            {
                let levels = |side| book.levels(side).map(|it| (it.price, it.quantity)).collect();
                books.insert(book.last_update().0, [Side::Buy, Side::Sell].map(levels));
            }
        }
    }
    books
}

struct Watch {
    server: Server,
    /// Local update ids, and the source's update id that the mirror reported for each.
    ids: BTreeMap<u64, u64>,
}

impl Watch {
    fn count(&mut self, what: &str) -> u64 {
        let reported = fidelity(&self.server);
        let number = |name: &str| reported[name].as_u64().unwrap();
        if number("updates") > 0 {
            self.ids.insert(number("lastUpdateId"), number("sourceUpdateId"));
        }
        number(what)
    }

    fn until_more(&mut self, what: &str, more: u64) {
        let before = self.count(what);
        until(what, || self.count(what) >= before + more);
    }

    fn until_withdrawn(&self) {
        until("it is withdrawn", || fidelity(&self.server)["state"] == "withdrawn");
        let book = depth(&self.server);
        assert_eq!(
            json!([status(&self.server), book["bids"], book["asks"]]),
            json!(["CANCEL_ONLY", [], []])
        );
    }

    fn stay_calm(&mut self) {
        let mut stream = Socket::open(&self.server.ws, "/ws/btcusdt@mirror");
        let seconds =
            std::env::var(CALM_SECONDS).map_or(CALM_SECONDS_IN_SUITE, |text| text.parse().unwrap());
        let began = Instant::now();
        while began.elapsed().as_secs() < seconds || self.ids.len() < BOOKS_MIN {
            assert_eq!(stream.next()["state"], "following");
            self.count("updates");
        }
        let reported = fidelity(&self.server);
        let differed = &reported["differedMs"];
        assert_eq!(
            (&differed["ownOrders"], &differed["withdrawn"]),
            (&json!(0), &json!(0)),
            "{reported}"
        );
        // A machine that stalls the process causes lag, which is not the mirror's fault.
        let is_stalled = reported["delayNs"]["max"].as_u64().unwrap() >= 100_000_000;
        assert!(reported["fidelity"] == "100.00" || is_stalled, "{reported}");
    }

    fn bear_faults(&mut self, proxy: &Proxy) {
        let (none, counts) = (Faults::default(), proxy.counts());
        proxy.set(Faults { delay: 200, duplicate: 400, ..none });
        until("both happened", || {
            [&counts.delayed, &counts.duplicated].iter().all(|it| it.load(Ordering::Relaxed) > 2)
        });
        assert_eq!(self.count("withdrawals"), 0);
        for faults in [
            Faults { corrupt: 500, ..none },
            Faults { drop: 500, ..none },
            Faults { swap: 500, ..none },
            Faults { cut: 500, ..none },
        ] {
            let before = self.count("withdrawals");
            proxy.set(faults);
            until("it is withdrawn", || self.count("withdrawals") > before);
            proxy.set(none);
            self.until_more("updates", 5);
        }
    }
}

#[test]
fn an_exchange_mirrors_another_and_never_has_a_wrong_book() {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [source, mirror] =
        folders.each_ref().map(|it| Setting::demo(it.path()).set("server.rate_limits", "false"));
    let (mut venue, proxy) = (source.start(), Proxy::start(1));
    proxy.forward_to(Some(&venue.http));
    let mirror = mirror
        .with(&["--no-bots", "--mirror", "binance:BTCUSDT"])
        .set("feed.ws_urls", &format!("binance={}", proxy.ws()))
        .set("feed.rest_urls", &format!("binance={}", proxy.http()));
    let mut watch = Watch { server: mirror.start(), ids: BTreeMap::new() };
    watch.until_more("updates", 1);
    assert_eq!(Socket::open(&watch.server.ws, "/ws/btcusdt@trade").next()["e"], "trade");
    watch.stay_calm();
    watch.bear_faults(&proxy);

    venue.process.kill();
    proxy.forward_to(None);
    watch.until_withdrawn();
    let venue = source.start();
    proxy.forward_to(Some(&venue.http));
    watch.until_more("updates", 5);
    assert_eq!(status(&watch.server), "TRADING");
    let reported = fidelity(&watch.server);
    assert_eq!(reported["updates"], reported["equalUpdates"]);

    // The orders that a killed mirror left in the book are canceled before anybody can trade with them.
    watch.server.process.kill();
    let unreachable = format!("binance=ws://{}", closed_address());
    watch.server = mirror.clone().set("feed.ws_urls", &unreachable).start();
    watch.until_withdrawn();
    watch.server.stop();
    venue.stop();

    let truth = books(&source.data(), |_| true);
    let mirrored = books(
        &mirror.data(),
        |command| matches!(command, Command::UpdateMirror(it) if it.is_last && it.scope != UpdateScope::Trades),
    );
    assert!(watch.ids.len() >= BOOKS_MIN);
    watch.ids.iter().for_each(|(ours, theirs)| assert_eq!(mirrored[ours], truth[theirs]));
    let mut from = 0;
    for (id, book) in &mirrored {
        let found = truth.range(from..).find(|it| it.1 == book);
        from = *found.unwrap_or_else(|| panic!("the source never had book {id}")).0;
    }
    assert!(inspect::verify::verify(&mirror.data(), &mut Vec::new()).unwrap());
}
