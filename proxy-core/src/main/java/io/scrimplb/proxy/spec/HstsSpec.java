package io.scrimplb.proxy.spec;

import java.time.Duration;

/**
 * Tells browsers to access an application only over HTTPS (RFC 6797). The header is sent only over TLS.
 *
 * @param maxAge how long the policy lasts, in whole seconds; 0 cancels an earlier policy
 * @param includeSubDomains whether the policy also applies to subdomains
 */
public record HstsSpec(Duration maxAge, boolean includeSubDomains) implements FilterSpec {}
