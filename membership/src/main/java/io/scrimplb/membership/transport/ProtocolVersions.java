package io.scrimplb.membership.transport;

/**
 * The range of cluster protocol versions that a member supports. Two members are compatible if their ranges overlap.
 * They use the highest common version.
 *
 * <p>The version of JGroups plays no part. JGroups promises the same message format only within a minor version (see
 * {@code org.jgroups.Version#isBinaryCompatible}), and checks that in {@code TP.receive} and in its own connections,
 * which {@link NettyTransport} does not use. The format of JGroups' messages is therefore part of our protocol, and
 * {@code JGroupsFormatTest} pins it.
 *
 * @param least the lowest supported protocol version
 * @param greatest the highest supported protocol version
 */
public record ProtocolVersions(int least, int greatest) {
    /** The supported cluster protocol versions. */
    public static final ProtocolVersions OWN = new ProtocolVersions(5, 5);

    boolean compatibleWith(ProtocolVersions other) {
        return least <= other.greatest && other.least <= greatest;
    }

    /** Returns the highest version that both sides support. */
    int common(ProtocolVersions other) {
        return Math.min(greatest, other.greatest);
    }

    /** Returns a description for messages to the operator. */
    @Override
    public String toString() {
        return least == greatest ? "version " + least : "versions " + least + " to " + greatest;
    }
}
