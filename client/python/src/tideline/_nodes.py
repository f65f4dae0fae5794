"""Which node to call, and what each call tells it."""

import re
import ssl
import threading
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from os import PathLike, environ
from pathlib import Path
from typing import Self

import grpc

from tideline._errors import TidelineError

# In seconds. These notice a vanished host, also under a tail that sends nothing.
PING_AFTER = 20
PING_TIMEOUT = 5

CHANNEL_OPTIONS = (
    ("grpc.keepalive_time_ms", PING_AFTER * 1000),
    ("grpc.keepalive_timeout_ms", PING_TIMEOUT * 1000),
    ("grpc.http2.ping_timeout_ms", PING_TIMEOUT * 1000),
    ("grpc.http2.max_pings_without_data", 0),
    # By default, gRPC waits up to two minutes before it connects again.
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1_000),
    # A node may restart on another address. The default is 30 seconds.
    ("grpc.dns_min_time_between_resolutions_ms", 500),
    # Despite its name, this is how long connecting may take.
    ("grpc.min_reconnect_backoff_ms", 5_000),
    ("grpc.use_local_subchannel_pool", 1),
    # A retry policy from DNS could repeat a write that must not be repeated.
    ("grpc.service_config_disable_resolution", 1),
    ("grpc.primary_user_agent", "tideline-python"),
)

_PORT_DEFAULT = 7420
_ADDRESS = re.compile(r"(\[[^\[\]\s]+]|[^\[\]:/,\s]+)(?::([0-9]{1,5}))?")
_TOKEN = re.compile(r"[A-Za-z0-9._~+/=-]+")  # RFC 6750
_CLUSTER_ID = "tideline-cluster-id"
_GENERATION = "tideline-generation"


@dataclass(frozen=True, slots=True)
class Tls:
    """PEM files, read when the client is made. Without `ca`, public authorities are trusted."""

    ca: str | PathLike[str] | None = None
    certificate: str | PathLike[str] | None = None
    key: str | PathLike[str] | None = None

    @classmethod
    def folder(cls, folder: str | PathLike[str]) -> Self:
        """A folder that `tideline certs` has made, such as certs/accounts/admin."""
        ca, certificate, key = (Path(folder, name) for name in ("ca.crt", "tls.crt", "tls.key"))
        return cls(ca, certificate, key) if certificate.exists() else cls(ca)


class Trust:
    """The files of a `Tls` for both transports. A worker may lack the right to read them later."""

    def __init__(self, tls: Tls) -> None:
        if (tls.certificate is None) != (tls.key is None):
            raise ValueError("Tls needs both a certificate and its key, or neither")
        files = (tls.ca, tls.key, tls.certificate)
        ca, key, certificate = (None if file is None else Path(file).read_bytes() for file in files)
        if ca == b"":
            raise ValueError(f"{tls.ca} is empty; it must hold the certificate of an authority")
        self.credentials = grpc.ssl_channel_credentials(ca, key, certificate)
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._context.set_alpn_protocols(["h2"])
        # grpcio lets this variable replace the public authorities, and both must trust the same.
        authorities = tls.ca or environ.get("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH")
        self._lacks_authorities = not authorities  # The public ones are slow to load.
        self._refusal: str | None = None  # It counts only for sockets: grpcio may take the files.
        try:
            if authorities:
                self._context.load_verify_locations(authorities)
            if tls.certificate is not None:
                self._context.load_cert_chain(tls.certificate, tls.key, password=b"")
        except OSError as error:
            self._refusal = f"cannot use {tls}, trusting {authorities or 'the system'}: {error}"

    def context(self) -> ssl.SSLContext:
        if self._refusal is not None:
            raise OSError(self._refusal)
        if self._lacks_authorities:
            self._context.load_default_certs()
            self._lacks_authorities = False
        return self._context


class Nodes:
    """Stays with one node until it fails, and with the cluster that answered first. Thread-safe."""

    def __init__(self, addresses: Iterable[str], cluster_id: str | None) -> None:
        named = (one for address in addresses for one in _split(address))
        self.addresses = list(dict.fromkeys(map(_with_port, named)))
        self.current = self.addresses[0]
        self._cluster_id = cluster_id
        self._generation = 0
        self._binding = self._binding_headers()
        self._lock = threading.Lock()  # Guards changes of the four fields above.

    def after_fork(self) -> None:
        self._lock = threading.Lock()  # A thread of the parent may have held it.

    def headers(self, token: str | None) -> tuple[tuple[str, str], ...]:
        if token is None:
            return self._binding
        if not _TOKEN.fullmatch(token.strip()):
            raise ValueError(
                "the token is empty or has characters that no token has; copy it again"
            )
        return (("authorization", f"Bearer {token.strip()}"), *self._binding)

    def answered(self, headers: Mapping[str, str]) -> None:
        with self._lock:
            cluster_id = self._cluster_id or headers.get(_CLUSTER_ID)
            generation = max(self._generation, int(headers.get(_GENERATION, 0)))
            if cluster_id != self._cluster_id or generation != self._generation:
                self._cluster_id, self._generation = cluster_id, generation
                self._binding = self._binding_headers()

    def _binding_headers(self) -> tuple[tuple[str, str], ...]:
        headers = {_CLUSTER_ID: self._cluster_id, _GENERATION: self._generation}
        return tuple((name, str(value)) for name, value in headers.items() if value)

    def failed(self, address: str, error: TidelineError) -> None:
        is_away = error.status in {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"}
        if is_away or error.reason in {"WRONG_CLUSTER", "TOO_MANY_TAILS"}:
            with self._lock:
                if self.current == address:  # Else another call has moved on already.
                    following = self.addresses.index(address) + 1
                    self.current = self.addresses[following % len(self.addresses)]


def _split(address: str) -> list[str]:
    if not isinstance(address, str):
        raise TypeError(f"each address is an argument of its own and a str, not {address!r}")
    return address.split(",")


def _with_port(address: str) -> str:
    parts = _ADDRESS.fullmatch(address.strip())
    if parts is None or not 0 < int(parts[2] or _PORT_DEFAULT) < 2**16:
        raise ValueError(f"address {address!r} must be like host, host:7420 or [::1]:7420")
    return f"{parts[1]}:{parts[2] or _PORT_DEFAULT}"
