use super::*;

const NAME: &str = "BTCUSDT-trades-2024-01-01.csv";

fn trades(updates: &[MarketUpdate]) -> Vec<(u64, Side, u64, u64)> {
    let changes =
        updates.iter().flat_map(|update| update.changes.iter().map(|it| (update.time.0, it)));
    let trades = changes.filter_map(|(time, change)| match *change {
        Change::Trade { taker, price, quantity } => {
            Some((time / 1_000_000, taker, price.0, quantity.0))
        }
        _ => None,
    });
    trades.collect()
}

#[test]
fn trades_are_the_same_in_every_layout() {
    let aggregate = "agg_trade_id,price,quantity,first_trade_id,last_trade_id,transact_time";
    for (text, market) in [
        (format!("7,10.50,2,21,{MS},True,True"), "spot"),
        (format!("7,10.5,2,21,{MS}000,True,True"), "spot"),
        (format!("7,10.5,2,21,{MS},true"), "usdm"),
        (format!("id,price,qty,quote_qty,time,is_buyer_maker\n7,10.5,2,21,{MS},true"), "usdm"),
        (format!("7,10.5,2,1,1,{MS},True,True"), "spot"),
        (format!("7,10.5,2,1,1,{MS},true"), "usdm"),
        (format!("{aggregate},is_buyer_maker\n7,10.5,2,1,1,{MS},true"), "usdm"),
    ] {
        let given = given("download.zip", zipped(NAME, text.as_bytes()));
        assert_eq!(given.described(), ["0: whole, depth 20, trade Sell 2@10.5"]);
        has(&given.info(), &format!("BTCUSDT (BTC/USDT), binance {market}\n  book    synthetic"));
    }
}

#[test]
fn trades_of_candles_make_the_same_candles() {
    for seed in 0..50 {
        let (mut random, mut text, mut candles) = (Random::new(seed), String::new(), Vec::new());
        for time in (0..10).map(|minute| MS + minute * 60_000) {
            let low = random.between(1, 40);
            let high = low + random.below(6);
            let [open, close] = [(); 2].map(|()| random.between(low, high));
            let volume = random.between(1, 50);
            let (bought, end) = (random.between(0, volume), time + 59_999);
            text +=
                &format!("{time},{open},{high},{low},{close},{volume},{end},0,9,{bought},0,0\n");
            candles.push([open, high, low, close, volume, bought].map(|it| it * protocol::SCALE));
        }
        let trades = trades(&given("BTCUSDT-1m-2024-01.csv", text).updates());
        let made = trades.chunk_by(|one, other| one.0 / 60_000 == other.0 / 60_000).map(|all| {
            let (prices, buys) =
                (|| all.iter().map(|it| it.2), all.iter().filter(|it| it.1 == Side::Buy));
            let (volume, bought) = (all.iter().map(|it| it.3).sum(), buys.map(|it| it.3).sum());
            [
                all[0].2,
                prices().max().unwrap(),
                prices().min().unwrap(),
                all[all.len() - 1].2,
                volume,
                bought,
            ]
        });
        assert_eq!(made.collect::<Vec<_>>(), candles, "seed {seed}");
    }
}

#[test]
fn a_trade_in_several_files_is_played_once() {
    let (later, end) = (MS + 5, MS + 59_999);
    let given = given(NAME, format!("1,9,1,9,{MS},true\n2,9,1,9,{later},true\n"))
        .and("BTCUSDT-aggTrades-2024-01.csv", format!("1,9,2,1,2,{MS},true\n"))
        .and("BTCUSDT-1m-2024-01.csv", format!("{MS},9,9,9,9,2,{end},18,2,0,0,0\n"));
    assert_eq!(trades(&given.updates()).len(), 2);
    assert_eq!(given.open().warnings().len(), 3);
}

#[test]
fn interleaved_rows_of_different_hours_are_sorted() {
    let row = |id: u64| format!("{id},{id}0,1,{id}1,2,{0},{0}\n", MS + id * 3_600_000);
    let sorted = given(NAME, [1, 2, 3, 4].map(row).concat()).updates();
    assert_eq!(sorted.iter().map(|it| it.update_id).collect::<Vec<_>>(), [1, 2, 3, 4]);
    let mixed = [1, 3, 2, 4, 2].map(row).concat();
    assert_eq!(given(NAME, &mixed).updates(), sorted);
    has(&given(NAME, &mixed).info(), "line 3: out of order");
    let (good, error) = given(NAME, mixed + "5,1").failure();
    assert_eq!(good, sorted);
    has(&error, "line 6: 2 columns");
}

#[test]
fn neither_a_jump_back_nor_a_bad_first_row_is_passed_over() {
    let good = format!("2,9,1,9,{MS},true\n");
    has(
        &given(NAME, format!("1,9,1,9,{},true\n{good}", MS + 1_001)).failure().1,
        "line 2: out of order",
    );
    has(
        &given(NAME, format!("1,9,1,9,{MS},tr\n{good}")).failure().1,
        "line 1: is_buyer_maker `tr`",
    );
}

#[test]
fn bands_keep_their_depth_and_a_top_its_place() {
    let rows = ["-2,300,29650", "-1.00,100,9950", "1,100,10050", "2,400,40500"];
    let rows = rows.map(|row| format!("2024-01-01 00:00:00,{row}\n")).concat();
    let bands = given(
        "BTCUSDT-bookDepth-2024-01-01.csv",
        format!("timestamp,percentage,depth,notional\n{rows}"),
    );
    has(&bands.described()[0], "whole, Buy 1@99.99, Buy 1@99.98, ");
    has(&bands.described()[0], "Buy 80@99.5, Buy 200@98.5, Sell 1@100.01, Sell 1@100.02");
    has(&bands.described()[0], "Sell 80@100.5, Sell 300@101.5");
    let all = bands
        .and("btcusdt.csv", format!("1,99.91,7,99.95,8,{MS},{MS}"))
        .and(NAME, format!("1,99,1,9,{},true", MS + 1));
    has(&all.described()[0], "whole, Buy 7@99.91, ");
    assert_eq!(all.described()[1..], ["1: trade Sell 1@99"]);
}
