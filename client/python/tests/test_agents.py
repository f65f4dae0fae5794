"""What the adapters need of the client. Their own tests are in frameworks/tests."""

import subprocess
import sys
from datetime import timedelta

import tideline


def test_importing_the_client_loads_no_adapter():
    program = "import sys, tideline; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", program], text=True).split()
    assert "tideline.aio" in loaded
    assert [name for name in loaded if "agents" in name or "langgraph" in name] == []


def test_a_store_tells_its_retention(client, store):
    assert store.retention() == tideline.Retention(None, None, None)
    day = timedelta(days=1)
    capped = client.create_store(f"{store.name}-capped", {"name": str}, ttl=day, max_entries=5)
    assert capped.retention() == tideline.Retention(day, 5, None)
    client.drop_store(capped.name)
