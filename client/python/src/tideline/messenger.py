"""What the calls of a `Messenger` take and return."""

from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from datetime import datetime, timedelta
from typing import Any, Literal, TypeAlias

from tideline._errors import TidelineError
from tideline._filters import Where
from tideline._model import Appended, Conversation, Entry
from tideline._values import Name

Departure: TypeAlias = Literal["removed", "closed", "dissolved"]
DeviceEventKind: TypeAlias = Literal["message", "changed", "deleted", "rewound", "direct", "other"]
StateEventKind: TypeAlias = Literal["state", "skipped", "gone", "list_started", "list_ended"]


@dataclass(frozen=True, slots=True)
class Delivery:
    """Makes the timelines of a store conversations. `Messenger.create_stores` sets it."""

    inbox_store: str
    membership_store: str
    _: KW_ONLY
    sender_field: str = "sender"
    fan_out_members_max: int | None = None
    """With more members, by default 1,000, devices read a conversation directly."""
    backlog_entries_max: int | None = None
    """With so many undelivered entries, by default 10,000, a conversation slows its senders."""


@dataclass(frozen=True, slots=True)
class Sent(Appended):
    wait_error: TidelineError | None = None
    """Why `wait` has ended early. It is not raised, because the message will be delivered."""


@dataclass(frozen=True, slots=True)
class MembersChanged:
    id: int | None
    """Of the message, which is appended only if anything changes."""
    changed_count: int
    member_count: int


@dataclass(frozen=True, slots=True)
class MessageChange:
    """What `change` does to the earlier message `id`. Use one of its subclasses."""

    id: int
    _: KW_ONLY
    only_if: Where | None = field(default=None, repr=False)
    """The message must match; else CONDITION_FAILED."""
    only_own: bool = False
    """`by` can change others' messages only by counters and own reactions. This forbids those."""
    only_own_or: Where | None = field(default=None, repr=False)
    """Lets `by` change the messages of others if their shared fields match, as an admin's do."""


@dataclass(frozen=True, slots=True)
class Edit(MessageChange):
    changes: Mapping[str, object]
    keep_earlier: int = field(default=0, kw_only=True)
    """Keeps what it replaces in the entry's `earlier`, up to so many versions."""
    purge_earlier: bool = field(default=False, kw_only=True, repr=False)
    """As `PurgeEarlier`."""


@dataclass(frozen=True, slots=True)
class PurgeEarlier(MessageChange):
    """Empties the entry's `earlier`."""


@dataclass(frozen=True, slots=True)
class Recall(MessageChange):
    keep: Sequence[str] = field(default=(), kw_only=True)


@dataclass(frozen=True, slots=True)
class Delete(MessageChange):
    """Removes the message without a trace."""


@dataclass(frozen=True, slots=True)
class React(MessageChange):
    """The reaction that the `add_reaction` or `remove_reaction` of a step names."""

    user: Name
    kind: str


@dataclass(frozen=True, slots=True)
class ConversationChanged:
    id: int | None
    """Of the message, as `time`."""
    time: datetime | None
    changed_count: int
    """How many users have joined, left, gained history or got other shared fields."""
    member_count: int
    edit_sums: dict[str, Any]
    """The results of the increments in the edit."""
    meta_sums: dict[str, Any]
    reaction_changed: bool
    reaction_count: int
    """How many of that kind the message now has."""
    duplicate: bool
    """Whether the key was used before, so that this call has written nothing."""


@dataclass(frozen=True, slots=True)
class Posted:
    id: int
    """Among the author's posts."""
    time: datetime
    duplicate: bool


@dataclass(frozen=True, slots=True)
class Reaction:
    kind: str
    user: str
    time: datetime


@dataclass(frozen=True, slots=True)
class HistoryWindow:
    """A page in the middle of a history."""

    entries: list[Entry]
    """Newest first."""
    before: int | None
    """For `history`, as `start` is; None where the history ends."""
    start: int | None


@dataclass(frozen=True, slots=True)
class ReadBy:
    read: int
    """The recipients who have read through the message."""
    recipients: int
    """The members when it was sent, without its sender."""


@dataclass(frozen=True, slots=True)
class RosterMember:
    user: str
    fields: dict[str, Any]
    """Their own fields, which `update_member` sets, such as "muted". An end user sees none."""
    cursor: int
    """The id through which they have read; 0 without a cursor."""
    present: bool
    """False if they have left since the message `at`."""
    shared: dict[str, Any] = field(default_factory=dict, kw_only=True, repr=False)
    """The fields that `change` has shared, such as a role."""
    banned: bool = field(default=False, kw_only=True, repr=False)


