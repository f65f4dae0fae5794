from types import SimpleNamespace

import pytest

from tideline._nodes import Nodes
from tideline._sync import conversations
from tideline.v1 import conversation_pb2 as wire
from tideline.v1 import error_pb2


def test_addresses_may_have_commas():
    assert Nodes(["a:1, [::1]:2", "b"], None).addresses == ["a:1", "[::1]:2", "b:7420"]


@pytest.mark.parametrize(("failures", "calls"), [(0, 1), (2, 3), (9, 4)])
def test_a_page_with_unavailable_rows_is_repeated_three_times_at_most(monkeypatch, failures, calls):
    monkeypatch.setattr(conversations, "time", SimpleNamespace(monotonic=lambda: 0))
    requests = []

    def call(request, reply_type):
        requests.append(request)
        row = wire.Conversation(timeline={"fields": [{"string_value": "team"}]})
        if len(requests) <= failures:
            row.error.code = 14
            row.error.detail.reason = error_pb2.ERROR_REASON_PARTITION_UNAVAILABLE
        return reply_type(conversations=[row])

    [row] = conversations.ConversationListing(
        SimpleNamespace(call=call, timeout=10), lambda _: wire.ListConversationsRequest()
    )
    assert (len(requests), row.error is None) == (calls, failures < calls)
