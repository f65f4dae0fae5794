"""Authors, their followers, and home feeds."""

from collections.abc import AsyncIterator, Mapping
from datetime import datetime, timedelta
from typing import Self, cast

from tideline._async.appends import key_or_new
from tideline._async.messenger import INBOX_TTL, INDEX, Messenger
from tideline._async.pages import Listing
from tideline._async.store_setup import FEED, MessengerSetup, describe_store
from tideline._errors import TidelineError, conflict
from tideline._filters import Where
from tideline._model import Entry
from tideline._schemas import Index
from tideline._values import Name
from tideline.messenger import ConversationChanged, ErasureReport, Posted, React


class Feed:
    """Get it from `Client.feed`. Its `create_stores` marks the stores as those of a feed.

    Without that mark, calls are CONDITION_FAILED: following a chat would open it to a stranger.
    """

    def __init__(self, messenger: Messenger) -> None:
        self.messenger = messenger
        """Each author is a conversation of it. Use it for edits, recalls, search and devices."""
        self._is_known_as_feed = False

    async def create_stores(
        self,
        *,
        inbox_ttl: timedelta | None = INBOX_TTL,
        index: Index | None = INDEX,
        meta_index: Index | None = None,
        language: str | None = None,
        fan_out_members_max: int | None = None,
        change_retention: timedelta | None = None,
    ) -> Self:
        """As the messenger's. An author with more than `fan_out_members_max` is merged at reads."""
        await self.messenger.create_stores(
            inbox_ttl=inbox_ttl,
            index=index,
            meta_index=meta_index,
            language=language,
            fan_out_members_max=fan_out_members_max,
            change_retention=change_retention,
        )
        await MessengerSetup(self.messenger._caller, self.messenger.store.name).mark_as_feed()
        return self

    async def follow(self, user: Name, author: Name) -> None:
        """Adds the author's posts to the user's home feed, the earlier ones too."""
        await self._require_feed()
        await self.messenger.change(author, join=[user], with_history=True)
        await self.messenger.await_delivery(author)

    async def unfollow(self, user: Name, author: Name) -> None:
        """Takes the author's posts out of the user's home feed. It may be repeated."""
        await self._require_feed()
        await self.messenger.change(author, leave=[user])
        await self.messenger.forget(author, user)

    async def post(
        self, author: Name, post: Mapping[str, object], *, key: Name | None = None
    ) -> Posted:
        """The post gets the field "sender". It reaches the author's own home feed too."""
        await self._require_feed()
        key = key_or_new(key)
        try:
            done = await self.messenger.change(author, by=author, message=post, key=key)
        except TidelineError as error:
            if error.reason != "NOT_A_MEMBER":
                raise
            await self.messenger.change(author, join=[author], with_history=True)
            done = await self.messenger.change(author, by=author, message=post, key=key)
        return Posted(cast(int, done.id), cast(datetime, done.time), done.duplicate)

    def home(
        self,
        user: Name,
        *,
        where_message: Where | None = None,
        where_member: Where | None = None,
        page_size: int = 100,
    ) -> Listing[Entry]:
        """As `Messenger.feed`: the posts of all whom the user follows. `timeline` is the author."""
        return self.messenger.feed(
            user,
            where_message=where_message,
            where_member=where_member,
            page_size=page_size,
        )

    def posts(
        self,
        user: Name,
        author: Name,
        *,
        before: int | None = None,
        limit: int | None = None,
        where_message: Where | None = None,
    ) -> AsyncIterator[Entry]:
        """An author's public page as any user sees it, with that user's own reactions.

        It is for accounts.
        """
        entries = self.messenger.history(
            user,
            author,
            before=before,
            limit=limit,
            where_message=where_message,
            as_visitor=True,
        )
        return self._if_feed(entries)

    async def add_reaction(
        self, author: Name, entry_id: int, user: Name, kind: str
    ) -> ConversationChanged:
        """As the messenger's, but the user need not follow the author."""
        await self._require_feed()
        return await self.messenger.change(author, add_reaction=React(entry_id, user, kind))

    async def remove_reaction(
        self, author: Name, entry_id: int, user: Name, kind: str
    ) -> ConversationChanged:
        return await self.messenger.remove_reaction(author, entry_id, user, kind)

    async def erase_user(self, user: Name) -> ErasureReport:
        """Erases a user as a follower and as an author: also their posts, profile and followers."""
        await self._require_feed()
        await self.messenger.erase_conversation(user)
        return await self.messenger.erase_user(user, with_messages=True)

    async def _if_feed(self, entries: AsyncIterator[Entry]) -> AsyncIterator[Entry]:
        await self._require_feed()
        async for entry in entries:
            yield entry

    async def _require_feed(self) -> None:
        if self._is_known_as_feed:
            return
        store = await describe_store(self.messenger._caller, self.messenger.store.name)
        if FEED not in store.options.annotations.values:
            error = conflict(
                f"store {store.name} is not a feed; if it is meant to be one, call the feed's"
                f" create_stores, or run: tideline messenger create {self.messenger._prefix} --feed"
            )
            error.field, error.value = "store", store.name
            raise error
        self._is_known_as_feed = True
