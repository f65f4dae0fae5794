package io.tideline.server.access;

import com.google.protobuf.Message;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Need;
import java.util.List;
import java.util.function.Supplier;

/**
 * What one call may do. Each question is answered by the accounts as they are at that moment;
 * methods that require something throw an {@link AccessRefusal}. No method blocks.
 *
 * <p>Threading: safe for many threads.
 */
public interface Permit {
  /** Of every call to an open node. */
  Permit OPEN = new OpenPermit();

  /** As {@link Caller#name}. */
  String callerName();

  /** Whose share of the node's memory the call counts against. */
  default String shareName() {
    return callerName();
  }

  /** What holds for the caller when rights are enforced. */
  List<Grant> grants();

  /** Whether headers that nodes send to each other are to be believed. */
  boolean isOfANode();

  /** The request is there, and nothing was done yet: requires the right on the store it names. */
  void accept(Message request, int requestBytes);

  /**
   * As above, of a request about a store's content that was not parsed.
   *
   * @param request makes one with its store and timelines, if the audit log needs that
   */
  default void accept(String store, Supplier<Message> request, int requestBytes) {
    accept(request.get(), requestBytes);
  }

  /** Requires the method's right on a store, whether it exists or not. */
  void requireStore(String store);

  /** Requires a right on the cluster beside the method's own, because of what is asked. */
  default void requireAlso(Need need) {
    requireAlso(need, "");
  }

  /** As above, of a right on a store. */
  void requireAlso(Need need, String store);

  /** Whether an answer may tell of a store what needs so much. */
  boolean allows(Need need, String store);

  /** Adds to the call's line in the audit log, if it has one. */
  void note(String name, String value);

  /** The call has this encoded reply, whose timelines its line in the audit log may need. */
  default void replies(byte[] reply, int size) {}

  /**
   * The call is answered, or its stream is open.
   *
   * @param code gRPC status code by name
   */
  void answered(String code, long replyBytes);

  /** Counts a further read of a batch as a call; false if the caller's limits allow none now. */
  boolean takeAnotherCall();

  /** Takes one of the account's tails; what is returned gives it back, once. */
  Runnable takeTail();

  /** Requires that the account's limit of bytes allows a stream to send more. */
  void requireBytes();

  /** A stream has sent so much. */
  void sent(long bytes);
}
