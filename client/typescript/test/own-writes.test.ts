// A user's reads name their recent writes.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { CursorService } from "../dist/gen/tideline/v1/cursor_pb.js";
import { type OwnWrite, UserService } from "../dist/gen/tideline/v1/inbox_pb.js";
import { MemberService } from "../dist/gen/tideline/v1/members_pb.js";
import { TimelineService } from "../dist/gen/tideline/v1/timeline_pb.js";
import { connect, fakeServices } from "./fake-node.js";

async function setUp(t: TestContext) {
  const named: unknown[][] = [];
  const note = ({ ownWrites }: { ownWrites: OwnWrite[] }) => {
    named.push(ownWrites.map((one) => [one.timeline?.fields[0]?.kind.value, one.sentSequenceId, one.readSequenceId]));
    return {};
  };
  const node = await fakeServices(t, (router) =>
    router
      .service(TimelineService, { append: () => ({ sequenceId: 7n }) })
      .service(MemberService, { changeConversation: () => ({ sequenceId: 2n }) })
      .service(CursorService, {
        commitCursors: ({ cursors }) => ({
          results: cursors.map((value) => ({ result: { case: "cursor" as const, value } })),
        }),
      })
      .service(UserService, { listUserConversations: note, totalUnread: note, readFeed: note }),
  );
  return { client: connect(t, node), named };
}

test("lists, badges and feeds name their user's writes for ten seconds", async (t) => {
  const { client, named } = await setUp(t);
  let nowMs = performance.now();
  t.mock.method(performance, "now", () => nowMs);
  await client.messenger("chat").send("team", "ana", { text: "hello" });
  await client.messenger("chat").markRead("team", "ana", 6);
  await client.messenger("chat").change("club", { by: "ana", message: { text: "hello" } });

  const chat = client.messenger("chat");
  await chat.conversations("ana", { fromInbox: true }).toArray();
  await chat.unread("ana", { fromInbox: true });
  await chat.feed("ana").toArray();
  await chat.feed("bob").toArray();
  await client.messenger("other").feed("ana").toArray();
  nowMs += 10_001;
  await chat.feed("ana").toArray();

  const own = [
    ["team", 7n, 6n],
    ["club", 2n, 0n],
  ];
  assert.deepEqual(named, [own, own, own, [], [], []]);
});

test("a read names only the newest hundred conversations", async (t) => {
  const { client, named } = await setUp(t);
  const nowMs = performance.now();
  t.mock.method(performance, "now", () => nowMs);
  const chat = client.messenger("chat");
  const names = Array.from({ length: 101 }, (_, index) => `c${String(index)}`);
  for (const name of names) await chat.markRead(name, "ana", 1);
  await chat.feed("ana").toArray();
  assert.deepEqual(named, [names.slice(1).map((name) => [name, 0n, 1n])]);
});
