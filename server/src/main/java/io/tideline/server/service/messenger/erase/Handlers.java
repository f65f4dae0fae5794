package io.tideline.server.service.messenger.erase;

import io.tideline.server.service.admin.CompactCalls;
import io.tideline.server.service.admin.ErasureCalls;
import io.tideline.server.service.messenger.backlog.DeliveryWaits;
import io.tideline.server.service.messenger.member.ReactionReads;
import io.tideline.server.service.messenger.member.RosterListing;
import io.tideline.server.service.messenger.member.Rosters;
import io.tideline.server.service.read.TimelineListing;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.records.CursorRemovals;
import io.tideline.server.service.records.MetaListing;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.write.TimelineEdits;

/** The calls of which erasures are made. Each works on any node. */
public record Handlers(
    Stores stores,
    ErasureCalls erasures,
    CompactCalls compactions,
    Rosters rosters,
    RosterListing rosterListing,
    ReactionReads reactions,
    DeliveryWaits waits,
    MetaListing metas,
    TimelineListing timelines,
    TimelineReads reads,
    TimelineEdits edits,
    CursorRemovals cursors) {}
