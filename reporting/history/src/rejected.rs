//! Details of rejected commands. The event has only the reason, so the rest is read from the command log.

use protocol::command::{ClientOrderId, Command, OrderRequest};
use protocol::{
    AccountId, CommandPart, InstrumentId, OrderId, RecordError, Records, Sequence, Text,
};
use store::reader::ReadFrom;
use store::segment::LogKind;
use store::{CursorKind, FrameKind, Reader};

use crate::error::Error;
use crate::names::Names;
use crate::rows::{CommandDetails, Rejection};

/// Reads the command log, trailing the reader of the event log.
pub(crate) struct CommandReader {
    reader: Reader,
    cursors: store::CursorsReader,
    /// The last frame that was read. The next rejected command may be in it too.
    payload: Vec<u8>,
    first_sequence: u64,
    last_sequence: u64,
    /// The position at which that frame begins.
    position: u64,
}

impl CommandReader {
    /// Starts reading at the command with this sequence.
    pub(crate) fn from(readers: &bus::Readers, sequence: u64) -> Result<CommandReader, Error> {
        let cursors = readers.cursors.clone();
        let limit = cursors.position(CursorKind::Committed);
        let (storage, from) = (readers.storage.clone(), ReadFrom::Sequence(sequence));
        let reader = Reader::open(storage, &readers.log, LogKind::Commands, from, limit, false)?;
        let position = reader.position();
        let payload = Vec::new();
        Ok(CommandReader {
            reader,
            cursors,
            payload,
            first_sequence: 0,
            last_sequence: 0,
            position,
        })
    }

    /// The position below which the command log is no longer needed.
    pub(crate) fn position(&self) -> u64 {
        self.position
    }

    /// Fills in the command details of each rejection, and advances to the last executed command.
    pub(crate) fn fill(
        &mut self,
        rejections: &mut [Rejection],
        names: &Names,
        last: u64,
    ) -> Result<(), Error> {
        for rejection in rejections {
            self.go_to(rejection.at.sequence)?;
            if let Some(command) = self.command(rejection.at.sequence)? {
                rejection.details = details(&command, rejection.part, names);
            }
        }
        self.go_to(Sequence(last))
    }

    /// Reads the frame that has this command.
    fn go_to(&mut self, sequence: Sequence) -> Result<(), Error> {
        let committed = self.cursors.position(CursorKind::Committed);
        while self.last_sequence < sequence.0 {
            let position = self.reader.position();
            let Some(frame) = self.reader.next(committed)? else { break };
            self.position = position;
            if frame.header.kind == FrameKind::Commands {
                self.payload.clear();
                self.payload.extend_from_slice(frame.payload);
                self.first_sequence = frame.header.first_sequence;
                self.last_sequence = frame.header.last_sequence;
            }
        }
        Ok(())
    }

    fn command(&self, sequence: Sequence) -> Result<Option<Command>, Error> {
        let Some(index) = sequence.0.checked_sub(self.first_sequence) else { return Ok(None) };
        let index = usize::try_from(index).unwrap_or(usize::MAX);
        let view = Records::new(&self.payload).nth(index).transpose()?;
        Ok(view.map(|view| Command::decode(&view)).transpose()?)
    }
}

impl std::convert::From<RecordError> for Error {
    fn from(error: RecordError) -> Error {
        Error::Log(error.into())
    }
}

fn details(command: &Command, part: CommandPart, names: &Names) -> CommandDetails {
    let kind = Command::kind_name(command.kind()).unwrap_or_default();
    CommandDetails { command: kind, ..subject(command, part, names) }
}

fn unless_empty(name: &str) -> Option<String> {
    (!name.is_empty()).then(|| name.to_owned())
}

