package io.tideline.server.access;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What a method's line in the audit log has. {@link AuditRules} makes one for each. */
sealed interface AuditRule {

  /**
   * Of a call about content: the {@linkplain NamedIdentifiers timelines and users} that its request
   * names. An erasure redacts both.
   *
   * @param use what a request can learn
   * @param reply its type if the server chooses the timelines; the line then has those too
   */
  record OfContent(Function<Message, ContentUse> use, @Nullable Descriptor reply)
      implements AuditRule {}

  /**
   * Of a change of stores, partitions or accounts: its request as text. An erasure redacts a
   * timeline's identifier in it, and nothing else. So the text must have no user and no content.
   */
  record OfChange(Function<Message, String> text) implements AuditRule {}
}
