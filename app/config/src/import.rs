//! `instruments import`: an exchangeInfo response, of any year, as tables of the configuration.

mod legacy;

use std::io::Write;
use std::path::Path;

use anyhow::{Context, Result};
use cli_support::atomic_file::write_atomically;
use cli_support::open;
use gateway_core::exchange_info::shape::FILTERS;
use gateway_core::exchange_info::{
    EXCHANGE_INFO_BYTES_MAX, ImportError, ImportReport, import_bytes, to_toml,
};
use protocol::InstrumentDefinition;

use crate::filters::out_of_order;

/// Reads a file that a person names.
pub fn import(file: &Path) -> Result<ImportReport> {
    let name = file.display().to_string();
    let bytes = open::bytes(file, EXCHANGE_INFO_BYTES_MAX).with_context(|| name.clone())?;
    Ok(import_response(&name, &bytes)?)
}

/// As [`import`], from decompressed bytes. `name` is the file's name in messages.
pub fn import_response(name: &str, bytes: &[u8]) -> Result<ImportReport, ImportError> {
    let other = |what: String| ImportError {
        file: name.to_owned(),
        position: None,
        symbol: String::new(),
        what,
        allowed: "a response of GET /api/v3/exchangeInfo".to_owned(),
    };
    let kind = open::Kind::of(bytes).filter(|kind| *kind != open::Kind::ExchangeInfo);
    if let Some(kind) = kind {
        return Err(other(format!("holds {kind}")));
    }
    let Ok(text) = str::from_utf8(bytes) else { return import_bytes(name, bytes) };
    let completed = legacy::complete(text).map_err(other)?;
    let mut imported = import_bytes(name, completed.text.as_bytes())?;
    for rejected in &mut imported.rejected {
        rejected.position = rejected.position.map(|position| completed.original_position(position));
    }
    reject_unusable(&mut imported);
    Ok(imported)
}

/// Rejects the instruments that a configuration would reject.
fn reject_unusable(imported: &mut ImportReport) {
    let ImportReport { file, instruments, rejected, .. } = imported;
    instruments.retain(|it| {
        let wrong = unusable(it);
        rejected.extend(wrong.iter().map(|(what, allowed)| ImportError {
            file: file.clone(),
            position: None,
            symbol: it.symbol.to_string(),
            what: what.clone(),
            allowed: (*allowed).to_owned(),
        }));
        wrong.is_none()
    });
}

/// If nobody could trade the instrument, returns the reason and the allowed values.
fn unusable(it: &InstrumentDefinition) -> Option<(String, &'static str)> {
    let given = FILTERS.iter().filter(|shape| it.filters.has(shape.bit));
    let mut out_of_order =
        given.filter_map(|shape| Some((shape, out_of_order(shape, &it.filters)?)));
    out_of_order.next().map(|(shape, (low, high))| {
        let what = format!("{}.{low} is above {high}", shape.name());
        (what, "at most the same; an upper bound of 0 is none")
    })
}

/// Atomically replaces `out` with the instruments as `[[instrument]]` tables, and reports that. If there
/// is no instrument, nothing is written.
pub fn write_tables(imported: &ImportReport, out: &Path, report: &mut dyn Write) -> Result<()> {
    if imported.instruments.is_empty() {
        writeln!(report, "{} is left as it was: there is no instrument", out.display())?;
        return Ok(());
    }
    let text = to_toml(&imported.instruments);
    write_atomically(out, |file| file.write_all(text.as_bytes()))
        .with_context(|| format!("cannot write {}", out.display()))?;
    writeln!(report, "written to {}", out.display())?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One symbol with only the required fields.
    const RESPONSE: &str = r#"{"symbols": [{"symbol": "ETHBTC", "status": "TRADING",
"baseAsset": "ETH", "baseAssetPrecision": 8, "quoteAsset": "BTC", "quotePrecision": 8,
"baseCommissionPrecision": 8, "quoteCommissionPrecision": 8, "orderTypes": ["LIMIT"],
"icebergAllowed": true, "ocoAllowed": true, "quoteOrderQtyMarketAllowed": true,
"isSpotTradingAllowed": true, "isMarginTradingAllowed": false, "permissions": ["SPOT"],
"filters": []}]}"#;

    /// Imports and writes as the command does.
    fn import_to(file: &Path, out: &Path) -> (ImportReport, String) {
        let (imported, mut report) = (import(file).unwrap(), Vec::new());
        write_tables(&imported, out, &mut report).unwrap();
        (imported, String::from_utf8(report).unwrap())
    }

    #[test]
    fn an_import_writes_tables_in_one_piece() {
        let folder = tempfile::tempdir().unwrap();
        let (file, out) = (folder.path().join("x.json"), folder.path().join("instruments.toml"));
        std::fs::write(&file, RESPONSE).unwrap();
        let (imported, report) = import_to(&file, &out);
        assert!(imported.is_complete() && report.starts_with("written to "), "{report}");
        let tables = std::fs::read_to_string(&out).unwrap();
        assert!(crate::parse(&tables, "instruments.toml").is_ok());
        std::fs::write(&file, RESPONSE.replace("TRADING", "AUCTION")).unwrap();
        let (imported, report) = import_to(&file, &out);
        assert!(!imported.is_complete() && report.contains("is left as it was"), "{report}");
        assert_eq!(std::fs::read_to_string(&out).unwrap(), tables, "nothing changes");
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 2);
    }

    #[test]
    fn other_files_and_hidden_characters_in_a_name_are_reported() {
        let error =
            import_response("x", b"exchange,symbol,timestamp,local_timestamp\n").unwrap_err();
        assert!(error.to_string().starts_with("x: holds Tardis' CSV"), "{error}");
        let hidden = RESPONSE.replace("ETHBTC", "ETH\u{200b}BTC");
        let imported = import_response("x", hidden.as_bytes()).unwrap();
        assert!(imported.instruments.is_empty() && imported.rejected.len() == 1);
        assert!(imported.rejected[0].to_string().contains("ETH\\u{200b}BTC"), "{imported}");
        let filter =
            r#"[{"filterType":"PRICE_FILTER","minPrice":"2","maxPrice":"1","tickSize":"1"}]"#;
        let crossed = RESPONSE.replace("[]", filter);
        let rejected = import_response("x", crossed.as_bytes()).unwrap().rejected;
        assert_eq!(rejected[0].what, "PRICE_FILTER.minPrice is above maxPrice");
    }
}
