package io.tideline.server.service.user;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.command.delivery.MemberStatus;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.read.MemberStatuses;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An end user's sights of some conversations, from their rosters. Nothing is cached: a roster lies
 * in its conversation's partition, so a replica that has a message also has every removal before
 * it.
 *
 * @param records the membership store
 * @param keys of the user's records for these conversations
 */
record RosterSights(
    MemberStatuses statuses,
    Memberships memberships,
    StoreDescriptor records,
    IdentifierValue user,
    List<ByteString> keys,
    CallContext context) {

  /**
   * In the order of the keys; empty for a stranger.
   *
   * @param isCurrent whether they must show every acknowledged change of members
   */
  List<Optional<Sight>> read(StoreDescriptor store, boolean isCurrent) throws Exception {
    byte[] member = IdentifierCodec.encode(List.of(user));
    List<byte[]> conversations =
        keys.stream().map(key -> key.substring(member.length).toByteArray()).toList();
    ReadOptions options = isCurrent ? ReadOptions.getDefaultInstance() : MemberStatuses.LOCAL;
    List<Optional<Sight>> sights = new ArrayList<>(keys.size());
    List<Integer> undecided = new ArrayList<>();
    for (Optional<MemberStatus> status :
        statuses.read(store, conversations, member, options, context)) {
      // A partition that does not answer must fail only its own results, which the read does.
      if (status.filter(MemberStatus::hasRoster).isEmpty()) {
        undecided.add(sights.size());
      }
      sights.add(status.flatMap(known -> known.sight(Sight.NONE)));
    }
    Memberships.@Nullable Known[] recorded =
        memberships.find(
            records,
            user,
            undecided.stream().map(keys::get).toList(),
            store.options().getSequenceMode(),
            context);
    for (int i = 0; i < recorded.length; i++) {
      sights.set(
          undecided.get(i),
          Optional.ofNullable(recorded[i])
              .flatMap(known -> MemberStatus.NO_ROSTER.sight(known.sight())));
    }
    return sights;
  }
}
