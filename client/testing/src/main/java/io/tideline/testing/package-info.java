/**
 * A real node for the tests of an application. It runs in a process of its own, from jars inside
 * this one, so neither its libraries nor its Java are the application's. Start at {@link
 * io.tideline.testing.TidelineExtension}.
 */
@NullMarked
package io.tideline.testing;

import org.jspecify.annotations.NullMarked;
