/**
 * The Micrometer registry of a process. A feature gets {@link Metrics} from its context, and registers its own meters.
 * Labels never contain a host, a path or a client, and the number of their values is limited.
 */
@NullMarked
package io.scrimplb.app.core.metrics;

import org.jspecify.annotations.NullMarked;
