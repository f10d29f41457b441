package io.scrimplb.app.core.process.state;

/**
 * Says in a state file for which cluster and with which secret it was written. The state of a cluster outlives a change of its secret,
 * except for what limited join tokens of a retired secret have announced.
 *
 * @param name of the cluster
 * @param secret a short digest of its secret, without a hyphen
 * @param previousSecret the same of the secret that is still accepted during a change; else as {@code secret}
 */
public record ClusterMark(String name, String secret, String previousSecret) {
    /** What a file gets. One line. */
    public String text() {
        return name + "-" + secret;
    }

    /** Whether a file with this {@link #text} belongs to this cluster. */
    public boolean isSameCluster(String written) {
        return written.startsWith(name + "-") && written.lastIndexOf('-') == name.length();
    }

    /** Whether the join tokens that were valid when such a file was written still are. */
    public boolean keepsTokensOf(String written) {
        return written.equals(text()) || written.equals(name + "-" + previousSecret);
    }
}
