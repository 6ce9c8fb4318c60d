//! Detection of file formats by content.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::captures::updates::Kind as Capture;
use crate::databento::OtherSchema;
use anyhow::{Context, Result, anyhow, bail, ensure};
use cli_support::open::{Archive, Kind, home};
use cli_support::progress::Progress;
use marketdata::names::{Pair, split_at_quote};

use crate::formats::{ContractData, Format, Recognition};
use crate::input::Input;
use crate::part::Findings;
use crate::symbol::{Options, in_path};

/// The maximum number of files in a folder and its subfolders.
const FILES_MAX: usize = 1_000_000;
/// The maximum number of files that are listed individually as left out.
const LEFT_OUT_SHOWN_MAX: usize = 20;
/// Parts of the paths under which freqtrade and Binance keep candles of prices that nobody trades at.
const NOT_TRADED: [&str; 7] = [
    "-mark.",
    "-index.",
    "-premiumIndex.",
    "-funding_rate.",
    "markPriceKlines/",
    "indexPriceKlines/",
    "premiumIndexKlines/",
];
/// Those among them that futures use.
const MARK_PATHS: [&str; 2] = ["-mark.", "markPriceKlines"];
const FUNDING_PATH: &str = "-funding_rate.";
/// A file with such an ending that cannot be opened is probably a damaged recording, so it is not left out.
const RECORDING_ENDINGS: [&str; 8] =
    [".csv", ".zip", ".npz", ".gz", ".zst", ".dbn", ".parquet", ".feather"];

const UNKNOWN: &str = "line 1 begins no recording that is known here: name a table of candles, trades, \
     quotes or books with a time in each row, or another format of `outcry docs reference/recordings`";

/// Files grouped by their reader, in the order of their paths.
#[derive(Default)]
pub(crate) struct Files {
    pub(crate) archives: Vec<(Input, Format)>,
    pub(crate) contracts: Vec<(Input, Format, ContractData)>,
    pub(crate) compact: Vec<Input>,
    pub(crate) captures: Vec<(Capture, Vec<PathBuf>)>,
    /// Binance's exchangeInfo responses. They are among `captures` instead if there are messages of a feed.
    pub(crate) exchange_infos: Vec<Input>,
}

enum Content {
    /// One format for each table in the file.
    Archive(Vec<Format>),
    Contract(Vec<Format>, ContractData),
    Compact,
    ExchangeInfo,
    Capture(Capture, &'static str),
    /// Not market data, with the reason.
    Other(String),
}

impl Files {
    pub(crate) fn of(paths: &[PathBuf], options: &Options, findings: &mut Findings) -> Files {
        let mut files = Files::default();
        for path in
            paths.iter().chain(&options.marks).map(|path| home(path)).collect::<BTreeSet<_>>()
        {
            let whole = Input { path, member: None };
            if let Err(error) = files.add_named(&whole, options, findings) {
                findings.rejections.push(error);
            }
        }
        if findings.rejections.is_empty() {
            findings.rejections.extend(files.unused_statement(options));
        }
        let has_others = !files.archives.is_empty() || !files.compact.is_empty();
        if !has_others || files.captures.iter().any(|(kind, _)| *kind == Capture::Feed) {
            std::mem::take(&mut files.exchange_infos)
                .iter()
                .for_each(|file| files.add_capture(Capture::Feed, &file.path));
        }
        files
    }

    /// A `--table` with a misspelled column must not leave a file to be read in another way.
    fn unused_statement(&self, options: &Options) -> Option<anyhow::Error> {
        let archives = self.archives.iter().map(|(_, format)| format);
        let formats = archives.chain(self.contracts.iter().map(|(_, format, _)| format));
        let used = BTreeSet::from_iter(formats.filter_map(Format::statement));
        let (_, unused) =
            options.tables.iter().enumerate().find(|(index, _)| !used.contains(index))?;
        Some(anyhow!(
            "no file has all columns of --table '{unused}': check them with `outcry market info`, without that flag"
        ))
    }

