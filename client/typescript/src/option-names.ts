// What each public call takes, for `checkOptions`. A call does not compile unless its rule has just the names of its type.

const STREAM_CALL = { signal: true, traceparent: true } as const;
export const CALL = { ...STREAM_CALL, timeoutMs: true } as const;
export const KEYED = { ...CALL, key: true } as const;
export const PAGE = { ...CALL, pageSize: true } as const;
export const STREAM = { ...STREAM_CALL, heartbeatMs: true } as const;

// The client and its stores.

export const CLIENT = {
  tls: ["scalarOr", { ca: true, cert: true, key: true }],
  token: true,
  timeoutMs: true,
  clusterId: true,
  onRetry: true,
  traceparent: true,
} as const;

const INDEX = ["each", ["scalarOr", { type: true, language: true }]] as const;
const DELIVERY_LIMITS = { fanOutMembersMax: true, backlogEntriesMax: true } as const;
const STORE_SETTINGS = {
  ttlMs: true,
  entriesMax: true,
  bytesMax: true,
  replicas: true,
  coldAfterMs: true,
  index: INDEX,
  metaIndex: INDEX,
  changeRetentionMs: true,
  ownedConsumers: "boolean",
  delivery: { ...DELIVERY_LIMITS, inboxStore: true, membershipStore: true, senderField: true },
} as const;
export const STORE = { ...CALL, ...STORE_SETTINGS, id: true, mode: true, ifAbsent: "boolean" } as const;
export const ALTERATION = { ...STORE_SETTINGS, index: ["scalarOr", INDEX], metaIndex: ["scalarOr", INDEX] } as const;

// Writes to timelines.

export const APPEND = { ...KEYED, expectedLastId: true } as const;
export const APPEND_ITEMS = ["each", { timeline: true, message: true, key: true, expectedLastId: true }] as const;
export const FAN_OUT = { ...KEYED, conversation: { store: true, timeline: true } } as const;
export const PUT = { ...CALL, overwrite: "boolean" } as const;

export const CHANGES = {
  set: true,
  remove: true,
  setIfAbsent: true,
  increment: true,
  addToSet: true,
  removeFromSet: true,
} as const;
export const MESSAGE_EDIT = { ...KEYED, onlyIf: "filter", expectedRevision: true } as const;
export const MESSAGE_RECALL = { ...KEYED, keep: true } as const;
export const REMOVAL = { ...KEYED, announce: "boolean" } as const;
export const UPDATE = { ...MESSAGE_EDIT, announce: "boolean" } as const;
export const RECALL = { ...MESSAGE_RECALL, announce: "boolean" } as const;

// Reads of timelines.

export const GET = { ...CALL, fields: true } as const;
export const SCAN = {
  ...PAGE,
  fields: true,
  from: true,
  to: true,
  backward: "boolean",
  messagesOnly: "boolean",
  where: "filter",
  onGap: true,
} as const;
export const POSITIONS = ["each", { timeline: true, after: true }] as const;
export const SYNC = { ...GET, limit: true, limitPerTimeline: true } as const;
export const TAIL = {
  ...STREAM,
  fields: true,
  onHeartbeat: true,
  onGap: true,
  onShrink: true,
  onDamage: true,
} as const;
export const LIST = { ...PAGE, prefix: true } as const;
export const CONVERSATIONS = {
  ...LIST,
  fields: true,
  timelines: true,
  memberships: { store: true, user: true, fields: true },
  whereMember: "filter",
  reader: true,
  whereMessage: "filter",
  unreadWhere: "filter",
  unreadLimit: true,
  meta: true,
} as const;
export const SEARCH = {
  ...LIST,
  fields: true,
  timelines: true,
  whereMeta: "query",
  sort: ["each", { field: true, descending: "boolean" }],
  highlight: "boolean",
  total: "boolean",
} as const;

// Meta and cursors.

