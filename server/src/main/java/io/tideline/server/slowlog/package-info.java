/**
 * Measures where the time of each call goes, and keeps the calls that took long. It never sees
 * content or tokens. Start reading at {@link io.tideline.server.slowlog.CallWatch}.
 */
@NullMarked
package io.tideline.server.slowlog;

import org.jspecify.annotations.NullMarked;
