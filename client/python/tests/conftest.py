"""These tests cover what the shared table of client behaviours cannot say.

They need a node: PythonClientIT starts one, and names it in TIDELINE_ENDPOINT.
It also starts a secured one, for the tests of end users.
"""

import os
import secrets

import pytest

import tideline


@pytest.fixture(scope="session")
def address():
    return os.environ.get("TIDELINE_ENDPOINT", "localhost:7420")


@pytest.fixture(scope="session")
def client(address):
    with tideline.Client(address, timeout=120) as client:
        yield client


@pytest.fixture(scope="session")
def store(client):
    """Its timelines are (test, name)."""
    store = client.create_store(
        f"python-{secrets.token_hex(4)}",
        {"test": str, "name": str},
        message_index={"text": "text", "n": "long", "tool.name": "keyword", "at": "geo_point"},
        meta_index={"title": "text"},
    )
    yield store
    client.drop_store(store.name)


@pytest.fixture
def test(request):
    return request.node.name


@pytest.fixture
def room(test):
    return (test, "room")
