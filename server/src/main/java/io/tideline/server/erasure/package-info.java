/**
 * Erases timelines from every file of the cluster. Start reading at {@link
 * io.tideline.server.erasure.Eraser}; {@link io.tideline.server.erasure.Erasures} is what restores
 * use. This package knows nothing of gRPC requests of clients, or of how backup targets are laid
 * out.
 */
@NullMarked
package io.tideline.server.erasure;

import org.jspecify.annotations.NullMarked;
