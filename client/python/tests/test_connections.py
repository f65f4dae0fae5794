import re
import socketserver
import subprocess
import sys
import threading
from importlib import metadata

import pytest

import tideline

FORKS = """
import os, sys, tideline

def child():
    if os.fork() == 0:
        print(store.append(room, {"text": "a"}).id, next(tail).id, flush=True)
        tail.close()
        client.close()
        sys.exit()  # With all finalizers, as a worker ends.
    assert os.wait()[1] == 0

client = tideline.Client(sys.argv[1], timeout=120, transport=sys.argv[3])
store, room = client.store(sys.argv[2]), ("fork", sys.argv[3])
tail = store.tail({room: 0})
for _ in range(2):
    child()
    store.meta.put(room, {"a": 1})  # It is not repeated if the child has broken its connection.
    print(next(tail).id, flush=True)
"""


def test_the_package_names_its_dependencies():
    required = [each for each in metadata.requires("tideline-client") if "extra ==" not in each]
    names = [re.split("[<>]", each)[0] for each in required]
    assert names == ["grpcio", "h2", "hpack", "protobuf"]


def test_the_package_has_its_licence():
    package = metadata.distribution("tideline-client")
    assert "Apache License" in package.read_text("licenses/LICENSE")


@pytest.mark.parametrize("transport", ["auto", "sockets"])
def test_a_child_and_its_parent_both_go_on_with_a_client_and_its_tail(address, store, transport):
    command = [sys.executable, "-c", FORKS, address, store.name, transport]
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=240)
    assert output.stdout.splitlines() == ["1 1", "1", "2 2", "2"]


class Resets(socketserver.StreamRequestHandler):
    """Resets each HTTP/2 stream with INTERNAL_ERROR, as a proxy does that has lost its node."""

    def handle(self):
        headers, reset, settings = 1, 3, 4
        self.rfile.read(24)
        self.wfile.write(bytes([0, 0, 0, settings, 0, 0, 0, 0, 0]))
        while len(frame := self.rfile.read(9)) == 9:
            self.rfile.read(int.from_bytes(frame[:3]))
            if frame[3] == headers:
                self.wfile.write(bytes([0, 0, 4, reset, 0, *frame[5:], 0, 0, 0, 2]))


@pytest.fixture
def proxy():
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Resets) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield f"127.0.0.1:{server.server_address[1]}"
        server.shutdown()


def test_a_call_and_a_tail_go_on_after_a_reset(proxy, address, store, room):
    with tideline.Client(proxy, address, timeout=120) as client:
        assert client.store(store.name).append(room, {"text": "a"}).id == 1
    with tideline.Client(proxy, address, timeout=120) as client:
        assert next(client.store(store.name).tail({room: 0})).id == 1


def test_a_write_without_a_key_is_not_repeated_after_a_reset(proxy, store, room):
    with (
        tideline.Client(proxy, timeout=120) as client,
        pytest.raises(tideline.UnavailableError) as failure,
    ):
        client.store(store.name).meta.put(room, {"a": 1})
    assert (failure.value.outcome_unknown, failure.value.retryable) == (True, False)
