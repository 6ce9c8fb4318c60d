//! The handshake that authenticates a new link: both ends must have the same key, the same cluster and the
//! same formats. Bytes in, bytes out; no sockets.
//!
//! ```text
//! the side that dials                          the side that accepts
//!   hello               ◀───────────────────▶    hello
//!   TLS client          ◀─ if both offer it ─▶   TLS server
//!   proof               ────────────────────▶
//!                       ◀────────────────────    proof, once the other one is verified
//! ```
//!
//! A proof is an HMAC over both hellos and the side that makes it, so it cannot be reflected or replayed, and
//! nobody can remove the offer of TLS from a hello. With TLS it also covers the session's channel binding, so it
//! is worthless in another session. A peer that dials without a valid proof never receives one.

use std::collections::VecDeque;
use std::fmt;
use std::io::IoSlice;

use protocol::rules::RULES_PREVIOUS_RELEASE;
use protocol::{COMMAND_SCHEMA, EVENT_SCHEMA};
use ring::hmac;
use store::Fields;

use crate::NodeId;
use crate::encryption::{Channel, Encryption, TlsConfig, TlsSession};

const MAGIC: [u8; 8] = *b"OUTCRYLK";
/// The version of hellos, proofs and all other messages between nodes.
const FORMAT: u32 = 1;
/// The schemas of commands and events in a hello, each with the first version of the rules that needs them. A build
/// accepts only those that it knows, so the previous release is kept out once the log has newer rules.
const SCHEMAS: [(u32, [u64; 2]); 4] = [
    // The links of a standby.
    (0, [0x0bad_f552_d55f_e77d, 0x0a68_6262_cd8b_14d6]),
    // A node of the previous release, until it has opened a log with that release's rules.
    (RULES_PREVIOUS_RELEASE - 1, [0x92c1_0711_e74f_f72f, 0x05b0_2abd_778c_ca66]),
    (RULES_PREVIOUS_RELEASE, [0x85bd_faf1_ccde_4df6, 0x05b0_2abd_778c_ca66]),
    (RULES_PREVIOUS_RELEASE + 1, [COMMAND_SCHEMA, EVENT_SCHEMA]),
];
pub(crate) const HELLO_LENGTH: usize = 80;
const PROOF_LENGTH: usize = 32;
/// The last bytes of the nonce of a node that offers TLS.
const OFFERS: [(Encryption, [u8; 8]); 2] =
    [(Encryption::Preferred, *b"TLS1.3:P"), (Encryption::Required, *b"TLS1.3:R")];

/// The key that authenticates links. It is derived from the secret that all nodes of a cluster share.
#[derive(Clone)]
pub struct LinkKey(hmac::Key);

impl LinkKey {
    /// `secret` is the content of `secret.key`. The derived key reveals nothing about it.
    pub fn derive(secret: &[u8]) -> LinkKey {
        let secret = hmac::Key::new(hmac::HMAC_SHA256, secret);
        let key = hmac::sign(&secret, b"outcry: links between nodes");
        LinkKey(hmac::Key::new(hmac::HMAC_SHA256, key.as_ref()))
    }
}

impl fmt::Debug for LinkKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("LinkKey(***)")
    }
}

/// Why there is no link to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkRejection {
    OtherFormat,
    OtherCluster,
    OtherNumber,
    OtherKey,
    NotAccepted,
    UnknownName,
    /// The peer requires encryption, and this node has it off.
    EncryptionOffHere,
    /// This node requires encryption, and the peer has it off.
    EncryptionOffThere,
    TlsFailed,
    /// The peer has a link to another process with this node's number.
    DuplicateHere,
    /// A second process has the number of the peer.
    DuplicateThere,
}

