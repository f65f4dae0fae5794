import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { test } from "node:test";
import type { ConversationSignals, Signal } from "@tideline/client";
import { tideline } from "./real-node.js";

const chat = await tideline.messenger(`s${randomUUID()}`).createStores();

async function until(tail: AsyncIterator<ConversationSignals, void>, holds: (signals: Signal[]) => boolean) {
  for (;;) {
    const { value } = await tail.next();
    assert.ok(value);
    if (holds(value.signals)) return value.signals;
  }
}

test("a member sees typing until it is cleared, and a stranger sees and sends nothing", async () => {
  await chat.join("typed", ["ana", "bob"]);
  const tail = chat.signals("bob", ["typed"]);
  await chat.typing("typed", "ana");
  const [typing] = await until(tail, (signals) => signals.length === 1);
  assert.deepEqual([typing?.user, typing?.name], ["ana", "typing"]);
  await assert.rejects(chat.typing("typed", "eve"), { reason: "NOT_A_MEMBER" });
  await assert.rejects(chat.signal("typed", "ana", "here", { ttlMs: 61_000 }), { field: "ttl_ms" });
  for await (const { signals, error } of chat.signals("eve", ["typed"])) {
    assert.deepEqual([signals, error?.reason], [[], "NOT_A_MEMBER"]);
    break;
  }
  await chat.clearSignal("typed", "ana", "typing");
  await until(tail, (signals) => signals.length === 0);
  await tail.return();
});

test("an answer grows by whole characters, outgrows its draft, and is one message", async () => {
  await chat.join("asked", ["ana", "bot"]);
  const tail = chat.signals("ana", ["asked"]);
  const long = "x".repeat(70_000);
  const errors: string[] = [];
  const refusals = new EventEmitter();
  const refused = once(refusals, "refused");
  async function* model() {
    yield "天气 \uD83D";
    await until(tail, ([draft]) => draft?.text === "天气 ");
    yield "\uDE00";
    await until(tail, ([draft]) => draft?.text === "天气 😀");
    yield long;
    await refused;
  }
  const onDraftError = ({ reason }: { reason: string }) => {
    errors.push(reason);
    refusals.emit("refused");
  };
  await chat.streamAnswer("asked", "bot", model(), { key: "a", message: { model: "scripted" }, onDraftError });
  assert.deepEqual(errors, ["TOO_LARGE"]);
  assert.deepEqual(
    (await chat.history("ana", "asked").toArray()).map(({ message }) => message),
    [{ sender: "bot", model: "scripted", text: `天气 😀${long}`, draft: "draft:af63dc4c8601ec8c" }],
  );
  await until(tail, (signals) => signals.length === 0);
  await tail.return();
});

test("a model that fails leaves no message", async () => {
  await chat.join("failed", ["bot"]);
  function* model() {
    yield "half";
    throw new Error("no credit");
  }
  await assert.rejects(chat.streamAnswer("failed", "bot", model()), /no credit/);
  assert.deepEqual(await chat.history("bot", "failed").toArray(), []);
});

test("an abort ends an answer whose model has stalled", async () => {
  await chat.join("stalled", ["bot"]);
  const stop = new AbortController();
  async function* model() {
    yield "half";
    stop.abort(new Error("stopped"));
    await new Promise(() => undefined);
  }
  await assert.rejects(chat.streamAnswer("stalled", "bot", model(), { signal: stop.signal }), /stopped/);
  assert.deepEqual(await chat.history("bot", "stalled").toArray(), []);
});
