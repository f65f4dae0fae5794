// Devices with state, and what a user removes for themselves.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import {
  type Conversation,
  type DeviceConversation,
  DeviceState,
  GeoPoint,
  type Messenger,
  Tideline,
} from "@tideline/client";
import { applyPatch } from "../dist/messenger/patches.js";
import { connect, tcpProxy } from "./fake-node.js";
import { setting, tideline } from "./real-node.js";

const HOUR_MS = 3_600_000;
const prefix = `d${randomUUID()}`;
const chat = await tideline.messenger(prefix).createStores({ fanOutMembersMax: 2 });

const texts = (device: DeviceState, name: string) => device.messages(name).map(({ message }) => message.text);
const brief = ({ timeline, lastMessage, unread, cursor, meta }: Conversation | DeviceConversation) => ({
  timeline,
  lastMessage,
  unread,
  cursor,
  meta,
});

async function catchUp(messenger: Messenger, user: string, device = new DeviceState(user), recent?: number) {
  for (;;) {
    const page = await messenger.sync(user, { state: true, position: device.position, recent });
    device.apply(page);
    if (!page.hasMore) return device;
  }
}

async function assertAsOnServer(messenger: Messenger, user: string, device: DeviceState) {
  const rows = device.conversations();
  for (const options of [{}, { fromInbox: true }]) {
    assert.deepEqual(rows.map(brief), (await messenger.conversations(user, options).toArray()).map(brief));
    assert.deepEqual(device.unread(), await messenger.unread(user, options));
  }
  for (const { timeline } of rows) {
    assert.deepEqual(device.messages(timeline).reverse(), await messenger.history(user, timeline).toArray());
  }
}

for (const [name, others] of [
  ["small", ["bob"]],
  ["large", ["bob", "cy"]],
] as const) {
  test(`after each change in a ${name} group, a restored and a new device have what the server has`, async (t) => {
    const user = `${name}-user`;
    const values = {
      at: new GeoPoint(1, 2),
      raw: new Uint8Array([1]),
      big: 2n ** 60n,
      list: ["int", "1"],
      json: [null],
    };
    const send = (sender = "bob") => chat.send(name, sender, { text: "hello", ...values });
    const steps = {
      join: () => chat.join(name, [user, ...others]),
      "another chat": () =>
        chat.join(`${name}2`, [user], { message: { text: "hi" } }).then(() => chat.awaitDelivery(`${name}2`)),
      send: () => Promise.all(Array.from({ length: 7 }, () => send())),
      answer: () => send(user),
      edit: () => chat.edit(name, 8, { text: "edited" }),
      recall: () => chat.recall(name, 8),
      read: () => chat.markRead(name, user, 2),
      rename: () => chat.store.meta.put(name, { title: "Hikers" }),
      hide: () => chat.hide(name, user, [4, 7n]),
      delete: () => chat.store.delete(name, 6, { announce: true }),
      trim: () => chat.store.trim(name, 2),
      clear: () => chat.clear(name, user, 3),
      leave: () => chat.leave(name, [user]),
      forget: () => chat.forget(name, user),
    };
    let device = new DeviceState(user);
    for (const [step, act] of Object.entries(steps)) {
      await t.test(step, async () => {
        await act();
        await chat.awaitDelivery(name);
        device = await catchUp(chat, user, new DeviceState(user, device.save()));
        await assertAsOnServer(chat, user, device);
        await assertAsOnServer(chat, user, await catchUp(chat, user));
      });
    }
    assert.deepEqual(
      device.conversations().map(({ timeline }) => timeline),
      [`${name}2`],
    );
  });
}

test("a tail begins with recent messages, and resumes from its patched position", async (t) => {
  await chat.join("live", ["di", "ed"]);
  for (const text of ["a", "b", "c"]) await chat.send("live", "ed", { text }, { wait: true });
  const proxy = await tcpProxy(t, setting("TIDELINE_ADDRESS"));
  const tail = connect(t, proxy.address).messenger(prefix).tail("di", { state: true, recent: 1 });
  const device = new DeviceState("di");
  const until = async (isDone: () => boolean) => {
    while (!isDone()) device.apply((await tail.next()).value ?? assert.fail("the tail has ended"));
  };
  await until(() => device.unread().messages === 3);
  await chat.send("live", "ed", { text: "d" });
  await until(() => device.unread().messages === 4);
  proxy.drop();
  await chat.updateMember("live", "di", { set: { muted: true } });
  await until(() => device.unread((row) => !row.membership.muted).messages === 0);
  await tail.return();
  assert.deepEqual([texts(device, "live"), device.unread().messages], [["c", "d"], 4]);
});

test("a device that saves only its newest messages keeps its list, and goes on", async () => {
  for (const name of ["old", "new"]) {
    await chat.join(name, ["hal", "ivy"]);
    for (const text of ["a", "b", "c"]) await chat.send(name, "ivy", { text }, { wait: true });
  }
  const whole = await catchUp(chat, "hal");
  const device = new DeviceState("hal", whole.save({ messagesMax: 2 }));
  assert.deepEqual(device.conversations().map(brief), whole.conversations().map(brief));
  await chat.send("old", "ivy", { text: "d" }, { wait: true });
  await catchUp(chat, "hal", device);
  assert.deepEqual([texts(device, "old"), texts(device, "new"), device.unread().messages], [["d"], ["b", "c"], 7]);
  assert.throws(() => device.save({ messagesMax: -1 }), { reason: "OUT_OF_RANGE", field: "messagesMax" });
});

