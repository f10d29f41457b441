package io.scrimplb.app.routing.status;

import java.time.Instant;
import java.util.Optional;

/**
 * The seed source of this load balancer, where new members look for an address to join.
 *
 * @param provider such as {@code s3}
 * @param location where it is; without secrets
 * @param published when this load balancer published its address last; empty if the source is read-only or not reached yet
 * @param problem why it cannot publish it
 */
public record SeedStatus(String provider, String location, Optional<Instant> published, Optional<String> problem) {}
