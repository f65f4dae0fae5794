/**
 * What a version owes to those before it: the protos only grow ({@code ProtoBaselineTest}), and the
 * data of each release is served ({@code UpgradeTest}). The bytes of single formats are pinned in
 * the tests of their own packages.
 */
@NullMarked
package io.tideline.server.formats;

import org.jspecify.annotations.NullMarked;
