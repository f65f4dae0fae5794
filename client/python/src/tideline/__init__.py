"""The client of Tideline. `Client` blocks, and `tideline.aio.Client` is its twin for asyncio."""

from tideline import aio, changes, messenger, query
from tideline._changes import AddToSet, Increment, Remove, RemoveFromSet, SetIfAbsent
from tideline._errors import (
    AccessError,
    AlreadyExistsError,
    ConflictError,
    InvalidRequestError,
    NotFoundError,
    TidelineError,
    UnavailableError,
)
from tideline._filters import Field, Filter
from tideline._model import (
    Appended,
    Conversation,
    Coverage,
    Cursor,
    CursorsReset,
    Damaged,
    EarlierVersion,
    Entry,
    FannedOut,
    Gap,
    Head,
    Heartbeat,
    Hit,
    Meta,
    Page,
    ReactionCount,
    Removed,
    Retention,
    Shrunk,
    Synced,
    Updated,
)
from tideline._nodes import Tls
from tideline._sync.change_stream import ChangeStream
from tideline._sync.change_worker import ChangeWorker
from tideline._sync.client import Client
from tideline._sync.devices import DeviceTail, StateTail
from tideline._sync.feed import Feed
from tideline._sync.messenger import Messenger
from tideline._sync.pages import Listing, Scan
from tideline._sync.signals import SignalTail
from tideline._sync.store import Store
from tideline._sync.tails import CursorTail, Tail
from tideline._values import GeoPoint, Json, TimelineId

__all__ = [
    "AccessError",
    "AddToSet",
    "AlreadyExistsError",
    "Appended",
    "ChangeStream",
    "ChangeWorker",
    "Client",
    "ConflictError",
    "Conversation",
    "Coverage",
    "Cursor",
    "CursorTail",
    "CursorsReset",
    "Damaged",
    "DeviceTail",
    "EarlierVersion",
    "Entry",
    "FannedOut",
    "Feed",
    "Field",
    "Filter",
    "Gap",
    "GeoPoint",
    "Head",
    "Heartbeat",
    "Hit",
    "Increment",
    "InvalidRequestError",
    "Json",
    "Listing",
    "Messenger",
    "Meta",
    "NotFoundError",
    "Page",
    "ReactionCount",
    "Remove",
    "RemoveFromSet",
    "Removed",
    "Retention",
    "Scan",
    "SetIfAbsent",
    "Shrunk",
    "SignalTail",
    "StateTail",
    "Store",
    "Synced",
    "Tail",
    "TidelineError",
    "TimelineId",
    "Tls",
    "UnavailableError",
    "Updated",
    "aio",
    "changes",
    "messenger",
    "query",
]
