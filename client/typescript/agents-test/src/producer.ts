// Produces a stream from its standard input, and prints what becomes of it.
import { Readable } from "node:stream";
import { TidelineStreams } from "@tideline/client/resumable-stream";
import { connect } from "./node.js";

const [store = "", streamId = ""] = process.argv.slice(2);
const tideline = connect();
const streams = await TidelineStreams.open(tideline, store, {
  heartbeatMs: 100,
  waitUntil: (finished) =>
    void finished.then(() => {
      tideline.close();
    }),
});
const source = () => Readable.toWeb(process.stdin.setEncoding("utf8"), { strategy: { highWaterMark: 1 } });
await streams.createNewResumableStream(streamId, () => source() as ReadableStream<string>, 0, {
  onStop: () => {
    console.log("stopped");
  },
});
console.log("started");
