//! Fuzzes the handshake between two nodes, with and without TLS: its bytes are changed, cut and added to. No
//! node may panic, accept a peer with another key, or link without the encryption that both have offered.

use replication::handshake::{Handshake, Hello, Side};
use replication::{Encryption, LinkKey, NodeId, TlsConfig};

use crate::choices::Choices;
use crate::feedback::note;
use crate::target::Target;

pub const TARGET: Target =
    Target { name: "peer_handshake", run: peer_handshake, corpus, words: &[], length_max: 256 };

/// More exchanges than a handshake needs.
const ROUNDS: usize = 5;

fn corpus() -> Vec<Vec<u8>> {
    vec![vec![0, 0, 0], vec![1, 1, 0], vec![2, 2, 1], vec![1, 2, 0, 1, 0, 60, 1, 1, 0, 60, 1]]
}

pub fn peer_handshake(data: &[u8]) {
    let mut choices = Choices::new(data);
    let policies = [choices.pick(&Encryption::ANNOUNCED), choices.pick(&Encryption::ANNOUNCED)];
    let is_same_key = choices.below(2) == 0;
    let linked = shake(policies, is_same_key, &mut choices);
    let is_offered = !policies.contains(&Encryption::Off);
    for is_encrypted in linked.into_iter().flatten() {
        assert!(is_same_key, "a peer with another key is accepted");
        assert_eq!(is_encrypted, is_offered, "{policies:?}");
        assert!(is_encrypted || !policies.contains(&Encryption::Required), "{policies:?}");
    }
    note((policies, is_same_key, linked));
}

/// For each side that accepts its peer: whether its link is encrypted.
fn shake(
    policies: [Encryption; 2],
    is_same_key: bool,
    choices: &mut Choices<'_>,
) -> [Option<bool>; 2] {
    let tls = TlsConfig::generate().expect("random numbers");
    let side = |side, node: u8, secret: &[u8], encryption| {
        let hello = Hello { node: NodeId(node.into()), cluster: 7, nonce: [node; 32], rules: 0 };
        Handshake::new(
            side,
            LinkKey::derive(secret),
            tls.clone(),
            hello.with_encryption(encryption),
        )
    };
    let mut sides = [
        side(Side::Dials, 2, if is_same_key { b"ours" } else { b"else" }, policies[0]),
        side(Side::Accepts, 1, b"ours", policies[1]),
    ];
    let mut has_failed = [false; 2];
    for (from, to) in [(0, 1), (1, 0)].repeat(ROUNDS) {
        let mut bytes: Vec<u8> = std::mem::take(sides[from].output()).into();
        disturb(&mut bytes, choices);
        if !has_failed[to] && sides[to].authenticated().is_none() {
            has_failed[to] = sides[to].receive(&bytes, |_| true).is_err();
        }
    }
    sides.map(|side| side.authenticated().map(|_| side.is_encrypted()))
}

fn disturb(bytes: &mut Vec<u8>, choices: &mut Choices<'_>) {
    let kind = choices.below(4);
    if kind == 0 {
        return;
    }
    let at = usize::from(u16::from_be_bytes([choices.byte(), choices.byte()])) % (bytes.len() + 1);
    match kind {
        1 => bytes.iter_mut().skip(at).take(1).for_each(|byte| *byte ^= choices.byte()),
        2 => bytes.truncate(at),
        _ => {
            let length = choices.byte().into();
            bytes.splice(at..at, choices.take(length).iter().copied());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn undisturbed_nodes_link() {
        for policy in Encryption::ANNOUNCED {
            let linked = shake([policy; 2], true, &mut Choices::new(&[]));
            assert_eq!(linked, [Some(policy != Encryption::Off); 2]);
        }
    }
}
