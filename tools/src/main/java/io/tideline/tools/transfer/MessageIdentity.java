package io.tideline.tools.transfer;

import io.tideline.tools.chat.ChatMessage;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;

/**
 * What makes two messages the same: conversation, sender, time and text, as a digest of 128 bits.
 * Further fields do not count, because reactions and the like change between two exports.
 *
 * @param fingerprint the first half, by which messages are compared. Between two sets of a million,
 *     a false match has a chance of one in 10^7
 * @param rest the second half
 */
record MessageIdentity(long fingerprint, long rest) {

  private static final ThreadLocal<MessageDigest> SHA_256 =
      ThreadLocal.withInitial(LineKeys::sha256);

  static MessageIdentity of(ChatMessage chat) {
    byte[] conversation = chat.conversation().getBytes(StandardCharsets.UTF_8);
    byte[] sender = chat.sender().getBytes(StandardCharsets.UTF_8);
    byte[] text = chat.text().getBytes(StandardCharsets.UTF_8);
    ByteBuffer fields =
        ByteBuffer.allocate(
            3 * Integer.BYTES + conversation.length + sender.length + text.length + Long.BYTES);
    fields.putInt(conversation.length).put(conversation);
    fields.putInt(sender.length).put(sender);
    fields.putInt(text.length).put(text);
    fields.putLong(chat.timeMillis());
    ByteBuffer bytes = ByteBuffer.wrap(SHA_256.get().digest(fields.array()));
    return new MessageIdentity(bytes.getLong(), bytes.getLong());
  }

  /** 22 characters. */
  String text() {
    byte[] bytes = ByteBuffer.allocate(2 * Long.BYTES).putLong(fingerprint).putLong(rest).array();
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
