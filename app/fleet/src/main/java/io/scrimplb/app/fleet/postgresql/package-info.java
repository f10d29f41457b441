/**
 * The shared configuration in PostgreSQL. {@link io.scrimplb.app.fleet.postgresql.PostgresStore} is the entry.
 *
 * <p>Every change is a row of the change log, with a serial. A load balancer holds the latest row of each document in memory
 * ({@code Mirror}) and on disk ({@code LastGoodCopy}). It reads newer rows ({@code ChangeLog}) when {@code PollSchedule} says
 * so, or gets them from other load balancers ({@code PeerExchange}).
 */
@NullMarked
package io.scrimplb.app.fleet.postgresql;

import org.jspecify.annotations.NullMarked;
