//! The items of an exchange that a configuration file can set, and what the log records about each.
//!
//! Ids and records are stored data: docs/internals/format.md describes them.

use node::venue::RateLimitId;
use protocol::command::{AccountName, ApiKey, CONFIGURED_FIELDS_MAX, FieldChecksums};
use protocol::hash::hash_bytes;
use protocol::instrument::Symbol;
use protocol::{FeeScope, Text};

/// The last field of a record has its [`Provenance`].
const PROVENANCE_FIELD: usize = CONFIGURED_FIELDS_MAX - 1;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Item {
    Account(AccountName),
    Key(ApiKey),
    Status(Symbol),
    Trading(Symbol),
    Calendar(Symbol),
    Mirror(Symbol),
    Risk(AccountName, Symbol),
    /// An instrument or a contract. Its record has the filters.
    Instrument(Symbol),
    /// With the symbol or the account's name; empty for the venue.
    Fees(FeeScope, Text<32>),
    BnbBurn(AccountName),
    ShortSales(AccountName),
    Lending(Symbol),
    Margin,
    // The admin API cannot set the following ones, so their records have no checksums.
    GeneratedPrices(Symbol),
    Intraday(Symbol),
    CommissionAsset,
    RateLimit(RateLimitId),
    /// With its key in `[venue]`.
    VenueLimit(&'static str),
    IdempotencyWindow,
}

impl Item {
    /// The item's id in the log.
    pub(super) fn id(self) -> u64 {
        let name = match self {
            Item::Account(name) => format!("account\0{name}"),
            Item::Key(key) => format!("key\0{key}"),
            Item::Status(symbol) => format!("status\0{symbol}"),
            Item::Trading(symbol) => format!("trading\0{symbol}"),
            Item::Calendar(symbol) => format!("calendar\0{symbol}"),
            Item::Mirror(symbol) => format!("mirror\0{symbol}"),
            Item::Risk(account, symbol) => format!("risk\0{account}\0{symbol}"),
            Item::Instrument(symbol) => format!("filters\0{symbol}"),
            Item::Fees(scope, name) => format!("fees\0{}\0{name}", scope as u8),
            Item::BnbBurn(name) => format!("bnb_burn\0{name}"),
            Item::ShortSales(name) => format!("short_sales\0{name}"),
            Item::Lending(symbol) => format!("lending\0{symbol}"),
            Item::Margin => "margin".to_owned(),
            Item::GeneratedPrices(symbol) => format!("generated\0{symbol}"),
            Item::Intraday(symbol) => format!("intraday\0{symbol}"),
            Item::CommissionAsset => "commission_asset".to_owned(),
            Item::RateLimit((kind, interval, count)) => {
                format!("rate_limit\0{kind}\0{interval}\0{count}")
            }
            Item::VenueLimit(key) => format!("venue\0{key}"),
            Item::IdempotencyWindow => "idempotency_window".to_owned(),
        };
        hash_bytes(name.as_bytes(), 0)
    }

    /// The id of the record that marks its deletion or edit as waiting.
    pub(super) fn waiting_id(self) -> u64 {
        hash_bytes(format!("waiting\0{}", self.id()).as_bytes(), 0)
    }

    /// The id of the record of what the admin API has revoked.
    pub(super) fn revocations_id(self) -> u64 {
        hash_bytes(format!("revoked\0{}", self.id()).as_bytes(), 0)
    }

    /// The id of the record of a secret with this checksum, which the file has given up.
    pub(super) fn former_secret_id(self, checksum: u32) -> u64 {
        hash_bytes(format!("former_secret\0{}\0{checksum}", self.id()).as_bytes(), 0)
    }

    /// Whether builds before version 5 of the rules did not record it, because only the file could set it.
    pub(super) fn is_of_version_5(self) -> bool {
        matches!(self, Item::Instrument(_) | Item::Fees(..) | Item::BnbBurn(_))
    }

    /// Whether orders, positions or loans can keep it from ending.
    pub(super) fn may_be_in_use(self) -> bool {
        matches!(
            self,
            Item::Account(_) | Item::Instrument(_) | Item::Calendar(_) | Item::ShortSales(_)
        )
    }

    /// Whether the admin API cannot set it. Releases before 0.12 did not record such items.
    pub(super) fn is_only_configured(self) -> bool {
        matches!(
            self,
            Item::GeneratedPrices(_)
                | Item::Intraday(_)
                | Item::CommissionAsset
                | Item::RateLimit(_)
                | Item::VenueLimit(_)
                | Item::IdempotencyWindow
        )
    }
}

/// Whether an item came from the configuration file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Provenance {
    /// It came from the demo or a flag, or the admin API has taken it over. Releases before 0.12 recorded every item so.
    Other = 0,
    File = 1,
    /// It was deleted from the file, and has ended.
    Ended = 2,
    /// It came from the file of another site, and this site's file has never had it.
    OtherSite = 3,
    /// Only for an [`Item::waiting_id`]: a cluster has agreed on the item's deletion or edit, which has an obstacle.
    Waiting = 4,
}

impl Provenance {
    pub(super) fn of(record: &FieldChecksums) -> Provenance {
        match record[PROVENANCE_FIELD] {
            1 => Provenance::File,
            2 => Provenance::Ended,
            3 => Provenance::OtherSite,
            4 => Provenance::Waiting,
            _ => Provenance::Other,
        }
    }

    /// The record with these checksums and this provenance.
    pub(super) fn record(self, checksums: &[u32]) -> FieldChecksums {
        let mut record = std::array::from_fn(|at| checksums.get(at).copied().unwrap_or(0));
        record[PROVENANCE_FIELD] = self as u32;
        record
    }
}
