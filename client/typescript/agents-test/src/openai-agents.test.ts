import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Agent, type AgentInputItem, MemorySession, Runner, type Session, tool } from "@openai/agents-core";
import { assistantMessage, modelResponse, ScriptedModel } from "@openai/agents-core/testing";
import { TidelineSessions } from "@tideline/client/openai-agents";
import { z } from "zod";
import { connect, newName, seeded, textOf } from "./node.js";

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
  assert.deepEqual(await store.scan(["large", "items-values"]).toArray(), []);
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
