/**
 * The access log. It has one line per finished request or connection, in JSON or Combined Log Format. Event loops add
 * lines to a {@link LineQueue}, and a background thread writes them in batches. Logging never delays requests: if the
 * output is too slow, lines are dropped and counted.
 */
@NullMarked
package io.scrimplb.app.monitoring.accesslog;

import org.jspecify.annotations.NullMarked;
