package io.tideline.client;

import static io.tideline.client.EntryReader.DELIMITED;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SyncResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the replies of Scan and Sync straight into the client's entries. To make protobuf's objects
 * first, with a map in each, and ours from those took most of a client's time for a page.
 *
 * <p>What is rare is left to the generated parsers. {@code EntryPagesTest} compares the two ways.
 */
final class EntryPages {

  /** Entries of one timeline; the error is null unless that is one of a Sync that has failed. */
  record Part(List<Entry> entries, Coverage coverage, @Nullable ItemError error) {}

  /** A reply; one of Scan has one part. */
  record Reply(List<Part> parts, ByteString sessionToken) {}

  static final MethodDescriptor.Marshaller<ByteString> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString reply) {
          return reply.newInput();
        }

        @Override
        public ByteString parse(InputStream reply) {
          try {
            if (!(reply instanceof KnownLength)) {
              return UnsafeByteOperations.unsafeWrap(reply.readAllBytes());
            }
            byte[] bytes = new byte[reply.available()];
            if (reply.readNBytes(bytes, 0, bytes.length) < bytes.length) {
              throw new IOException("a reply is shorter than its length");
            }
            return UnsafeByteOperations.unsafeWrap(bytes);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  // Tags: a field's number, then three bits of its type.
  private static final int SCAN_ENTRY = ScanResponse.ENTRIES_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SCAN_COVERAGE = ScanResponse.COVERAGE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SCAN_TOKEN = ScanResponse.SESSION_TOKEN_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SYNC_RESULT = SyncResponse.RESULTS_FIELD_NUMBER << 3 | DELIMITED;
  private static final int SYNC_TOKEN = SyncResponse.SESSION_TOKEN_FIELD_NUMBER << 3 | DELIMITED;
  private static final int RESULT_ENTRY =
      io.tideline.proto.v1.SyncResult.ENTRIES_FIELD_NUMBER << 3 | DELIMITED;
  private static final int RESULT_COVERAGE =
      io.tideline.proto.v1.SyncResult.COVERAGE_FIELD_NUMBER << 3 | DELIMITED;
  private static final int RESULT_ERROR =
      io.tideline.proto.v1.SyncResult.ERROR_FIELD_NUMBER << 3 | DELIMITED;

  private final EntryReader reader;
  private final CodedInputStream in;

  private EntryPages(ByteString reply) {
    this.reader = new EntryReader(reply);
    this.in = reader.in();
  }

  /** The same method, with replies that stay encoded. */
  static <Q> MethodDescriptor<Q, ByteString> unparsed(MethodDescriptor<Q, ?> method) {
    return method.toBuilder(method.getRequestMarshaller(), BYTES).build();
  }

  static Reply scan(ByteString reply) {
    try {
      return new EntryPages(reply).scan();
    } catch (IOException e) {
      throw EntryReader.unreadable(e);
    }
  }

  static Reply sync(ByteString reply) {
    try {
      return new EntryPages(reply).sync();
    } catch (IOException e) {
      throw EntryReader.unreadable(e);
    }
  }

  private Reply scan() throws IOException {
    List<Entry> entries = new ArrayList<>();
    var coverage = io.tideline.proto.v1.Coverage.newBuilder();
    ByteString token = ByteString.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case SCAN_ENTRY -> entries.add(reader.entry());
        case SCAN_COVERAGE -> in.readMessage(coverage, ExtensionRegistryLite.getEmptyRegistry());
        case SCAN_TOKEN -> token = in.readBytes();
        default -> reader.skip(tag);
      }
    }
    return new Reply(
        List.of(new Part(entries, WireEntries.fromWire(coverage.build()), null)), token);
  }

  private Reply sync() throws IOException {
    List<Part> parts = new ArrayList<>();
    ByteString token = ByteString.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case SYNC_RESULT -> parts.add(result());
        case SYNC_TOKEN -> token = in.readBytes();
        default -> reader.skip(tag);
      }
    }
    return new Reply(parts, token);
  }

  private Part result() throws IOException {
    int outer = reader.enter();
    List<Entry> entries = new ArrayList<>();
    var coverage = io.tideline.proto.v1.Coverage.newBuilder();
    ItemError error = null;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case RESULT_ENTRY -> entries.add(reader.entry());
        case RESULT_COVERAGE -> in.readMessage(coverage, ExtensionRegistryLite.getEmptyRegistry());
        case RESULT_ERROR ->
            error = in.readMessage(ItemError.parser(), ExtensionRegistryLite.getEmptyRegistry());
        default -> reader.skip(tag);
      }
    }
    in.popLimit(outer);
    return new Part(entries, WireEntries.fromWire(coverage.build()), error);
  }
}
