"""gRPC on the HTTP/2 of the library h2, for one call at a time, without input or output."""

import base64
import math
import struct
from collections import deque
from collections.abc import Iterable
from typing import Any
from urllib.parse import unquote

import grpc
import hpack
from h2 import events
from h2.config import H2Configuration
from h2.connection import ConnectionInputs, H2Connection, H2ConnectionStateMachine
from h2.errors import ErrorCodes
from h2.exceptions import ProtocolError
from h2.settings import SettingCodes, Settings

from tideline import _errors

_MESSAGE_HEAD = struct.Struct(">BI")  # Whether it is compressed, length.
_WINDOW = 1 << 20  # What a node may send ahead of the reader.
_TIMEOUT_MS_MAX = 99_999_999
_EMPTY_HEADER_TABLE = b"\x20"  # HPACK's size update, which meets any limit that the peer sets.
_GRPC_HEADERS = {
    "content-type": "application/grpc",
    "te": "trailers",
    "user-agent": "tideline-python",
}

# Headers pass as they are: h2 would break the connection for a grpc-message that ends in a space.
_CONFIGURATION = H2Configuration(
    validate_inbound_headers=False,
    validate_outbound_headers=False,
    normalize_inbound_headers=False,
    normalize_outbound_headers=False,
)

_STATUSES = {str(status.value[0]): status for status in grpc.StatusCode}
_OF_PROXIES = {
    "400": grpc.StatusCode.INTERNAL,
    "401": grpc.StatusCode.UNAUTHENTICATED,
    "403": grpc.StatusCode.PERMISSION_DENIED,
    "404": grpc.StatusCode.UNIMPLEMENTED,
    **dict.fromkeys(("429", "502", "503", "504"), grpc.StatusCode.UNAVAILABLE),
}


class Call:
    """What has arrived of the replies to one request."""

    def __init__(self) -> None:
        self.headers: dict[str, str] = {}
        self.replies: deque[bytes] = deque()
        self.is_over = False
        self.failure: grpc.RpcError | None = None
        self._partial = bytearray()

    def take_data(self, data: bytes, is_last: bool) -> None:
        self._partial += data
        while len(self._partial) >= _MESSAGE_HEAD.size:
            is_compressed, size = _MESSAGE_HEAD.unpack_from(self._partial)
            if is_compressed:
                raise ConnectionError("a reply is compressed, which the client has not offered")
            if len(self._partial) < (end := _MESSAGE_HEAD.size + size):
                break
            self.replies.append(bytes(self._partial[_MESSAGE_HEAD.size : end]))
            del self._partial[:end]
        if is_last:
            self.fail(grpc.StatusCode.UNAVAILABLE, "the reply has ended without a status")

    def take_headers(self, headers: dict[str, str], is_last: bool) -> None:
        self.headers = self.headers or headers
        http, content = self.headers.get(":status", ""), self.headers.get("content-type", "")
        if "grpc-status" in headers:
            self._take_status(headers)
        elif is_last or http != "200" or not content.startswith("application/grpc"):
            text = f"the answer is not gRPC's, and has the HTTP status {http}"
            self.fail(_OF_PROXIES.get(http, grpc.StatusCode.UNKNOWN), text)

    def _take_status(self, trailers: dict[str, str]) -> None:
        status = _STATUSES.get(trailers["grpc-status"], grpc.StatusCode.UNKNOWN)
        if status is not grpc.StatusCode.OK:
            details = base64.b64decode(trailers.get(_errors.DETAILS_HEADER, "") + "==")
            self.fail(status, unquote(trailers.get("grpc-message", "")), details)
        elif self._partial:
            self.fail(grpc.StatusCode.INTERNAL, "the node's reply is incomplete")
        self.is_over = True

    def fail(self, status: grpc.StatusCode, text: str, details: bytes = b"") -> None:
        if not self.is_over:
            self.is_over, self.failure = True, _errors.rpc_error(status, text, details)


class _UnloggedEncoder(hpack.Encoder):
    """hpack's own `encode` writes each header block to its debug log, and with it the token."""

    def encode(self, headers: Any, huffman: bool = False) -> bytes:
        return _EMPTY_HEADER_TABLE + b"".join(self.add(each, sensitive=True) for each in headers)


class _DrainingStates(H2ConnectionStateMachine):
    """h2 takes no frame after a GOAWAY, but a node that stops still answers its running calls."""

    def process_input(self, input_: ConnectionInputs) -> list[events.Event]:
        return [] if input_ is ConnectionInputs.RECV_GOAWAY else super().process_input(input_)


