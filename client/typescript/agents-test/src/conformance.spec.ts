// LangGraph's own suite for checkpointers, which runs in Vitest.
import { deltaChannelHistoryTests, validate } from "@langchain/langgraph-checkpoint-validation";
import { TidelineSaver } from "@tideline/client/langgraph";
import { afterAll, describe } from "vitest";
import { connect, newName } from "./node.js";

const tideline = connect();
const store = newName();
afterAll(async () => {
  await tideline.dropStore(store);
  tideline.close();
});

const initializer = {
  checkpointerName: "TidelineSaver",
  createCheckpointer: () => TidelineSaver.open(tideline, store),
  async destroyCheckpointer(saver: TidelineSaver) {
    await saver.deleteIdleThreads(new Date("9999-01-01"));
  },
};

validate(initializer);
describe("beyond the default suite", () => {
  deltaChannelHistoryTests(initializer);
});