    /// A folder or an archive may contain other files besides market data.
    fn add_named(
        &mut self,
        named: &Input,
        options: &Options,
        findings: &mut Findings,
    ) -> Result<()> {
        if named.path.extension().is_some_and(|end| end == "CHECKSUM") {
            return Ok(());
        }
        let (all, mut others) = (contents(named, options)?, Vec::new());
        ensure!(!all.is_empty(), "{named}: no file is in it: name a recording");
        let count = all.len();
        for (input, content) in all {
            match content {
                Content::Archive(formats) => {
                    self.archives.extend(formats.into_iter().map(|it| (input.clone(), it)))
                }
                Content::Contract(formats, data) => {
                    self.contracts.extend(formats.into_iter().map(|it| (input.clone(), it, data)))
                }
                Content::Compact => self.compact.push(input),
                Content::ExchangeInfo => {
                    findings.files.push(format!("{input}: an exchangeInfo response"));
                    self.exchange_infos.push(input);
                }
                Content::Capture(kind, what) => {
                    findings.files.push(format!("{input}: {what}"));
                    self.add_capture(kind, &input.path);
                }
                Content::Other(why) => others.push((input, why)),
            }
        }
        let most_telling = others.iter().min_by_key(|(_, why)| why == UNKNOWN);
        if let Some((input, why)) = most_telling.filter(|_| others.len() == count) {
            bail!("{input}: {why}");
        }
        let mut lines = others.iter().map(|(input, why)| match why.as_str() {
            UNKNOWN => format!("{input}: no recording, left out"),
            why => format!("{input}: left out: {why}"),
        });
        findings.notes.extend(lines.by_ref().take(LEFT_OUT_SHOWN_MAX));
        if let more @ 1.. = lines.len() {
            findings.notes.push(format!(
                "{named}: {more} more files are left out; `outcry market info` names them"
            ));
        }
        findings.files.extend(lines);
        Ok(())
    }

