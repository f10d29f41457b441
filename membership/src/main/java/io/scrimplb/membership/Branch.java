package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Locale;

/**
 * Tells parent load balancers how much capacity a child load balancer has for one application version. Only the
 * healthiest endpoints are counted. For example, with three healthy endpoints and one stopped, the child reports three.
 *
 * @param path the longest chain of load balancers from an endpoint up to and including the child; 1 to 16 names of up
 *     to 80 visible characters
 * @param endpoints the number of endpoints counted, 1 to 1,000,000
 * @param weight their total weight, 0 to 1,000,000,000
 * @param state their health
 * @param limited whether a backend that is limited to domains or ports serves the application
 * @param accessHash the hash of the access filters that the child applies, or an empty string if it applies none
 */
public record Branch(
        List<String> path,
        int endpoints,
        int weight,
        State state,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean limited,
        String accessHash) {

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

    /** Creates the branch of an application without access filters. */
    public Branch(List<String> path, int endpoints, int weight, State state, boolean limited) {
        this(path, endpoints, weight, state, limited, "");
    }
}
