"""Appends whose sender must be a member, and their delivery."""

from collections.abc import Mapping
from dataclasses import replace
from datetime import timedelta

from tideline._async.appends import _timed, key_or_new
from tideline._async.calls import StoreCalls
from tideline._errors import Kind, TidelineError
from tideline._values import (
    Name,
    decode_time,
    encode_id,
    encode_retention,
    encode_text,
    fill_id,
    fill_message,
)
from tideline.messenger import PartitionBacklog, Sent
from tideline.v1 import members_pb2 as wire
from tideline.v1.timeline_pb2 import AppendRequest, AppendResponse


class Sends(StoreCalls):
    async def send(
        self,
        conversation: Name,
        sender: Name,
        message: Mapping[str, object],
        *,
        key: Name | None = None,
        wait: bool = False,
        ttl: timedelta | None = None,
    ) -> Sent:
        """Sends a message, which gets the field "sender". A stranger gets NOT_A_MEMBER.

        Once this returns, the cluster delivers it. `wait` also waits for that, with a timeout of
        its own; see `Sent.wait_error`.

        The message disappears after `ttl`, or a shorter timer.
        """
        request = AppendRequest(store=self._store, message_key=key_or_new(key))
        fill_id(request.timeline, conversation)
        content = request.member_message
        if ttl is not None:
            request.expiring_message.ttl_ms = encode_retention(ttl, "ttl")
            content = request.expiring_message.member_message
        fill_message(content.message, message)
        content.sender.string_value = encode_text(sender, "sender")
        reply = await self._caller.call(
            lambda attempts: _timed(request, attempts),
            AppendResponse,
            Kind.REPEATABLE,
            request.message_key,
        )
        sent = Sent(reply.sequence_id, decode_time(reply.append_time_ms), reply.duplicate)
        self._caller.own_writes.note(self._store, conversation, sender, sent=sent.id)
        if wait:
            try:
                await self.await_delivery(conversation, sent.id)
            except TidelineError as error:
                return replace(sent, wait_error=error)
        return sent

    async def await_delivery(self, conversation: Name, entry_id: int | None = None) -> None:
        """Waits until all through this id is delivered, or all so far, edits included."""
        request = wire.AwaitDeliveryRequest(
            store=self._store, timeline=encode_id(conversation), sequence_id=entry_id
        )
        await self._caller.call(request, wire.AwaitDeliveryResponse)

    async def backlog(self) -> list[PartitionBacklog]:
        """What waits for delivery, for each partition."""
        request = wire.DescribeBacklogRequest(store=self._store)
        reply = await self._caller.call(request, wire.DescribeBacklogResponse)
        return [
            PartitionBacklog(
                each.partition_id,
                each.conversations,
                each.entries,
                timedelta(milliseconds=each.lag_ms),
                each.problem,
                each.repairing,
            )
            for each in reply.partitions
        ]
