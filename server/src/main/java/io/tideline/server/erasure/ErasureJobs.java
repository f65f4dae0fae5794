package io.tideline.server.erasure;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.ErasureImage;
import io.tideline.proto.internal.v1.EndedErasure;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.proto.v1.JobInfo;
import io.tideline.proto.v1.JobKind;
import io.tideline.proto.v1.JobState;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes erasures as jobs. The catalog has their state, so they outlast any node, and every node
 * knows them. Only the nodes that work on one know what it waits for.
 */
public final class ErasureJobs {

  private ErasureJobs() {}

  public static String jobId(long erasureId) {
    return "erasure-" + erasureId;
  }

  /** The open erasures, and the complete ones that the catalog remembers. */
  public static List<JobInfo> list(CatalogImage catalog, Eraser eraser) {
    List<JobInfo> jobs = new ArrayList<>();
    for (OpenErasure open : catalog.erasures().open()) {
      jobs.add(
          describe(catalog, ErasureImage.idOf(open), open.getStoreId())
              .setState(JobState.JOB_STATE_RUNNING)
              .setProgress(eraser.progress(open.getStoreId()).map(Progress::describe).orElse(""))
              .setWhyNotCancellable("an erasure cannot be undone, so the cluster completes it")
              .build());
    }
    for (EndedErasure ended : catalog.erasures().settings().getEndedList()) {
      jobs.add(
          describe(catalog, ended.getErasureId(), ended.getStoreId())
              .setState(JobState.JOB_STATE_SUCCEEDED)
              .setWhyNotCancellable("it has ended")
              .build());
    }
    return jobs;
  }

  /** The id of an erasure is its time. */
  private static JobInfo.Builder describe(CatalogImage catalog, long erasureId, long storeId) {
    return JobInfo.newBuilder()
        .setJobId(jobId(erasureId))
        .setKind(JobKind.JOB_KIND_ERASURE)
        .setSubject(
            catalog.find(storeId).map(store -> "store " + store.name()).orElse("a purged store"))
        .setStartTimeMs(erasureId);
  }
}
