/** The pages of {@code docs/guides}, followed as they are written. Start at {@code GuidesIT}. */
package io.tideline.it.guides;
