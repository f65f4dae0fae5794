/**
 * One table of behaviours, run against the clients for Java, TypeScript and Python. The table and
 * its format are in {@code src/test/resources/clients}. Start reading at {@link
 * io.tideline.it.clients.ClientBehavioursIT}.
 */
@NullMarked
package io.tideline.it.clients;

import org.jspecify.annotations.NullMarked;
