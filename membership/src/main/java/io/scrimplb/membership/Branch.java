package io.scrimplb.membership;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A summary of the endpoints of one application version. A child load balancer sends these summaries to its parents.
 * Only the healthiest endpoints are included: if any are fit, for example, the others are left out.
 *
 * @param path the longest chain of load balancers between an endpoint and the child, ending with the child; 1 to 16
 *     names of up to 80 visible characters
 * @param endpoints the number of included endpoints, 1 to 1,000,000
 * @param weight the total weight of the included endpoints, 0 to 1,000,000,000
 * @param state the state of the included endpoints
 * @param tenant the rights of the application's tenant, or null if the application belongs to the child's operator
 */
public record Branch(
        List<String> path,
        int endpoints,
        int weight,
        State state,
        @Nullable Claims tenant) {

    /** The health of endpoints, from best to worst. */
    public enum State {
        FIT,
        /**
         * The endpoints may have failed, so other endpoints of the same version are preferred. Unlike {@code STOPPED},
         * this state does not cause a failover to another version.
         */
        DOUBTED,
        STOPPED;

        /** Returns the name used in announcements. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static final int MAX_LEVELS = 16;
    public static final int MAX_NAME_CHARS = 80;
    public static final int MAX_ENDPOINTS = 1_000_000;
    public static final int MAX_WEIGHT = 1_000_000_000;

    /** Maximum number of versions of one application that a child may announce. */
    public static final int MAX_VERSIONS = 8;

    public Branch {
        path = List.copyOf(path);
    }

    /**
     * Returns the name under which a load balancer is listed in {@code path}. The name consists of the display name and
     * enough of the id to be unique.
     */
    public static String nameOf(Member loadBalancer) {
        String name = loadBalancer.name().replaceAll("[^A-Za-z0-9._-]", "_");
        String id = loadBalancer.id().replace("-", "");
        return name.substring(0, Math.min(name.length(), 63)) + "-" + id.substring(0, Math.min(id.length(), 12));
    }
}
