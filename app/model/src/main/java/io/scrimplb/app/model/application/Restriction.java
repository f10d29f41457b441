package io.scrimplb.app.model.application;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.spec.AccessSpec;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A filter that keeps strangers out, described without its secrets, so that it can be saved and sent to other machines.
 * Deny lists, rate limits and other fixed answers are not restrictions.
 *
 * @param hash see {@link SettingsLayer.Filter#accessHash}
 * @param summary the filter in the operator's words, such as "a password for /admin"
 */
public record Restriction(
        Layer layer,
        Kind kind,
        String hash,
        Coverage coverage,
        @JsonInclude(NON_DEFAULT) String summary) {

    /** Maximum length of a summary, because each guarded route stores it. */
    private static final int MAX_SUMMARY_CHARS = 120;

    /** Maximum number of networks, and of paths, that a summary names. */
    private static final int MAX_LISTED = 3;

    /** The kinds of settings that can set a filter. */
    public enum Layer {
        /** A file, a label, a flag or a document that defines the application, or the configuration file for all. */
        DEFINITION,
        /** A middleware or an entry point that one of Traefik's labels names. */
        TRAEFIK,
        /** The setting {@code docker.constraint}. */
        CONSTRAINT,
        /** An environment variable with settings for all applications. */
        ENVIRONMENT,
        /** The settings from the console, for one application or for all. */
        OVERRIDE
    }

    public enum Kind {
        /** A password, a login or a client certificate. */
        IDENTITY,
        /** An allow list. */
        NETWORK,
        /** A fixed refusal that names paths. */
        REFUSAL,
        /** Any access filter, in a record or an announcement from before state format 4. */
        UNKNOWN;

        /**
         * Returns the kind of a filter, if it is a restriction.
         *
         * @param served the paths of the application. A refusal for all requests names these
         */
        public static Optional<Kind> of(FilterSpec filter, List<String> served) {
            FilterSpec inner = filter.unconditional();
            if (inner instanceof AccessSpec access && access.refusesByDefault()) {
                return Optional.of(inner instanceof AllowSpec ? NETWORK : IDENTITY);
            }
            boolean refusesPaths = inner instanceof RespondSpec
                    && inner.protection() == FilterSpec.Protection.ACCESS
                    && (filter instanceof ConditionalSpec conditional
                            ? conditional.when().readsPath()
                            : !served.contains("/"));
            return refusesPaths ? Optional.of(REFUSAL) : Optional.empty();
        }
    }

    /**
     * Returns the restrictions among some settings.
     *
     * @param served the paths of the application
     * @param layers returns the layer of the filter with a given hash
     */
    public static List<Restriction> in(SettingsLayer settings, List<String> served, Function<String, Layer> layers) {
        List<Restriction> found = new ArrayList<>();
        for (SettingsLayer.Filter filter : settings.accessFilters()) {
            String hash = filter.accessHash();
            FilterSpec spec = filter.specs().get(0);
            Kind.of(spec, served)
                    .ifPresent(kind -> found.add(new Restriction(
                            layers.apply(hash), kind, hash, Coverage.of(spec), summarize(filter.specs()))));
        }
        return found.stream().distinct().toList();
    }

    /** Returns the restrictions of a definition. */
    public static List<Restriction> in(Application application) {
        return in(application.options().settings(), application.paths(), application.origin()::layerOf);
    }

    /** Returns a restriction of which only the hash is known. */
    public static Restriction unknown(Layer layer, String hash, String summary) {
        return new Restriction(layer, Kind.UNKNOWN, hash, Coverage.ALL, summary.isEmpty() ? "access filters" : summary);
    }

    /** Describes the access filters in a list, such as "an allow list (10.0.0.0/8) for /admin". */
    public static String summarize(List<FilterSpec> filters) {
        String text = filters.stream()
                .filter(filter -> filter.unconditional().protection() == FilterSpec.Protection.ACCESS)
                .map(filter -> describe(filter.unconditional()) + describeCondition(filter))
                .distinct()
                .collect(Collectors.joining(" and "));
        return asSummary(text);
    }

    /** Makes any text fit to be stored and shown as a summary. */
    public static String asSummary(String text) {
        return UntrustedText.printable(UntrustedText.shorten(text, MAX_SUMMARY_CHARS));
    }

    private static String describe(FilterSpec filter) {
        if (filter instanceof ClientListSpec list) {
            return list.summary() + " (" + Problem.listed(list.networks(), MAX_LISTED) + ")";
        }
        return filter instanceof AccessSpec access ? access.summary() : "a fixed refusal";
    }

    /** Returns the words that say to which requests a filter is limited, with a leading space, or an empty string. */
    public static String describeCondition(FilterSpec filter) {
        if (!(filter instanceof ConditionalSpec conditional)) {
            return "";
        }
        List<String> paths = conditional.when().paths();
        return " for " + (paths.isEmpty() ? "some requests" : Problem.listed(paths, MAX_LISTED));
    }

    public Restriction withLayer(Layer other) {
        return new Restriction(other, kind, hash, coverage, summary);
    }

    public Restriction withCoverage(Coverage other) {
        return new Restriction(layer, kind, hash, other, summary);
    }

    /** Returns whether this has the kind of another restriction, and all of its requests on a route. */
    public boolean covers(Restriction other, Route route) {
        boolean isOfKind = kind == other.kind || (other.kind == Kind.UNKNOWN && closes(route));
        return isOfKind && coverage.includes(other.coverage, route);
    }

    /** Returns whether every request of a route needs an identity or an allowed address, unless it is exempt. */
    public boolean closes(Route route) {
        return (kind == Kind.IDENTITY || kind == Kind.NETWORK) && coverage.includes(route);
    }
}
