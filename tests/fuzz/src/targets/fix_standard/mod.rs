//! Fuzzes standard FIX sessions: with damaged messages, with damaged saved sessions, and with seeded faults of
//! connections and nodes.

mod client;
mod cluster;
mod simulation;

use std::sync::OnceLock;

use fix::{Message, msg_type, tag};
use fix_sessions::Store;
use protocol::hash::hash_bytes;

use crate::choices::Choices;
use crate::edit::damage_in_place;
use crate::feedback::{note, rule};
use crate::target::Target;
use cluster::{ACCOUNT, Cluster, KEPT};

pub const SESSION: Target = Target {
    name: "fix_standard",
    run: session,
    corpus: messages,
    words: &[
        "\n",
        "|",
        "35=",
        "34=2|",
        "34=9|",
        "43=Y|",
        "122=20250101-00:00:00|",
        "123=Y|",
        "36=",
        "37=1|",
        "18=6|",
        "59=4|",
        "99=",
        "40=J|",
        "111=",
        "152=",
        "54=9|",
        "354=3|355=a|b|",
        "2147483647",
        "49=X|",
    ],
    length_max: 1_500,
};

pub const SAVED: Target = Target {
    name: "fix_standard_saved",
    run: saved,
    corpus: || vec![vec![], vec![1, 9, 9, 1, 1], vec![200, 3, 40, 3, 7, 9]],
    words: &[],
    length_max: 16,
};

pub const FAULTS: Target = Target {
    name: "fix_standard_faults",
    run: |data| drop(simulation::run(hash_bytes(data, 0))),
    corpus: || vec![b"any seed".to_vec()],
    words: &[],
    length_max: 16,
};

/// One message per line. The target adds the header fields that a line lacks.
fn messages() -> Vec<Vec<u8>> {
    let order = "35=D|11=a|55=BTCUSDT|54=1|40=2|38=0.01|44=29000|";
    [
        format!("{order}\n35=G|11=b|41=a|55=BTCUSDT|54=1|40=2|38=0.02|44=29001|\n35=F|11=c|41=b|55=BTCUSDT|"),
        format!("{order}\n35=H|11=a|55=BTCUSDT|54=1|790=q|\n35=AF|584=m|585=1|55=BTCUSDT|\n35=q|11=z|530=7|"),
        format!("35=1|112=ping|\n{order}\n35=2|7=1|16=0|\n35=4|123=Y|36=9|\n35=5|"),
        format!("34=7|{order}\n35=4|36=20|\n35=BB|\n35=A|\n35=0|"),
    ]
    .map(String::into_bytes)
    .into()
}

/// Whatever a client sends, it gets well-formed messages with consecutive numbers, and no tag beyond FIX 4.4.
fn session(data: &[u8]) {
    let mut cluster = Cluster::new(1, KEPT);
    let socket = cluster.connect(0, &client::logon(1, cluster.now));
    let mut next = 1;
    for line in data.split(|it| *it == b'\n') {
        cluster.settle();
        let body: Vec<u8> =
            line.iter().map(|it| if *it == b'|' { fix::SOH } else { *it }).collect();
        let message = with_header(&body, cluster.expected(socket), &cluster);
        cluster.sockets[socket].to_server.push_back(message);
    }
    cluster.settle();
    for bytes in &cluster.sockets[socket].to_client {
        let message = client::checked(bytes);
        note((message.msg_type(), message.text(tag::TEXT).ok().flatten().map(rule)));
        if message.get(tag::POSS_DUP_FLAG).is_none() {
            assert_eq!(message.number(tag::MSG_SEQ_NUM), Ok(Some(next)));
            next += 1;
        }
    }
    assert_eq!(client::checked(&cluster.sockets[socket].to_client[0]).msg_type(), msg_type::LOGON);
}

/// Puts a valid header after these fields, so that they take precedence over it.
fn with_header(fields: &[u8], number: u32, cluster: &Cluster) -> Vec<u8> {
    let header = client::encode("0", number, None, cluster.now, b"");
    let mut message = b"8=FIX.4.4\x019=0\x01".to_vec();
    message.extend_from_slice(fields);
    let given = Message::parse(fields);
    for field in Message::parse(&header).fields[2..].iter().filter(|it| given.get(it.tag).is_none())
    {
        fix::Fields(&mut message).text(field.tag, field.value);
    }
    message
}

/// Saved sessions that load must save identically.
fn saved(data: &[u8]) {
    static SAVED: OnceLock<Vec<u8>> = OnceLock::new();
    let mut bytes = SAVED.get_or_init(|| simulation::run(1).saved).clone();
    let mut choices = Choices::new(data);
    let is_intact = choices.is_over();
    while !choices.is_over() {
        damage_in_place(&mut bytes, &mut choices);
    }
    let mut store = Store::new(KEPT);
    let loaded = store.load(&bytes);
    note((loaded, store.of_account(ACCOUNT).len()));
    assert!(!is_intact || store.save() == bytes);
    let mut again = Store::new(KEPT);
    again.load(&store.save()).expect("what was saved");
    assert_eq!(again.save(), store.save());
}

#[cfg(test)]
mod tests;
