// Goes on with the thread of before-kill.
import assert from "node:assert/strict";
import { test } from "node:test";
import { AIMessage } from "@langchain/core/messages";
import { Command } from "@langchain/langgraph";
import { TidelineSaver } from "@tideline/client/langgraph";
import { connect } from "./node.js";
import { DOCUMENT, reviewGraph } from "./review-graph.js";

test("the graph is resumed and forked, and the branches share the large value", async (t) => {
  const tideline = connect();
  t.after(() => {
    tideline.close();
  });
  const graph = reviewGraph(await TidelineSaver.open(tideline, "reviews"));
  const lastPiece = async () => (await tideline.store("reviews").heads([["report", "values"]]))[0]?.lastId ?? 0n;
  const piecesBefore = await lastPiece();
  const thread = { configurable: { thread_id: "report" } };
  const waiting = await graph.getState(thread);
  assert.equal(waiting.tasks[0]?.interrupts[0]?.value, "publish?");

  await graph.invoke(new Command({ resume: "yes" }), thread);
  const resumed = (await graph.getState(thread)).config;
  const forked = await graph.updateState(waiting.config, { messages: [new AIMessage("no")] }, "review");

  for (const [branch, verdict] of [
    [resumed, "yes"],
    [forked, "no"],
  ] as const) {
    const { messages, document } = (await graph.getState(branch)).values as { messages: AIMessage[]; document: string };
    assert.deepEqual(
      messages.map(({ content }) => content),
      ["write", "drafted", verdict],
    );
    assert.ok(document === DOCUMENT);
  }
  assert.ok((await lastPiece()) - piecesBefore < 10n, "the document's 23 pieces are not written again");
});
