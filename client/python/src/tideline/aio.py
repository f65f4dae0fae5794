"""The client for asyncio. Its calls are those of `tideline.Client`, and it shares their types."""

from tideline._async.client import Client
from tideline._async.inbox import InboxSync
from tideline._async.pages import Listing, Scan
from tideline._async.store import Store
from tideline._async.tails import CursorTail, Tail

__all__ = ["Client", "CursorTail", "InboxSync", "Listing", "Scan", "Store", "Tail"]
