/**
 * The reads of UserService: what one user sees of a store with delivery. The same handlers serve
 * accounts and end users, because {@code UserGate.self} says who is meant. Start at {@code
 * UserHistory}.
 */
@NullMarked
package io.tideline.server.service.messenger.person;

import org.jspecify.annotations.NullMarked;
