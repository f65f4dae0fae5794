// Makes the calls of `tideline bench messenger --costs clients`. The lab's `ClientProcess` describes the protocol.
import { createInterface } from "node:readline";
import { type Entry, Tideline } from "@tideline/client";

interface Text {
  text: string;
}

interface Item extends Text {
  user: string;
  conversation: string;
  id: number;
  position: string;
}

const [addresses = "", prefix = ""] = process.argv.slice(2);
const tideline = new Tideline(addresses, { timeoutMs: 60_000 });
const chat = tideline.messenger<Text>(prefix);
const textOf = (entry: Entry<Text> | undefined) => entry?.message.text;

async function sync({ user, position }: Item) {
  return (await chat.sync(user, { position, pageSize: 1000 })).events.map(({ entry }) => textOf(entry));
}

const CALLS = {
  send: async ({ conversation, user, text }: Item) => [String((await chat.send(conversation, user, { text })).id)],
  mark: async ({ conversation, user, id }: Item) => [String((await chat.markRead(conversation, user, id)).id)],
  sync,
  page: sync,
  list: async ({ user }: Item) =>
    (await chat.conversations(user, { fromInbox: true }).page()).items.map((row) => textOf(row.lastMessage)),
  search: async ({ user, text }: Item) => (await chat.search(user, text).page()).items.map(textOf),
};

console.log("ready");
for await (const line of createInterface(process.stdin)) {
  const { call, callers, items } = JSON.parse(line) as { call: keyof typeof CALLS; callers: number; items: Item[] };
  const answers: unknown[] = [];
  const open = items.entries();
  let ms = 0;
  const work = async () => {
    for (const [index, item] of open) {
      const start = performance.now();
      answers[index] = await CALLS[call](item);
      ms += performance.now() - start;
    }
  };
  const before = process.cpuUsage();
  await Promise.all(Array.from({ length: callers }, work));
  const { user, system } = process.cpuUsage(before);
  console.log(JSON.stringify({ cpu_us: user + system, ms, answers }));
}
tideline.close();
