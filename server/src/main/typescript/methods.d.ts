// The types of the console's calls, derived from the protos.
import type { DescMethod, MessageJsonType } from "@bufbuild/protobuf";
import type { AccessService } from "#proto/access_pb.js";
import type { AdminService } from "#proto/admin_pb.js";
import type { BackupService } from "#proto/backup_pb.js";
import type { ConsumerService } from "#proto/changes_pb.js";
import type { CursorService } from "#proto/cursor_pb.js";
import type { DeliveryService } from "#proto/members_pb.js";
import type { MemberService } from "#proto/members_pb.js";
import type { MetaService } from "#proto/meta_pb.js";
import type { SearchService } from "#proto/search_pb.js";
import type { StoreService } from "#proto/store_pb.js";
import type { TimelineService } from "#proto/timeline_pb.js";

interface Services {
  AccessService: typeof AccessService;
  AdminService: typeof AdminService;
  BackupService: typeof BackupService;
  ConsumerService: typeof ConsumerService;
  CursorService: typeof CursorService;
  DeliveryService: typeof DeliveryService;
  MemberService: typeof MemberService;
  MetaService: typeof MetaService;
  SearchService: typeof SearchService;
  StoreService: typeof StoreService;
  TimelineService: typeof TimelineService;
}

export type Service = keyof Services;

export type Method<S extends Service> = Capitalize<keyof Services[S]["method"] & string>;

type Described<S extends Service, M extends string> = Extract<
  Services[S]["method"][Uncapitalize<M> & keyof Services[S]["method"]],
  DescMethod
>;

export type Request<S extends Service, M extends Method<S>> = MessageJsonType<Described<S, M>["input"]>;

export type Response<S extends Service, M extends Method<S>> = MessageJsonType<Described<S, M>["output"]>;
