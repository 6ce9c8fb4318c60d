"""Two clients of Binance's FIX dialect: Binance's own, and one that can send invalid messages."""

import datetime
import select

import simplefix
from binance_fix_connector import fix_connector
from connections import ed25519_key, logon_signature, new_id, open_socket
from fix_dictionary import validate
from fix_messages import MESSAGE_TYPES, Message, MessageLog, tag_values
from support.rest import RECV_WINDOW_MS
from support.wait import until

CREATE_SESSION = {
    "FIX_OE": fix_connector.create_order_entry_session,
    "FIX_DC": fix_connector.create_drop_copy_session,
    "FIX_MD": fix_connector.create_market_data_session,
}


class Session(MessageLog):
    """binance-fix-connector over TLS. At its end, Logout must be answered, and MsgSeqNum must have had no gap."""

    def __init__(self, env, port, name, **options):
        self.port = port
        self.connector = CREATE_SESSION[port](
            api_key=env["KEY_ED"],
            private_key=ed25519_key(env),
            endpoint=f"tcp+tls://{env[port]}",
            sender_comp_id=name,
            recv_window=RECV_WINDOW_MS,
            **options,
        )
        super().__init__(lambda: map(from_simplefix, self.connector.get_all_new_messages_received()))
        self.logon = self.take("Logon")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.connector.logout()
        self.take("Logout")
        self.connector.disconnect()
        # Its thread could still read from the closed socket's descriptor, which the next opened file gets.
        until(lambda: not self.connector.receive_thread.is_alive(), "the connector's thread to end")
        assert [int(message["MsgSeqNum"]) for message in self.messages] == list(range(1, len(self.messages) + 1))
        validate(self.messages, self.port)

    def build(self, message_type, **fields):
        return append(self.connector.create_fix_message_with_basic_header(MESSAGE_TYPES[message_type]), fields)

    def send(self, message_type, **fields):
        self.connector.send_message(self.build(message_type, **fields))

    def request(self, message_type, **fields):
        """Sends the message with a new ClOrdID, and returns that."""
        client_order_id = new_id()
        self.send(message_type, ClOrdID=client_order_id, **fields)
        return client_order_id


class RawSession(MessageLog):
    """Sends whatever it is given, without TLS, and responds to nothing."""

    def __init__(self, env, port="FIX_OE", comp_id=None):
        super().__init__(self._receive)
        self.env = env
        self.port = port
        self.comp_id = comp_id or new_id()
        self.sequence_number = 0
        self.socket = open_socket(env[port])
        self._parser = simplefix.FixParser()
        self._is_closed = False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()
        validate(self.messages, self.port)

    def build(self, message_type, **fields):
        self.sequence_number += 1
        return build(message_type, self.comp_id, self.sequence_number, **fields)

    def send(self, message_type, **fields):
        self.socket.sendall(self.build(message_type, **fields).encode())

    def send_logon(self, **changes):
        self.sequence_number += 1
        self.socket.sendall(build_logon(self.env, self.comp_id, self.sequence_number, **changes).encode())

    def log_out(self):
        self.send("Logout")
        self.wait_until_closed()

    def wait_until_closed(self):
        def is_closed():
            self.messages.extend(self._receive())
            return self._is_closed

        until(is_closed, "the end of the connection")

    def _receive(self):
        while not self._is_closed and select.select([self.socket], [], [], 0)[0]:
            try:
                data = self.socket.recv(65536)
            except ConnectionResetError:
                data = b""
            self._is_closed = not data
            self._parser.append_buffer(data)
        return map(from_simplefix, iter(self._parser.get_message, None))


def build(message_type, comp_id, sequence_number, **fields):
    header = dict(
        BeginString="FIX.4.4",
        MsgType=MESSAGE_TYPES[message_type],
        SenderCompID=comp_id,
        TargetCompID="SPOT",
        MsgSeqNum=sequence_number,
        SendingTime=sending_time(),
    )
    return append(simplefix.FixMessage(), header | fields)


def build_logon(env, comp_id, sequence_number, private_key=None, **changes):
    now = sending_time()
    signature = logon_signature(private_key or ed25519_key(env), comp_id, sequence_number, now)
    fields = dict(
        SendingTime=now,
        EncryptMethod=0,
        HeartBtInt=30,
        ResetSeqNumFlag="Y",
        Username=env["KEY_ED"],
        MessageHandling=2,
        RawDataLength=len(signature),
        RawData=signature,
    )
    return build("Logon", comp_id, sequence_number, **fields | changes)


def sending_time(age_seconds=0):
    """A timestamp with milliseconds. Binance's own client sends microseconds."""
    moment = datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=age_seconds)
    return moment.strftime("%Y%m%d-%H:%M:%S.%f")[:-3]


def append(message, fields):
    for tag, value in tag_values(fields):
        message.append_pair(tag, value)
    return message


def from_simplefix(message):
    return Message((tag, value.decode()) for tag, value in message.pairs)
