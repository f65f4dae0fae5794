import assert from "node:assert/strict";
import { after, test } from "node:test";
import {
  Agent,
  type AgentInputItem,
  MemorySession,
  OutputGuardrailTripwireTriggered,
  Runner,
  type SessionHistoryTransaction,
  type SessionHistoryTransactionAwareSession as Session,
  tool,
} from "@openai/agents-core";
import { assistantMessage, modelResponse, ScriptedModel } from "@openai/agents-core/testing";
import { TidelineSessions } from "@tideline/client/openai-agents";
import { z } from "zod";
import { connect, emojiAround, methodsLacking, newName, seeded, textOf } from "./node.js";

const tideline = connect();
const store = tideline.store(newName());
const sessions = await TidelineSessions.open<AgentInputItem>(tideline, store.name);
after(() => {
  tideline.close();
});

const said = (content: string): AgentInputItem => ({ role: "user", content });
const call = (callId: string) => ({ type: "function_call", name: "look", callId, arguments: "{}" }) as const;
const result = (callId: string, data: string | Uint8Array<ArrayBuffer> = "seen"): AgentInputItem => ({
  type: "function_call_result",
  name: "look",
  callId,
  status: "completed",
  output: { type: "image", image: { data } },
});

test("seeded calls give what MemorySession gives", async () => {
  const draw = seeded();
  const pair: Session[] = [new MemorySession(), sessions.session("seeded")];
  const texts = ["", "\0b", "\ud83d", "héllo 👍", textOf(600_000)];
  for (let round = 0; round < 120; round++) {
    const items = Array.from({ length: draw(4) }, () => said(`${texts[draw(20) === 0 ? 4 : draw(4)] ?? ""}${round}`));
    const [choice, limit] = [round === 0 ? 0 : draw(20), draw(8) - 1];
    const act = (session: Session): Promise<unknown> => {
      if (choice === 0) return session.clearSession();
      if (choice < 5) return session.popItem();
      return choice < 13 ? session.addItems(items) : session.getItems(choice < 16 ? undefined : limit);
    };
    const [expected, found] = await Promise.all(pair.map(act));
    assert.deepEqual(found, expected, `round ${round}`);
  }
});

test("the runner shows its model the same history as with MemorySession", async () => {
  const memory = new MemorySession();
  const inputs = [];
  for (const open of [() => memory, () => sessions.session("run")]) {
    const answers = [call("1"), assistantMessage("sunny"), assistantMessage("still sunny")];
    const model = new ScriptedModel(answers.map((answer) => modelResponse([answer])));
    const look = tool({ name: "look", description: "Looks outside", parameters: z.object({}), execute: () => "sun" });
    const agent = new Agent({ name: "weather", model, tools: [look] });
    const runner = new Runner({ tracingDisabled: true });
    await runner.run(agent, "weather?", { session: open() });
    assert.equal((await runner.run(agent, "and now?", { session: open() })).finalOutput, "still sunny");
    assert.equal(model.lastCall?.request.input.length, 5);
    inputs.push(JSON.stringify(model.calls.map(({ request }) => request.input)));
  }
  assert.equal(inputs[1], inputs[0]);
});

test("each method of MemorySession is implemented or named", () => {
  // The runner never calls it.
  assert.deepEqual(methodsLacking(sessions.session("any"), new MemorySession()), ["applyHistoryMutations"]);
});

test("emoji at each size limit read as from MemorySession", async () => {
  const pair: Session[] = [new MemorySession(), sessions.session("emoji")];
  const items = [512 << 10, 1 << 20].flatMap(emojiAround).map(said);
  await Promise.all(pair.map((session) => session.addItems(items)));
  const [expected, found] = await Promise.all(pair.map((session) => session.getItems()));
  assert.deepEqual(found, expected);
});

test("a tool that has run stays in the history when an output guardrail trips", async () => {
  const histories = [];
  for (const session of [new MemorySession(), sessions.session("guarded")]) {
    const model = new ScriptedModel([call("1"), assistantMessage("secret")].map((answer) => modelResponse([answer])));
    const look = tool({ name: "look", description: "Looks outside", parameters: z.object({}), execute: () => "sun" });
    const never = { name: "never", execute: () => Promise.resolve({ tripwireTriggered: true, outputInfo: null }) };
    const agent = new Agent({ name: "weather", model, tools: [look], outputGuardrails: [never] });
    const run = new Runner({ tracingDisabled: true }).run(agent, "weather?", { session });
    await assert.rejects(run, OutputGuardrailTripwireTriggered);
    histories.push(JSON.stringify(await session.getItems()));
  }
  assert.match(histories[0] ?? "", /function_call_result/);
  assert.equal(histories[1], histories[0]);
});

