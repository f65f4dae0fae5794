package io.tideline.server.courier;

import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.NamedMember;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;

/** The first page of members of the legs that were used last. Most legs have no other. */
final class Rosters {
  /** Some 600 groups of 50 for each GiB of heap. */
  private static final long BYTES_MAX = Runtime.getRuntime().maxMemory() / 128;

  // What the parsed messages take of the heap.
  private static final int MEMBER_BYTES = 200;
  private static final int PERIOD_BYTES = 56;

  private record Cached(MemberPage.Of which, long version, MemberPage page, long bytes) {}

  private final LinkedHashMap<Leg, Cached> pages = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;

  /** The members as of this version of them, or a later one. */
  MemberPage page(ReadView view, Leg leg, MemberPage.Of which, UserRange users, long version)
      throws IOException {
    // The page of a narrower range does not know whether the leg has more members.
    boolean isFirst =
        Arrays.equals(users.start(), leg.users.start())
            && Arrays.equals(users.end(), leg.users.end());
    Cached cached = isFirst ? pages.get(leg) : null;
    if (cached != null && cached.which == which && cached.version >= version) {
      return cached.page;
    }
    MemberPage page =
        MemberPage.read(view, which, leg.conversation.key, users, MemberPage.MEMBERS_MAX);
    if (isFirst) {
      keep(leg, which, page, version);
    }
    return page;
  }

  void keep(Leg leg, MemberPage.Of which, MemberPage page, long version) {
    remove(leg);
    long size = 0;
    for (NamedMember member : page.members()) {
      size +=
          MEMBER_BYTES
              + member.getUser().size()
              + (long) PERIOD_BYTES
                  * (member.getState().getPeriodsCount() + member.getState().getHiddenCount());
    }
    pages.put(leg, new Cached(which, version, page, size));
    bytes += size;
    while (bytes > BYTES_MAX) {
      bytes -= pages.pollFirstEntry().getValue().bytes;
    }
  }

  void remove(Leg leg) {
    Cached cached = pages.remove(leg);
    if (cached != null) {
      bytes -= cached.bytes;
    }
  }
}
