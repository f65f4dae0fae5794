package io.tideline.server.service.call;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes of a request's bytes what its handler takes: reserves the memory for that first, and shows
 * the request to the call's permit last.
 *
 * <p>Threading: immutable.
 *
 * @param <Q> what the handler takes
 */
public final class RequestReader<Q> {

  /** Reads the usual requests of a method without protobuf's objects. */
  public interface Shortcut<Q> {
    /** The request, which the permit has accepted; null if it is left to protobuf. */
    @Nullable Q read(byte[] bytes, CallContext context);
  }

  /**
   * Requests up to this size, usual batches of messages among them, are some milliseconds' work and
   * wait for no turn.
   */
  private static final int ORDINARY_BYTES_MAX = 512 << 10;

  /** The same for their objects: 10,000 inboxes are few bytes, but much work. */
  private static final int ORDINARY_OBJECT_BYTES_MAX = 1_536 << 10;

  private final Message prototype;
  private final Parser<? extends Message> parser;
  private final ObjectSize objects;
  private final Function<Message, Q> fromParsed;
  private final Shortcut<Q> shortcut;

  private RequestReader(Message prototype, Function<Message, Q> fromParsed, Shortcut<Q> shortcut) {
    this.prototype = prototype;
    // Fields it does not know would be kept, each of five bytes in three hundred of heap.
    this.parser = DiscardUnknownFieldsParser.wrap(prototype.getParserForType());
    this.objects = ObjectSize.of(prototype.getDescriptorForType());
    this.fromParsed = fromParsed;
    this.shortcut = shortcut;
  }

  /** Of messages of the prototype's type. */
  public static <Q extends Message> RequestReader<Q> of(Q prototype) {
    return of(prototype, parsed -> parsed, (bytes, context) -> null);
  }

  /**
   * Of a method whose handler takes something else than the message.
   *
   * @param shortcut makes no more objects than parsing would
   */
  @SuppressWarnings("unchecked")
  public // A prototype's parser makes messages of its type.
  static <M extends Message, Q> RequestReader<Q> of(
      M prototype, Function<M, Q> fromParsed, Shortcut<Q> shortcut) {
    return new RequestReader<>(prototype, parsed -> fromParsed.apply((M) parsed), shortcut);
  }

  /** Refuses bytes that are no such request, and requests that the caller may not make. */
  public Q read(byte[] bytes, CallContext context) throws InterruptedException {
    boolean isLarge = bytes.length > ORDINARY_BYTES_MAX;
    if (isLarge) {
      context.beginHeavyWork();
    }
    long objectBytes = objects.measure(bytes, bytes.length);
    context.reserve(objectBytes);
    if (!isLarge && objectBytes > ORDINARY_OBJECT_BYTES_MAX) {
      context.beginHeavyWork();
    }
    Q usual = shortcut.read(bytes, context);
    if (usual != null) {
      return usual;
    }
    try {
      Message request = parser.parseFrom(bytes);
      context.permit().accept(request, bytes.length);
      return fromParsed.apply(request);
    } catch (InvalidProtocolBufferException e) {
      throw WireDiagnosis.of(prototype.getDescriptorForType(), bytes).toException();
    }
  }
}
