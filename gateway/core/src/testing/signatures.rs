//! Example keys and signatures, for the tests of the verifiers and of each API's signed payload.

use base64::Engine as _;
use protocol::KeyKind;
use ring::signature::{Ed25519KeyPair, KeyPair};

use crate::state::signature::{Verifier, parse_public_key};

pub const HMAC_SECRET: &[u8] = b"NhqPtmdSJYdKjVHjA7PZj4Mge3R5YNiP1e3UZjInClVN65XAbvqqM6A7H5fATj0j";

pub const SELL_REST: &str = "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&quantity=1\
    &price=0.2&timestamp=1668481559918&recvWindow=5000";

pub const RSA_PEM: &str = "-----BEGIN PUBLIC KEY-----
MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAtowOqZdC0Ykb+SLv5ClC
PMa6K5ltjE2Q8pe7ZzjaOCeawRKujlMlISQkedAKKI4AekKQjX8mpbflSkcUr+IO
mjHOJ+qk4Kkze9GZ7sLzqNcPXj6a2Rukyth1iTAHk/dj9PkXlMH+NUHBsVz6TBfQ
5RmUT8ibAPYspqwR3BV+P6vtvAAlzbXKpbceEiFAAfHabIrcqijkUgYqwnX7JGQO
BA9rtbc0gMeIS354wvAX5HwJqsxm901FMONg2FUeQ/k8wOse0Bg4+wZwlVEhJwg+
jxMr/o46Zoj18TqblkbLu0MUAjRT6ACXCQ0JfmfExkrUuUd2CIhG01UwaDigR76b
nwIDAQAB
-----END PUBLIC KEY-----
";

pub const RSA_REST_SIGNATURE: &str = "LL8jz8ru9jRonWdlxfqAnm81qbTLuji0kvaoHFKgRZdMlbpLvTnMoFAcl3Npcdq\
    PSdo1wdWXYahFMOuZC9CugHtph4LsVkwpuxqmU5JX47qgUITxh9zJE7xpxPe1ybsJARzXOSDqaIoI2rhxDXK9tQ01c4n\
    psCH2qDQduZaf7xonB36xZObyXZJWcb29kDKm6Ip/5luLobgHPnE3eAZUeK0+Ycr4Wrg275IpH5XI/825Qv2HahCCiSa\
    2qv18n7ati7qiXH//CIArVx++5UejyNBg4fA3dow7Lk8zcZZNi7ZS11js3PNNcnXeBLbY9WEf+k7iAFNiX/YRmDj/8ic\
    A/w==";

fn ed25519_pair() -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[7; 32]).expect("a valid seed")
}

/// Returns the SubjectPublicKeyInfo of an example key, in DER.
pub fn ed25519_public_key() -> Vec<u8> {
    let prefix = b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";
    [prefix, ed25519_pair().public_key().as_ref()].concat()
}

/// Returns that key's signature, in base64.
pub fn ed25519_signature(payload: &str) -> String {
    base64::prelude::BASE64_STANDARD.encode(ed25519_pair().sign(payload.as_bytes()))
}

pub fn hmac_verifier() -> Verifier {
    Verifier::new(KeyKind::Hmac, HMAC_SECRET).expect("a valid key")
}

pub fn rsa_verifier() -> Verifier {
    let (kind, spki) = parse_public_key(RSA_PEM).expect("a valid key");
    Verifier::new(kind, &spki).expect("a valid key")
}

/// Checks that the signature is valid, and invalid for another payload or with a changed character or length.
pub fn check_only_valid_for(verifier: &Verifier, payload: &str, signature: &str) {
    assert!(verifier.verify(payload, signature), "{verifier:?} {payload}");
    assert!(!verifier.verify(&format!("{payload}0"), signature), "longer {payload}");
    assert!(!verifier.verify(&payload[1..], signature), "shorter {payload}");
    for position in 0..signature.len() {
        let mut tampered = signature.to_owned();
        let other = if &signature[position..=position] == "1" { "0" } else { "1" };
        tampered.replace_range(position..=position, other);
        assert!(!verifier.verify(payload, &tampered), "{verifier:?} place {position}");
        assert!(
            !verifier.verify(payload, &signature[..position]),
            "{verifier:?} cut at {position}"
        );
    }
    for wrong in [format!("{signature}0"), format!("{signature} "), format!("{signature}\n")] {
        assert!(!verifier.verify(payload, &wrong), "{verifier:?} {wrong:?}");
    }
}
