//! Databento's binary encoding (DBN), converted to the CSV of its exports while it is read. So one reader of
//! each schema serves both encodings.

use std::fmt;
use std::io::{self, BufRead, BufReader, Cursor, ErrorKind, Read};

use anyhow::{Result, anyhow, ensure};
use cli_support::escaped::Escaped;
use cli_support::open::Stream;
use dbn::decode::DecodeRecordRef;
use dbn::decode::dbn::{MetadataDecoder, RecordDecoder};
use dbn::encode::{CsvEncoder, DbnEncodable, EncodeRecordTextExt};
use dbn::{HasRType, RecordHeader, Schema, SymbolIndex, TsSymbolMap, VersionUpgradePolicy};

use crate::guard::guarded;

/// The number of records that are converted at a time.
const BATCH_RECORDS: usize = 256;
/// The size limit of a file's metadata, which is read into memory.
const METADATA_BYTES_MAX: u32 = 256 << 20;
/// The magic, the version and the size of the metadata.
const PRELUDE_BYTES: u64 = 8;
/// The last version in which a record begins with one byte for its size, in words of 4 bytes.
const VERSION_MAX: u8 = 3;

/// The error for a DBN file that holds no trades, quotes, books or candles.
#[derive(Debug)]
pub(crate) struct OtherSchema(Option<Schema>);

impl fmt::Display for OtherSchema {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(schema) => write!(out, "Databento's schema `{schema}`")?,
            None => write!(out, "Databento's DBN with several schemas")?,
        }
        write!(out, ": take one of mbo, mbp-1, mbp-10, bbo, tbbo, trades and ohlcv")
    }
}

impl std::error::Error for OtherSchema {}

/// Returns the stream as CSV if it is DBN, and unchanged otherwise. A record's line is its number plus 1.
pub(crate) fn as_csv(mut stream: Stream, name: &str) -> Result<Stream> {
    let [b'D', b'B', b'N', version @ ..=8, a, b, c, d, ..] = *stream.fill_buf()? else {
        return Ok(stream);
    };
    ensure!(
        version <= VERSION_MAX,
        "version {version} of DBN: export it as CSV, or as version {VERSION_MAX}"
    );
    let metadata_bytes = u32::from_le_bytes([a, b, c, d]);
    ensure!(
        metadata_bytes <= METADATA_BYTES_MAX,
        "the metadata of the DBN is larger than {METADATA_BYTES_MAX} bytes: download it again, with fewer symbols"
    );
    // The metadata is decoded apart from the records, so that these are aligned whatever its size is.
    let mut head = stream.by_ref().take(PRELUDE_BYTES + u64::from(metadata_bytes));
    let metadata =
        MetadataDecoder::with_upgrade_policy(&mut head, VersionUpgradePolicy::AsIs).decode();
    let metadata = metadata.map_err(|it| anyhow!(damaged(&it)))?;
    io::copy(&mut head, &mut io::sink())?;
    let (records, policy) = (CheckedRecords { stream, left: 0 }, VersionUpgradePolicy::AsIs);
    let decoder = RecordDecoder::with_version(records, metadata.version, policy, metadata.ts_out);
    let decoder = decoder.map_err(|it| anyhow!(damaged(&it)))?;
    let convert = match metadata.schema {
        Some(Schema::Mbo) => Converter::convert::<dbn::MboMsg>,
        Some(Schema::Trades) => Converter::convert::<dbn::TradeMsg>,
        Some(Schema::Mbp1 | Schema::Tbbo) => Converter::convert::<dbn::Mbp1Msg>,
        Some(Schema::Cmbp1 | Schema::Tcbbo) => Converter::convert::<dbn::Cmbp1Msg>,
        Some(Schema::Bbo1S | Schema::Bbo1M) => Converter::convert::<dbn::BboMsg>,
        Some(Schema::Cbbo1S | Schema::Cbbo1M) => Converter::convert::<dbn::CbboMsg>,
        Some(Schema::Mbp10) => Converter::convert::<dbn::Mbp10Msg>,
        Some(
            Schema::Ohlcv1S
            | Schema::Ohlcv1M
            | Schema::Ohlcv1H
            | Schema::Ohlcv1D
            | Schema::OhlcvEod,
        ) => Converter::convert::<dbn::OhlcvMsg>,
        other => return Err(OtherSchema(other).into()),
    };
    Ok(Box::new(BufReader::new(Converter {
        name: name.to_owned(),
        // Without symbols, the rows are named by their instrument ids.
        symbols: metadata.symbol_map().unwrap_or_default(),
        decoder,
        convert,
        text: Cursor::default(),
        has_header: false,
        end: None,
    })))
}

