package io.tideline.server.backup.repository;

/** Hears how far long work has come. */
@FunctionalInterface
public interface ProgressListener {
  ProgressListener NONE = (_, _) -> {};

  void update(long done, long total);
}
