// The node that TypeScriptClientIT has started.
import { randomUUID } from "node:crypto";
import { after } from "node:test";
import { type Fields, type StoreOptions, Tideline } from "@tideline/client";

export function setting(name: string): string {
  const value = process.env[name];
  if (value === undefined) throw new Error(`${name} is not set; TypeScriptClientIT runs this test`);
  return value;
}

export const tideline = new Tideline(setting("TIDELINE_ADDRESS"), { timeoutMs: 120_000 });
after(() => {
  tideline.close();
});

export function newStore<M extends object = Fields>(options: Partial<StoreOptions> = {}) {
  return tideline.createStore<M>(`s${randomUUID()}`, { id: { name: "string" }, ...options });
}
