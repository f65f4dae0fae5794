import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setting } from "./real-node.js";

const PACKAGE = new URL("..", import.meta.url);
const ADDRESS = '"localhost:7420"';

test("the README's first example runs as it is written", () => {
  const example = /```ts\n(.*?)```/s.exec(readFileSync(new URL("README.md", PACKAGE), "utf8"))?.[1] ?? "";
  assert.ok(example.includes(ADDRESS));

  const output = execFileSync(process.execPath, ["--input-type=module-typescript"], {
    cwd: PACKAGE,
    input: example.replace(ADDRESS, `"${setting("TIDELINE_ADDRESS")}", { timeoutMs: 120_000 }`),
    encoding: "utf8",
  });

  assert.equal(output, "hello\n");
});
