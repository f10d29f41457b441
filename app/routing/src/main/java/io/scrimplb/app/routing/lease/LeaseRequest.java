package io.scrimplb.app.routing.lease;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import java.net.InetAddress;
import java.time.Duration;

/**
 * A server's request to announce an application.
 *
 * @param address the application's address
 * @param client the source address of the request
 * @param claims the rights granted by the caller's token
 * @param credential identifies the caller's token
 * @param by the caller's name
 * @param length how long the announcement is valid unless renewed; at most {@link LeaseService#MAX_LENGTH}
 */
public record LeaseRequest(
        Application application,
        InetAddress address,
        InetAddress client,
        Claims claims,
        CredentialRef credential,
        String by,
        Duration length) {}
