package io.tideline.client;

import java.util.List;

/**
 * What {@link JobClient#list} has found.
 *
 * @param jobs those that have not ended first; otherwise the newest first
 * @param hasMore whether the limit has left some out
 * @param silentNodeIds nodes whose jobs are missing, because they did not answer
 */
public record JobList(List<Job> jobs, boolean hasMore, List<String> silentNodeIds) {

  /** Copies the lists. */
  public JobList {
    jobs = List.copyOf(jobs);
    silentNodeIds = List.copyOf(silentNodeIds);
  }
}
