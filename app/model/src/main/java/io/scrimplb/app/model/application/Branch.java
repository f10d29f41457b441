package io.scrimplb.app.model.application;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Member;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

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
 * @param access what the child says about those filters; empty if it is older than state format 4
 */
public record Branch(
        List<String> path,
        int endpoints,
        int weight,
        State state,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean limited,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) String accessHash,
        Optional<Access> access) {
    /** The name of a child's endpoint for an application that is down. If it has a port, the child has cached copies. */
    public static final String DOWN = "[down]";

    /** The health of endpoints, from best to worst. */
    public enum State {
        FIT,
        /**
         * The endpoints may have failed, so other endpoints of the same version are preferred. Unlike {@code STOPPED},
         * this state does not cause a failover to another version.
         */
        DOUBTED,
        STOPPED
    }

    /**
     * The protection of an application at a child, whose filters a parent never gets.
     *
     * @param isPublic whether the application says {@code public: true}
     */
    public record Access(List<Restriction> restrictions, boolean isPublic) {}

    public static final int MAX_LEVELS = 16;
    /** More than the filters of one application can have conditions. */
    private static final int MAX_RESTRICTIONS = 150;

    public static final int MAX_NAME_CHARS = 80;
    public static final int MAX_ENDPOINTS = 1_000_000;
    public static final int MAX_WEIGHT = 1_000_000_000;

    /** Maximum number of versions of one application that a child may announce. */
    public static final int MAX_VERSIONS = 8;

    private static final Pattern NAME = Pattern.compile("[\\w.+-]{1," + MAX_NAME_CHARS + "}");

    /** Creates a branch that does not describe its access filters. */
    public Branch(List<String> path, int endpoints, int weight, State state, boolean limited, String accessHash) {
        this(path, endpoints, weight, state, limited, accessHash, Optional.empty());
    }

    public Branch {
        path = List.copyOf(path);
    }

    /**
     * Returns the name under which a load balancer is listed in {@code path}. The name consists of the display name and
     * enough of the id to be unique.
     */
    public static String nameOf(Member loadBalancer) {
        String name = UntrustedText.identifier(loadBalancer.name(), 63);
        String id = loadBalancer.id().replace("-", "");
        return name + "-" + id.substring(0, Math.min(id.length(), 12));
    }

    /** Returns why a parent refuses this branch, or empty if all components are within their ranges. */
    public Optional<String> fault() {
        if (path.size() > MAX_LEVELS) {
            return Optional.of("it came through more than " + MAX_LEVELS + " load balancers");
        }
        if (path.isEmpty() || !path.stream().allMatch(NAME.asMatchPredicate())) {
            return Optional.of("the path of its branch is not a list of load balancers");
        }
        if (endpoints < 1 || endpoints > MAX_ENDPOINTS || weight < 0 || weight > MAX_WEIGHT) {
            return Optional.of("its branch has an endpoint count or a weight that is out of range");
        }
        return (accessHash.isEmpty() || NAME.matcher(accessHash).matches())
                        && restrictions().size() <= MAX_RESTRICTIONS
                ? Optional.empty()
                : Optional.of("the hash of its access filters is not valid");
    }

    /** Returns the restrictions that the child applies. */
    public List<Restriction> restrictions() {
        return access.map(Access::restrictions)
                .orElseGet(() -> accessHash.isEmpty()
                        ? List.of()
                        : List.of(Restriction.unknown(Restriction.Layer.DEFINITION, accessHash, "")));
    }
}
