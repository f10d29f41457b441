package io.scrimplb.membership.transport;

import org.jgroups.Version;

/**
 * The range of cluster protocol versions that a member supports. Two members are compatible if their ranges overlap and
 * their JGroups versions differ at most in the patch level. They use the highest common protocol version.
 *
 * @param least the lowest supported protocol version
 * @param greatest the highest supported protocol version
 * @param stream the JGroups version
 */
public record ProtocolVersions(int least, int greatest, String stream) {
    /**
     * The supported cluster protocol versions.
     */
    public static final ProtocolVersions OWN = new ProtocolVersions(5, 5, Version.printVersion());

    boolean compatibleWith(ProtocolVersions other) {
        return least <= other.greatest
                && other.least <= greatest
                && majorMinor(stream).equals(majorMinor(other.stream));
    }

    /** Returns the highest version that both sides support. */
    int common(ProtocolVersions other) {
        return Math.min(greatest, other.greatest);
    }

    private static String majorMinor(String version) {
        String[] parts = version.split("\\.", -1);
        return parts.length < 2 ? version : parts[0] + "." + parts[1];
    }

    /** Returns a description for messages to the operator. */
    @Override
    public String toString() {
        return (least == greatest ? "version " + least : "versions " + least + " to " + greatest) + " over JGroups "
                + stream;
    }
}
