//! The recent requests of users' bots with their responses, and their problems
//! (docs/guides/watch-a-bot.md). The web UI, outcry's own commands and unlimited keys are left out.

mod advice;
mod differences;
mod entry;
mod fills;
pub mod flags;
mod history;
mod problems;
mod small_orders;
mod unmirrored;

use std::sync::Arc;

use accounts::{Accounts, Key};
use marketdata::Market;
use methods::{Kind, Method};
use parking_lot::Mutex;
use protocol::command::key_permission;
use protocol::{AccountId, ApiKey, MILLISECOND_NS, Stamp};

use crate::error::ApiError;
use crate::json::Json;
use crate::numbered::NumberedList;
use crate::options::Options;
use crate::secret_filter::HIDDEN;
use crate::state::Views;
use advice::Rejected;
pub use advice::{NOTIONAL_ADVICE, Silence};
pub use entry::{Entry, RawParams, RawText, Unparsed, Via, joined};
use entry::{NAME_LENGTH_MAX, RESPONSE_LENGTH_MAX, is_secret, shown};
use fills::Knowledge;
use flags::StartFlags;
use history::Wanted;
pub use problems::Problem;
use problems::Problems;

const ENTRIES_MAX: usize = 2_000;

/// A request as an API has received it.
pub struct Received<'a> {
    pub via: Via,
    pub is_futures: bool,
    /// The verb and the path, or the method of the WebSocket API.
    pub name: &'a str,
    /// `None` if the API has no such request.
    pub method: Option<Method>,
    pub key: Option<&'a str>,
    /// The key that its session is logged on with.
    pub session: Option<ApiKey>,
    /// Set by the fast path for orders. Of the parameters it then passes only those that may be a problem.
    pub unparsed: Option<Unparsed<'a>>,
    /// A fault rule keeps the response from the client, and adds the entry itself.
    pub is_faulted: bool,
}

/// A request that waits for its response.
#[derive(Debug)]
pub struct LoggedRequest {
    log: Arc<RequestLog>,
    entry: Entry,
    is_faulted: bool,
    is_futures: bool,
    method: Option<Method>,
    account: Option<AccountId>,
    symbol: Option<RawText<NAME_LENGTH_MAX>>,
    /// Set for a request for the candles of a recording.
    candles: Option<Wanted>,
    /// They count if the request succeeds.
    differences: Vec<Problem>,
    /// The exchange's time.
    received: Stamp,
}

#[derive(Debug)]
pub struct RequestLog {
    state: Mutex<State>,
    /// The system time at which the log was created.
    began: Stamp,
    flags: StartFlags,
}

#[derive(Debug, Default)]
struct State {
    /// Each with the system time in milliseconds.
    entries: NumberedList<(u64, Arc<Entry>), ENTRIES_MAX>,
    problems: Problems,
    knowledge: Knowledge,
    /// The requests for the list of symbols since a client last named a symbol, or did work that needs none.
    unused_lists: u64,
}

impl RequestLog {
    pub(crate) fn new(options: &Options) -> Option<Arc<RequestLog>> {
        let problems = Problems::new(options.warns_of_problems);
        let state = Mutex::new(State { problems, ..State::default() });
        let flags = StartFlags::of(options);
        let began = Stamp(platform::now_ns());
        options.logs_requests.then(|| Arc::new(RequestLog { state, began, flags }))
    }

    /// Whether the requests of this key are left out.
    pub fn omits(key: &Key) -> bool {
        key.may(key_permission::UNLIMITED)
    }