test("seeded transactions and their repeats give what MemorySession gives", async () => {
  const draw = seeded();
  const memory = new MemorySession();
  const pair: Session[] = [memory, sessions.session("transactions")];
  const done: SessionHistoryTransaction[] = [];
  for (let round = 0; round < 120; round++) {
    const items = Array.from({ length: draw(3) }, () => said(draw(20) === 0 ? textOf(600_000) : `😀${draw(3)}`));
    const expectedSuffix = draw(4) === 0 ? items : await memory.getItems(draw(3));
    done.push(
      draw(2) ? { type: "append_items", items } : { type: "replace_suffix", expectedSuffix, replacement: items },
    );
    const [choice, earlier] = [draw(20), Math.max(0, round - draw(6))];
    const act = async (session: Session): Promise<unknown> => {
      if (choice === 0) return session.clearSession();
      if (choice < 4) return session.popItem();
      const [id, transaction] = [choice < 10 ? earlier : round, done[choice < 8 ? earlier : round]];
      assert.ok(transaction);
      await session.applyHistoryTransaction({ operationId: `o${id}`, transaction });
      return "applied";
    };
    const outcomes = pair.map(async (session) => [await act(session).catch(() => "refused"), await session.getItems()]);
    const [expected, found] = await Promise.all(outcomes);
    assert.deepEqual(found, expected, `round ${round}`);
  }
});

test("overlapping repeats of a transaction all succeed, and apply it once", async () => {
  const session = sessions.session("overlap");
  await session.addItems([said("a")]);
  for (let round = 1; round <= 20; round++) {
    const [expectedSuffix, replacement] = [[said("a")], [said(`${round}`), said("a")]];
    const repeat = async (_: unknown, calls: number) => {
      for (let call = 0; call < calls; call++) await session.getItems(1);
      const transaction = { type: "replace_suffix", expectedSuffix, replacement } as const;
      await session.applyHistoryTransaction({ operationId: `o${round}`, transaction });
    };
    await Promise.all(Array.from({ length: 6 }, repeat));
    assert.deepEqual((await session.getItems()).slice(round - 1), replacement);
  }
});

test("a transaction whose writer dies after its append has taken effect once", async (t) => {
  const session = sessions.session("died");
  await session.addItems([said("a"), said("draft")]);
  const [expectedSuffix, replacement] = [[said("draft")], [said("final")]];
  const apply = () =>
    session.applyHistoryTransaction({
      operationId: "o",
      transaction: { type: "replace_suffix", expectedSuffix, replacement },
    });
  const dying = t.mock.method(Object.getPrototypeOf(store) as typeof store, "append", () =>
    Promise.reject(new Error("dead")),
  );
  await assert.rejects(apply(), /dead/);
  dying.mock.restore();

  assert.deepEqual(await session.getItems(), [said("a"), said("final")]);
  assert.deepEqual(await session.popItem(), said("final"));
  await apply();
  assert.deepEqual(await session.getItems(), [said("a")]);
});

test("a turn of 12 MB appears at once, keeps its bytes, and leaves nothing when it is popped", async () => {
  const session = sessions.session("large");
  const screenshot = new TextEncoder().encode(textOf(6_000_000));
  const turn = [call("1"), ...Array.from({ length: 15 }, () => said(textOf(400_000))), result("1", screenshot)];
  const adding = session.addItems(turn);
  let count = 0;
  while (count === 0) count = (await store.heads([["large", "items"]]))[0]?.appendedCount ?? 0;
  await adding;
  assert.equal(count, turn.length);
  assert.deepEqual(await session.getItems(), turn);
  for (const item of turn.toReversed()) assert.deepEqual(await session.popItem(), item);
  assert.deepEqual(await store.scan(["large", "items-values"], { messagesOnly: true }).toArray(), []);
});

test("a window has no result without its call, also in a list that was cut", async () => {
  const session = sessions.session("window");
  const turn = [call("1"), call("2"), result("1"), result("2"), said("thanks")];
  const items = [...Array.from({ length: 998 }, (_, index) => said(String(index))), ...turn];
  await session.addItems(items);
  assert.deepEqual(await session.getItems(), items);
  assert.deepEqual(await session.getItems(3), [said("thanks")]);
  assert.deepEqual(await session.getItems(4), [call("2"), result("2"), said("thanks")]);
  assert.deepEqual(await session.getItems(5), turn);
});

test("concurrent pops get different items", async () => {
  const session = sessions.session("pops");
  const items = ["a", "b", "c", "d"].map(said);
  await session.addItems(items);
  assert.deepEqual(new Set(await Promise.all(items.map(() => session.popItem()))), new Set(items));
});

test("idle sessions are cleared", async () => {
  const own = await TidelineSessions.open<AgentInputItem>(tideline, newName());
  await own.session("idle").addItems([said("a")]);
  assert.equal(await own.deleteIdleSessions(new Date(0)), 0);
  assert.equal(await own.deleteIdleSessions(new Date("9999-01-01")), 1);
  assert.deepEqual(await own.session("idle").getItems(), []);
});