    fn add_capture(&mut self, kind: Capture, path: &PathBuf) {
        // Only the file names distinguish Bitstamp's markets.
        let is_same =
            |other: &PathBuf| kind != Capture::Bitstamp || in_path(other) == in_path(path);
        match self.captures.iter_mut().find(|it| it.0 == kind && it.1.iter().all(is_same)) {
            Some((_, paths)) if paths.contains(path) => {}
            Some((_, paths)) => paths.push(path.clone()),
            None => self.captures.push((kind, vec![path.clone()])),
        }
    }
}

/// The content of a file, of each member of an archive, or of each file in a folder at any depth.
fn contents(named: &Input, options: &Options) -> Result<Vec<(Input, Content)>> {
    if let Err(error) = named.path.metadata()
        && error.kind() == std::io::ErrorKind::NotFound
        && named.path.as_os_str() != "-"
    {
        anyhow::bail!("{named}: cannot read: {error}: {}", missing_file_advice(&named.path));
    }
    if !named.path.is_dir() {
        return contents_of_file(named, options);
    }
    ensure!(
        !["secret.key", "log"].iter().all(|name| named.path.join(name).exists()),
        "{named} is the data folder of an exchange, and no recording. To backtest the market of a paper session, record \
         it meanwhile, as with `outcry feed record --symbol binance:BTCUSDT --out session.gz`"
    );
    let (mut all, mut progress) = (Vec::new(), Progress::new("opening", true));
    for path in in_folder(&named.path).with_context(|| format!("{named}: cannot read"))? {
        let within = path.strip_prefix(&named.path).unwrap_or(&path).to_string_lossy().into_owned();
        let file = Input { path, member: None };
        let is_used = options.is_futures
            && MARK_PATHS.iter().chain([&FUNDING_PATH]).any(|it| within.contains(it));
        if !is_used && NOT_TRADED.iter().any(|it| within.contains(it)) {
            all.push((
                file,
                Content::Other("mark prices, index prices or funding rates, not trades".into()),
            ));
            continue;
        }
        let is_recording =
            RECORDING_ENDINGS.iter().any(|it| within.ends_with(it)) && !within.contains(".tar.");
        match contents_of_file(&file, options) {
            Ok(found) => all.extend(found),
            Err(error) if is_recording => return Err(error),
            Err(error) => all.push((file, Content::Other(error.root_cause().to_string()))),
        }
        progress.count(all.len() as u64, "files");
    }
    leave_out_unnamed(&mut all, options);
    Ok(all)
}

fn contents_of_file(file: &Input, options: &Options) -> Result<Vec<(Input, Content)>> {
    let with_content = |input: Input| {
        let content = content(&input, options).with_context(|| input.to_string())?;
        let content = for_futures(&input.path, content, options);
        Ok((input, content))
    };
    members(file).with_context(|| file.to_string())?.into_iter().map(with_content).collect()
}

/// Separates mark prices and funding rates from the other content.
fn for_futures(path: &Path, content: Content, options: &Options) -> Content {
    let is_below = |mark: &PathBuf| {
        let both = home(mark).canonicalize().ok().zip(path.canonicalize().ok());
        path.starts_with(home(mark)) || both.is_some_and(|(mark, path)| path.starts_with(mark))
    };
    let is_named_mark = options.marks.iter().any(is_below);
    let not_marks =
        || Content::Other("--mark takes candles of mark prices, and these are none".into());
    let mut formats = match content {
        Content::Archive(formats) => formats,
        Content::Compact | Content::ExchangeInfo | Content::Capture(..) if is_named_mark => {
            return not_marks();
        }
        other => return other,
    };
    let has = |part: &&str| path.to_string_lossy().contains(part);
    let is_candles = options.is_futures && formats.iter().all(Format::is_candles);
    if is_candles && has(&FUNDING_PATH) {
        formats.iter_mut().for_each(Format::read_open_as_funding_rate);
    }
    match formats.first().and_then(Format::contract_data) {
        Some(data) if options.is_futures => Content::Contract(formats, data),
        Some(_) => Content::Other("mark prices or funding rates, which need --futures".into()),
        None if is_candles && (is_named_mark || MARK_PATHS.iter().any(has)) => {
            Content::Contract(formats, ContractData::MarkCandles)
        }
        None if is_named_mark => not_marks(),
        None => Content::Archive(formats),
    }
}

/// A table without a symbol beside recordings that have one is probably something else, such as a bot's trades.
fn leave_out_unnamed(all: &mut [(Input, Content)], options: &Options) {
    let unnamed = |(input, content): &(Input, Content)| match content {
        Content::Archive(formats) => {
            formats.first().filter(|it| it.is_of_unknown_origin())?.symbol(input, options).err()
        }
        _ => None,
    };
    if all.iter().any(|it| {
        !matches!(it.1, Content::Other(_) | Content::ExchangeInfo) && unnamed(it).is_none()
    }) {
        for it in all {
            if let Some(error) = unnamed(it) {
                it.1 = Content::Other(error.to_string());
            }
        }
    }
}

/// Links are followed, and no folder is read twice.
fn in_folder(top: &Path) -> Result<BTreeSet<PathBuf>> {
    let (mut paths, mut seen, mut folders) =
        (BTreeSet::new(), BTreeSet::new(), BTreeSet::from([top.to_owned()]));
    while let Some(folder) = folders.pop_first() {
        if !seen.insert(folder.canonicalize()?) {
            continue;
        }
        for entry in folder.read_dir()? {
            let entry = entry?;
            let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
            if name.starts_with('.') || name.ends_with(".CHECKSUM") || name == "__MACOSX" {
                continue;
            }
            if path.is_dir() {
                folders.insert(path);
            } else if path.is_file() {
                paths.insert(path);
            }
        }
        ensure!(
            paths.len() <= FILES_MAX,
            "more than {FILES_MAX} files are in it: name a subfolder"
        );
    }
    Ok(paths)
}

fn missing_file_advice(path: &Path) -> String {
    let pair = Pair::parse(&path.to_string_lossy()).ok();
    // Without a known quote asset, `data/old` would count as a pair.
    let Some(pair) = pair.filter(|pair| split_at_quote(&pair.name()).is_some()) else {
        return "name a file or a folder with market data; `outcry market fetch --help` says how to get some".to_owned();
    };
    let futures = if pair.is_contract { " --usdm" } else { "" };
    format!(
        "a recording is a file, not a symbol. Download one with `outcry market fetch {}{futures} --from 2024-01-01 --to 2024-01-31`. \
         A backtest also takes `generated --symbols {pair}` in its place",
        pair.name()
    )
}

fn members(file: &Input) -> Result<Vec<Input>> {
    let path = &file.path;
    ensure!(
        path.as_os_str() != "-" && path.metadata().context("cannot read")?.is_file(),
        "a recording is read more than once: save it as a file first"
    );
    if !Archive::is_zip(path) {
        return Ok(vec![file.clone()]);
    }
    let members = Archive::open(path)?.files();
    let is_workbook = members.iter().any(|(_, name)| name.ends_with("xl/workbook.xml"));
    ensure!(!is_workbook, "an Excel workbook: save its sheet as CSV");
    Ok(members.into_iter().map(|it| Input { path: path.clone(), member: Some(it) }).collect())
}

fn content(input: &Input, options: &Options) -> Result<Content> {
    let head = match input.head() {
        Err(error) if error.is::<OtherSchema>() => return Ok(Content::Other(error.to_string())),
        head => head?,
    };
    let kind = Kind::of(head.trim_ascii_start());
    if kind == Some(Kind::Market) {
        return Ok(Content::Compact);
    }
    let (rejection, advice) = match Format::of(input, &head, options)? {
        Recognition::Formats(formats) => return Ok(Content::Archive(formats)),
        Recognition::Rejected(reason) => (Some(reason), None),
        Recognition::Unknown(advice) => (None, advice),
    };
    let other = |why: &str| Content::Other(why.to_owned());
    let kind = kind.or_else(|| kind_after_first_line(&head));
    let may_be_table = match kind {
        None | Some(Kind::BinancePublicData | Kind::Tardis | Kind::Databento) => true,
        // A table may have the address of its source as a title.
        Some(Kind::FeedRecording) => !head.contains(&b'{'),
        Some(_) => false,
    };
    if let Some(why) = rejection.filter(|_| may_be_table) {
        return Ok(Content::Other(why));
    }
    Ok(match kind {
        Some(Kind::FeedRecording) => Content::Capture(Capture::Feed, "messages of a feed"),
        Some(Kind::ExchangeInfo) => Content::ExchangeInfo,
        Some(Kind::Lobster) => Content::Capture(Capture::Lobster, "LOBSTER messages"),
        Some(Kind::Bitstamp) => Content::Capture(Capture::Bitstamp, "Bitstamp order events"),
        Some(Kind::CmeMbo) => Content::Capture(Capture::Mbo, "Databento market by order"),
        Some(Kind::Tardis) => other(
            "Tardis' CSV with other columns: take incremental_book_L2, book_snapshot_5, book_snapshot_25, quotes, trades or derivative_ticker",
        ),
        Some(Kind::BinancePublicData) => other(advice.as_deref().unwrap_or(
            "Binance's public data with other columns: take trades, aggTrades, klines, bookTicker, \
             bookDepth or fundingRate",
        )),
        Some(kind) => Content::Other(format!("holds {kind}")),
        None if head.trim_ascii().is_empty() => other("empty: download or copy it again"),
        None if head.starts_with(b"{")
            && String::from_utf8_lossy(&head).contains("\"baseCoin\"") =>
        {
            Content::Capture(Capture::Feed, "Bitget's products")
        }
        // The rows are whole numbers, so only the file name identifies the format.
        None if input.names().any(|name| name.contains("_orderbook_"))
            && (advice.is_none() || !head.contains(&b'.')) =>
        {
            Content::Capture(Capture::Lobster, "LOBSTER order book")
        }
        None => other(advice.as_deref().unwrap_or(UNKNOWN)),
    })
}

/// A capture may begin with settings or a title, and an exchangeInfo response may be indented.
fn kind_after_first_line(head: &[u8]) -> Option<Kind> {
    const LINES_MAX: usize = 20;
    let lines = || head.split(|byte| *byte == b'\n').take(LINES_MAX);
    if head.trim_ascii_start().starts_with(b"{") {
        return Kind::of(&lines().flatten().copied().collect::<Vec<u8>>());
    }
    let captures = [Kind::FeedRecording, Kind::Lobster, Kind::Bitstamp, Kind::CmeMbo];
    // A document about captures has such lines too, but no rows after them.
    let is_row =
        |line: &[u8]| line.first_chunk::<5>().is_some_and(|it| it.iter().all(u8::is_ascii_digit));
    let before_rows = lines().zip(lines().skip(1)).filter(|(_, next)| is_row(next));
    let kind =
        before_rows.filter_map(|(line, _)| Kind::of(line)).find(|kind| captures.contains(kind));
    kind.or(head.starts_with(b"configuration: ").then_some(Kind::FeedRecording))
}
