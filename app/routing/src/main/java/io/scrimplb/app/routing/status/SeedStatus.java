package io.scrimplb.app.routing.status;

import java.time.Instant;
import java.util.Optional;

/**
 * The status of this load balancer's seed source, where new members look for an address to join.
 *
 * @param provider the provider type, such as {@code s3}
 * @param location the source's location, with secrets removed
 * @param published when this load balancer last published its address; empty if the source is read-only or has not been
 *     reached yet
 * @param problem why the address cannot be published
 */
public record SeedStatus(String provider, String location, Optional<Instant> published, Optional<String> problem) {}
