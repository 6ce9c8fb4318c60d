//! Tests of the handshake between two nodes, and with a third party between them.

use super::*;
use Encryption::{Off, Preferred, Required};

type Outcome = [Result<(), LinkRejection>; 2];

fn hello(node: u32, cluster: u128) -> Hello {
    Hello { node: NodeId(node), cluster, nonce: [node as u8; 32], rules: 0 }
}

fn side(side: Side, secret: &[u8], hello: Hello) -> Handshake {
    Handshake::new(side, LinkKey::derive(secret), TlsConfig::generate().unwrap(), hello)
}

/// Node 2, which dials, and node 1.
fn pair(dials: Encryption, accepts: Encryption) -> [Handshake; 2] {
    [
        side(Side::Dials, b"secret", hello(2, 7).with_encryption(dials)),
        side(Side::Accepts, b"secret", hello(1, 7).with_encryption(accepts)),
    ]
}

fn sent(side: &mut Handshake) -> Vec<u8> {
    std::mem::take(side.output()).into()
}

/// Runs the handshake to its end, and returns the result of each side.
fn shake(sides: &mut [Handshake; 2]) -> Outcome {
    let mut outcome = [Ok(()), Ok(())];
    while sides.iter_mut().any(|it| !it.output().is_empty()) {
        for (from, to, expected) in [(0, 1, NodeId(2)), (1, 0, NodeId(1))] {
            let bytes = sent(&mut sides[from]);
            // One byte at a time: TCP may split a message anywhere.
            for byte in bytes.chunks(1) {
                if outcome[to].is_ok() {
                    outcome[to] = sides[to].receive(byte, |node| node == expected);
                }
            }
        }
    }
    outcome
}

#[track_caller]
fn assert_unlinked(sides: &[Handshake; 2]) {
    assert_eq!([sides[0].authenticated(), sides[1].authenticated()], [None, None]);
}

#[test]
fn nodes_of_one_cluster_with_one_key_link() {
    for (theirs, ours) in [(7, 7), (0, 7), (7, 0), (0, 0)] {
        let dials = side(Side::Dials, b"secret", hello(2, theirs));
        let mut sides = [dials, side(Side::Accepts, b"secret", hello(1, ours))];
        assert_eq!(shake(&mut sides), [Ok(()), Ok(())]);
        assert!(sides[1].authenticated().is_some());
        assert_eq!(sides[0].authenticated(), Some(&hello(1, ours)));
    }
}

#[test]
fn a_node_greets_as_the_previous_release_until_the_rules_are_raised_and_links_with_both() {
    let released = Hello { rules: RULES_PREVIOUS_RELEASE, ..hello(2, 7) };
    let upgraded = Hello { rules: RULES_PREVIOUS_RELEASE + 1, ..hello(1, 7) };
    let schemas = [0x85bd_faf1_ccde_4df6_u64, 0x05b0_2abd_778c_ca66].map(u64::to_le_bytes).concat();
    assert_eq!(released.to_bytes()[64..], schemas);
    assert_ne!(upgraded.to_bytes()[64..], schemas);
    let mut sides =
        [side(Side::Dials, b"secret", released), side(Side::Accepts, b"secret", upgraded)];
    assert_eq!(shake(&mut sides), [Ok(()), Ok(())]);
}

#[test]
fn a_node_of_the_previous_release_links_before_it_has_opened_its_log() {
    let starting = Hello { rules: RULES_PREVIOUS_RELEASE - 1, ..hello(2, 7) };
    let schemas = [0x92c1_0711_e74f_f72f_u64, 0x05b0_2abd_778c_ca66].map(u64::to_le_bytes).concat();
    assert_eq!(starting.to_bytes()[64..], schemas);
    let ours = Hello { rules: RULES_PREVIOUS_RELEASE, ..hello(1, 7) };
    let mut sides = [side(Side::Dials, b"secret", starting), side(Side::Accepts, b"secret", ours)];
    assert_eq!(shake(&mut sides), [Ok(()), Ok(())]);
}

#[test]
fn a_node_of_release_0_10_gets_no_link() {
    let schemas = [0x53aa_2e34_f290_30f0_u64, 0x72cc_53c4_b0b0_a466].map(u64::to_le_bytes).concat();
    let mut bytes = hello(2, 7).to_bytes();
    bytes[64..].copy_from_slice(&schemas);
    let mut accepts = side(Side::Accepts, b"secret", hello(1, 7));
    assert_eq!(accepts.receive(&bytes, |_| true), Err(LinkRejection::OtherFormat));
}

#[test]
fn others_do_not() {
    use LinkRejection::{OtherCluster, OtherKey, OtherNumber};
    for encryption in Encryption::ANNOUNCED {
        for (secret, theirs, expected) in [
            ("other", hello(2, 7), [Ok(()), Err(OtherKey)]),
            ("secret", hello(2, 8), [Err(OtherCluster), Err(OtherCluster)]),
            ("secret", hello(3, 7), [Ok(()), Err(OtherNumber)]),
        ] {
            let mut sides = pair(encryption, encryption);
            sides[0] = side(Side::Dials, secret.as_bytes(), theirs.with_encryption(encryption));
            assert_eq!(shake(&mut sides), expected, "{secret} {theirs:?}");
            assert_unlinked(&sides);
        }
    }
    let mut bytes = hello(2, 7).to_bytes();
    bytes[64] += 1;
    let mut accepts = side(Side::Accepts, b"secret", hello(1, 7));
    assert_eq!(accepts.receive(&bytes, |_| true), Err(LinkRejection::OtherFormat));
}

