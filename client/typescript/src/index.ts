export { filter } from "./data/filters.js";
export { jsonReplacer } from "./data/json.js";
export { query } from "./data/queries.js";
export { double, GeoPoint, json } from "./data/values.js";
export { BatchError, TidelineError } from "./errors.js";
export { DeviceState } from "./state/device-state.js";
export { Tideline } from "./tideline.js";

export type {
  AppendAllOptions,
  Appended,
  AppendItem,
  AppendOptions,
  FannedOut,
  FanOutOptions,
} from "./calls/appends.js";
export type { Conversation, ConversationOptions } from "./calls/conversations.js";
export type { Cursor, CursorCalls, CursorTailOptions } from "./calls/cursors.js";
export type { Edited, EditOptions, RecallOptions, Updated, UpdateOptions } from "./calls/edits.js";
export type { Meta, MetaCalls, MetaItem, MetaUpdateOptions } from "./calls/meta.js";
export type { ListOptions, Position, Synced, SyncOptions } from "./calls/reads.js";
export type { EntryPage, ScanOptions } from "./calls/scan.js";
export type { Hit, MetaHit, SearchOptions, SearchPage } from "./calls/search.js";
export type {
  DeliveryLimits,
  DeliveryOptions,
  IndexField,
  IndexSchema,
  Retention,
  StoreAlteration,
  StoreOptions,
} from "./calls/stores.js";
export type { StreamOptions, TailOptions } from "./calls/tail.js";
export type { ChangeEvent, ChangePage } from "./changes/events.js";
export type { ChangeOptions, ChangeReadOptions } from "./changes/reads.js";
export type { ChangeStream, ConsumerStatus } from "./changes/stream.js";
export type { ChangeHandler, ChangeWorker, WorkerOptions } from "./changes/worker.js";
export type { Changes } from "./data/changes.js";
export type { Coverage, EarlierVersion, Entry, Gap, Head, ReactionCount } from "./data/entries.js";
export type { Filter } from "./data/filters.js";
export type { Query } from "./data/queries.js";
export type { Int64 } from "./data/scalars.js";
export type { Timeline } from "./data/timelines.js";
export type { Fields, Stored, Typed } from "./data/values.js";
export type { Reason } from "./errors.js";
export type { AnswerOptions } from "./messenger/answers.js";
export type { DeviceEvent, DeviceOptions, DevicePage, StateOptions, StatePage } from "./messenger/devices.js";
export type { Feed, Posted, PostOptions } from "./messenger/feed.js";
export type {
  AroundOptions,
  FeedOptions,
  HistoryOptions,
  HistoryWindow,
  Reaction,
  ReactionOptions,
} from "./messenger/history.js";
export type {
  ConversationInfo,
  MemberChange,
  MemberOptions,
  MembersChanged,
  MemberUpdateOptions,
  ReadBy,
  RosterMember,
  RosterOptions,
} from "./messenger/members.js";
export type { Messenger } from "./messenger/messenger.js";
export type { MessengerRules } from "./messenger/rules.js";
export type { PartitionBacklog, SendOptions, Sent } from "./messenger/sends.js";
export type { MessengerOptions } from "./messenger/setup.js";
export type { ConversationSignals, Signal, SignalOptions } from "./messenger/signals.js";
export type { ConversationView, StateEvent } from "./messenger/state-events.js";
export type { ConversationChange, ConversationChanged, MessageTarget, ReactionTarget } from "./messenger/steps.js";
export type {
  EraseUserOptions,
  ErasureReport,
  MembershipFilter,
  UnreadTotal,
  UserListOptions,
} from "./messenger/users.js";
export type { Page, PageOptions, Pages } from "./pages.js";
export type { CallOptions, ClientOptions } from "./rpc/caller.js";
export type { TlsOptions } from "./rpc/link.js";
export type { DeviceConversation } from "./state/held.js";
export type { Store } from "./store.js";
