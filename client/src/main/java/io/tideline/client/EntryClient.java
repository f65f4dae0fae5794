package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Reads {@link FullEntry full entries}. Get it from {@link TidelineClient#entries()}.
 *
 * <p>Thread-safe. Its methods block, and throw {@link TidelineException}.
 */
public final class EntryClient {
  private final Caller caller;
  private final CallSettings settings;

  EntryClient(Caller caller, CallSettings settings) {
    this.caller = caller;
    this.settings = settings;
  }

  /** As {@link TidelineClient#get}. */
  public Optional<FullEntry> get(TimelineKey timeline, long sequenceId) {
    return Caller.await(get(timeline, sequenceId, FullEntry::new), false);
  }

  <E> CompletableFuture<Optional<E>> get(
      TimelineKey timeline, long sequenceId, Function<io.tideline.proto.v1.Entry, E> fromWire) {
    GetRequest request =
        GetRequest.newBuilder()
            .setStore(timeline.store())
            .setTimeline(WireValues.toWire(timeline.identifier()))
            .setSequenceId(sequenceId)
            .setRead(settings.readOptions())
            .build();
    return Futures.absentIf(
        ErrorCode.ENTRY_NOT_FOUND,
        caller.call(
            TimelineServiceGrpc.getGetMethod(),
            request,
            WriteKind.READ,
            timeline.store(),
            settings),
        response -> {
          settings.saw(response.getSessionToken());
          return fromWire.apply(response.getEntry());
        });
  }

  /** As {@link TidelineClient#scanPage}. */
  public FullPage scanPage(ScanSpec spec) {
    return Caller.await(
        caller.read(
            WireReads.SCAN,
            WireReads.scan(spec, settings.readOptions()),
            spec.timeline().store(),
            settings,
            bytes -> page(spec, bytes)),
        false);
  }

  private FullPage page(ScanSpec spec, ByteString bytes) {
    ScanResponse reply;
    try {
      reply = ScanResponse.parseFrom(bytes);
    } catch (IOException e) {
      throw EntryReader.unreadable(e);
    }
    settings.saw(reply.getSessionToken());
    return new FullPage(
        reply.getEntriesList().stream()
            .map(FullEntry::new)
            // A node older than 0.5 sends all kinds.
            .filter(one -> !spec.isMessagesOnly() || one.entry().kind() == EntryKind.MESSAGE)
            .toList(),
        WireEntries.fromWire(reply.getCoverage()));
  }
}
