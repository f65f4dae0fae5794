// What a reader has missed, or holds in vain, is never passed in silence.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { test } from "node:test";
import { Code } from "@connectrpc/connect";
import type { Coverage } from "@tideline/client";
import { ErrorReason } from "../dist/gen/tideline/v1/error_pb.js";
import { connect, fakeNode, refusal } from "./fake-node.js";
import { newStore, tideline } from "./real-node.js";

const rooms = await newStore();
const fill = (timeline: string) => rooms.appendAll([1, 2, 3].map((n) => ({ timeline, message: { n } })));

test("a tail or a scan from an id that is gone fails, unless it listens for gaps", async () => {
  await fill("trimmed");
  await rooms.trim("trimmed", 2);
  const missed = { reason: "NOT_RETAINED", value: "2", limit: "at least 3" };
  const firstOf = async (entries: AsyncIterable<{ id: bigint }>) => {
    for await (const { id } of entries) return id;
    return undefined;
  };

  await assert.rejects(firstOf(rooms.tail([{ timeline: "trimmed", after: 1 }])), missed);
  await assert.rejects(firstOf(rooms.scan("trimmed", { from: 2 })), missed);

  const onGap = () => undefined;
  const complete = [
    rooms.tail([{ timeline: "trimmed" }]),
    rooms.tail([{ timeline: "trimmed", after: 2 }]),
    rooms.tail([{ timeline: "trimmed", after: 1 }], { onGap }),
    rooms.scan("trimmed"),
    rooms.scan("trimmed", { from: 2, onGap }),
  ];
  for (const entries of complete) assert.equal(await firstOf(entries), 3n);
});

test("a tail tells of a trim behind its position", async () => {
  await fill("passed");
  let shrunk: Coverage | undefined;
  const tail = rooms.tail([{ timeline: "passed" }], {
    onShrink(_, coverage) {
      shrunk = coverage;
      void tail.return();
    },
  });

  for await (const { id } of tail) if (id === 3n) await rooms.trim("passed", 2);

  assert.partialDeepStrictEqual(shrunk, { firstRetainedId: 3n, rewound: false });
});

test("a tail goes on when its erased timeline begins again", async () => {
  const chat = await tideline.messenger(`${rooms.name}e`).createStores();
  await chat.store.append("team", { text: "before" });
  const shrinks = new EventEmitter();
  const erased = once(shrinks, "rewound");
  const tail = chat.store.tail([{ timeline: "team" }], {
    onShrink(_, { rewound }) {
      if (rewound) shrinks.emit("rewound");
    },
  });
  await tail.next();
  const next = tail.next();

  await chat.eraseConversation("team");
  await erased;
  await chat.store.append("team", { text: "after" });

  assert.equal((await next).value?.message.text, "after");
  await tail.return();
});

test("a tail does not resume in a later store of the same name", async (t) => {
  const node = await fakeNode(t, {
    async *tail({ storeId, positions: [position] }) {
      if (storeId === 7n) throw refusal(Code.NotFound, ErrorReason.STORE_NOT_FOUND);
      const value = { timeline: position?.timeline, entries: [{ sequenceId: 3n }], coverage: { nextSequenceId: 4n } };
      yield await Promise.resolve({ storeId: 7n, event: { case: "entries" as const, value } });
      throw refusal(Code.Unavailable, ErrorReason.SHUTTING_DOWN);
    },
  });
  const tail = connect(t, node)
    .store("rooms")
    .tail([{ timeline: "team" }]);

  assert.equal((await tail.next()).value?.id, 3n);
  await assert.rejects(tail.next(), { reason: "STORE_NOT_FOUND" });
});

test("a tail fails if a restore has undone its position, unless it listens for that", async (t) => {
  const node = await fakeNode(t, {
    async *tail({ positions: [position] }) {
      const coverage = { nextSequenceId: 101n, rewound: true };
      const value = { timeline: position?.timeline, entries: [{ sequenceId: 100n }], coverage };
      yield await Promise.resolve({ event: { case: "entries" as const, value } });
    },
  });
  const restored = connect(t, node).store("rooms");
  const positions = [{ timeline: "team", after: 3 }];
  const onShrink = t.mock.fn();

  await assert.rejects(restored.tail(positions).next(), { reason: "POSITION_RESET" });
  assert.equal((await restored.tail(positions, { onShrink }).next()).value?.id, 100n);
  assert.equal(onShrink.mock.callCount(), 1);
});
