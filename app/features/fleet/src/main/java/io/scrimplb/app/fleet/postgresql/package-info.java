/**
 * Stores the shared configuration in PostgreSQL. The entry point is {@link
 * io.scrimplb.app.fleet.postgresql.PostgresStore}.
 *
 * <p>Every change is a row in the change log with a serial number. A load balancer keeps the latest row of each
 * document in memory ({@code Mirror}) and on disk ({@code LastGoodCopy}). It reads newer rows ({@code ChangeLog}) at
 * the times chosen by {@code PollSchedule}.
 */
@NullMarked
package io.scrimplb.app.fleet.postgresql;

import org.jspecify.annotations.NullMarked;
