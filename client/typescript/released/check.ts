// Fails if the built package lacks a line of the last release's list, unless breaks.txt has it.
// With a version as its argument, writes that list first.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { listApi } from "./listing.js";

const present = listApi("dist/index.d.ts");

const version = process.argv[2];
if (version !== undefined) {
  writeFileSync(`released/${version}.txt`, [...present].sort().join("\n") + "\n", { flag: "wx" });
}

const lines = (name: string) => new Set(readFileSync(`released/${name}`, "utf8").split("\n").filter(Boolean));

const list = readdirSync("released").find((name) => /^\d.*\.txt$/.test(name));
if (list === undefined) throw new Error("the folder released has no list of an API");
const differing = lines(list).difference(present).symmetricDifference(lines("breaks.txt"));
if (differing.size > 0) {
  console.error(`released/breaks.txt must have exactly the lost lines of released/${list}. These differ:`);
  console.error([...differing].join("\n"));
  process.exitCode = 1;
}