@dataclass(frozen=True, slots=True)
class ConversationInfo:
    member_count: int
    large: bool
    """Whether devices read it directly, instead of copies in their inboxes."""
    ttl: timedelta | None
    timer: timedelta | None = field(default=None, kw_only=True, repr=False)
    closed: bool = field(default=False, kw_only=True, repr=False)


@dataclass(frozen=True, slots=True)
class DeviceEvent:
    """By its `kind`:

    - message: `entry` is new. It may be edited, recalled or withheld already.
    - changed: `entry` is the present state of an earlier message. It may repeat.
    - deleted: the message `id` is gone. It may repeat, or name one that the device never had.
    - rewound: drop the conversation's messages after `id`; without a conversation, all messages.
      What remains comes again.
    - direct: the application has appended `entry` to the inbox itself, without a conversation.
    - other: a kind that this version does not know.
    """

    kind: DeviceEventKind
    conversation: str | None
    id: int
    entry: Entry | None
    expires: datetime | None
    """When the device should remove the message, by its TTL, the conversation's or the store's."""
    filtered_out: bool = field(default=False, kw_only=True, repr=False)
    """Whether `entry` does not match `where_message`. It is then neither last nor unread."""


@dataclass(frozen=True, slots=True)
class DevicePage:
    events: list[DeviceEvent]
    position: bytes
    """Store it together with the events. It never expires."""
    has_more: bool
    """Whether the device has yet to catch up, even if there are no events."""


@dataclass(frozen=True, slots=True)
class ConversationView:
    """What a user has of a conversation, beside its messages."""

    row: Conversation
    """As in `conversations`. Until the next state, each new message that is not recalled becomes
    its last one, and is unread unless the user has sent it."""
    member: bool
    """False once the user has left."""
    removed: list[range]
    """Drop the messages with these ids. A range can be huge, so test with `in`."""
    ttl: timedelta | None
    """Drop every message at this age, which is the conversation's or the store's TTL."""
    timer: timedelta | None
    sender_field: str
    departure: Departure | None = field(default=None, kw_only=True, repr=False)
    """Why the user is no member."""
    banned: bool = field(default=False, kw_only=True, repr=False)


@dataclass(frozen=True, slots=True)
class StateEvent:
    """Only a device that asks for `state` gets these. By its `kind`:

    - state: `state` replaces what the device knows of the conversation. It may repeat.
    - skipped: messages and changes through `id` were left out. Drop those, and use `history`.
    - gone: drop the conversation with its messages.
    - list_started: mark all conversations as unconfirmed, until each gets a state.
    - list_ended: drop those that are still unconfirmed.
    """

    kind: StateEventKind
    conversation: str | None
    id: int
    state: ConversationView | None


@dataclass(frozen=True, slots=True)
class StatePage:
    """As `DevicePage`, for a device that asks for `state`."""

    events: list[DeviceEvent | StateEvent]
    position: bytes
    has_more: bool


@dataclass(frozen=True, slots=True)
class Signal:
    """A member's short-lived text in a conversation."""

    user: str
    name: str
    """It is "typing", a draft's name that begins with "draft:", or one of the application's."""
    text: str
    """All of it so far."""
    expire_time: datetime
    """By this machine's clock. A tail tells of the end, unless it has lost its node."""


@dataclass(frozen=True, slots=True)
class ConversationSignals:
    """All signals that a conversation has now. They replace those of its last event."""

    conversation: str
    signals: list[Signal]
    error: TidelineError | None = None
    """Set if the user is no member of it, or it is damaged. The tail goes on."""


@dataclass(frozen=True, slots=True)
class UnreadTotal:
    messages: int
    conversations: int
    """Those with unread messages."""
    capped: bool
    """Whether there may be more: counting stops at 1,000 in each conversation."""
    counts: dict[str, int] = field(default_factory=dict, kw_only=True, repr=False, hash=False)
    """As `counts` has asked for them."""


@dataclass(frozen=True, slots=True)
class PartitionBacklog:
    partition_id: int
    conversations: int
    entries: int
    lag: timedelta
    problem: str
    """What holds delivery up, or empty."""
    repairing: bool
    """True while inboxes are compared with their conversations, after a restore."""


@dataclass(frozen=True, slots=True)
class ErasureReport:
    backup_targets: list[str]
    """The targets whose restores leave the user out."""
    missed_backup_targets: dict[str, str]
    """With the reasons. Only from a node of 0.7; later ones fail with ERASURE_BLOCKED."""
    unlisted_backups_until: datetime | None
    """Backups until this time may be in targets that neither list has."""
    related_stores: list[str]
    """After an erasure in a restored copy: its origin and the other copies, which are untouched."""