/// The account, symbol and order that a command refers to.
fn subject(command: &Command, part: CommandPart, names: &Names) -> CommandDetails {
    let plain = command.plain();
    let command = plain.as_ref().unwrap_or(command);
    let of = |account, instrument, order, client_order_id: ClientOrderId| CommandDetails {
        account: unless_empty(names.account(account)),
        symbol: unless_empty(names.symbol(instrument)),
        client_order_id: Some(client_order_id).filter(|id| !id.is_empty()),
        order: Some(order).filter(|id| *id != OrderId::NONE),
        ..CommandDetails::default()
    };
    let none = OrderId::NONE;
    let unnamed = ClientOrderId::EMPTY;
    let without_order = |account, instrument| of(account, instrument, none, unnamed);
    let of_account = |account| without_order(account, InstrumentId::NONE);
    let of_order =
        |order: &OrderRequest| of(order.account, order.instrument, none, order.client_order_id);
    match command {
        Command::NewOrder(it) => of_order(&it.request),
        Command::NewOrderWithTerms(it) => of_order(&it.request),
        Command::CancelReplace(it) if part == CommandPart::Cancel => {
            let (account, instrument) = (it.request.account, it.request.instrument);
            of(account, instrument, it.cancel_order, it.cancel_original_client_order_id)
        }
        Command::CancelReplace(it) => of_order(&it.request),
        Command::CancelOrder(it) => of(it.account, it.instrument, it.order, unnamed),
        Command::CancelNamedOrder(it) => {
            of(it.account, it.instrument, it.order, it.client_order_id)
        }
        Command::AmendOrder(it) => of(it.account, it.instrument, it.order, it.client_order_id),
        Command::ModifyOrder(it) => of(it.account, it.instrument, it.order, it.client_order_id),
        Command::UpdateFixSession(it) => of_account(it.update.account),
        Command::ReplaceOrder(it) => of(it.account, it.instrument, it.order, unnamed),
        Command::CancelAllOrders(it) => without_order(it.account, it.instrument),
        Command::TimedFixLogon(logon) => of_account(logon.plain.update.account),
        Command::CancelProtectedOrders(cancel) => of_account(cancel.account),
        Command::MassCancel(it) => without_order(it.account, it.instrument),
        Command::NewOrderList(it) => of(it.account, it.instrument, none, it.list_client_order_id),
        Command::CancelOrderList(it) => {
            of(it.account, it.instrument, none, it.list_client_order_id)
        }
        Command::NewContractOrder(it) => of_order(&it.request),
        Command::ModifyContractOrder(it) => {
            of(it.account, it.instrument, it.order, it.client_order_id)
        }
        Command::NewAlgoOrder(it) => {
            let it = &it.request;
            of(it.account, it.instrument, none, it.client_algo_id)
        }
        Command::CancelAlgoOrder(it) => of(it.account, InstrumentId::NONE, none, it.client_algo_id),
        Command::SetContractPrices(it) => without_order(AccountId::NONE, it.instrument),
        Command::SettleFunding(it) => without_order(AccountId::NONE, it.instrument),
        Command::SetLeverage(it) => without_order(it.account, it.instrument),
        Command::SetMarginType(it) => without_order(it.account, it.instrument),
        Command::SetPositionMode(it) => of_account(it.account),
        Command::MoveMargin(it) => without_order(it.account, it.instrument),
        Command::MoveFunds(it) => of_account(it.account),
        Command::CancelAllAlgoOrders(it) => without_order(it.account, it.instrument),
        Command::SetCountdown(it) => without_order(it.account, it.instrument),
        Command::SetPosition(it) => without_order(it.account, it.instrument),
        Command::DeleveragePosition(it) => without_order(it.account, it.instrument),
        Command::RestorePosition(it) => without_order(it.account, it.instrument),
        other => named(other),
    }
}

/// Admin commands have names where the others have ids.
fn named(command: &Command) -> CommandDetails {
    fn text<const N: usize>(name: &Text<N>) -> Option<String> {
        unless_empty(name.as_str())
    }
    let (account, symbol) = match command {
        Command::Transfer(it) => (text(&it.account), None),
        Command::DefineAccount(it) => (text(&it.name), None),
        Command::AddKey(it) => (text(&it.account), None),
        Command::SetKillSwitch(it) => (text(&it.account), None),
        Command::BeginRound(begin) => (text(&begin.account), None),
        Command::SetBnbBurn(it) => (text(&it.account), None),
        Command::DelistInstrument(it) => (None, text(&it.symbol)),
        Command::SetSyntheticHistory(it) => (None, text(&it.symbol)),
        Command::SetPriceModel(set) => (None, text(&set.symbol)),
        Command::SetRiskLimits(it) => (text(&it.account), text(&it.symbol)),
        Command::DefineInstrument(it) => (None, text(&it.definition.symbol)),
        Command::DefineContract(it) => (None, text(&it.definition.symbol)),
        Command::SetInstrumentStatus(it) => (None, text(&it.symbol)),
        Command::SetTradingRules(it) => (None, text(&it.symbol)),
        Command::SetCalendar(it) => (None, text(&it.symbol)),
        Command::SetTradingCalendar(set) => (None, text(&set.symbol)),
        Command::EndTradingDay(end) => (None, text(&end.symbol)),
        Command::SetPhase(set) => (None, text(&set.symbol)),
        Command::SetLastClose(set) => (None, text(&set.symbol)),
        Command::SetLendingTerms(set) => (None, text(&set.symbol)),
        Command::RecallShares(recall) => (text(&recall.account), text(&recall.symbol)),
        Command::SetLoan(set) => (text(&set.account), None),
        Command::CheckMargin(check) => (text(&check.account), None),
        Command::LiftHalt(lift) => (None, text(&lift.symbol)),
        _ => (None, None),
    };
    CommandDetails { account, symbol, ..CommandDetails::default() }
}
