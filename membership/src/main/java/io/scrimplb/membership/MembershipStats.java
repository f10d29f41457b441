package io.scrimplb.membership;

/**
 * Counters that have accumulated since this member started.
 *
 * @param ignoredMessages messages with a version or type that this program does not know
 * @param hostileMessages messages that were malformed, exceeded a limit, or were not permitted for their sender
 * @param refusedFrames frames refused on the cluster port
 * @param refusedConnections cluster port connections that were refused, or were closed because the peer sent
 *     unacceptable data
 * @param unsentMessages messages that were dropped because there was no connection, or because the peer was not reading
 */
public record MembershipStats(
        long ignoredMessages, long hostileMessages, long refusedFrames, long refusedConnections, long unsentMessages) {}
