package io.tideline.it;

import org.junit.jupiter.api.Tag;

/** The same rules in the slow profile, whose class path also has {@code tools/lab}. */
@Tag("long")
final class LabArchitectureTest extends ArchitectureTest {}
