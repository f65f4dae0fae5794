"""Devices with state, on a secured node. Ana has an end user's token."""

import asyncio
import os
from datetime import timedelta

import pytest

import tideline
from tideline._device_pages import device_page
from tideline.v1.inbox_pb2 import SyncInboxRequest, SyncInboxResponse

HOUR = timedelta(hours=1)


def connect(form, as_ana):
    tls, token = tideline.Tls.folder(os.environ["TIDELINE_SECURED_CERTS"]), None
    if as_ana:
        tls, token = tideline.Tls(tls.ca), os.environ["TIDELINE_USER_TOKEN"]
    return form.Client(os.environ["TIDELINE_SECURED_ENDPOINT"], tls=tls, token=token, timeout=120)


@pytest.fixture(scope="module")
def chat():
    with connect(tideline, as_ana=False) as client:
        yield client.messenger("im").create_stores()


def until(tail, is_wanted):
    return next(event for page in tail for event in page.events if is_wanted(event))


def test_the_first_screen_has_recent_messages_with_their_ttls(chat):
    chat.join("brief", ["cy", "di"], message={"text": "skipped"})
    chat.set_ttl("brief", 3 * HOUR)
    chat.send("brief", "di", {"text": "plain"})
    chat.set_timer("brief", 2 * HOUR)
    chat.send("brief", "di", {"text": "timed"})
    sent = chat.send("brief", "di", {"text": "secret"}, ttl=HOUR, wait=True)

    events = chat.sync("cy", state=True, recent=3).events
    last = {event.kind: event for event in events}
    assert set(last) == {"list_started", "skipped", "message", "state", "list_ended"}
    assert [e.entry.ttl for e in events if e.kind == "message"] == [None, 2 * HOUR, HOUR]
    assert (last["skipped"].id, last["message"].expires) == (1, sent.time + HOUR)
    view = last["state"].state
    assert (view.member, view.ttl, view.timer) == (True, 3 * HOUR, 2 * HOUR)
    [row] = chat.conversations("cy")
    assert list(chat.conversations("cy", from_inbox=True)) == [row]
    assert (view.row.last, view.row.unread) == (row.last, 4)
    assert chat.describe("brief").timer == 2 * HOUR
    chat.set_timer("brief", None)
    assert chat.describe("brief").timer is None


def test_an_end_user_hides_clears_and_forgets_only_for_themselves(chat):
    chat.join("team", ["ana", "bob"])
    for text in "abc":
        chat.send("team", "bob", {"text": text}, wait=True)
    with connect(tideline, as_ana=True) as client:
        phone = client.messenger("im")
        tail = phone.tail("ana", phone.sync("ana").position, state=True)
        phone.clear("team", "ana", 1)
        phone.hide("team", "ana", [3])
        view = until(tail, lambda e: e.kind == "state" and e.state.row.unread == 1).state
        assert [n for n in range(1, 5) if any(n in ids for ids in view.removed)] == [1, 3]
        assert [entry.id for entry in phone.history("ana", "team")] == [2]
        assert phone.unread("ana", from_inbox=True).messages == 1
        with pytest.raises(tideline.AccessError):
            phone.hide("team", "bob", [2])
        with pytest.raises(tideline.InvalidRequestError, match="OUT_OF_RANGE"):
            phone.clear("team", "ana", 4)
        with pytest.raises(tideline.ConflictError, match="CONDITION_FAILED"):
            phone.forget("team", "ana")

        chat.leave("team", ["ana"])
        until(tail, lambda event: event.kind == "state" and not event.state.member)
        phone.forget("team", "ana")
        assert until(tail, lambda event: event.kind == "gone").conversation == "team"


def test_an_asyncio_tail_with_state_resumes_from_its_patched_position(chat):
    chat.join("live", ["ana", "ed"], message={"text": "hello"})

    async def follow():
        seen = []
        async with connect(tideline.aio, as_ana=True) as client:
            phone = client.messenger("im")
            tail = phone.tail("ana", state=True, recent=10)
            async for event in (e async for page in tail for e in page.events):
                if event.kind == "message":
                    seen.append(event.id)
                    if len(seen) < 3:
                        chat.send("live", "ed", {"text": "more"})
                    else:
                        tail._hang_up()
                        await phone.hide("live", "ana", [3])
                elif event.kind == "state" and any(3 in ids for ids in event.state.removed):
                    tail.close()
        return seen

    assert asyncio.run(follow()) == [1, 2, 3]


def test_a_patch_keeps_drops_and_adds_and_must_fit():
    def patched(*patch):
        request = SyncInboxRequest(position=bytes(range(200)))
        return list(device_page(request, SyncInboxResponse(position_patch=bytes(patch))).position)

    assert patched() == list(range(200))
    assert patched(1, 0xC4, 1, 2, 7, 8, 1, 1, 0) == [0, 7, 8, 197, 199]
    for wrong in [0x80], [0, 0, 1], [100, 101, 0]:
        with pytest.raises(tideline.TidelineError, match="does not fit"):
            patched(*wrong)
