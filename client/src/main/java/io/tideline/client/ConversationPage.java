package io.tideline.client;

import com.google.protobuf.ByteString;
import java.util.List;

/** One page of a conversation list. Immutable. */
public final class ConversationPage {

  private final List<Conversation> conversations;
  private final ByteString nextPageToken;

  ConversationPage(List<Conversation> conversations, ByteString nextPageToken) {
    this.conversations = List.copyOf(conversations);
    this.nextPageToken = nextPageToken;
  }

  /** The newest last message first. Timelines that could not be read end every page. */
  public List<Conversation> conversations() {
    return conversations;
  }

  public boolean hasMore() {
    return !nextPageToken.isEmpty();
  }

  /** For {@link ConversationListSpec#withPageToken}; empty after the last page. */
  public byte[] nextPageToken() {
    return nextPageToken.toByteArray();
  }
}
