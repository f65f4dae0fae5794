"""The client for asyncio. Its calls are those of `tideline.Client`, and it shares their types."""

from tideline._async.change_stream import ChangeStream
from tideline._async.change_worker import ChangeWorker
from tideline._async.client import Client
from tideline._async.devices import DeviceTail, StateTail
from tideline._async.feed import Feed
from tideline._async.messenger import Messenger
from tideline._async.pages import Listing, Scan
from tideline._async.signals import SignalTail
from tideline._async.store import Store
from tideline._async.tails import CursorTail, Tail

__all__ = [
    "ChangeStream",
    "ChangeWorker",
    "Client",
    "CursorTail",
    "DeviceTail",
    "Feed",
    "Listing",
    "Messenger",
    "Scan",
    "SignalTail",
    "StateTail",
    "Store",
    "Tail",
]
