package io.tideline.server.service.admin;

/** Estimated entries and their bytes, and how many of them lower limits would remove. */
record Amounts(double entries, double bytes, double removedEntries, double removedBytes) {

  static final Amounts NONE = new Amounts(0, 0, 0, 0);

  Amounts plus(Amounts other, double times) {
    return new Amounts(
        entries + times * other.entries,
        bytes + times * other.bytes,
        removedEntries + times * other.removedEntries,
        removedBytes + times * other.removedBytes);
  }
}
