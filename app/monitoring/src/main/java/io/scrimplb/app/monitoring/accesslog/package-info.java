/**
 * The access log: one line for each finished request or connection, as JSON or in the combined format. Event loops format the lines and
 * put them into queues ({@link LineQueue}); another thread writes many at once. If the disk or the reader of standard output is too slow,
 * lines are dropped and counted, and requests are not delayed.
 */
@NullMarked
package io.scrimplb.app.monitoring.accesslog;

import org.jspecify.annotations.NullMarked;
