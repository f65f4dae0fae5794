package io.tideline.server.service.messenger.member;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationFacts;
import io.tideline.proto.internal.v1.ConversationProbe;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.ReadMemberExtrasRequest;
import io.tideline.proto.v1.ReadMemberExtrasResponse;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.repair.Inspections;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.Identifiers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** HistoryService.ReadMemberExtras. Holds no state. */
public record MemberExtrasReads(Stores stores, Inspections inspections) {
  /** With the most hidden ranges and kept meta, their facts have 2 MiB. */
  private static final int RECORDS_MAX = 100;

  private static final FieldPath TIMELINES = FieldPath.of("timelines");

  public Reply read(ReadMemberExtrasRequest request, CallContext context) throws Exception {
    Check.countAtMost(TIMELINES, request.getTimelinesCount(), RECORDS_MAX, "make several calls");
    StoreDescriptor memberships = stores.require(request.getStore(), context);
    ReadMemberExtrasResponse.Builder reply = ReadMemberExtrasResponse.newBuilder();
    stores.awaitCurrent();
    StoreDescriptor conversations = stores.guardOf(memberships).orElse(null);
    if (conversations == null || request.getTimelinesCount() == 0) {
      return Reply.of(reply.build());
    }
    context.permit().requireAlso(Need.NEED_READ, conversations.name());
    List<ConversationProbe> probes = new ArrayList<>();
    for (int i = 0; i < request.getTimelinesCount(); i++) {
      byte[] key =
          Identifiers.encode(
              TIMELINES.index(i), true, request.getTimelines(i), memberships.schema());
      probes.add(Inspections.probeOf(key).toBuilder().setWithKeptMeta(true).build());
    }
    Map<ConversationProbe, ConversationFacts> facts =
        inspections.facts(conversations, probes, context);
    for (ConversationProbe probe : probes) {
      reply.addMembers(MemberExtrasFormat.of(Objects.requireNonNull(facts.get(probe))));
    }
    return Reply.of(reply.build(), context);
  }
}
