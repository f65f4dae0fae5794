package io.tideline.tools.transfer;

import io.tideline.client.Message;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LogRecord;
import io.tideline.tools.chat.MalformedLineException;

/**
 * Refuses a line that the node would refuse, so that it can be skipped like any bad line.
 *
 * @param bytesMax what the node allows a message, 0 if that is not known
 */
record SizeLimit(int bytesMax, boolean isDated) {
  /** No message is this many times as long as its line. */
  private static final int GROWTH_MAX = 16;

  boolean mayRefuse(LogRecord record) {
    return bytesMax != 0 && (long) record.bytes().length * GROWTH_MAX >= bytesMax;
  }

  void check(LogRecord record, ChatMessage chat) throws MalformedLineException {
    if (!mayRefuse(record)) {
      return;
    }
    Message message = ChatMapping.forConversation(chat, isDated);
    if (message.encodedBytes() > bytesMax) {
      throw new MalformedLineException(
          "its message takes "
              + message.encodedBytes()
              + " bytes, more than the "
              + bytesMax
              + " of the node's limits.message_bytes_max");
    }
  }
}
