/**
 * Bans and rate limits that apply across all load balancers. The proxy enforces both, and this package synchronizes
 * them between the load balancers.
 *
 * <p>{@link io.scrimplb.app.access.abuse.Bans} is the entry point for operator bans and for counting failed logins.
 * {@code BanStore} saves the {@code BanTable} to disk and replicates it. {@link
 * io.scrimplb.app.access.abuse.SharedRateLimits} exchanges the rate limit counters.
 */
@NullMarked
package io.scrimplb.app.access.abuse;

import org.jspecify.annotations.NullMarked;