    /// Returns `None` for a request that is left out.
    pub fn begin<'p>(
        self: &Arc<Self>,
        accounts: &Accounts,
        market: &Market,
        now: Stamp,
        received: &Received<'_>,
        params: impl Iterator<Item = (&'p str, &'p str)>,
    ) -> Option<Box<LoggedRequest>> {
        let named = received.key.map_or(received.session, |key| ApiKey::new(key).ok());
        let key = named.and_then(|key| accounts.keys.get(&key));
        if key.is_some_and(RequestLog::omits) {
            return None;
        }
        let account = key.and_then(|key| accounts.account(key.account));
        let params = Vec::from_iter(params);
        let symbol = params.iter().find(|(name, _)| ["symbol", "symbols", "pair"].contains(name));
        let is_for_candles = self.flags.is_recorded
            && matches!(
                received.method,
                Some(Method::Klines | Method::UiKlines | Method::ContinuousKlines)
            );
        let instrument = symbol.and_then(|(_, symbol)| market.by_symbol(symbol));
        let is_for_stock = match instrument {
            Some(instrument) => instrument.trades_like_stock(),
            None => self.flags.example_stock.is_some(),
        };
        let differences = received.method.map(|method| {
            let key_kind = key.map(|key| key.kind);
            differences::of_request(method, received.is_futures, is_for_stock, key_kind, &params)
        });
        Some(Box::new(LoggedRequest {
            log: Arc::clone(self),
            entry: Entry {
                account: account.map(|account| account.name.as_str().to_owned()),
                params: match received.unparsed {
                    Some(unparsed) => RawParams::of_unparsed(unparsed),
                    None => RawParams::of_pairs(&params),
                },
                ..Entry::new(received.via, received.name)
            },
            is_faulted: received.is_faulted,
            is_futures: received.is_futures,
            method: received.method,
            account: account.map(|account| account.id),
            symbol: symbol.map(|(_, symbol)| RawText::new(symbol)),
            candles: is_for_candles.then(|| Wanted::of(&params)).flatten(),
            differences: differences.unwrap_or_default(),
            received: now,
        }))
    }

    /// Adds a subscription to a stream.
    pub fn add_stream(&self, name: &str, is_futures: bool, silence: Option<&Silence>) {
        let mut entry = Entry::new(Via::Stream, name);
        let mut state = self.state.lock();
        state.unused_lists = 0;
        entry.response = RawText::new("subscribed");
        if let Some(silence) = silence {
            let problem = self.stream_problem(&entry.request.shown(), is_futures, silence);
            entry.response =
                RawText::new(&format!("subscribed, but it can never send: {}", problem.advice));
            entry.is_silent = true;
            state.problems.count(problem, 1);
        } else if let Some(problem) = differences::of_spot_stream(name).filter(|_| !is_futures) {
            state.problems.count(problem, 1);
        }
        state.add(entry);
    }

    /// Adds a subscription over HTTP that was rejected. `cause` is set if the stream's name is the reason.
    pub fn add_rejected_stream(
        &self,
        name: &str,
        is_futures: bool,
        cause: Option<&Silence>,
        error: &ApiError,
    ) {
        let mut entry = Entry::new(Via::Stream, name);
        entry.set_error(error);
        let mut state = self.state.lock();
        state.unused_lists = 0;
        if let Some(cause) = cause {
            state.problems.count(self.stream_problem(&entry.request.shown(), is_futures, cause), 1);
        }
        state.add(entry);
    }

    /// Adds a message that a connection for streams has rejected.
    pub fn add_rejected_message(&self, error: &ApiError, advice: &str) {
        let mut entry = Entry::new(Via::Stream, "message");
        entry.set_error(error);
        let text = "a connection for streams rejected a message".to_owned();
        let mut state = self.state.lock();
        state.problems.count(shown_problem(Problem::new("rejection", text, advice)), 1);
        state.add(entry);
    }

    fn stream_problem(&self, name: &str, is_futures: bool, silence: &Silence) -> Problem {
        shown_problem(advice::of_stream(name, silence, is_futures, &self.flags))
    }

    /// Notes that a bot listens to this account's user data.
    pub fn add_listener(&self, account: AccountId) {
        self.state.lock().knowledge.listen(account);
    }

    /// Adds a request of FIX, or one that a fault rule has answered. It counts for no problem.
    pub fn add(&self, entry: Entry) {
        self.state.lock().add(entry);
    }

    /// Writes the entries after this number, and how many of them are no longer kept.
    pub fn write_page(&self, after: u64, json: &mut Json) {
        let state = self.state.lock();
        let newest = state.entries.newest();
        let lost = state.entries.lost_after(after);
        let entries = Vec::from_iter(state.entries.after(after).cloned());
        // Orders need the lock, and must not wait while secrets are hidden.
        drop(state);
        let numbered = entries.iter().zip(newest + 1 - entries.len() as u64..);
        json.objects_field("requests", numbered, |json, ((time, entry), number)| {
            entry.write(number, *time, json);
        });
        json.number_field("newest", newest);
        json.number_field("lost", lost);
    }

    /// The problems so far, in the order in which they began.
    pub fn problems(&self, views: &Views) -> Vec<Problem> {
        let state = self.state.lock();
        let mut problems = state.problems.listed();
        problems.extend(state.knowledge.missed_fills(views));
        // A recorded market has its own time, and always a new data folder.
        let since = if self.flags.is_recorded { Stamp(0) } else { self.began };
        problems.extend(
            state.knowledge.accounts().flat_map(|account| small_orders::of(account, since, views)),
        );
        for account in state.knowledge.accounts().filter(|_| !self.flags.is_recorded) {
            problems.extend(unmirrored::of(account, self.began, views));
        }
        // A bot that trades reloads the list from time to time.
        if state.unused_lists > 0 && !state.knowledge.has_orders() {
            problems.push(Problem { count: state.unused_lists, ..advice::of_unused_list() });
        }
        drop(state);
        // A text that a problem quotes may have become a secret since.
        problems.into_iter().map(shown_problem).collect()
    }
}

