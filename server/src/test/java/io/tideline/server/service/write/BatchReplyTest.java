package io.tideline.server.service.write;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.BatchAppendResponse;
import io.tideline.server.command.result.AppendResult.Appended;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Outcomes;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class BatchReplyTest {

  private static final int ITEMS = 500;

  private final Random random = new Random(1);

  @Test
  void hasTheBytesThatProtobufWrites() {
    BatchReply reply = new BatchReply(ITEMS);
    BatchAppendResponse.Builder expected = BatchAppendResponse.newBuilder();
    for (int place = ITEMS - 1; place >= 0; place--) {
      if (random.nextInt(10) == 0) {
        Failure failure = Outcomes.unknown("x".repeat(random.nextInt(200)));
        reply.failed(failure, List.of(place));
        expected.addResultsBuilder(0).setError(ErrorMapper.toItemError(failure));
      } else {
        Appended appended =
            new Appended(number(), number(), number(), random.nextBoolean(), number());
        ByteString token = ByteString.copyFromUtf8("t".repeat(1 + random.nextInt(150)));
        reply.appended(place, appended, token.toByteArray());
        expected.addResultsBuilder(0).setOk(TimelineWrites.response(appended, token));
      }
    }
    assertThat(reply.toReply().bytes()).isEqualTo(expected.build().toByteArray());
  }

  private long number() {
    return random.nextInt(4) == 0 ? 0 : random.nextLong() >> random.nextInt(Long.SIZE);
  }
}
