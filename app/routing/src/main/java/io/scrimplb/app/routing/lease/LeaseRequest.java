package io.scrimplb.app.routing.lease;

import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import java.net.InetAddress;
import java.time.Duration;

/**
 * A server announces an application.
 *
 * @param address address of the application
 * @param client where the request came from
 * @param claims what the caller's token allows
 * @param credential that token
 * @param by name of the caller
 * @param length time until the announcement ends unless it is repeated, at most {@link LeaseService#MAX_LENGTH}
 */
public record LeaseRequest(
        Application application,
        InetAddress address,
        InetAddress client,
        Claims claims,
        CredentialRef credential,
        String by,
        Duration length) {}
