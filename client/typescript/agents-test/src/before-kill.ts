// TypeScriptAgentsIT runs this, splits the thread's timelines apart, kills the node, and runs after-kill.
import assert from "node:assert/strict";
import { test } from "node:test";
import { TidelineSaver } from "@tideline/client/langgraph";
import { connect } from "./node.js";
import { reviewGraph } from "./review-graph.js";

test("a graph with a value of 12 MB is interrupted", async (t) => {
  const tideline = connect();
  t.after(() => {
    tideline.close();
  });
  const graph = reviewGraph(await TidelineSaver.open(tideline, "reviews"));
  const thread = { configurable: { thread_id: "report" } };
  await graph.invoke({ messages: ["write"] }, thread);
  assert.deepEqual((await graph.getState(thread)).next, ["review"]);
});
