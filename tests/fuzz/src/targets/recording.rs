//! Fuzzes files of recorded markets. Time must not go backwards, an error must end the file, and conversion
//! to the compact format must preserve the updates.

use std::slice::from_ref;

use feed::update::MarketUpdate;
use recordings::{Options, Recording};

use crate::feedback::note;
use crate::scratch::Scratch;
use crate::target::Target;

pub const TARGET: Target =
    Target { name: "recording", run: recording, corpus, words: WORDS, length_max: 4_096 };

/// The same checks, for the tables that people bring and for the binary formats.
pub const TABLE: Target = Target {
    name: "recording_table",
    run: recording,
    corpus: tables,
    words: TABLE_WORDS,
    length_max: 1_024,
};
pub const BINARY: Target = Target {
    name: "recording_binary",
    run: recording,
    corpus: binary_files,
    words: &[],
    length_max: 4_096,
};

const TABLE_WORDS: &[&str] = &[
    ",",
    ";",
    "\t",
    "\"",
    "\n",
    "NaN",
    "null",
    "e-12",
    "e19",
    "000",
    "99999999",
    " PM",
    "+03:00",
    "/",
    "$",
    "close_time",
    "symbol",
    "[",
    "]",
    "{",
    "}",
];

const TABLES: &[&str] = &[
    ",Open,High,Low,Close,Volume\n2024-01-01 00:01:00,9,12,8,10,7\n2024-01-01 00:00:00,9,9.5,8,9,0.5\n",
    "Date;Time;O;H;L;C\n13.01.2024;9:30;1.000,5;1.001;999;1.000\n13.01.2024;9:35;9;9;9;9\n",
    "Price,Close,High,Low,Open\nTicker,BTCUSDT,BTCUSDT,BTCUSDT,BTCUSDT\nDate,,,,\n\
     2024-01-01,203.35000610351562,204,203,203.123456789012\n2024-02-01,9,9,9,9\n",
    "[[1704067200000,9,12,8,10,7],[1704067260000,9,12,8,10,null]]",
    "[{\"t\":1704067200,\"price\":\"9.5\",\"size\":1,\"side\":\"buy\"}]",
    "1704067201,9.5,1\n1704067200,9,2\n",
    "ts_recv,ts_event,rtype,action,side,price,size,bid_px_00,ask_px_00,bid_sz_00,ask_sz_00\n\
     1704067200000000000,1,1,T,A,9000000000,1,9000000000,9500000000,2,3\n",
    "time,bids[0].price,bids[0].amount,asks[0].price,asks[0].amount,\
     bids[1].price,bids[1].amount,asks[1].price,asks[1].amount\n\
     1704067200,9,1,10,1,8,1,11,1\n1704067201,10,1,11,1,9,1,,\n",
    "time,price,qty,type,exchange,coin\n1704067201,9,1,bid,a,x\n1704067201,10,1,ask,a,x\n\
     1704067200,8,2,bid,a,x\n1704067200,11,2,ask,a,x\n",
    "{\"time\":1704067200,\"bids\":[[9,1],[8,2]],\"asks\":[{\"px\":10,\"sz\":1}]}",
    "1704067200,101,5,100,700,102,0.5,99,20\n",
];

fn tables() -> Vec<Vec<u8>> {
    TABLES.iter().map(|text| text.as_bytes().to_vec()).collect()
}

fn binary_files() -> Vec<Vec<u8>> {
    macro_rules! samples {
        ($($name:literal),*) => {
            vec![$(include_bytes!(concat!("../../../../tests/marketdata/samples/", $name)).to_vec()),*]
        };
    }
    samples!(
        "index.snappy.parquet",
        "decimal.zstd.parquet",
        "single.gzip.parquet",
        "text.lz4.parquet",
        "freqtrade.lz4.feather",
        "symbols.zstd.feather",
        "lists.parquet",
        "lists.feather",
        "ohlcv.dbn",
        "mbo.dbn",
        "mbp-1.dbn"
    )
}

const WORDS: &[&str] = &[
    ",", ";", "\"", "\r\n", "true", "false", "bid", "ask", "e-12", "e10", "e19", "000", "<f4",
    ">i2",
];

const TEXTS: &[&str] = &[
    "exchange,symbol,timestamp,local_timestamp,is_snapshot,side,price,amount\n\
     x,BTCUSDT,1,1,true,bid,9.5,1e-7\nx,BTCUSDT,1,1,true,ask,10,2\nx,BTCUSDT,2,2,false,bid,11,1\n",
    "exchange,symbol,timestamp,local_timestamp,id,side,price,amount\nx,BTCUSDT,1,1,a,buy,9,1\n",
    "2,9.5,1,9.5,1704067200001,True,True\n1,9,2,18,1704067200000,False,True\n",
    "1704067200000,9,12,8,10,7,1704067259999,70,5,3,30,0\n",
    "1,9,1,10,2,1704067200000,1704067200001\n",
    "timestamp,percentage,depth,notional\n2024-01-01 00:00:00,-2,30,260\n\
     2024-01-01 00:00:00,-1,10,90\n2024-01-01 00:00:00,1,10,110\n",
];

fn options() -> Options {
    Options { symbols: vec!["BTCUSDT".to_owned()], ..Options::default() }
}

fn corpus() -> Vec<Vec<u8>> {
    let mut inputs: Vec<Vec<u8>> = TEXTS.iter().map(|text| text.as_bytes().to_vec()).collect();
    let orders = array([10, 13, 12, 11]);
    let compact = std::fs::read(converted(&Scratch::holding(&orders))).expect("a scratch file");
    inputs.extend([array([4, 1, 2, 3]), orders, compact]);
    inputs
}

/// hftbacktest's events of these kinds: bids of 2 at 8.
fn array(kinds: [u64; 4]) -> Vec<u8> {
    let header = "{'descr':[('ev','<u8'),('local_ts','<i8'),('px','<f8'),('qty','<f8'),\
                  ('order_id','<u8')],'shape':(4,)}";
    let mut bytes =
        [b"\x93NUMPY\x01\0".as_slice(), &[header.len() as u8, 0], header.as_bytes()].concat();
    for (kind, time) in kinds.into_iter().zip(1..) {
        bytes.extend(
            [7 << 29 | kind, time, 0x402 << 52, 0x400 << 52, 1].map(u64::to_le_bytes).concat(),
        );
    }
    bytes
}

pub fn recording(data: &[u8]) {
    let file = Scratch::holding(data);
    if let Some(steps) = played(&file) {
        assert_eq!(played(&converted(&file)), Some(steps), "the compact format tells other steps");
    }
}

/// The updates of a file, or `None` if it has an error.
fn played(file: &Scratch) -> Option<Vec<MarketUpdate>> {
    let recording = Recording::open(from_ref(&file.path), &options()).ok()?;
    let (mut steps, mut good) =
        (recording.updates(recording.start()).ok()?, Vec::<MarketUpdate>::new());
    while let Some(step) = steps.next() {
        let Ok(step) = step else {
            assert!(steps.next().is_none(), "a step follows an error");
            return None;
        };
        let listing = &recording.listings()[step.listing];
        note((listing.detail as u8, listing.multiplier, step.changes.len()));
        assert!(step.time >= good.last().map_or(recording.start(), |last| last.time));
        good.push(step);
    }
    Some(good)
}

fn converted(file: &Scratch) -> Scratch {
    let to = Scratch::new();
    let done = recordings::convert(from_ref(&file.path), &options(), &to.path, &mut Vec::new());
    done.expect("what plays can be converted");
    to
}