class _Connection(H2Connection):
    MAX_CLOSED_STREAMS = 16  # h2 would remember 65,536 calls on each connection.

    def __init__(self) -> None:
        super().__init__(_CONFIGURATION)
        self.encoder, self.state_machine = _UnloggedEncoder(), _DrainingStates()
        self.local_settings = Settings(
            initial_values={SettingCodes.ENABLE_PUSH: 0, SettingCodes.INITIAL_WINDOW_SIZE: _WINDOW}
        )
        self.initiate_connection()
        self.increment_flow_control_window(_WINDOW - self.inbound_flow_control_window)

    def clear_outbound_data_buffer(self) -> None:
        """h2 calls this at a GOAWAY. The running call still needs its window updates."""


class Session:
    """The state of one connection. Its user sends `output()`, and passes on what arrives."""

    def __init__(self, authority: str, scheme: str) -> None:
        self.is_greeted = False
        self._common = [(":method", "POST"), (":scheme", scheme), (":authority", authority)]
        self._h2 = _Connection()
        self._call = Call()
        self._stream = -1
        self._is_stream_open = self._is_going_away = False
        self._unsent = memoryview(b"")

    def takes_a_call(self) -> bool:
        is_spent = self._is_going_away or self._stream == self._h2.HIGHEST_ALLOWED_STREAM_ID
        is_busy = self._is_stream_open or self._unsent
        return not (is_spent or is_busy) and self._h2.remote_settings.max_concurrent_streams > 0

    def begin(
        self, method: str, request: bytes, headers: Iterable[tuple[str, str]], seconds: float
    ) -> Call:
        fields = [*self._common, (":path", method), *headers, *_GRPC_HEADERS.items()]
        if seconds * 1000 < _TIMEOUT_MS_MAX:
            fields.append(("grpc-timeout", f"{max(1, math.ceil(seconds * 1000))}m"))
        self._stream, self._is_stream_open = self._h2.get_next_available_stream_id(), True
        self._h2.send_headers(self._stream, fields)
        self._unsent = memoryview(_MESSAGE_HEAD.pack(0, len(request)) + request)
        self._call = Call()
        return self._call

    def ping(self) -> None:
        self._h2.ping(bytes(8))

    def output(self) -> bytes:
        while self._unsent and not self._call.is_over:
            window = self._h2.local_flow_control_window(self._stream)
            if (room := min(window, self._h2.max_outbound_frame_size)) <= 0:
                break
            part, self._unsent = self._unsent[:room], self._unsent[room:] or memoryview(b"")
            self._h2.send_data(self._stream, part, end_stream=not self._unsent)
        return self._h2.data_to_send()

    def take(self, data: bytes) -> None:
        """Raises `ConnectionError` if the peer breaks the protocol."""
        if not self.is_greeted and data.startswith(b"HTTP/"):  # h2 would await a frame of 4 MB.
            raise ConnectionError("the peer does not speak HTTP/2")
        try:
            for event in self._h2.receive_data(data):
                self._take_event(event)
        except (ProtocolError, ValueError) as error:
            raise ConnectionError(f"a frame is malformed: {error}") from error

    def _take_event(self, event: events.Event) -> None:
        match event:
            case events.RemoteSettingsChanged():
                self.is_greeted = True
            case events.ResponseReceived() | events.TrailersReceived():
                self._is_stream_open = event.stream_ended is None
                headers = {str(k, "latin-1"): str(v, "latin-1") for k, v in event.headers}
                self._call.take_headers(headers, not self._is_stream_open)
            case events.DataReceived(stream_id=self._stream) if not self._call.is_over:
                self._h2.acknowledge_received_data(event.flow_controlled_length, self._stream)
                self._call.take_data(event.data, event.stream_ended is not None)
            case events.StreamReset(stream_id=self._stream, error_code=ErrorCodes.CANCEL):
                self._call.fail(grpc.StatusCode.CANCELLED, "the peer has cancelled the call")
            case events.StreamReset(stream_id=self._stream, error_code=code):
                is_refused = code == ErrorCodes.REFUSED_STREAM
                text = _errors.NOT_TAKEN if is_refused else "the stream was reset"
                self._call.fail(grpc.StatusCode.UNAVAILABLE, f"{text} (HTTP/2 error {code})")
            case events.ConnectionTerminated(last_stream_id=int(last)):
                self._is_going_away = True
                if last < self._stream:  # Else the call will still be answered.
                    self._call.fail(grpc.StatusCode.UNAVAILABLE, _errors.NOT_TAKEN)
