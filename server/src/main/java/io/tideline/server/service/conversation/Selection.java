package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.service.call.CallContext;
import java.util.List;

/** The timelines that a request selects, in parts of at most a thousand. Each comes once. */
interface Selection {

  /**
   * @param malformed timelines whose membership record cannot be understood
   * @param examined how many timelines or records were looked at
   * @param nextToken empty after the last part
   */
  record Part(
      List<Candidate> candidates,
      List<Candidate> malformed,
      int examined,
      ByteString nextToken,
      ByteString sessionToken) {}

  /**
   * @param token of the part before; empty for the first
   */
  Part part(ByteString token, ReadOptions read, CallContext context) throws Exception;

  /** Whether no later part has a timeline that is listed before this position. */
  default boolean hasOfferedAllBefore(Position position) {
    return false;
  }
}
