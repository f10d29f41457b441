package io.scrimplb.app.core.process.state;

/**
 * Records in a state file which cluster and cluster secret were in use when the file was written.
 *
 * <p>The secret matters because it signs the backends' join tokens. Retiring a secret invalidates those tokens, so the
 * applications that were announced with them must not be restored from disk. Other saved state stays valid.
 *
 * @param name the cluster name
 * @param secret a short digest of the secret, containing no hyphen
 * @param previousSecret the digest of the old secret while it is still accepted; otherwise equal to {@code secret}
 */
public record ClusterMark(String name, String secret, String previousSecret) {
    /** Returns the cluster name and the secret's digest as one line, for storing in a state file. */
    public String text() {
        return name + "-" + secret;
    }

    /**
     * Returns whether a state file belongs to this cluster.
     *
     * @param written the value of {@link #text} that was stored in the file
     */
    public boolean isSameCluster(String written) {
        return written.startsWith(name + "-") && written.lastIndexOf('-') == name.length();
    }

    /**
     * Returns whether a state file was written under a secret that is still accepted. If so, the join tokens from that
     * time are still valid.
     *
     * @param written the cluster identifier stored in the file
     */
    public boolean keepsTokensOf(String written) {
        return written.equals(text()) || written.equals(name + "-" + previousSecret);
    }
}