test("messages expire on a device that hears nothing", async () => {
  await chat.join("brief", ["flo", "gus"]);
  await chat.setTtl("brief", 3 * HOUR_MS);
  for (const text of ["skipped", "plain"]) await chat.send("brief", "gus", { text });
  await chat.setTimer("brief", 2 * HOUR_MS);
  await chat.send("brief", "gus", { text: "timed" });
  const { time } = await chat.send("brief", "gus", { text: "secret" }, { ttlMs: HOUR_MS, wait: true });
  assert.equal((await chat.describe("brief")).timerMs, 2 * HOUR_MS);
  await assert.rejects(chat.send("brief", "gus", { text: "x" }, { ttlMs: 999 }), { reason: "OUT_OF_RANGE" });

  let hours = 0;
  const device = await catchUp(chat, "flo", new DeviceState("flo", null, () => time.getTime() + hours * HOUR_MS), 3);
  assert.equal(device.nextExpiry()?.getTime(), time.getTime() + HOUR_MS);
  const seen = [];
  for (; hours <= 3; hours++) {
    const preview = device.conversations()[0]?.lastMessage?.message.text;
    seen.push([texts(device, "brief").join(), preview, device.unread().messages, device.save().includes("secret")]);
  }
  assert.deepEqual(seen, [
    ["plain,timed,secret", "secret", 4, true],
    ["plain,timed", "timed", 3, false],
    ["plain", "plain", 2, false],
    ["", undefined, 0, false],
  ]);
  assert.equal(device.nextExpiry(), undefined);
});

test("a saved state of version 1 is rewound, skipped and swept, and belongs to its user", () => {
  const entry = (id: number) =>
    `{"timeline":"a","id":["int","${id}"],"time":["time",0],"message":{"text":"m${id}"},"revision":0,"recalled":false}`;
  const held = `["list","a",{"messages":["list",${[1, 2, 3].map(entry).join()}],"unconfirmed":false}]`;
  const saved = `{"version":1,"user":"ana","position":"AQ","held":["list",${held}]}`;
  const page = { position: "Ag", hasMore: true };
  const first = new DeviceState("ana", saved);
  first.apply({
    ...page,
    events: [
      { kind: "listStarted", conversation: undefined },
      { kind: "rewound", conversation: "a", id: 2n, entry: undefined, expires: undefined },
      { kind: "skipped", conversation: "a", id: 1n },
    ],
  });
  const second = new DeviceState("ana", first.save());
  assert.deepEqual([texts(second, "a"), second.position], [["m2"], "Ag"]);
  second.apply({ ...page, events: [{ kind: "listEnded", conversation: undefined }] });
  assert.deepEqual(texts(second, "a"), []);

  for (const wrong of [saved.slice(1), "null", saved.replace("1", "2"), saved.replace("ana", "bob")]) {
    assert.throws(() => new DeviceState("ana", wrong), { reason: "INVALID_TOKEN" });
  }
});

test("an end user follows, hides and forgets, but only for themselves", async (t) => {
  const [ca, cert, key] = ["ca.crt", "tls.crt", "tls.key"].map((name) =>
    readFileSync(`${setting("TIDELINE_SECURED_CERTS")}/${name}`, "utf8"),
  );
  const address = setting("TIDELINE_SECURED_ENDPOINT");
  const admin = new Tideline(address, { tls: { ca, cert, key }, timeoutMs: 120_000 });
  const ana = new Tideline(address, { tls: { ca }, token: setting("TIDELINE_USER_TOKEN"), timeoutMs: 120_000 });
  t.after(() => {
    for (const client of [admin, ana]) client.close();
  });
  const [server, phone] = [await admin.messenger("im").createStores(), ana.messenger("im")];
  await server.join("team", ["ana", "bob"]);
  for (const text of ["a", "b", "c"]) await server.send("team", "bob", { text }, { wait: true });
  const device = await catchUp(phone, "ana");

  await phone.clear("team", "ana", 1);
  await phone.hide("team", "ana", [3]);
  await server.awaitDelivery("team");
  await assertAsOnServer(phone, "ana", await catchUp(phone, "ana", device));
  assert.deepEqual(texts(device, "team"), ["b"]);
  await assert.rejects(phone.hide("team", "bob", [2]), { reason: "PERMISSION_DENIED" });
  await assert.rejects(phone.setTimer("team", HOUR_MS), { reason: "PERMISSION_DENIED" });
  await assert.rejects(phone.hide("team", "ana", Array<number>(1001).fill(2)), { reason: "TOO_MANY" });
  await assert.rejects(phone.forget("team", "ana"), { reason: "CONDITION_FAILED" });

  await server.leave("team", ["ana"]);
  await phone.forget("team", "ana");
  for await (const page of phone.tail("ana", { state: true, position: device.position })) {
    device.apply(page);
    if (device.conversations().length === 0) break;
  }
  assert.deepEqual(texts(device, "team"), []);
});

test("a patch keeps, drops and adds, and one that does not fit is an error", () => {
  const previous = Uint8Array.from({ length: 200 }, (_, index) => index);
  const patched = (...patch: number[]) => [...applyPatch(previous, Uint8Array.from(patch))];
  assert.deepEqual(patched(), [...previous]);
  assert.deepEqual(patched(1, 0xc4, 1, 2, 7, 8, 1, 1, 0), [0, 7, 8, 197, 199]);
  for (const wrong of [[0x80], [0, 0, 1], [100, 101, 0]])
    assert.throws(() => patched(...wrong), { reason: "INTERNAL" });
});
