import secrets
from datetime import timedelta

import pytest

import tideline

HOUR = timedelta(hours=1)


def test_exist_ok_accepts_a_store_only_if_it_is_as_asked_and_not_dropped(client):
    name = f"python-{secrets.token_hex(4)}"
    options = {"ttl": HOUR, "change_retention": HOUR, "message_index": {"t": "text", "n": "long"}}
    refused = {
        "identifier": {"identifier": {"name": int}},
        "sequence_mode": {"sequence_mode": "manual"},
        "ttl_ms": {"ttl": 2 * HOUR},
        "retention_max_entries": {"max_entries": 5},
        "change_retention_ms": {"change_retention": 2 * HOUR},
        "message_index.n": {"message_index": {"n": "double"}},
        "message_index.t.language": {"message_index": {"t": "text"}, "language": "en"},
    }

    def create(asked):
        client.create_store(name, **{"identifier": {"name": str}, **asked}, exist_ok=True)

    for asked in (options, options, {}, {"change_retention": HOUR / 2}):
        create(asked)
    for field, asked in refused.items():
        with pytest.raises(tideline.AlreadyExistsError) as refusal:
            create(asked)
        assert refusal.value.field == field

    client.drop_store(name)
    with pytest.raises(tideline.AlreadyExistsError, match="dropped"):
        create({})


def test_create_stores_accepts_stores_only_if_they_have_the_settings_that_are_given(client):
    chat = client.messenger(f"python-{secrets.token_hex(4)}")
    options = {"inbox_ttl": HOUR, "change_retention": HOUR, "fan_out_members_max": 5}
    refused = [
        ("ttl_ms", {"inbox_ttl": timedelta(days=14)}),
        ("ttl_ms", {"inbox_ttl": None}),
        ("change_retention_ms", {"change_retention": 2 * HOUR}),
        ("message_index", {"index": None}),
        ("message_index.text.language", {"language": "en"}),
        ("delivery.fan_out_members_max", {"fan_out_members_max": 6}),
    ]

    for asked in (options, options, {}, {"backlog_entries_max": 10_000}):
        chat.create_stores(**asked)
    for field, asked in refused:
        with pytest.raises(tideline.AlreadyExistsError) as refusal:
            chat.create_stores(**asked)
        assert refusal.value.field == field
