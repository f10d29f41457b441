package io.scrimplb.app.platform.upgrade;

import io.scrimplb.io.Sha256;

/** Marks a load balancer that last ran without a secret, so that it generates none and keeps its backends. */
final class OpenClusterToFormat3 {
    private static final int DIGEST_CHARS = 4;

    private OpenClusterToFormat3() {}

    static void convert(StateFiles files) {
        files.read("cluster/backends.json")
                .flatMap(StateFiles::object)
                .filter(saved -> hasNoSecret(saved.path("cluster").asText()))
                .ifPresent(open -> files.write(
                        "credentials/open-before-format-3",
                        "This cluster stays open until it gets a cluster-secret or the setting open-cluster.\n"));
    }

    /** @param mark the cluster's name, a hyphen, and a digest of the name and the secret */
    private static boolean hasNoSecret(String mark) {
        String name = mark.substring(0, Math.max(0, mark.lastIndexOf('-')));
        return mark.equals(name + "-" + Sha256.hex(name + '\n').substring(0, DIGEST_CHARS));
    }
}
