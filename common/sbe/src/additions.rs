//! The fields and enum values that are new in the schemas 3:6 and FIX 1:2. They extend the generated tables.

/// The additions of one version.
pub(crate) struct Additions {
    /// The name of an enum, and its new values.
    pub(crate) values: &'static [(&'static str, &'static str)],
    /// Blocks, and the fields that follow their other fields of fixed size. A block is named by its template id
    /// and the groups that lead to it.
    pub(crate) fields: &'static [(&'static [&'static str], &'static str)],
}

pub(crate) const SPOT: Additions = Additions {
    values: &[("expiryReason", "EXHAUSTED=9 INSUFFICIENT_QUOTE_NOTIONAL_LIMIT=10")],
    fields: &[
        (
            &["103.symbols"],
            "opoAllowed,bool,? marketQuoteNotionalLimitAllowed,bool,? limitQuoteNotionalLimitAllowed,bool,?",
        ),
        (
            &[
                "301",
                "302",
                "304",
                "305",
                "308.orders",
                "310.orderReports",
                "311.orderReports",
                "312.orderReports",
                "317",
                "317.relatedOrders",
            ],
            "quoteNotionalLimit,?,^price",
        ),
        (
            &["302.preventedMatches", "311.orderReports.preventedMatches"],
            "effectiveSelfTradePreventionMode,selfTradePreventionMode,?",
        ),
        (
            &["603"],
            "quoteNotionalLimit,?,^price,@Qq effectiveSelfTradePreventionMode,selfTradePreventionMode,?,@eV",
        ),
        (&["610"], "shutdownTime,time,?,@T"),
    ],
};

pub(crate) const FIX: Additions = Additions {
    values: &[("expiryReason", "Exhausted=9 InsufficientQuoteNotionalLimit=10")],
    fields: &[
        (&["97", "98", "99", "100.Orders"], "QuoteNotionalLimit,?,^Price,#25057"),
        (&["98"], "EffectiveSelfTradePreventionMode,selfTradePreventionMode,?,#25058"),
    ],
};
