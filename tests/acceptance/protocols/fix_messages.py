"""FIX messages whose types and fields are addressed by name."""

from decimal import Decimal

from support.wait import until

MESSAGE_TYPES = {
    "Heartbeat": "0", "TestRequest": "1", "ResendRequest": "2", "Reject": "3", "SequenceReset": "4", "Logout": "5",
    "ExecutionReport": "8", "OrderCancelReject": "9", "Logon": "A", "NewOrderSingle": "D", "NewOrderList": "E",
    "OrderCancelRequest": "F", "OrderCancelReplaceRequest": "G", "OrderStatusRequest": "H", "ListStatus": "N",
    "MarketDataRequest": "V", "MarketDataSnapshot": "W", "MarketDataIncrementalRefresh": "X",
    "MarketDataRequestReject": "Y", "BusinessMessageReject": "j", "OrderMassCancelRequest": "q",
    "OrderMassCancelReport": "r", "SecurityListRequest": "x", "SecurityList": "y", "OrderMassStatusRequest": "AF",
    "CollateralInquiry": "BB", "SecurityStatusRequest": "e", "SecurityStatus": "f",
    "TradingSessionStatusRequest": "g", "TradingSessionStatus": "h",
    # Binance's names and additions.
    "InstrumentListRequest": "x", "InstrumentList": "y", "OrderAmendKeepPriorityRequest": "XAK",
    "OrderAmendReject": "XAR", "OrderCancelRequestAndNewOrderSingle": "XCN", "LimitQuery": "XLQ",
    "LimitResponse": "XLR",
}  # fmt: skip

TAGS = {
    "Account": 1, "AvgPx": 6, "BeginSeqNo": 7, "BeginString": 8, "BodyLength": 9, "CheckSum": 10, "ClOrdID": 11,
    "CumQty": 14, "Currency": 15, "ExecID": 17, "ExecInst": 18, "HandlInst": 21, "LastPx": 31, "LastQty": 32,
    "MsgSeqNum": 34, "MsgType": 35, "OrderID": 37, "OrderQty": 38, "OrdStatus": 39, "OrdType": 40, "OrigClOrdID": 41,
    "PossDupFlag": 43, "Price": 44, "RefSeqNum": 45, "SenderCompID": 49, "SendingTime": 52, "Side": 54, "Symbol": 55,
    "TargetCompID": 56, "Text": 58, "TimeInForce": 59, "TransactTime": 60, "ListID": 66, "NoOrders": 73,
    "RawDataLength": 95, "RawData": 96, "EncryptMethod": 98, "StopPx": 99, "CxlRejReason": 102, "OrdRejReason": 103,
    "HeartBtInt": 108, "TestReqID": 112, "OrigSendingTime": 122, "NoMiscFees": 136, "MiscFeeAmt": 137,
    "MiscFeeCurr": 138, "MiscFeeType": 139, "ResetSeqNumFlag": 141, "NoRelatedSym": 146, "ExecType": 150,
    "LeavesQty": 151, "MDReqID": 262, "SubscriptionRequestType": 263, "MarketDepth": 264, "MDUpdateType": 265,
    "AggregatedBook": 266, "NoMDEntryTypes": 267, "MDEntryType": 269, "MDEntryPx": 270, "MDEntrySize": 271,
    "MDUpdateAction": 279, "MDReqRejReason": 281, "SecurityReqID": 320, "RefTagID": 371, "RefMsgType": 372,
    "SessionRejectReason": 373, "BusinessRejectReason": 380, "ListStatusType": 429, "ListOrderStatus": 431,
    "CxlRejResponseTo": 434, "MassCancelRequestType": 530, "MassCancelResponse": 531, "TotalAffectedOrders": 533,
    "Username": 553, "Password": 554, "SecurityListRequestType": 559, "SecurityRequestResult": 560,
    "MinTradeVol": 562, "MassStatusReqID": 584, "MassStatusReqType": 585, "CollInquiryID": 909,
    "LastRptRequested": 912, "Commission": 12, "SecurityStatusReqID": 324, "SecurityTradingStatus": 326,
    "TradSesReqID": 335, "TradSesStatus": 340, "ExpireDate": 432, "SymbolSfx": 65, "MinQty": 110,
    "SettlType": 63, "SecurityType": 167, "ExecTransType": 20, "SenderSubID": 50, "TargetSubID": 57,
    "OnBehalfOfCompID": 115, "DeliverToCompID": 128,
    # Binance's names and additions.
    "InstrumentReqID": 320, "InstrumentListRequestType": 559, "MinPriceIncrement": 969, "TradeID": 1003,
    "AggressorIndicator": 1057, "TriggerType": 1100, "TriggerAction": 1101, "TriggerPrice": 1102,
    "TriggerPriceType": 1107, "TriggerPriceDirection": 1109, "ContingencyType": 1385, "AggressorSide": 2446,
    "ReqID": 6136, "DropCopyFlag": 9406, "RecvWindow": 25000, "LimitType": 25004, "LimitMax": 25006,
    "LimitResetInterval": 25007, "LimitResetIntervalResolution": 25008, "NoListTriggeringInstructions": 25010,
    "ListTriggerType": 25011, "ListTriggerTriggerIndex": 25012, "ListTriggerAction": 25013, "ClListID": 25014,
    "OrigClListID": 25015, "ErrorCode": 25016, "CumQuoteQty": 25017, "OrderCancelRequestAndNewOrderSingleMode": 25033,
    "CancelClOrdID": 25034, "MessageHandling": 25035, "UUID": 25037, "MinQtyIncrement": 25039,
    "FirstBookUpdateID": 25043, "LastBookUpdateID": 25044, "SbeSchemaId": 25050, "SbeSchemaVersion": 25051,
}  # fmt: skip