struct Converter {
    name: String,
    decoder: RecordDecoder<CheckedRecords>,
    symbols: TsSymbolMap,
    convert: fn(&mut Converter, &mut Vec<u8>) -> dbn::Result<bool>,
    text: Cursor<Vec<u8>>,
    has_header: bool,
    /// How the file has ended. An error is returned after the text before it.
    end: Option<Result<(), String>>,
}

impl Converter {
    /// Appends the next records, and returns whether more may follow. Records of other types are skipped.
    fn convert<R: DbnEncodable + HasRType<Header = RecordHeader>>(
        &mut self,
        text: &mut Vec<u8>,
    ) -> dbn::Result<bool> {
        let builder = CsvEncoder::builder(text).use_pretty_px(true).with_symbol(true);
        let mut encoder = builder.write_header(false).build()?;
        if !std::mem::replace(&mut self.has_header, true) {
            encoder.encode_header::<R>(true)?;
        }
        for _ in 0..BATCH_RECORDS {
            let Some(record) = self.decoder.decode_record_ref()? else { return Ok(false) };
            if record.has::<R>() {
                let record: &R = record.try_get()?;
                encoder.encode_record_with_sym(
                    record,
                    self.symbols.get_for_rec(record).map(String::as_str),
                )?;
            }
        }
        Ok(true)
    }
}

impl Read for Converter {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.text.fill_buf()?.is_empty() {
            if let Some(end) = self.end.clone() {
                return end.map(|()| 0).map_err(|it| io::Error::new(ErrorKind::InvalidData, it));
            }
            let mut text = Vec::new();
            // The encoder negates a negative price, which overflows for the lowest one.
            let has_more = guarded(&self.name.clone(), || {
                (self.convert)(self, &mut text).map_err(|error| anyhow!(damaged(&error)))
            });
            // A panic leaves a partial line.
            while text.pop_if(|byte| *byte != b'\n').is_some() {}
            self.end = match has_more {
                Ok(true) => None,
                Ok(false) => Some(Ok(())),
                Err(error) => Some(Err(error.to_string())),
            };
            self.text = Cursor::new(text);
        }
        self.text.read(buffer)
    }
}

fn damaged(error: &dbn::Error) -> String {
    let error: &dyn std::error::Error = std::error::Error::source(error).unwrap_or(error);
    format!("the DBN cannot be read ({}): download or copy it again", Escaped(&error.to_string()))
}

/// Checks what the decoder does not: it would take a partial record for the end of the file, and read the
/// records after one of an odd size unaligned.
struct CheckedRecords {
    stream: Stream,
    /// The bytes of the current record that are not read yet.
    left: usize,
}

impl Read for CheckedRecords {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let invalid = |what| Err(io::Error::new(ErrorKind::InvalidData, what));
        match (self.stream.fill_buf()?.first(), self.left) {
            (None, 0) => return Ok(0),
            (None, _) => return invalid("it ends in the middle of a record"),
            (Some(&words), 0) if words == 0 || words % 2 == 1 => {
                return invalid("a record has a wrong size");
            }
            (Some(&words), 0) => self.left = 4 * usize::from(words),
            (Some(_), _) => {}
        }
        let length = buffer.len().min(self.left);
        self.stream.read(&mut buffer[..length]).inspect(|read| self.left -= read)
    }
}
