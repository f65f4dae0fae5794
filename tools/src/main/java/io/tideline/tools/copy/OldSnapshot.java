package io.tideline.tools.copy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.inspect.TimelineKeys;
import io.tideline.proto.internal.v1.DescribeSnapshotRequest;
import io.tideline.proto.internal.v1.OfferSnapshotRequest;
import io.tideline.proto.internal.v1.ReadSnapshotRequest;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.proto.internal.v1.SnapshotServiceGrpc;
import io.tideline.proto.internal.v1.WithdrawSnapshotRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;

/**
 * A snapshot of a partition that a node of 0.1 offers, as it would to another member. The tables
 * are read where they are; their format is still the present one, but the manifest's is not.
 *
 * <p>Calls fail with {@link StatusRuntimeException}. Lifetime: {@link #close} withdraws the offer.
 */
final class OldSnapshot implements AutoCloseable {

  /** The node flushes before it offers, and it sends at a limited rate. */
  private static final Duration CALL_MAX = Duration.ofMinutes(2);

  /** What the node gives in one call. */
  private static final int CHUNK_BYTES_MAX = 1 << 20;

  private final Channel node;
  private final long partitionId;
  private final String snapshotId;

  OldSnapshot(Channel node, long partitionId) {
    this.node = node;
    this.partitionId = partitionId;
    String uri =
        ReplicaServiceGrpc.newBlockingStub(node)
            .withDeadlineAfter(CALL_MAX)
            .offerSnapshot(OfferSnapshotRequest.newBuilder().setPartitionId(partitionId).build())
            .getUri();
    snapshotId = uri.substring(uri.lastIndexOf('/') + 1);
  }

  void addTablesTo(TimelineKeys keys) throws IOException {
    DescribeSnapshotRequest request =
        DescribeSnapshotRequest.newBuilder()
            .setPartitionId(partitionId)
            .setSnapshotId(snapshotId)
            .build();
    for (SnapshotFile file : snapshots().describeSnapshot(request).getFilesList()) {
      if (FileNames.tableId(file.getName()).isPresent()) {
        ByteBuffer engine = file.getEngineId().asReadOnlyByteBuffer();
        UUID engineId = new UUID(engine.getLong(), engine.getLong());
        keys.add(new RemoteFile(file), Path.of(file.getName()), engineId, file.getFileId());
      }
    }
  }

  private SnapshotServiceGrpc.SnapshotServiceBlockingStub snapshots() {
    return SnapshotServiceGrpc.newBlockingStub(node).withDeadlineAfter(CALL_MAX);
  }

  @Override
  public void close() {
    var _ =
        snapshots()
            .withdrawSnapshot(
                WithdrawSnapshotRequest.newBuilder()
                    .setPartitionId(partitionId)
                    .setSnapshotId(snapshotId)
                    .build());
  }

  /** Read-only. Its reader verifies the checksums of what it reads. */
  private final class RemoteFile implements StorageFile {
    private final SnapshotFile file;

    RemoteFile(SnapshotFile file) {
      this.file = file;
    }

    @Override
    public int read(ByteBuffer to, long position) throws IOException {
      int read = 0;
      while (to.hasRemaining() && position + read < size()) {
        ReadSnapshotRequest request =
            ReadSnapshotRequest.newBuilder()
                .setPartitionId(partitionId)
                .setSnapshotId(snapshotId)
                .setName(file.getName())
                .setOffset(position + read)
                .setLength(Math.min(to.remaining(), CHUNK_BYTES_MAX))
                .build();
        ByteString chunk = snapshots().readSnapshot(request).getData();
        if (chunk.isEmpty()) {
          throw new IOException(file.getName() + " has no bytes at " + request.getOffset());
        }
        chunk.copyTo(to);
        read += chunk.size();
      }
      return read;
    }

    @Override
    public long size() {
      return file.getSize();
    }

    @Override
    public void write(ByteBuffer from, long position) {
      throw readOnly();
    }

    @Override
    public void force() {
      throw readOnly();
    }

    @Override
    public void setSize(long size) {
      throw readOnly();
    }

    private UnsupportedOperationException readOnly() {
      return new UnsupportedOperationException(file.getName() + " belongs to a snapshot");
    }

    @Override
    public void close() {}
  }
}
