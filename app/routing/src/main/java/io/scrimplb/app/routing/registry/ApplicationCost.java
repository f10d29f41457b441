package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Application;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.wire.SettingsSize;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that applications take, in bytes: from the announcement to the compiled routes, with the counters that requests
 * create. The figures are measured with compressed references, and rounded up.
 *
 * @param loops number of event loops. Each has counters of its own
 */
record ApplicationCost(int loops) {
    private static final int APPLICATION = 2_000;
    private static final int APPLICATION_PER_LOOP = 1_500;
    private static final int ENDPOINT = 4_500;
    private static final int ENDPOINT_PER_LOOP = 1_000;

    /** One path on one host. The routing table needs less, but the admin API spells out each of them. */
    private static final int ROUTE = 500;

    private static final int ROUTE_PER_CHAR = 4;

    /** Short networks in {@code allow} take 18, and filters that set one short header each take 15. */
    private static final int SETTINGS_PER_CHAR = 20;

    /** An error page is kept in the announcement and as a text of up to two bytes for each character. */
    private static final int PAGE_PER_CHAR = 4;

    /** A parsed certificate with its text and its part of the TLS context. */
    private static final int AUTHORITY = 16_000;

    /** An application without its offers. */
    long application() {
        return APPLICATION + (long) loops * APPLICATION_PER_LOOP;
    }

    long endpoint() {
        return ENDPOINT + (long) loops * ENDPOINT_PER_LOOP;
    }

    /** An endpoint with its settings. */
    long endpoint(Offer.Terms terms) {
        return endpoint()
                + settings(terms.written())
                + (long) terms.definedIn().length() * Character.BYTES
                + tenant(terms.branch())
                + (long) terms.connection().authorities().size() * AUTHORITY;
    }

    /** An offer without its routes. */
    long endpoints(Offer offer) {
        return offer.byEndpoint().stream()
                .mapToLong(one -> endpoint(one.terms()))
                .sum();
    }

    long offer(Offer offer) {
        return endpoints(offer) + routes(offer.routes());
    }

    /** An application with only this offer. */
    long announced(Application application) {
        return application()
                + endpoint()
                + settings(application.options().settings())
                + (long) application.options().definedIn().length() * Character.BYTES
                + tenant(application.branch())
                + routes(application.domains(), application.paths());
    }

    private static long tenant(@Nullable Branch branch) {
        Claims tenant = branch == null ? null : branch.tenant();
        return tenant == null ? 0 : (long) tenant.toString().length() * ROUTE_PER_CHAR;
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
