package io.tideline.tools.im;

import io.tideline.client.search.Highlight;
import java.util.Optional;

/**
 * A message that a search has found.
 *
 * @param conversation where it is
 * @param message as it is now
 * @param highlight where its text has matched
 */
public record ImHit(String conversation, ImMessage message, Optional<Highlight> highlight) {}
