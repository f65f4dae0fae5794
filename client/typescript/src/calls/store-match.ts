// A store that exists already must be as the caller has asked for it. What they have left out is no request.
import { promised, TidelineError } from "../errors.js";
import { IndexFieldType, type IndexSchema } from "../gen/tideline/v1/index_pb.js";
import { IdentifierType, SequenceMode, type Store } from "../gen/tideline/v1/store_pb.js";

interface AskedIndex {
  fields: readonly { name: string; type: IndexFieldType; language: string }[];
}

export interface Asked {
  id?: readonly { name: string; type: IdentifierType }[];
  sequenceMode?: SequenceMode;
  ttlMs?: bigint;
  retentionMaxEntries?: bigint;
  retentionMaxBytes?: bigint;
  /** 0 follows the cluster, so any number will do. */
  replicas?: number;
  coldAfterMs?: bigint;
  /** The store may index further fields, unless this has none. */
  messageIndex?: AskedIndex;
  metaIndex?: AskedIndex;
  /** The store's retention may be longer. */
  changes?: { retentionMs: bigint };
  ownedConsumers?: boolean;
  delivery?: Partial<Record<keyof typeof DELIVERY_DEFAULTS, string | number>>;
}

/** What a node takes for an empty value. */
const DELIVERY_DEFAULTS = {
  inboxStore: "",
  membershipStore: "",
  senderField: "sender",
  fanOutMembersMax: 1000,
  backlogEntriesMax: 10_000,
};

type Setting = string | number | bigint | boolean;
type Comparison = readonly [option: string, asked: Setting | undefined, present: Setting];

export function requireAsAsked(store: Store, asked: Asked): void {
  for (const [field, wanted, present] of comparisons(store, asked)) {
    if (wanted === undefined || wanted === present) continue;
    const [value, limit] = [String(wanted), String(present)];
    const advice = ["id", "mode"].includes(field) ? "choose another name" : "change it with alterStore";
    const message = `store ${store.name} exists, but its ${field} is ${limit}, not ${value}; ask for that, or ${advice}`;
    throw new TidelineError("STORE_ALREADY_EXISTS", message, { field, value, limit });
  }
}

function* comparisons({ identifierSchema, options }: Store, asked: Asked): Generator<Comparison> {
  const present = promised(options);
  const idOf = (fields: Asked["id"]) => fields?.map(({ name, type }) => `${name}: ${IdentifierType[type]}`).join(", ");
  yield ["id", idOf(asked.id), promised(idOf(identifierSchema))];
  const { sequenceMode, changes } = asked;
  yield [
    "mode",
    sequenceMode === undefined ? undefined : SequenceMode[sequenceMode],
    SequenceMode[present.sequenceMode],
  ];
  yield ["ttlMs", asked.ttlMs, present.ttlMs];
  yield ["entriesMax", asked.retentionMaxEntries, present.retentionMaxEntries];
  yield ["bytesMax", asked.retentionMaxBytes, present.retentionMaxBytes];
  if (asked.replicas) yield ["replicas", asked.replicas, present.replicas];
  yield ["coldAfterMs", asked.coldAfterMs, present.coldAfterMs];
  yield ["ownedConsumers", asked.ownedConsumers, present.ownedConsumers];
  const retentionMs = present.changes?.retentionMs ?? 0n;
  if (changes && changes.retentionMs > retentionMs) yield ["changeRetentionMs", changes.retentionMs, retentionMs];
  if (asked.messageIndex) yield* ofIndex("index", asked.messageIndex, present.messageIndex);
  if (asked.metaIndex) yield* ofIndex("metaIndex", asked.metaIndex, present.metaIndex);
  for (const name of Object.keys(DELIVERY_DEFAULTS) as (keyof typeof DELIVERY_DEFAULTS)[]) {
    const effective = (value: Setting | undefined) => (value === 0 || value === "" ? DELIVERY_DEFAULTS[name] : value);
    yield [`delivery.${name}`, effective(asked.delivery?.[name]), effective(present.delivery?.[name]) ?? "unset"];
  }
}

function* ofIndex(option: string, asked: AskedIndex, present: IndexSchema | undefined): Generator<Comparison> {
  const fields = present?.fields ?? [];
  if (asked.fields.length === 0 && fields.length > 0) yield [option, "unset", "set"];
  for (const { name, type, language } of asked.fields) {
    const found = fields.find((field) => field.name === name);
    yield [`${option}.${name}`, IndexFieldType[type], found ? IndexFieldType[found.type] : "unset"];
    if (found && language) yield [`${option}.${name}.language`, language, found.language || "unset"];
  }
}