export const META_PUT = { ...CALL, ifAbsent: "boolean" } as const;
export const META_ITEMS = ["each", { timeline: true, fields: true, ifAbsent: "boolean" }] as const;
export const META_UPDATE = { ...MESSAGE_EDIT, create: "boolean" } as const;
export const META_LIST = { ...LIST, fields: true } as const;
export const CURSOR_REMOVAL = { ...CALL, withDevices: "boolean" } as const;
export const CURSOR_TAIL = { ...STREAM, reader: true, onReset: true, onHeartbeat: true } as const;

// Change streams.

export const CHANGE_FOLLOW = { ...PAGE, position: true, snapshot: "boolean" } as const;
export const CHANGE_READ = { ...CHANGE_FOLLOW, waitMs: true } as const;
export const WORKER = { snapshot: "boolean", retry: "boolean", patienceMs: true, onFailure: true } as const;

// Writes to a messenger.

export const MESSENGER = {
  ...CALL,
  ...DELIVERY_LIMITS,
  inboxTtlMs: true,
  index: ["scalarOr", INDEX],
  metaIndex: INDEX,
  changeRetentionMs: true,
} as const;
export const RULES = { ifMember: "filter", ifMeta: "filter" } as const;
export const MEMBERS = { ...KEYED, withHistory: "boolean", message: true } as const;
export const MEMBER_CHANGE = { ...MEMBERS, join: true, leave: true } as const;

const TARGET = { id: true, onlyIf: "filter", onlyOwn: "boolean", onlyOwnOr: "filter" } as const;
const REACTION = { ...TARGET, kind: true, user: true } as const;
export const STEP = {
  ...RULES,
  by: true,
  ifNew: "boolean",
  ifTargets: "filter",
  ignoreRules: "boolean",
  unban: true,
  join: true,
  withHistory: "boolean",
  share: ["each", CHANGES],
  meta: CHANGES,
  edit: { ...TARGET, ...CHANGES, keepEarlier: true, purgeEarlier: "boolean" },
  purgeEarlier: TARGET,
  recall: { ...TARGET, keep: true },
  delete: TARGET,
  addReaction: REACTION,
  removeReaction: REACTION,
  message: true,
  ttlMs: true,
  leave: true,
  ban: true,
  end: true,
  key: true,
} as const;

export const POST = { ...KEYED, ttlMs: true } as const;
export const SEND = { ...POST, wait: "boolean" } as const;
export const ANSWER = { ...SEND, message: true, onDraftError: true } as const;
export const SIGNAL = { ...CALL, text: true, ttlMs: true } as const;
export const TTL = { ...CALL, removeOlder: "boolean" } as const;
export const ERASE_USER = { ...KEYED, withMessages: "boolean" } as const;

// Reads of a messenger.

export const ROSTER = {
  ...PAGE,
  at: true,
  whereMember: "filter",
  whereShared: "filter",
  unread: "boolean",
  withoutSender: "boolean",
  banned: "boolean",
} as const;
export const REACTIONS = { ...PAGE, kind: true, seenBy: true } as const;
export const DEVICE_TAIL = {
  ...STREAM_CALL,
  position: true,
  fromNow: "boolean",
  pageSize: true,
  state: "boolean",
  recent: true,
  whereMessage: "filter",
} as const;
export const DEVICE_SYNC = { ...DEVICE_TAIL, ...CALL } as const;
export const AROUND = { ...PAGE, whereMessage: "filter", asVisitor: "boolean" } as const;
export const HISTORY = { ...AROUND, before: true, from: true } as const;

const SELECTION = { whereMessage: "filter", whereMember: "filter" } as const;
export const FEED = { ...PAGE, ...SELECTION } as const;
export const UNREAD = {
  ...CALL,
  ...SELECTION,
  fromInbox: "boolean",
  counts: ["each", "filter"],
} as const;
export const USER_LIST = { ...UNREAD, ...PAGE } as const;
