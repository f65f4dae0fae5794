"""These tests need a framework each, and the command `tideline`, or another in TIDELINE_COMMAND.

They start a node of their own, because some kill it.
"""

import json
import os
import secrets
import socket
import subprocess
from contextlib import ExitStack

import pytest

import tideline

os.environ.update(LANGSMITH_TRACING="false", LANGCHAIN_TRACING_V2="false")
os.environ.update(OPENAI_AGENTS_DISABLE_TRACING="1")


class Node:
    def __init__(self, folder):
        self._command = os.environ.get("TIDELINE_COMMAND", "tideline")
        self._folder = folder
        with ExitStack() as stack:
            listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in "grh"]
            ports = [each.getsockname()[1] for each in listeners]
        self._ports = dict(zip(("grpc", "raft", "http"), ports, strict=True))
        self.address = f"127.0.0.1:{ports[0]}"

    def start(self):
        command = [self._command, "server", "--data", self._folder / "data"]
        command += [f"--set={name}.port={port}" for name, port in self._ports.items()]
        with (self._folder / "node.log").open("ab") as log:
            self._process = subprocess.Popen(command, stdout=log, stderr=log)

    def kill(self):
        self._process.kill()
        self._process.wait()

    def run(self, *arguments):
        options = ["--endpoint", self.address, "--timeout", "2m", "--output", "json"]
        output = subprocess.check_output([self._command, *arguments, *options], text=True)
        return [json.loads(line) for line in output.splitlines()]


@pytest.fixture(scope="session")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("node"))
    node.start()
    yield node
    node.kill()


@pytest.fixture(scope="session")
def client(node):
    with tideline.Client(node.address, timeout=120) as client:
        yield client


@pytest.fixture
def name():
    """For a store that does not exist yet."""
    return f"agents-{secrets.token_hex(4)}"