impl LoggedRequest {
    pub fn finish(mut self, result: Result<&str, &ApiError>) {
        let mut state = self.log.state.lock();
        let kind = self.method.map(Method::kind);
        // Libraries load the list before any request, also for a bot that only reads its balance or all prices.
        let is_query =
            matches!(kind, Some(Kind::AccountQuery | Kind::OrderQuery | Kind::PriceQuery));
        if self.symbol.is_some() || is_query {
            state.unused_lists = 0;
        } else if self.method == Some(Method::ExchangeInfo) && result.is_ok() {
            state.unused_lists += 1;
        }
        match result {
            Ok(body) => {
                // These responses have a listen key or an API key.
                let is_secret = matches!(kind, Some(Kind::ListenKey | Kind::Session));
                self.entry.status = 200;
                self.entry.response = RawText::new(if is_secret { HIDDEN } else { body });
                if let Some(problem) = self.candles.and_then(|wanted| wanted.problem(body)) {
                    state.problems.count(problem, 1);
                }
                for problem in self.differences {
                    // Every order of a bot may have the same difference, whose text has passed the filter already.
                    let is_known = state.problems.has(&problem.text);
                    state
                        .problems
                        .count(if is_known { problem } else { shown_problem(problem) }, 1);
                }
                if kind == Some(Kind::Cancel) {
                    state.problems.forget(advice::LATE_CANCEL);
                }
                if let Some((account, method)) = self.account.zip(self.method) {
                    state.knowledge.follow(account, method, self.received);
                }
            }
            Err(error) => {
                self.entry.set_error(error);
                let symbol = self.symbol.as_ref().map(RawText::shown);
                let rejected = Rejected {
                    name: &self.entry.request.shown(),
                    method: self.method,
                    symbol: symbol.as_deref(),
                    params: &self.entry.params.shown(),
                    has_account: self.account.is_some(),
                    is_futures: self.is_futures,
                    flags: &self.log.flags,
                };
                if let Some((problem, listed_from)) = advice::of_rejection(&rejected, error) {
                    state.problems.count(shown_problem(problem), listed_from);
                }
            }
        }
        if !self.is_faulted {
            state.add(self.entry);
        }
    }
}

impl State {
    fn add(&mut self, entry: Entry) {
        self.entries.push((platform::now_ns() / MILLISECOND_NS, Arc::new(entry)));
    }
}

/// The exchange cannot tell a wrong secret from a wrong text, so the advice shows the text that it has signed.
#[cold]
pub fn signature_advice(signed_text: &str) -> String {
    let parts = signed_text.split('&').map(|part| match part.split_once('=') {
        Some((name, _)) if is_secret(name) => format!("{name}={HIDDEN}"),
        _ => part.to_owned(),
    });
    format!(
        "it has signed another text, or with another secret than its key's ($SECRET_A for $KEY_A, see --secret-env). \
         The exchange signed this text: {}",
        Vec::from_iter(parts).join("&")
    )
}

/// A problem repeats what the client has sent, which may be long or secret.
fn shown_problem(problem: Problem) -> Problem {
    let text = shown(&problem.text, RESPONSE_LENGTH_MAX);
    let advice = shown(&problem.advice, RESPONSE_LENGTH_MAX);
    Problem { text, advice, ..problem }
}
