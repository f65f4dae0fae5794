package io.tideline.client;

import io.tideline.proto.v1.JobInfo;
import io.tideline.proto.v1.JobKind;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;

/** A long job, as it was when its node was asked. Its texts are for people. Immutable. */
public final class Job {

  /** What a job does. Later versions may add kinds. */
  public enum Kind {
    BACKUP(JobKind.JOB_KIND_BACKUP),
    RESTORE(JobKind.JOB_KIND_RESTORE),
    /** One node's part of {@link AdminClient#compact}. */
    COMPACTION(JobKind.JOB_KIND_COMPACTION),
    ERASURE(JobKind.JOB_KIND_ERASURE),
    /** One that this client does not know. */
    UNKNOWN(JobKind.JOB_KIND_UNSPECIFIED);

    final JobKind wire;

    Kind(JobKind wire) {
      this.wire = wire;
    }
  }

  /** Where a job stands. Later versions may add states of jobs that have not ended. */
  public enum State {
    /** It works, or waits for something. */
    RUNNING,
    /** It was cancelled, and cleans up. */
    CANCELLING,
    SUCCEEDED,
    FAILED,
    CANCELLED
  }

  private final JobInfo wire;

  Job(JobInfo wire) {
    this.wire = wire;
  }

  /** Unique in the cluster. */
  public String id() {
    return wire.getJobId();
  }

  /** What it does. */
  public Kind kind() {
    return Arrays.stream(Kind.values())
        .filter(kind -> kind.wire == wire.getKind())
        .findFirst()
        .orElse(Kind.UNKNOWN);
  }

  /** Where it stands. */
  public State state() {
    return switch (wire.getState()) {
      case JOB_STATE_RUNNING, JOB_STATE_UNSPECIFIED, UNRECOGNIZED -> State.RUNNING;
      case JOB_STATE_CANCELLING -> State.CANCELLING;
      case JOB_STATE_SUCCEEDED -> State.SUCCEEDED;
      case JOB_STATE_FAILED -> State.FAILED;
      case JOB_STATE_CANCELLED -> State.CANCELLED;
    };
  }

  /** Whether its state is final. */
  public boolean hasEnded() {
    return state() != State.RUNNING && state() != State.CANCELLING;
  }

  /** The node that runs it; empty for an erasure, which the whole cluster works on. */
  public String nodeId() {
    return wire.getNodeId();
  }

  /** What it works on: a store or a target. */
  public String subject() {
    return wire.getSubject();
  }

  /** When it was asked for. */
  public Instant startTime() {
    return Instant.ofEpochMilli(wire.getStartTimeMs());
  }

  /** Empty while it runs, and for erasures. */
  public Optional<Instant> endTime() {
    return Optional.of(wire.getEndTimeMs()).filter(ms -> ms != 0).map(Instant::ofEpochMilli);
  }

  /** What it does or waits for; once it has succeeded, its result. */
  public String progress() {
    return wire.getProgress();
  }

  /** How far its present step is, from 0 to 1, if that is known. */
  public OptionalDouble fraction() {
    return wire.hasFraction() ? OptionalDouble.of(wire.getFraction()) : OptionalDouble.empty();
  }

  /** Why it has failed; else empty. */
  public String error() {
    return wire.getError();
  }

  /** Those of a restore's plan. Without the right SECURE, one that says that there are some. */
  public List<String> warnings() {
    return List.copyOf(wire.getWarningsList());
  }

  /** Why it cannot be cancelled; empty if it can. */
  public String whyNotCancellable() {
    return wire.getWhyNotCancellable();
  }

  @Override
  public String toString() {
    return id() + " " + state();
  }
}
