/**
 * {@code tideline bench search}: measures what indexes cost and how fast searches are. {@link
 * io.tideline.lab.bench.search.SearchBenchCommand} runs the phases; each is a class that adds its
 * figures to one report. All write the same {@link io.tideline.lab.bench.search.Chat}.
 */
@NullMarked
package io.tideline.lab.bench.search;

import org.jspecify.annotations.NullMarked;
