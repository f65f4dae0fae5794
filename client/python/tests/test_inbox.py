import random

import pytest

from tideline import Entry, inbox


class Device:
    """Keeps only the serialized state between pulls."""

    def __init__(self, store, test, limit=200):
        self.store, self.test, self.limit = store, test, limit
        self.inbox = (test, "inbox")
        self.ranges = {}
        self.state = inbox.State().to_json()

    def reference(self, entry):
        copy = entry.message
        if "room" not in copy:
            return None
        return inbox.Reference((self.test, copy["room"]), copy["id"], is_copy="text" in copy)

    def sync(self):
        return self.store.inbox_sync(
            self.inbox,
            conversations=self.store,
            reference=self.reference,
            memberships=lambda: {room: inbox.Membership(r) for room, r in self.ranges.items()},
            state=inbox.State.from_json(self.state),
            limit=self.limit,
        )

    def pull(self):
        batch = self.sync().pull()
        self.state = batch.state.to_json()
        return batch

    def catch_up(self):
        batch = self.pull()
        return batch.events + (self.catch_up() if batch.has_more else [])

    def read_conversations(self):
        sync = self.sync()
        sync.read_conversations()
        self.state = sync.state.to_json()
        return self.catch_up()


@pytest.mark.parametrize("seed", range(3))
def test_a_device_gets_what_is_theirs_once_and_in_order(store, test, seed):
    chance = random.Random(seed)
    device = Device(store, test, limit=3)
    rooms = [(test, name) for name in "ab"]
    last = dict.fromkeys(rooms, 0)
    theirs = {room: [] for room in rooms}
    in_flight, events, inbox_end = [], [], 0
    for _ in range(120):
        room, step = chance.choice(rooms), chance.random()
        ranges = device.ranges.setdefault(room, [(0, None)])
        is_member = ranges[-1][1] is None
        if step < 0.45:
            last[room] = store.append(room, {"text": "hi"}).id
            if is_member:
                theirs[room].append(last[room])
                content = chance.choice([{"text": "hi"}, {}])
                copy = {"room": room[1], "id": last[room], **content}
                in_flight += [copy] * chance.choice([0, 1, 1, 2])
        elif step < 0.75 and in_flight:
            copy = in_flight.pop(chance.randrange(len(in_flight)))
            inbox_end = store.append(device.inbox, copy).id
        elif step < 0.82 and is_member:
            ranges[-1] = (ranges[-1][0], last[room])
        elif step < 0.9 and not is_member:
            ranges.append((last[room], None))
        elif step < 0.93 and inbox_end:
            store.trim(device.inbox, inbox_end)
        else:
            events += device.pull().events
    events += device.catch_up() + device.read_conversations()

    entries = [event for event in events if isinstance(event, Entry)]
    assert {room: [e.id for e in entries if e.timeline == room] for room in rooms} == theirs
    assert {type(event) for event in events} <= {Entry, inbox.FellBack, inbox.Back}


def test_entries_that_stand_for_nothing_do_not_block_the_inbox(store, test, room):
    device = Device(store, test)
    device.ranges[room] = [(0, None)]
    store.append_all([(room, {"text": "hi"})] * 3)
    store.trim(room, 2)
    notices = [{"own": 1}, {"room": "room"}, {"room": "room", "id": 3}, {"room": "room", "id": 9}]
    store.append_all((device.inbox, notice) for notice in notices)

    own, unreadable, lost, entry, unplaced = device.catch_up()

    assert own == inbox.Own(store.get(device.inbox, 1))
    assert isinstance(unreadable.error, KeyError)
    assert lost == inbox.Lost(room, 1, 2)
    assert entry == store.get(room, 3)
    assert unplaced.reference.id == 9


@pytest.mark.parametrize("inbox_position", [0, 5])
def test_a_device_that_is_ahead_of_the_cluster_begins_again(store, test, room, inbox_position):
    device = Device(store, test)
    device.ranges[room] = [(0, None)]
    device.state = inbox.State(inbox_position, {room: 7}).to_json()
    store.append(room, {"text": "new"})
    store.append(device.inbox, {"room": "room", "id": 1, "text": "old"})

    events = device.catch_up()

    assert inbox.Restarted(room, 7, 1) in events
    assert (inbox.Restarted(None, 5, 1) in events) == (inbox_position == 5)
    assert [event.message for event in events if isinstance(event, Entry)] == [{"text": "new"}]
