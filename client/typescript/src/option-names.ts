// The restrictions of the public calls, for `checkOptions`. A call without any needs no check.
// A further name for a released call refuses programs that work today, unless it corrects a wrong result.

export const CLIENT = { clusterId: [], tls: [] };
export const STORE = { ttlMs: [] };

export const APPEND = { expectedLastId: ["expectedLastSequenceId"] };
export const META_PUT = { ifAbsent: [] };
export const UPDATE = { onlyIf: ["condition"], expectedRevision: [] };

/** For `refuseOptions`: a removal has no conditions, and only `tryRecall` keeps fields. */
export const NOT_OF_REMOVAL = Object.keys(UPDATE);
export const NOT_OF_RECALL = [...NOT_OF_REMOVAL, "keep"];
export const RECALL = { keep: ["keepFields"] };

export const GET = { fields: [] };
const OF_MESSAGES = { whereMessage: ["filter"], where: "whereMessage" };
const OF_MEMBERS = { whereMember: ["filter"], where: "whereMember" };
export const SCAN = { ...GET, where: ["filter"], from: [], to: [], messagesOnly: [] };
export const SYNC = { ...GET, limit: [], limitPerTimeline: [] };
export const CURSOR_TAIL = { reader: [] };
export const LIST = { prefix: [] };
export const META_LIST = { ...LIST, ...GET };
export const CONVERSATIONS = { ...META_LIST, ...OF_MESSAGES, timelines: [], memberships: [], unreadWhere: [] };
export const BESIDE_MEMBERSHIPS = { whereMember: [] };
/** The present name of this filter stands beside `memberships`, and would be lost inside. */
export const IN_MEMBERSHIPS = { "options.whereMember": ["filter", "whereMember"], where: "options.whereMember" };
export const SEARCH = { ...META_LIST, timelines: [], whereMeta: ["where"] };
export const RANGE = { gt: ["from"], gte: ["from", "ge"], lt: ["to"], lte: ["to", "le"] };

export const MEMBER_CHANGE = { leave: [] };
export const NOT_OF_MEMBER_UPDATE = Object.keys(UPDATE);
export const ROSTER = { ...OF_MEMBERS, at: ["atSequenceId"], unread: ["unreadOnly"] };
export const DEVICE_SYNC = { position: [], fromNow: [], whereMessage: [] };
export const HISTORY = { before: [], whereMessage: [] };
export const AROUND = { whereMessage: ["filter"] };
export const FEED = { ...OF_MESSAGES, whereMember: ["membershipFilter"] };
export const USER_LIST = { ...OF_MEMBERS, whereMessage: [] };
export const REACTIONS = { kind: [], seenBy: [] };
/** They belong to the step, and beside it they would be lost. */
export const NOT_OF_STEP_OPTIONS = [
  "by",
  "ifMember",
  "ifMeta",
  "ifNew",
  "onlyIf",
  "onlyOwn",
  "key",
  "ttlMs",
  "ifTargets",
  "onlyOwnOr",
  "ban",
  "unban",
  "ignoreRules",
];
export const ERASE_USER = { withMessages: [] };
export const NOT_OF_RULE_OPTIONS = ["ifMember", "ifMeta"];
export const CHANGES = { position: [] };
