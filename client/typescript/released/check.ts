// Fails if the built package lacks a line of a release's list. With a version as its argument, writes that list first.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { listApi } from "./listing.js";

const present = listApi("dist/index.d.ts");

const version = process.argv[2];
if (version !== undefined) {
  writeFileSync(`released/${version}.txt`, [...present].sort().join("\n") + "\n", { flag: "wx" });
}

const lists = readdirSync("released").filter((name) => name.endsWith(".txt"));
if (lists.length === 0) throw new Error("the folder released has no list of an API");
for (const list of lists) {
  const released = readFileSync(`released/${list}`, "utf8").trimEnd().split("\n");
  const lost = released.filter((line) => !present.has(line));
  if (lost.length > 0) {
    console.error(`Programs rely on these lines of released/${list}. Restore them, and add what you need beside them:`);
    console.error(lost.join("\n"));
    process.exitCode = 1;
  }
}