#[test]
fn a_proof_that_is_sent_back_proves_nothing() {
    let mut dials = side(Side::Dials, b"secret", hello(2, 7));
    dials.receive(&hello(1, 7).to_bytes(), |_| true).unwrap();
    let proof = sent(&mut dials).split_off(HELLO_LENGTH);
    assert_eq!(dials.receive(&proof, |_| true), Err(LinkRejection::OtherKey));
    // Nor does it if the two hellos are the same ones, swapped.
    let mut accepts = side(Side::Accepts, b"secret", hello(2, 7));
    accepts.receive(&hello(1, 7).to_bytes(), |_| true).unwrap();
    assert_eq!(accepts.receive(&proof, |_| true), Err(LinkRejection::OtherKey));
}

#[test]
fn a_link_is_encrypted_unless_one_side_has_encryption_off() {
    use LinkRejection::{EncryptionOffHere, EncryptionOffThere};
    for (dials, accepts, expected) in [
        (Off, Off, Ok(false)),
        (Off, Preferred, Ok(false)),
        (Preferred, Off, Ok(false)),
        (Preferred, Preferred, Ok(true)),
        (Preferred, Required, Ok(true)),
        (Required, Preferred, Ok(true)),
        (Required, Required, Ok(true)),
        (Off, Required, Err([EncryptionOffHere, EncryptionOffThere])),
        (Required, Off, Err([EncryptionOffThere, EncryptionOffHere])),
    ] {
        let mut sides = pair(dials, accepts);
        let outcome = shake(&mut sides);
        assert_eq!(outcome, expected.map_or_else(|it| it.map(Err), |_| [Ok(()), Ok(())]));
        for side in sides {
            let linked = side.authenticated().map(|_| side.is_encrypted());
            assert_eq!(linked, expected.ok(), "{dials:?} dials {accepts:?}");
        }
    }
}

#[test]
fn a_plain_link_has_the_proof_that_older_nodes_expect() {
    let [mut dials, mut accepts] = pair(Preferred, Off);
    let (ours, theirs) = (sent(&mut dials), sent(&mut accepts));
    assert_eq!(theirs, hello(1, 7).to_bytes(), "`off` changes nothing in a hello");
    dials.receive(&theirs, |_| true).unwrap();
    let signed = [&b"dials  "[..], &ours, &theirs].concat();
    assert_eq!(sent(&mut dials), hmac::sign(&LinkKey::derive(b"secret").0, &signed).as_ref());
}

#[test]
fn removing_the_offer_of_encryption_from_the_hellos_gives_no_link() {
    let mut sides = pair(Preferred, Preferred);
    for side in &mut sides {
        side.output()[60] ^= 1;
    }
    assert_eq!(shake(&mut sides), [Ok(()), Err(LinkRejection::OtherKey)]);
    assert_unlinked(&sides);
}

#[test]
fn a_proof_from_one_tls_session_is_rejected_in_another() {
    let [mut dials, mut accepts] = pair(Required, Required);
    let (first, second) = (sent(&mut dials), sent(&mut accepts));
    dials.receive(&second, |_| true).unwrap();
    accepts.receive(&first, |_| true).unwrap();
    // A proxy ends the TLS session of each node, and relays the plain text.
    let tls = TlsConfig::generate().unwrap();
    let (mut near, mut far) = (tls.accept().unwrap(), tls.connect().unwrap());
    let exchange = |proxy: &mut TlsSession, node: &mut Handshake, text: &[u8]| {
        let (mut plain, mut output) = (Vec::new(), VecDeque::new());
        proxy.decrypt(&sent(node), &mut plain).unwrap();
        proxy.encrypt(&[IoSlice::new(text)], &mut output).unwrap();
        node.receive(output.make_contiguous(), |_| true).map(|()| plain)
    };
    exchange(&mut near, &mut dials, &[]).unwrap();
    let proof = exchange(&mut near, &mut dials, &[]).unwrap();
    assert_eq!(proof.len(), PROOF_LENGTH);
    exchange(&mut far, &mut accepts, &[]).unwrap();
    assert_eq!(exchange(&mut far, &mut accepts, &proof), Err(LinkRejection::OtherKey));
    assert_unlinked(&[dials, accepts]);
}

#[test]
fn plain_text_after_an_offer_of_encryption_is_rejected() {
    let [mut dials, mut accepts] = pair(Preferred, Preferred);
    let bytes = [sent(&mut dials), vec![b'x'; PROOF_LENGTH]].concat();
    assert_eq!(accepts.receive(&bytes, |_| true), Err(LinkRejection::TlsFailed));
}
