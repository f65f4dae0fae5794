"""gRPC does not survive a fork: the child's calls hang, and break the parent's connections."""

import os

_user: int | None = None  # The process that has opened the first channel.


def is_inherited() -> bool:
    return _user not in (None, os.getpid())


def claim_grpc() -> None:
    """Comes before each call."""
    global _user
    if is_inherited():
        raise RuntimeError(
            "this process was forked after its parent had called Tideline, and gRPC cannot work "
            'in it; make the first call after the fork, or start processes with "spawn"'
        )
    _user = _user or os.getpid()
