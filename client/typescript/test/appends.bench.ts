// Measures the client's CPU for an append, beside that of another checkout:
//
//     npm run bench -- ADDRESS OTHER_CHECKOUT [ROUNDS]
//
// Build both first. Each gets a process, and they take turns. The figures are medians, after two rounds of warm-up.
// The benchmark makes a store, and drops it.
import assert from "node:assert/strict";
import { type ChildProcess, fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type * as Client from "@tideline/client";

const SCRIPT = fileURLToPath(import.meta.url);
const MESSAGE = { sender: "ana", text: "x".repeat(200) };
const WARM_UP_ROUNDS = 2;

/** The lone caller comes first, so that it finds no stream open. */
const LOADS = [
  { callers: 1, appendsOfEach: 100 },
  { callers: 64, appendsOfEach: 20 },
];

type Load = (typeof LOADS)[number];

/** In microseconds. */
type Figures = Record<"CPU" | "latency", number>;

async function work(address: string, checkout: string): Promise<void> {
  const entry = pathToFileURL(resolve(checkout, "client/typescript/dist/index.js"));
  const tideline = new ((await import(entry.href)) as typeof Client).Tideline(address);
  const name = `bench-${randomUUID()}`;
  const store = await tideline.createStore(name, { id: { name: "string" } });
  process.on("message", (load: Load) => void measure(store, load).then((figures) => process.send?.(figures)));
  process.send?.("ready");
  await new Promise((done) => process.once("disconnect", done));
  await tideline.dropStore(name);
}

async function measure(store: Client.Store, { callers, appendsOfEach }: Load): Promise<Figures> {
  const run = async (room: string) => {
    let { id } = await store.append(room, MESSAGE);
    for (let i = 1; i < appendsOfEach; i++) assert.equal((await store.append(room, MESSAGE)).id, ++id);
  };
  const [cpu, start] = [process.cpuUsage(), performance.now()];
  await Promise.all(Array.from({ length: callers }, (_, caller) => run(`room-${caller}`)));
  const { user, system } = process.cpuUsage(cpu);
  const latency = ((performance.now() - start) * 1000) / appendsOfEach;
  return { CPU: (user + system) / callers / appendsOfEach, latency };
}

async function start(address: string, checkout: string): Promise<ChildProcess> {
  const worker = fork(SCRIPT, [address, checkout]).on("exit", (code) => {
    assert.equal(code, 0, `the client of ${checkout} has failed`);
  });
  await once(worker, "message");
  return worker;
}

async function turn(worker: ChildProcess, load: Load): Promise<Figures> {
  worker.send(load);
  return (await once(worker, "message"))[0] as Figures;
}

async function compare(address: string, other: string, rounds: number): Promise<void> {
  const ours = await start(address, resolve(SCRIPT, "../../../.."));
  const theirs = await start(address, other);
  for (const load of LOADS) {
    const turns = [];
    for (let round = -WARM_UP_ROUNDS; round < rounds; round++) {
      const both = { here: await turn(ours, load), there: await turn(theirs, load) };
      if (round >= 0) turns.push(both);
    }
    for (const name of ["CPU", "latency"] as const) {
      const here = median(turns.map((both) => both.here[name]));
      const there = median(turns.map((both) => both.there[name]));
      const figures = `${here.toFixed()} µs here, ${there.toFixed()} µs there, ratio ${(here / there).toFixed(2)}`;
      console.log(`${load.callers} in flight, ${name}: ${figures}`);
    }
  }
  ours.disconnect();
  theirs.disconnect();
}

function median(values: number[]): number {
  return values.toSorted((one, other) => one - other)[values.length >> 1] ?? NaN;
}

const [address, checkout, rounds = "5"] = process.argv.slice(2);
if (!address || !checkout) throw new Error("usage: npm run bench -- ADDRESS OTHER_CHECKOUT [ROUNDS]");
await (process.send ? work(address, checkout) : compare(address, checkout, Number(rounds)));
