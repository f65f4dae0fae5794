"""Meta: the properties of timelines."""

import builtins  # In the class below, `list` is a method.
from collections.abc import Iterable, Mapping, Sequence

from tideline import _changes, _errors, _replies
from tideline._async.appends import key_or_new
from tideline._async.batches import IDENTIFIERS, MESSAGES, Batch
from tideline._async.calls import StoreCalls
from tideline._async.pages import PAGE_SIZE_MAX, Listing
from tideline._attempts import Attempts
from tideline._errors import Kind, NotFoundError, TidelineError
from tideline._filters import Where, encode_filter
from tideline._model import Meta, Updated
from tideline._values import (
    Name,
    TimelineKey,
    TimelineLike,
    decode_message,
    encode_id,
    encode_ids,
    encode_message,
    encode_projection,
)
from tideline.v1 import identifier_pb2
from tideline.v1 import meta_pb2 as wire


class Metas(StoreCalls):
    """The meta of a store's timelines: `store.meta`."""

    async def get(
        self, timeline: TimelineLike, *, fields: Sequence[str] | None = None
    ) -> Meta | None:
        request = wire.GetMetaRequest(
            store=self._store, timeline=encode_id(timeline), projection=encode_projection(fields)
        )
        try:
            reply = await self._caller.call(request, wire.GetMetaResponse)
        except NotFoundError as error:
            if error.reason == "META_NOT_FOUND":
                return None
            raise
        return _replies.meta(reply.meta)

    async def get_all(
        self, timelines: Iterable[TimelineLike], *, fields: Sequence[str] | None = None
    ) -> builtins.list[Meta | None]:
        projection = encode_projection(fields)

        async def send(
            part: list[identifier_pb2.TimelineId], attempts: Attempts
        ) -> Sequence[Meta | TidelineError | None]:
            results: list[Meta | TidelineError | None] = [None] * len(part)
            wanted = list(range(len(part)))
            while wanted:  # A reply leaves out what does not fit, but never all.
                request = wire.BatchGetMetaRequest(
                    store=self._store, timelines=[part[n] for n in wanted], projection=projection
                )
                reply = await self._caller.attempt(request, wire.BatchGetMetaResponse, attempts)
                answers = list(zip(wanted, reply.results, strict=True))
                for index, answer in answers:
                    if answer.HasField("meta"):
                        results[index] = _replies.meta(answer.meta)
                    elif answer.HasField("error"):
                        results[index] = _errors.of_item(answer.error, Kind.READ)
                wanted = [index for index, answer in answers if answer.left_out]
            return results

        batch: Batch[identifier_pb2.TimelineId, Meta | None]
        batch = Batch(self._caller, Kind.READ, IDENTIFIERS, send)
        return await batch.run(encode_ids(timelines))

    async def put(
        self, timeline: TimelineLike, fields: Mapping[str, object], *, if_absent: bool = False
    ) -> int:
        """Replaces all fields, and returns the revision. Not repeated after an unknown outcome."""
        request = wire.PutMetaRequest(
            store=self._store,
            timeline=encode_id(timeline),
            fields=encode_message(fields, "fields"),
            must_not_exist=if_absent,
        )
        return (await self._caller.call(request, wire.PutMetaResponse, Kind.ONCE)).revision

    async def put_all(
        self,
        metas: Mapping[TimelineKey, Mapping[str, object]],
        *,
        if_absent: bool = False,
        key: Name | None = None,
    ) -> builtins.list[int]:
        """Replaces the meta of any number of timelines, and returns their revisions."""
        request_id = key_or_new(key)
        items = [
            wire.BatchPutMetaItem(
                timeline=encode_id(timeline),
                fields=encode_message(fields, f"items[{index}].fields"),
                must_not_exist=if_absent,
            )
            for index, (timeline, fields) in enumerate(metas.items())
        ]

        async def send(
            part: list[wire.BatchPutMetaItem], attempts: Attempts
        ) -> Sequence[int | TidelineError]:
            request = wire.BatchPutMetaRequest(store=self._store, items=part, request_id=request_id)
            reply = await self._caller.attempt(request, wire.BatchPutMetaResponse, attempts)
            return [
                _errors.of_item(r.error, Kind.REPEATABLE) if r.HasField("error") else r.revision
                for r in reply.results
            ]

        batch: Batch[wire.BatchPutMetaItem, int]
        batch = Batch(self._caller, Kind.REPEATABLE, MESSAGES, send, request_id)
        return await batch.run(items)

    async def update(
        self,
        timeline: TimelineLike,
        changes: Mapping[str, object],
        *,
        create: bool = False,
        only_if: Where | None = None,
        expected_revision: int | None = None,
        key: Name | None = None,
    ) -> Updated:
        """Changes fields as `Store.update` does. `create` makes the meta if there is none.

        An update that only sets and removes fields is not repeated after an unknown outcome,
        unless it has `create` or a `key`.
        """
        request = wire.UpdateMetaRequest(
            store=self._store,
            timeline=encode_id(timeline),
            condition=encode_filter(only_if),
            expected_revision=expected_revision,
            create_if_absent=create,
        )
        if create or key is not None or _changes.needs_operations(changes):
            _changes.add_operations(request, changes)
            request.request_id = key = key_or_new(key)
        else:
            _changes.add_plain(request, changes)
        kind = Kind.ONCE if key is None else Kind.REPEATABLE
        reply = await self._caller.call(request, wire.UpdateMetaResponse, kind, key)
        return Updated(reply.revision, decode_message(reply.values))

    async def delete(self, timeline: TimelineLike) -> bool:
        """Returns whether there was meta. It is not repeated after an unknown outcome."""
        request = wire.DeleteMetaRequest(store=self._store, timeline=encode_id(timeline))
        return (await self._caller.call(request, wire.DeleteMetaResponse, Kind.ONCE)).existed

    def list(
        self,
        prefix: TimelineLike = (),
        *,
        fields: Sequence[str] | None = None,
        page_size: int = PAGE_SIZE_MAX,
    ) -> Listing[Meta]:
        """The meta of the timelines whose identifiers begin with these fields, by identifier."""
        leading, projection = encode_id(prefix).fields, encode_projection(fields)
        return Listing(
            self._caller,
            lambda token: wire.ListMetaRequest(
                store=self._store,
                prefix=leading,
                projection=projection,
                limit=page_size,
                page_token=token,
            ),
            wire.ListMetaResponse,
            lambda reply: map(_replies.meta, reply.metas),
        )
