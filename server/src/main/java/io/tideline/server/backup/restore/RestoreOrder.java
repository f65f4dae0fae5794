package io.tideline.server.backup.restore;

import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.RestoreRequest;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A restore that a caller has asked for.
 *
 * @param request valid, with the target and, for one store, the new name filled in
 * @param timelines encodes those of the request by the store's schema, or refuses them
 * @param answering ids of the nodes that answer
 * @param hasHadEntries asks a store that serves, by its name
 */
public record RestoreOrder(
    RestoreRequest request,
    Function<List<IdentifierField>, List<byte[]>> timelines,
    List<String> answering,
    Predicate<String> hasHadEntries) {}
