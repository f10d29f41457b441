package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Application;
import io.scrimplb.membership.wire.SettingsSize;
import io.scrimplb.proxy.filter.FilterChain;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap usage of applications in bytes, covering everything from the announcement to the compiled routes
 * and request counters. The figures were measured with compressed references and rounded up.
 *
 * @param loops the number of event loops, each of which has its own counters
 */
record ApplicationCost(int loops) {
    private static final int APPLICATION = 2_000;
    private static final int APPLICATION_PER_LOOP = 1_500;
    private static final int ENDPOINT = 4_500;
    private static final int ENDPOINT_PER_LOOP = 1_000;

    /**
     * Estimated heap bytes per route, which is one combination of host and path. Routing alone needs less, but the
     * estimate must also cover the admin API, which lists every route separately.
     */
    private static final int ROUTE = 500;

    private static final int ROUTE_PER_CHAR = 4;

    /**
     * Estimated heap bytes per character of JSON settings, after parsing. We measured 18 bytes for {@code allow} lists
     * and 15 bytes for header filters.
     */
    private static final int SETTINGS_PER_CHAR = 20;

    /**
     * Estimated heap bytes per character of an error page. Each page is stored twice: in the announcement and as a
     * separate string.
     */
    private static final int PAGE_PER_CHAR = 4;

    /**
     * Estimated heap bytes per CA certificate, covering the PEM text, the parsed certificate and the TLS context
     * overhead.
     */
    private static final int AUTHORITY = 16_000;

    /**
     * Returns the fixed heap cost of an application in bytes, excluding the endpoints and routes that its backends
     * announce.
     */
    long application() {
        return APPLICATION + (long) loops * APPLICATION_PER_LOOP;
    }

    long endpoint() {
        return ENDPOINT + (long) loops * ENDPOINT_PER_LOOP;
    }

    /** Returns the heap cost in bytes of one endpoint with the settings in {@code terms}. */
    long endpoint(Offer.Terms terms) {
        return endpoint()
                + settings(terms.written())
                + rewrittenPaths(terms)
                + (long) terms.definedIn().length() * Character.BYTES
                + (long) terms.connection().tls().authorities().size() * AUTHORITY;
    }

    /** Returns the heap cost in bytes of the endpoints in {@code offer}. Its routes are not included. */
    long endpoints(Offer offer) {
        return offer.byEndpoint().stream()
                .mapToLong(one -> endpoint(one.terms()))
                .sum();
    }

    long offer(Offer offer) {
        return endpoints(offer) + routes(offer.routes());
    }

    /**
     * Estimates the heap bytes needed to register an application, ignoring any savings from sharing data with its other
     * backends.
     */
    long announced(Application application) {
        return application()
                + endpoint()
                + settings(application.options().settings())
                + (long) application.options().definedIn().length() * Character.BYTES
                + routes(application.domains(), application.paths());
    }

    /** Returns the heap cost in bytes of combining each rewrite with each protected path. */
    static long rewrittenPaths(Offer.Terms terms) {
        return terms.settings().isEmpty()
                ? 0
                : FilterChain.rewrittenPathBytes(terms.settings().get().filters(), terms.content());
    }

    static long settings(@Nullable String text) {
        if (text == null) {
            return 0;
        }
        long pages = SettingsSize.pageChars(text);
        return (text.length() - pages) * SETTINGS_PER_CHAR + pages * PAGE_PER_CHAR;
    }

    static long routes(RouteSet routes) {
        return routes(routes.hosts(), routes.paths());
    }

    static long routes(Collection<String> hosts, List<String> paths) {
        return (long) hosts.size() * paths.size() * ROUTE
                + (chars(hosts) * paths.size() + chars(paths) * hosts.size()) * ROUTE_PER_CHAR;
    }

    private static long chars(Collection<String> texts) {
        long chars = 0;
        for (String text : texts) {
            chars += text.length();
        }
        return chars;
    }
}
