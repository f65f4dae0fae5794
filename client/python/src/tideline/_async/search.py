"""Searches in the indexes of messages and of meta."""

from collections.abc import Iterable, Sequence

from tideline import _replies
from tideline._async.calls import StoreCalls
from tideline._async.pages import Listing
from tideline._model import Entry, Hit, Meta
from tideline._values import (
    Name,
    TimelineLike,
    decode_id,
    encode_id,
    encode_ids,
    encode_projection,
    encode_user,
)
from tideline.query import Query
from tideline.v1 import search_pb2 as wire


class Searches(StoreCalls):
    def search(
        self,
        query: Query,
        *,
        timelines: Iterable[TimelineLike] | None = None,
        prefix: TimelineLike = (),
        sort: str | Sequence[str] = (),
        highlight: bool = False,
        fields: Sequence[str] | None = None,
        page_size: int = 20,
        user: Name | None = None,
    ) -> Listing[Hit[Entry]]:
        """Messages in some `timelines`, below a `prefix`, or in the whole store.

        The newest come first. `sort` names other fields, with "-" for descending: "-_score".
        In a store with delivery, `user` leaves only what that user may see.
        """
        scope = _scope(timelines, prefix)
        return Listing(
            self._caller,
            lambda token: wire.SearchMessagesRequest(
                store=self._store,
                scope=scope,
                query=query._wire,
                page=_page(sort, highlight, fields, page_size, token),
                user=None if user is None else encode_user(user),
            ),
            wire.SearchMessagesResponse,
            _message_hits,
        )

    def search_meta(
        self,
        query: Query,
        *,
        timelines: Iterable[TimelineLike] | None = None,
        prefix: TimelineLike = (),
        sort: str | Sequence[str] = (),
        highlight: bool = False,
        fields: Sequence[str] | None = None,
        page_size: int = 20,
    ) -> Listing[Hit[Meta]]:
        """Timelines by their meta, as `search` finds messages. They come by identifier."""
        scope = _scope(timelines, prefix)
        return Listing(
            self._caller,
            lambda token: wire.SearchMetaRequest(
                store=self._store,
                scope=scope,
                query=query._wire,
                page=_page(sort, highlight, fields, page_size, token),
            ),
            wire.SearchMetaResponse,
            lambda reply: (
                _replies.hit(_replies.meta(h.meta), h.score, h.highlights) for h in reply.hits
            ),
        )


def _message_hits(reply: wire.SearchMessagesResponse) -> list[Hit[Entry]]:
    return [
        _replies.hit(_replies.entry(decode_id(h.timeline), h.entry), h.score, h.highlights)
        for h in reply.hits
    ]


def _scope(timelines: Iterable[TimelineLike] | None, prefix: TimelineLike) -> wire.SearchScope:
    if timelines is None:
        return wire.SearchScope(prefix=None if prefix == () else encode_id(prefix))
    if prefix != ():
        raise ValueError("give timelines or a prefix, not both")
    return wire.SearchScope(timelines=wire.TimelineList(timelines=encode_ids(timelines)))


def _page(
    sort: str | Sequence[str],
    highlight: bool,
    fields: Sequence[str] | None,
    size: int,
    token: bytes,
) -> wire.SearchPage:
    keys = [sort] if isinstance(sort, str) else sort
    return wire.SearchPage(
        sort=[wire.SortKey(field=k.removeprefix("-"), descending=k.startswith("-")) for k in keys],
        limit=size,
        page_token=token,
        projection=encode_projection(fields),
        highlight=highlight,
    )
