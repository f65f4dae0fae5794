import assert from "node:assert/strict";
import { test } from "node:test";
import type { InboxEvent, InboxOptions, InboxSync, Int64, Membership } from "@tideline/client";
import { newStore, setting, tideline } from "./real-node.js";

const [inboxes, dense, monotonic] = await Promise.all([newStore(), newStore(), newStore({ mode: "monotonic" })]);

function device(user: string, memberships: Membership[], more: Partial<InboxOptions> = {}): InboxSync {
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- older programs call it
  return tideline.inboxSync({
    inbox: { store: inboxes.name, timeline: user },
    conversationStore: dense.name,
    reference: ({ message }) =>
      "room" in message
        ? { conversation: message.room as string, id: message.id as Int64, notice: !("n" in message) }
        : undefined,
    memberships: () => memberships,
    ...more,
  });
}

async function catchUp(sync: InboxSync) {
  const events: InboxEvent[] = [];
  let state;
  for await (const batch of sync.catchUp()) {
    events.push(...batch.events);
    state = batch.state;
  }
  const told = events.map((event) => {
    if (event.type === "lost") return `lost ${event.from}-${event.through}`;
    return event.type === "delivered" ? Number(event.entry.id) : event.type;
  });
  return { told, state };
}

for (const [mode, rooms] of Object.entries({ dense, monotonic })) {
  test(`a device gets what is its user's once and in order, whatever the inbox loses (${mode})`, async () => {
    let seed = Number(BigInt.asUintN(30, BigInt(setting("SEED")))) + 1;
    const below = (bound: number) => (seed = (seed * 48_271) % 2_147_483_647) % bound;
    const memberships: Membership[] = [];
    const expected: Record<string, number[]> = { a: [], b: [], c: [] };
    const received: Record<string, unknown[]> = { a: [], b: [], c: [] };
    const lastIds = new Map<string, bigint>();
    const late: Record<string, unknown>[] = [];
    let state: string | undefined;
    const take = ({ events, state: reached }: { events: InboxEvent[]; state: string }) => {
      for (const event of events) {
        assert.match(event.type, /^(delivered|fell-back|back)$/);
        if (event.type === "delivered") received[event.entry.timeline as string]?.push(event.entry.message.n);
      }
      state = reached;
    };
    const resumed = () => device(mode, memberships, { conversationStore: rooms.name, state, limit: 1 + below(6) });

    for (let n = 0; n < 200; n++) {
      const name = "abc".charAt(below(3));
      const present = memberships.find(({ timeline, through }) => timeline === name && through === undefined);
      const lastId = lastIds.get(name) ?? 0n;
      const step = below(20);
      if (step < 12) {
        const { id } = await rooms.append(name, { n });
        lastIds.set(name, id);
        if (!present) continue;
        expected[name]?.push(n);
        const copy = below(4) > 0 ? { room: name, id, n } : { room: name, id };
        if (below(4) === 0) late.push(copy);
        else if (below(6) > 0) await inboxes.append(mode, copy);
      } else if (step < 14) {
        if (!present) memberships.push({ timeline: name, after: lastId });
        else if (below(2) === 0) present.through = lastId;
      } else if (step < 15) {
        const [head] = await inboxes.heads([mode]);
        if (head?.exists) await inboxes.trim(mode, head.lastId);
      } else if (step < 17) {
        for (const copy of late.splice(0).reverse()) await inboxes.append(mode, copy);
      } else {
        take(await resumed().pull());
      }
    }
    const last = resumed();
    last.readConversations();
    for await (const batch of last.catchUp()) take(batch);

    assert.deepEqual(received, expected);
  });
}

test("entries that name nothing, nonsense or what is gone are told, and hold nothing up", async () => {
  await dense.appendAll([1, 2, 3].map((n) => ({ timeline: "odd", message: { n } })));
  await dense.trim("odd", 2);
  const messages = [{ hello: true }, { room: "odd", id: "x" }, { room: "odd", id: 3 }, { room: "odd", id: 9 }];
  await inboxes.appendAll(messages.map((message) => ({ timeline: "odd", message })));

  const { told } = await catchUp(device("odd", [{ timeline: "odd" }]));

  assert.deepEqual(told, ["own", "unreadable", "lost 1-2", 3, "unplaced"]);
});

test("a device that is ahead of a new store starts again", async () => {
  const memberships = [{ timeline: "again" }];
  for (const n of [1, 2]) await inboxes.append("before", { room: "again", id: n, n });
  const { state } = await catchUp(device("before", memberships));
  await dense.append("again", { n: 1 });

  const { told } = await catchUp(device("after", memberships, { state }));

  assert.deepEqual(told, ["restarted", "fell-back", "restarted", 1, "back"]);
  assert.throws(() => device("after", memberships, { state: "[2]" }), { reason: "INVALID_TOKEN", field: "state" });
});

test("following brings the backlog, then what is new", async () => {
  const send = async (n: number) => {
    const { id } = await dense.append("live", { n });
    await inboxes.fanOut(["live"], { room: "live", id, n });
  };
  await send(1);
  const received = [];

  for await (const { events } of device("live", [{ timeline: "live" }]).follow()) {
    if (received.push(...events.map((event) => event.type === "delivered" && event.entry.message.n)) >= 3) break;
    await send(received.length + 1);
  }

  assert.deepEqual(received, [1, 2, 3]);
});
