"""What all groups of calls about one store share."""

from tideline._async.caller import Caller


class StoreCalls:
    def __init__(self, caller: Caller, store: str) -> None:
        self._caller = caller
        self._store = store
