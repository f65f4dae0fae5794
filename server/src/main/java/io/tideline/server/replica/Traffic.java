package io.tideline.server.replica;

/** What a replica has served: in all or a second, as the context says. */
public record Traffic(double writes, double reads, double bytes) {

  public static final Traffic NONE = new Traffic(0, 0, 0);

  public Traffic plus(Traffic other) {
    return new Traffic(writes + other.writes, reads + other.reads, bytes + other.bytes);
  }

  public Traffic times(double factor) {
    return new Traffic(writes * factor, reads * factor, bytes * factor);
  }

  /** Roughly what {@link PartitionLoad} counts for it. */
  public double load() {
    return writes + PartitionLoad.READ_COST * reads + bytes / PartitionLoad.BYTES_PER_COST;
  }
}