class Side:
    BUY, SELL, SELL_SHORT = "1", "2", "5"


class OrdType:
    MARKET, LIMIT, STOP_LIMIT = "1", "2", "4"


class TimeInForce:
    DAY, GTC, AT_OPENING, IOC, GTD, AT_CLOSE = "0", "1", "2", "3", "6", "7"


class ExecType:
    NEW, CANCELED, REPLACED, REJECTED, EXPIRED, TRADE, ORDER_STATUS = "0", "4", "5", "8", "C", "F", "I"


class OrdStatus:
    NEW, PARTIALLY_FILLED, FILLED, CANCELED, REJECTED, EXPIRED = "0", "1", "2", "4", "8", "C"


class MDEntryType:
    BID, OFFER, TRADE, OPEN, CLOSE = "0", "1", "2", "4", "5"


class MDUpdateAction:
    NEW, CHANGE, DELETE = "0", "1", "2"


def tag_values(fields):
    """The tags and texts of named fields. A list of dicts is a repeating group."""
    for name, value in fields.items():
        if isinstance(value, list):
            yield TAGS[name], str(len(value))
            for entry in value:
                yield from tag_values(entry)
        else:
            yield TAGS[name], f"{value:f}" if isinstance(value, Decimal) else str(value)


class Message:
    """A message, or an entry of a repeating group."""

    def __init__(self, pairs):
        self.pairs = [(int(tag), value) for tag, value in pairs]

    def __getitem__(self, name):
        """The field's first value, or None."""
        return next(iter(self.all(name)), None)

    def all(self, name):
        return [value for tag, value in self.pairs if tag == TAGS[name]]

    def entries(self, first_field):
        """The entries of the repeating group that begin with this field."""
        starts = [index for index, (tag, _) in enumerate(self.pairs) if tag == TAGS[first_field]]
        return [Message(self.pairs[start:end]) for start, end in zip(starts, [*starts[1:], None], strict=False)]

    def has(self, **fields):
        """Compares a Decimal as a number, and everything else as text."""
        return all(
            self[name] is not None
            and (Decimal(self[name]) == value if isinstance(value, Decimal) else self[name] == str(value))
            for name, value in fields.items()
        )

    def expect(self, **fields):
        for name, value in fields.items():
            assert self.has(**{name: value}), f"{name} is {self[name]!r}, not {value}, in {self}"

    def __repr__(self):
        return "|".join(f"{tag}={value}" for tag, value in self.pairs)


class MessageLog:
    """The messages of one direction of a session. Another thread appends them, or `poll` returns the new ones."""

    def __init__(self, poll=list):
        self.messages = []
        self._taken = set()
        self._poll = poll

    def all(self, message_type, **fields):
        self.messages.extend(self._poll())
        return [message for message in self.messages if message.has(MsgType=MESSAGE_TYPES[message_type], **fields)]

    def take(self, message_type, **fields):
        """Waits for the first such message that has not been taken yet."""

        def matches():
            return [message for message in self.all(message_type, **fields) if message not in self._taken]

        try:
            message = until(matches, f"{message_type} with {fields}")[0]
        except AssertionError as error:
            error.add_note(f"the last messages: {self.messages[-3:]}")
            raise
        self._taken.add(message)
        return message

    def wait_for_update(self, request_id, **fields):
        """Waits for such an entry in the market data updates of a subscription."""

        def has_arrived():
            updates = self.all("MarketDataIncrementalRefresh", MDReqID=request_id)
            return any(entry.has(**fields) for update in updates for entry in update.entries("MDUpdateAction"))

        until(has_arrived, f"a market data entry with {fields}")
