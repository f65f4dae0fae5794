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
        try:
            print(store.heads([("fork", "room")])[0].last_id, flush=True)
        except RuntimeError as error:
            print(error, flush=True)
        client.close()
        os._exit(0)
    os.wait()

client = tideline.Client(sys.argv[1], timeout=120)
store = client.store(sys.argv[2])
child()
store.append(("fork", "room"), {"text": "a"})
child()
print(store.append(("fork", "room"), {"text": "b"}).id)
"""


def test_the_package_names_its_dependencies():
    names = [each.partition(">=")[0] for each in metadata.requires("tideline")]
    assert names == ["grpcio", "protobuf"]


def test_the_package_has_its_licence():
    assert "Apache License" in metadata.distribution("tideline").read_text("licenses/LICENSE")


def test_a_forked_process_can_call_unless_its_parent_has_called(address, store):
    command = [sys.executable, "-c", FORKS, address, store.name]
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=240)
    before, after, parent = output.stdout.splitlines()
    assert (before, parent) == ("0", "2")
    assert "was forked" in after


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
