package io.tideline.server.service.tail;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.CursorPage;
import io.tideline.proto.internal.v1.CursorQuery;
import io.tideline.proto.internal.v1.ReadCursorsResponse;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Marshallers.Reply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which cursors a tail of all readers reads. */
final class CursorFeedTest {

  private final List<CursorQuery> asked = new ArrayList<>();
  private final CursorFeed feed =
      new CursorFeed(
          TailCursorsRequest.newBuilder().addTimelines(timeline("group")).build(),
          (request, _) -> {
            asked.add(request.getQueries(0));
            return Reply.of(
                ReadCursorsResponse.newBuilder()
                    .addPages(CursorPage.newBuilder().setEpoch(0))
                    .build());
          },
          1);

  @BeforeEach
  void list() throws Exception {
    take(read());
    assertThat(asked.getLast().hasPageToken()).isTrue();
  }

  private Feed.Page read() throws Exception {
    CallContext context =
        new CallContext(null, 1_000, new CallMemory(1 << 24, MonotonicClock.SYSTEM));
    return feed.next(List.of(0), ReadOptions.getDefaultInstance()).make(context);
  }

  private static Feed.Left take(Feed.Page page) {
    return page.take(0, ByteString.EMPTY, _ -> {});
  }

  @Test
  void aCheckWithoutNewsReadsNoCursor() throws Exception {
    take(read());
    assertThat(asked.getLast())
        .isEqualTo(CursorQuery.newBuilder().setTimeline(timeline("group")).build());
  }

  @Test
  void readersAreReadAgainAfterAReadThatWasNotTakenOrThatTheirMoveOvertook() throws Exception {
    feed.note(0, List.of("ana", "bob"));
    var _ = read();
    Feed.Page again = read();
    assertThat(asked.getLast().getReadersList()).containsExactlyInAnyOrder("ana", "bob");

    feed.note(0, List.of("ana"));
    assertThat(take(again)).isEqualTo(Feed.Left.MORE);
    assertThat(take(read())).isEqualTo(Feed.Left.NOTHING);
    assertThat(asked.getLast().getReadersList()).containsExactly("ana");
  }

  @Test
  void tooManyWaitingReadersAreListedInstead() throws Exception {
    for (int i = 0; i <= TimelineWatchers.News.READERS_MAX; i++) {
      feed.note(0, List.of("r" + i));
    }
    take(read());
    assertThat(asked.getLast().hasPageToken()).isTrue();

    feed.note(0, List.of("ana"));
    take(read());
    assertThat(asked.getLast().getReadersList()).containsExactly("ana");
  }
}
