package io.tideline.tools.copy;

import com.google.protobuf.ByteString;
import io.tideline.client.HeadResult;
import io.tideline.client.Identifier;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.Value;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

/**
 * The heads of a store of version 0.1, in the order of their identifiers. The identifiers wait in a
 * temporary file, because a node withdraws a snapshot that is not read for a minute.
 *
 * <p>Threading: confined.
 */
final class OldHeads implements Iterator<TimelineHead>, Closeable {

  /** So many of the longest identifiers fit into one call. */
  private static final int TIMELINES_PER_CALL = 100;

  private final TidelineClient client;
  private final String store;
  private final DataInputStream keys;
  private long keysLeft;
  private Iterator<TimelineHead> page = Collections.emptyIterator();

  private OldHeads(TidelineClient client, String store, FileChannel file) {
    this.client = client;
    this.store = store;
    keys = new DataInputStream(new BufferedInputStream(Channels.newInputStream(file)));
  }

  static OldHeads list(OldCluster cluster, TidelineClient client, String store, List<Value> prefix)
      throws IOException {
    FileChannel file =
        FileChannel.open(
            Files.createTempFile("tideline-copy", ".keys"),
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
    try {
      OldHeads heads = new OldHeads(client, store, file);
      var out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
      cluster.listTimelines(
          store,
          IdentifierCodec.encodePrefix(prefix.stream().map(OldHeads::toWire).toList()),
          key -> {
            out.writeShort(key.length);
            out.write(key);
            heads.keysLeft++;
          });
      out.flush();
      file.position(0);
      return heads;
    } catch (IOException | RuntimeException failure) {
      file.close();
      throw failure;
    }
  }

  @Override
  public boolean hasNext() {
    while (!page.hasNext() && keysLeft > 0) {
      List<Identifier> timelines = new ArrayList<>();
      for (; keysLeft > 0 && timelines.size() < TIMELINES_PER_CALL; keysLeft--) {
        timelines.add(readIdentifier());
      }
      page =
          client.heads(store, timelines).stream()
              .map(HeadResult::orThrow)
              .filter(TimelineHead::exists)
              .iterator();
    }
    return page.hasNext();
  }

  @Override
  public TimelineHead next() {
    var _ = hasNext();
    return page.next();
  }

  private Identifier readIdentifier() {
    try {
      byte[] key = keys.readNBytes(keys.readUnsignedShort());
      return Identifier.ofValues(
          IdentifierCodec.decode(key).stream().map(OldHeads::fromWire).toList());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static Value fromWire(IdentifierValue field) {
    return switch (field.getKindCase()) {
      case STRING_VALUE -> Value.of(field.getStringValue());
      case INT64_VALUE -> Value.of(field.getInt64Value());
      case BYTES_VALUE -> Value.of(field.getBytesValue().toByteArray());
      case KIND_NOT_SET -> throw new IllegalArgumentException("a field without a value");
    };
  }

  private static IdentifierValue toWire(Value field) {
    IdentifierValue.Builder wire = IdentifierValue.newBuilder();
    return switch (field) {
      case Value.Text(String text) -> wire.setStringValue(text).build();
      case Value.Int64(long number) -> wire.setInt64Value(number).build();
      case Value.Bytes(byte[] bytes) -> wire.setBytesValue(ByteString.copyFrom(bytes)).build();
      default -> throw new IllegalArgumentException(field + " is no field of an identifier");
    };
  }

  @Override
  public void close() throws IOException {
    keys.close();
  }
}
