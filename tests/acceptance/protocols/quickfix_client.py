"""A session of the QuickFIX C++ engine, which validates every message against its own dictionary of that version."""

import sys
import tempfile
import time

import quickfix
from connections import host_and_port, new_id
from fix_messages import MESSAGE_TYPES, TAGS, Message, MessageLog, Side, tag_values
from support.loopback import require_loopback
from support.spot import SYMBOL
from support.wait import TIMEOUT_SECONDS, until

SETTINGS = """\
[DEFAULT]
ConnectionType=initiator
ReconnectInterval=1
HeartBtInt=30
LogonTimeout={timeout}
LogoutTimeout={timeout}
StartTime=00:00:00
EndTime=00:00:00
ResetOnLogon={reset}
DataDictionary={prefix}/share/quickfix/{dictionary}.xml
SocketNodelay=Y
[SESSION]
BeginString={version}
SenderCompID={comp_id}
TargetCompID=OUTCRY
SocketConnectHost={host}
SocketConnectPort={port}
"""


class Client(quickfix.Application):
    """After a disconnect, it stays logged out until `log_on` is called. With `sender`, it sends no credentials."""

    def __init__(
        self,
        address,
        username=None,
        password=None,
        reset_on_logon="N",
        other_addresses=(),
        version="FIX.4.4",
        sender=None,
    ):
        super().__init__()
        self.version = version
        self.received, self.sent = MessageLog(), MessageLog()
        self.take = self.received.take
        self.is_logged_on = False
        self._credentials = {} if sender else {"Username": username, "Password": password}
        self._is_resending = False
        host, port = host_and_port(require_loopback(address))
        values = dict(host=host, port=port, comp_id=sender or new_id(), reset=reset_on_logon)
        values |= dict(version=version, dictionary=version.replace(".", ""))
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(SETTINGS.format(prefix=sys.prefix, timeout=TIMEOUT_SECONDS, **values))
            for number, other in enumerate(other_addresses, 1):
                host, port = host_and_port(require_loopback(other))
                file.write(f"SocketConnectHost{number}={host}\nSocketConnectPort{number}={port}\n")
            file.flush()
            self._settings = quickfix.SessionSettings(file.name)
        self._store = quickfix.MemoryStoreFactory()
        self._initiator = quickfix.SocketInitiator(self, self._store, self._settings)

    def __enter__(self):
        self._initiator.start()
        return self

    def __exit__(self, *_):
        self._initiator.stop()
        # Its destructor uses the store, so it must not be left to the garbage collector.
        del self._initiator

    @property
    def session(self):
        return quickfix.Session.lookupSession(self._session_id)

    def log_on(self):
        self.session.logon()
        until(lambda: self.is_logged_on, "the Logon")

    def log_out(self):
        count_before = len(self.received.all("Logout"))
        self.session.logout()
        self.wait_until_disconnected()
        assert len(self.received.all("Logout")) > count_before, "the Logout got no response"

    def wait_until_disconnected(self):
        until(lambda: not self.is_logged_on, "the end of the connection")

    def send(self, message_type, header=None, **fields):
        message = quickfix.Message()
        set_fields(message.getHeader(), {"MsgType": MESSAGE_TYPES[message_type], **(header or {})})
        set_fields(message, fields)
        quickfix.Session.sendToTarget(message, self._session_id)

    def request(self, message_type, **fields):
        """Sends a request about a sell order with a new ClOrdID, and returns that."""
        now = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime())
        fields = dict(ClOrdID=new_id(), Symbol=SYMBOL, Side=Side.SELL, TransactTime=now) | fields
        self.send(message_type, **fields)
        return fields["ClOrdID"]

    def resend(self, original):
        """Sends the last message again, with its sequence number and PossDupFlag."""
        message = quickfix.Message("".join(f"{tag}={value}\x01" for tag, value in original.pairs), False)
        self.session.setNextSenderMsgSeqNum(int(original["MsgSeqNum"]))
        self._is_resending = True
        quickfix.Session.sendToTarget(message, self._session_id)
        self._is_resending = False

    def ping(self):
        request_id = new_id()
        self.send("TestRequest", TestReqID=request_id)
        self.take("Heartbeat", TestReqID=request_id)

    def onCreate(self, session_id):
        self._session_id = session_id

    def onLogon(self, session_id):
        self.is_logged_on = True

    def onLogout(self, session_id):
        # QuickFIX also calls this after a failed attempt to connect.
        if self.is_logged_on:
            self.session.logout()
        self.is_logged_on = False

    def fromAdmin(self, message, session_id):
        self.received.messages.append(from_quickfix(message))

    fromApp = fromAdmin

    def toAdmin(self, message, session_id):
        if from_quickfix(message).has(MsgType=MESSAGE_TYPES["Logon"]):
            set_fields(message, self._credentials)
        self.sent.messages.append(from_quickfix(message))

    def toApp(self, message, session_id):
        if self._is_resending:
            header = message.getHeader()
            set_fields(header, {"PossDupFlag": "Y", "OrigSendingTime": header.getField(TAGS["SendingTime"])})
        self.sent.messages.append(from_quickfix(message))


def set_fields(target, fields):
    for name, value in fields.items():
        if isinstance(value, list):
            for entry in value:
                group = quickfix.Group(TAGS[name], TAGS[next(iter(entry))])
                set_fields(group, entry)
                target.addGroup(group)
        else:
            target.setField(*next(tag_values({name: value})))


def from_quickfix(message):
    return Message(field.split("=", 1) for field in message.toString().split("\x01") if field)
