/** {@code tideline bench regions}: one cluster whose zones are a slow link apart. */
@NullMarked
package io.tideline.lab.bench.regions;

import org.jspecify.annotations.NullMarked;
