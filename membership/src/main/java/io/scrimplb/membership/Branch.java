package io.scrimplb.membership;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What is behind an application that a load balancer announces to its parents in a tree. Such a child announces each version of
 * an application by itself, at a port of its own.
 *
 * @param path the load balancers on the longest way that the announcement came, from the lowest to the child itself; 1 to 16
 *     names of up to 80 visible characters
 * @param endpoints number of endpoints behind the child, 1 to 1,000,000
 * @param weight sum of their weights, 0 to 1,000,000,000
 * @param state that of the best of them. Only those in this state are counted
 * @param tenant what the token of the tenant behind the child allows; null if only the child's operator serves the application
 */
public record Branch(
        List<String> path,
        int endpoints,
        int weight,
        State state,
        @Nullable Claims tenant) {

    /** How endpoints are doing, the best first. */
    public enum State {
        FIT,
        /** Better avoided, but the application may well run. A version that waits must not take over. */
        DOUBTED,
        STOPPED;

        /** Name in announcements. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static final int MAX_LEVELS = 16;
    public static final int MAX_NAME_CHARS = 80;
    public static final int MAX_ENDPOINTS = 1_000_000;
    public static final int MAX_WEIGHT = 1_000_000_000;

    /** Versions of one application that a child may announce. */
    public static final int MAX_VERSIONS = 8;

    public Branch {
        path = List.copyOf(path);
    }

    /** How a load balancer is called in a path: its name for people, and enough of its id to tell it from all others. */
    public static String nameOf(Member loadBalancer) {
        String name = loadBalancer.name().replaceAll("[^A-Za-z0-9._-]", "_");
        String id = loadBalancer.id().replace("-", "");
        return name.substring(0, Math.min(name.length(), 63)) + "-" + id.substring(0, Math.min(id.length(), 12));
    }
}
