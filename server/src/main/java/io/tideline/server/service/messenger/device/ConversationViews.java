package io.tideline.server.service.messenger.device;

import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.StateRead;
import io.tideline.proto.v1.ConversationView;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.MemberPeriods;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.conversation.UserRows;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.read.TimelineFacts;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;

/** Makes the content of STATE events for one user. Lifetime: one call. */
record ConversationViews(StoreOptions store, Function<StateRead, UserRows> rows) {
  /** Without the application's fields of the membership. */
  ConversationView of(TimelineFacts facts, MemberReader reader, StateRead asked, Pace pace)
      throws IOException, InterruptedException {
    Sight sight = reader.sight();
    ConversationState state = reader.state();
    ConversationView.Builder view =
        ConversationView.newBuilder()
            .setRow(
                UserRows.withMembership(
                    rows.apply(asked).read(facts.view(), facts.timeline(), pace),
                    MemberIds.fields(reader.member(), store.getDeliveryId())))
            .setMember(sight.isMember())
            .setDeparture(MemberPeriods.departure(reader.member(), state))
            .setBanned(reader.member().getBanned())
            .setTtlMs(shorter(asked.getStoreTtlMs(), state.getTtlMs()))
            .setTimerMs(sight.isMember() ? state.getTimerMs() : 0)
            .setSenderField(store.getDelivery().getSenderField());
    Sight retained = sight.without(List.of(new Sight.Range(0, facts.firstRetained() - 1)));
    for (Sight.Range gap : retained.gapsThrough(Math.min(sight.top(), facts.lastSequenceId()))) {
      view.addRemovedBuilder().setAfter(gap.after()).setThrough(gap.through());
    }
    return view.build();
  }

  /** Of two TTLs, where 0 stands for none. */
  static long shorter(long one, long other) {
    return one == 0 || other == 0 ? one + other : Math.min(one, other);
  }
}
