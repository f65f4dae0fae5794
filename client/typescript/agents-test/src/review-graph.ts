import { AIMessage } from "@langchain/core/messages";
import { Annotation, type BaseCheckpointSaver, interrupt, MessagesAnnotation, StateGraph } from "@langchain/langgraph";
import { textOf } from "./node.js";

export const DOCUMENT = textOf(12_000_000);

/** Drafts a large document, and waits for a verdict. */
export function reviewGraph(checkpointer: BaseCheckpointSaver) {
  return new StateGraph(Annotation.Root({ ...MessagesAnnotation.spec, document: Annotation<string>() }))
    .addNode("draft", () => ({ document: DOCUMENT, messages: [new AIMessage("drafted")] }))
    .addNode("review", () => ({ messages: [new AIMessage(interrupt<string, string>("publish?"))] }))
    .addEdge("__start__", "draft")
    .addEdge("draft", "review")
    .compile({ checkpointer });
}
