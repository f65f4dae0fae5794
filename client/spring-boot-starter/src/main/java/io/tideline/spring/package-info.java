/**
 * Tideline in a Spring Boot application: a client bean, its health and its metrics. Start at {@link
 * io.tideline.spring.TidelineAutoConfiguration}. Knows only the client's public API.
 */
@NullMarked
package io.tideline.spring;

import org.jspecify.annotations.NullMarked;
