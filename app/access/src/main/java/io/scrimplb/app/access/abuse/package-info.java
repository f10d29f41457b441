/**
 * Bans and rate limits that hold on all load balancers. The proxy enforces both; this package keeps them the same everywhere.
 *
 * <p>{@link io.scrimplb.app.access.abuse.Bans} is what operators and logins use. {@code BanStore} keeps the {@code BanTable} on disk, as the
 * storage of a replicated table. {@link io.scrimplb.app.access.abuse.SharedRateLimits} sends the counts of rate limits.
 */
@NullMarked
package io.scrimplb.app.access.abuse;

import org.jspecify.annotations.NullMarked;
