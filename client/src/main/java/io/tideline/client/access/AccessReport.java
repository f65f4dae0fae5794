package io.tideline.client.access;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * How near a cluster is to enforcing rights.
 *
 * @param modes of the nodes that answered, by their ids in order
 * @param offences of all of them, at most 200 of each, the newest first
 * @param silentNodeIds nodes that did not answer
 * @param plainNodeIds nodes that still talk to others in plain text; rights cannot be enforced
 *     while there are any
 */
public record AccessReport(
    Map<String, AccessMode> modes,
    List<Offence> offences,
    List<String> silentNodeIds,
    List<String> plainNodeIds) {
  /** Keeps copies of the collections. */
  public AccessReport {
    modes = Collections.unmodifiableMap(new TreeMap<>(modes));
    offences = List.copyOf(offences);
    silentNodeIds = List.copyOf(silentNodeIds);
    plainNodeIds = List.copyOf(plainNodeIds);
  }
}
