/**
 * One table of behaviours, run against the clients for Java, TypeScript and Python. The table and
 * its format are in {@code src/test/resources/clients}. Start reading at {@link
 * io.tideline.it.clients.ClientBehavioursIT}.
 *
 * <h2>Shared behaviours</h2>
 *
 * <p>In {@code ClientBehavioursIT}, a proxy loses answers, refuses calls and breaks tails. The Java
 * client reads what the others wrote, so they all agree on values.
 */
@NullMarked
package io.tideline.it.clients;

import org.jspecify.annotations.NullMarked;
