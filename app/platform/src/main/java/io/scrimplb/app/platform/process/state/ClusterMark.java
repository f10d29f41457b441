package io.scrimplb.app.platform.process.state;

/**
 * Records which cluster wrote a state file, and which secret was in use.
 *
 * <p>Retiring a secret invalidates its join tokens. Applications that relied on those tokens must then not be restored
 * from disk. Other saved state stays valid.
 *
 * @param name the cluster name
 * @param secret a short digest of the secret; contains no hyphen
 * @param previousSecret during a rotation, the digest of the old secret; otherwise the same as {@code secret}
 */
public record ClusterMark(String name, String secret, String previousSecret) {
    /** Returns the cluster name and the secret's digest as one line, for storing in a state file. */
    public String text() {
        return name + "-" + secret;
    }

    /** Returns whether a line has the form of {@link #text}. */
    public static boolean isText(String line) {
        return line.matches("[^{].*-[0-9a-z]+");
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
     * Returns whether the join tokens in a state file are still valid. This requires that the file was written under
     * the current or the previous cluster secret.
     *
     * @param written the cluster identifier stored in the file
     */
    public boolean keepsTokensOf(String written) {
        return written.equals(text()) || written.equals(name + "-" + previousSecret);
    }
}