impl LinkRejection {
    pub const fn as_str(self) -> &'static str {
        match self {
            LinkRejection::OtherFormat => {
                "it is not a node of this release or the previous one: upgrade all nodes"
            }
            LinkRejection::OtherCluster => {
                "it is of another cluster: empty the folder that is to join"
            }
            LinkRejection::OtherNumber => "it has another number than the configuration says",
            LinkRejection::OtherKey => "it has another secret.key: copy that file",
            LinkRejection::NotAccepted => {
                "it does not accept this node: compare secret.key and the configured nodes, or upgrade it"
            }
            LinkRejection::UnknownName => {
                "its host name has no address: is it running? Else correct cluster.nodes"
            }
            LinkRejection::EncryptionOffHere => {
                "it requires encryption: restart this node with cluster.encryption = \"preferred\""
            }
            LinkRejection::EncryptionOffThere => {
                "it does not encrypt, and this node requires that: restart it with \
                 cluster.encryption = \"preferred\""
            }
            LinkRejection::DuplicateHere => {
                "it is linked to a duplicate of this node: stop the machine that was replaced, or correct cluster.node"
            }
            LinkRejection::DuplicateThere => {
                "a duplicate has its number too: stop the machine that was replaced, or correct cluster.node there"
            }
            LinkRejection::TlsFailed => {
                "the TLS handshake failed: check for a proxy or firewall that changes the traffic"
            }
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    Dials,
    Accepts,
}

impl Side {
    fn opposite(self) -> Side {
        match self {
            Side::Dials => Side::Accepts,
            Side::Accepts => Side::Dials,
        }
    }
}

/// The first message of each side.
///
/// ```text
///   0            8        12     16        32                 64               72             80
///   | "OUTCRYLK" | format | node | cluster | random nonce     | command schema | event schema |
/// ```
///
/// The nonce of a node that offers TLS has 24 random bytes, and then `TLS1.3:P` or `TLS1.3:R`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Hello {
    pub node: NodeId,
    /// 0 if the node belongs to no cluster yet.
    pub cluster: u128,
    pub nonce: [u8; 32],
    /// The version of the rules of its log. A hello carries only the schemas of that version.
    pub rules: u32,
}

impl Hello {
    /// Announces the node's policy in a hello whose nonce is random.
    pub fn with_encryption(mut self, encryption: Encryption) -> Hello {
        let offer = OFFERS.into_iter().find(|(policy, _)| *policy == encryption);
        if let Some(((_, offer), end)) = offer.zip(self.nonce.last_chunk_mut()) {
            *end = offer;
        }
        self
    }

    fn encryption(&self) -> Encryption {
        let offer = OFFERS.into_iter().find(|(_, offer)| self.nonce.ends_with(offer));
        offer.map_or(Encryption::Off, |(policy, _)| policy)
    }

    pub(crate) fn to_bytes(self) -> [u8; HELLO_LENGTH] {
        let mut bytes = [0; HELLO_LENGTH];
        let newest = SCHEMAS.into_iter().rfind(|(rules, _)| *rules <= self.rules);
        let (_, [commands, events]) = newest.unwrap_or(SCHEMAS[0]);
        let parts: [&[u8]; 7] = [
            &MAGIC,
            &FORMAT.to_le_bytes(),
            &self.node.0.to_le_bytes(),
            &self.cluster.to_le_bytes(),
            &self.nonce,
            &commands.to_le_bytes(),
            &events.to_le_bytes(),
        ];
        bytes.copy_from_slice(&parts.concat());
        bytes
    }

    /// `None` if the hello is of another version, or the bytes are not a hello.
    fn read(bytes: &[u8; HELLO_LENGTH]) -> Option<Hello> {
        let mut fields = Fields::new(&bytes[12..]);
        let hello = Hello {
            node: NodeId(fields.u32()?),
            cluster: fields.u128()?,
            nonce: fields.take()?,
            rules: 0,
        };
        SCHEMAS
            .into_iter()
            .map(|(rules, _)| Hello { rules, ..hello })
            .find(|it| it.to_bytes() == *bytes)
    }
}

/// The state of one side of a handshake.
pub struct Handshake {
    side: Side,
    key: LinkKey,
    tls: TlsConfig,
    ours: Hello,
    theirs: Option<Hello>,
    channel: Channel,
    has_proved: bool,
    is_authenticated: bool,
}

impl Handshake {
    /// Begins a handshake, with our hello in its output.
    pub fn new(side: Side, key: LinkKey, tls: TlsConfig, ours: Hello) -> Handshake {
        let channel = Channel { output: ours.to_bytes().into(), ..Channel::default() };
        let (has_proved, is_authenticated) = (false, false);
        Handshake { side, key, tls, ours, theirs: None, channel, has_proved, is_authenticated }
    }

    /// Handles bytes from the peer. `is_expected` says whether a node may be at the other end.
    pub fn receive(
        &mut self,
        bytes: &[u8],
        is_expected: impl FnOnce(NodeId) -> bool,
    ) -> Result<(), LinkRejection> {
        assert!(!self.is_authenticated, "what follows a proof belongs to the link");
        self.channel.receive(bytes).map_err(|_| LinkRejection::TlsFailed)?;
        if self.theirs.is_none() && self.channel.input.len() >= HELLO_LENGTH {
            self.receive_hello(is_expected)?;
        }
        self.channel.send(&[]).map_err(|_| LinkRejection::TlsFailed)?;
        let Some(theirs) = self.theirs else { return Ok(()) };
        match self.channel.session.as_ref().map(TlsSession::channel_binding) {
            None => self.exchange_proofs(&theirs, &[]),
            Some(Some(binding)) => self.exchange_proofs(&theirs, &binding),
            Some(None) => Ok(()),
        }
    }

