package io.scrimplb.membership.transport;

import org.jgroups.Version;

/**
 * The protocol versions that a program supports. Two programs are compatible if their ranges overlap and the major and
 * minor version of JGroups are the same. They use the highest version that both support.
 *
 * @param least lowest version of the cluster's protocol
 * @param greatest highest version of the cluster's protocol
 * @param stream version of JGroups; patch releases can read each other's messages
 */
public record ProtocolVersions(int least, int greatest, String stream) {
    /** The versions that this program supports. */
    public static final ProtocolVersions OWN = new ProtocolVersions(3, 3, Version.printVersion());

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
