package io.tideline.lab.bench.peers;

/** The message keys of Tideline's writes. Public for {@link BaselineClient}. */
public enum Keys {
  NONE,
  /** The client makes them up. */
  GENERATED,
  /** The caller gives a random UUID. */
  CALLERS
}