    /// The bytes to send. The caller removes what it has sent.
    pub fn output(&mut self) -> &mut VecDeque<u8> {
        &mut self.channel.output
    }

    pub(crate) fn has_output(&self) -> bool {
        !self.channel.output.is_empty()
    }

    /// The likely reason why the peer sent nothing more after our proof.
    pub(crate) fn reason_for_silence(&self) -> Option<LinkRejection> {
        self.has_proved.then_some(LinkRejection::NotAccepted)
    }

    /// The peer's hello, not yet authenticated.
    pub(crate) fn theirs(&self) -> Option<&Hello> {
        self.theirs.as_ref()
    }

    /// The peer's hello, once it is authenticated.
    pub fn authenticated(&self) -> Option<&Hello> {
        self.theirs.as_ref().filter(|_| self.is_authenticated)
    }

    /// Whether the hellos have agreed on TLS.
    pub fn is_encrypted(&self) -> bool {
        self.channel.is_encrypted()
    }

    /// The channel for the link's messages. The first of them may be in its input already.
    pub(crate) fn into_channel(self) -> Channel {
        assert!(self.is_authenticated, "only an authenticated peer gets a link");
        self.channel
    }

    fn receive_hello(
        &mut self,
        is_expected: impl FnOnce(NodeId) -> bool,
    ) -> Result<(), LinkRejection> {
        let input = std::mem::take(&mut self.channel.input);
        let (hello, rest) = input.split_first_chunk().ok_or(LinkRejection::OtherFormat)?;
        let hello = Hello::read(hello).ok_or(LinkRejection::OtherFormat)?;
        self.theirs = Some(hello);
        if hello.cluster != self.ours.cluster && hello.cluster != 0 && self.ours.cluster != 0 {
            return Err(LinkRejection::OtherCluster);
        }
        if !is_expected(hello.node) {
            return Err(LinkRejection::OtherNumber);
        }
        if uses_tls(self.ours.encryption(), hello.encryption())? {
            let session = match self.side {
                Side::Dials => self.tls.connect(),
                Side::Accepts => self.tls.accept(),
            };
            self.channel.session = Some(session.map_err(|_| LinkRejection::TlsFailed)?);
        }
        self.channel.receive(rest).map_err(|_| LinkRejection::TlsFailed)
    }

    /// `binding` is the channel binding of the TLS session; empty without one.
    fn exchange_proofs(&mut self, theirs: &Hello, binding: &[u8]) -> Result<(), LinkRejection> {
        if let Some(proof) = self.channel.input.get(..PROOF_LENGTH) {
            let signed = statement(self.side.opposite(), &self.ours, theirs, binding);
            hmac::verify(&self.key.0, &signed, proof).map_err(|_| LinkRejection::OtherKey)?;
            self.channel.input.drain(..PROOF_LENGTH);
            self.is_authenticated = true;
        }
        if !self.has_proved && (self.side == Side::Dials || self.is_authenticated) {
            let proof = hmac::sign(&self.key.0, &statement(self.side, theirs, &self.ours, binding));
            let sent = self.channel.send(&[IoSlice::new(proof.as_ref())]);
            sent.map_err(|_| LinkRejection::TlsFailed)?;
            self.has_proved = true;
        }
        Ok(())
    }
}

/// Whether a link between nodes with these policies is encrypted.
fn uses_tls(ours: Encryption, theirs: Encryption) -> Result<bool, LinkRejection> {
    match (ours, theirs) {
        (Encryption::Off, Encryption::Required) => Err(LinkRejection::EncryptionOffHere),
        (Encryption::Required, Encryption::Off) => Err(LinkRejection::EncryptionOffThere),
        _ => Ok(ours != Encryption::Off && theirs != Encryption::Off),
    }
}

/// The bytes that `side` signs for the node with the hello `to`.
fn statement(side: Side, to: &Hello, by: &Hello, binding: &[u8]) -> Vec<u8> {
    let name: &[u8] = match side {
        Side::Dials => b"dials  ",
        Side::Accepts => b"accepts",
    };
    [name, &by.to_bytes(), &to.to_bytes(), binding].concat()
}

#[cfg(test)]
mod tests;
