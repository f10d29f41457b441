package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Filters in the order in which they are applied; at least one. Immutable. */
public final class FilterChain {
    /** Headers that the filters of a route may change. Each costs time for every request, and members with join tokens choose them. */
    static final int MAX_HEADER_EDITS = 100;

    /** The same for the conditions, each {@code when} and each entry of {@code unless}. */
    static final int MAX_CONDITIONS = 128;

    /** The same for their suffixes, which are compared with every segment of a path. */
    static final int MAX_SUFFIXES = 128;

    /** Stands for each answer that closes a path. Its status and text do not matter to the application. */
    private static final FilterSpec CLOSED = new RespondSpec(403, "", RespondSpec.PLAIN_TEXT, "");

    private final RequestFilter[] filters;

    /** The filters of a route by their specs, so that they keep their state when others change. */
    private final Map<FilterSpec, List<RequestFilter>> bySpec;

    /** What an application relies on: the specs that decide about access, and the names of the headers that clients cannot send. */
    private final Set<Object> protection = new HashSet<>();

    private FilterChain(List<RequestFilter> filters, Map<FilterSpec, List<RequestFilter>> bySpec) {
        for (FilterSpec spec : bySpec.keySet()) {
            spec.replacedHeaders().forEach(name -> protection.add(name.toLowerCase(Locale.ROOT)));
            if (spec.protection() == FilterSpec.Protection.ACCESS) {
                protection.add(spec.map(filter -> filter instanceof RespondSpec ? CLOSED : filter));
            }
        }
        this.filters = filters.toArray(RequestFilter[]::new);
        this.bySpec = bySpec;
    }

    /** Returns null if there are no filters. */
    public static @Nullable FilterChain of(List<RequestFilter> filters) {
        return filters.isEmpty() ? null : new FilterChain(filters, Map.of());
    }

    /** The same for an application without a name. */
    public static @Nullable FilterChain compile(
            List<FilterSpec> specs, @Nullable FilterChain before, ClientRates rates) {
        return compile("", specs, before, rates);
    }

    /**
     * Creates the filters of a route, one for each spec. Equal specs share no state.
     *
     * @param application its name, by which load balancers recognise each other's rate limits
     * @param before the previous filters of the same application
     * @param rates for rate limits
     * @return null if there are none
     * @throws IllegalArgumentException if a spec is not valid; the message says why
     */
    public static @Nullable FilterChain compile(
            String application, List<FilterSpec> specs, @Nullable FilterChain before, ClientRates rates) {
        checkSize(specs);
        List<RequestFilter> filters = new ArrayList<>(specs.size());
        Map<FilterSpec, List<RequestFilter>> bySpec = new HashMap<>();
        for (FilterSpec spec : specs.stream()
                .sorted(Comparator.comparingInt(FilterChain::phase))
                .toList()) {
            List<RequestFilter> known = before == null ? List.of() : before.bySpec.getOrDefault(spec, List.of());
            List<RequestFilter> equal = bySpec.computeIfAbsent(spec, first -> new ArrayList<>(1));
            RequestFilter filter = equal.size() < known.size()
                    ? known.get(equal.size())
                    : compile(spec, application + " " + equal.size(), rates);
            equal.add(filter);
            filters.add(filter);
        }
        return filters.isEmpty() ? null : new FilterChain(filters, bySpec);
    }

    /** An answer must not skip a filter that protects or limits, whoever has added that one. */
    private static int phase(FilterSpec spec) {
        return spec.unconditional() instanceof RespondSpec ? 1 : spec.unconditional() instanceof RewriteSpec ? 2 : 0;
    }

    private static void checkSize(List<FilterSpec> specs) {
        int edits = 0;
        List<Condition> conditions = new ArrayList<>();
        for (FilterSpec spec : specs) {
            if (spec.unconditional() instanceof HeadersSpec headers) {
                edits += headers.request().size() + headers.response().size();
            }
            if (spec instanceof ConditionalSpec conditional) {
                conditions.add(conditional.when());
                conditions.addAll(conditional.unless());
            }
        }
        if (edits > MAX_HEADER_EDITS) {
            throw new IllegalArgumentException("the filters change more than " + MAX_HEADER_EDITS + " headers");
        }
        if (conditions.size() > MAX_CONDITIONS
                || conditions.stream().mapToInt(one -> one.suffixes().size()).sum() > MAX_SUFFIXES) {
            throw new IllegalArgumentException(
                    "the filters have more than " + MAX_CONDITIONS + " conditions or " + MAX_SUFFIXES + " suffixes");
        }
    }

    /** @param place tells equal specs apart, in the same way at all load balancers */
    private static RequestFilter compile(FilterSpec spec, String place, ClientRates rates) {
        if (spec instanceof RequestFilter && spec instanceof Responder) {
            throw new IllegalArgumentException("an object cannot be both a filter and a responder; use two");
        } else if (spec instanceof RequestFilter filter) {
            filter.validate();
            return filter;
        } else if (spec instanceof Responder responder) {
            return request -> {
                request.respondWith(responder);
                return null;
            };
        } else if (spec instanceof HstsSpec hsts) {
            return new HstsFilter(hsts);
        } else if (spec instanceof AllowSpec allow) {
            return new AllowFilter(allow.networks(), true);
        } else if (spec instanceof DenySpec deny) {
            return new AllowFilter(deny.networks(), false);
        } else if (spec instanceof ConditionalSpec conditional && !(conditional.filter() instanceof ConditionalSpec)) {
            return new ConditionalFilter(
                    conditional,
                    compile(conditional.filter(), place + conditional.when() + conditional.unless(), rates));
        } else if (spec instanceof ClientCertificateSpec certificates) {
            return new ClientCertificateFilter(certificates);
        } else if (spec instanceof RespondSpec respond) {
            return new RespondFilter(respond);
        } else if (spec instanceof RewriteSpec rewrite) {
            return new RewriteFilter(rewrite);
        } else if (spec instanceof RateLimitSpec limit) {
            return new RateLimitFilter(rates.newLimit(place, limit), limit.header());
        } else if (spec instanceof HeadersSpec headers) {
            return new HeadersFilter(headers);
        } else if (spec instanceof MaintenanceSpec maintenance) {
            return new MaintenanceFilter(maintenance);
        } else if (spec instanceof CompressSpec compress) {
            return new CompressFilter(compress);
        }
        throw new IllegalArgumentException("no filter for " + spec);
    }

    /**
     * Checks specs.
     *
     * @return null if they are valid together, else the fault
     */
    public static @Nullable String fault(FilterSpec... specs) {
        try {
            compile(List.of(specs), null, new ClientRates());
            return null;
        } catch (IllegalArgumentException e) {
            return e.getMessage();
        }
    }

    /**
     * Whether a client may open a connection whose bytes are not read. Only {@code allow} and {@code deny} can judge that; any other filter
     * refuses.
     *
     * @param host the name in its TLS handshake; empty for none
     */
    public boolean admits(InetAddress client, String host) {
        String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        for (RequestFilter each : filters) {
            RequestFilter filter =
                    each instanceof ConditionalFilter conditional ? conditional.forConnection(client, name) : each;
            if (filter != null && !(filter instanceof AllowFilter allow && allow.admits(client))) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether some requests for a host need a client certificate.
     *
     * @param host the name in a TLS handshake; empty for none
     */
    public boolean needsClientCertificate(String host) {
        for (RequestFilter each : filters) {
            RequestFilter filter = each instanceof ConditionalFilter conditional ? conditional.forHost(host) : each;
            if (filter instanceof ClientCertificateFilter) {
                return true;
            }
        }
        return false;
    }

    /** Refuses all requests, because a filter is not valid and may have protected the application. */
    public static FilterChain refusing() {
        FilterChain chain = new FilterChain(List.of(request -> LocalReply.BAD_FILTER), Map.of());
        chain.protection.add(LocalReply.BAD_FILTER);
        return chain;
    }

    /**
     * Whether these filters protect the application in a way that others do not.
     *
     * @param others null for none
     */
    public boolean protectsMoreThan(@Nullable FilterChain others) {
        return others == null ? !protection.isEmpty() : !others.protection.containsAll(protection);
    }

    /** The reply to a client for whom the application is closed for maintenance; null if it is open. */
    public @Nullable LocalReply maintenanceReply(InetAddress client) {
        for (RequestFilter each : filters) {
            if (each instanceof MaintenanceFilter maintenance) {
                return maintenance.replyTo(client);
            }
        }
        return null;
    }

    /** Adds what the filters change in the header of a request of the proxy itself. Its path stays. */
    public void editRequest(RequestHead head, InetAddress client, HeaderEdits edits, RewrittenTarget target) {
        for (RequestFilter each : filters) {
            RequestFilter filter =
                    each instanceof ConditionalFilter conditional ? conditional.forOwnRequest(head, client) : each;
            if (filter instanceof HeadersFilter headers) {
                headers.editRequest(head, client, edits);
            } else if (filter instanceof RewriteFilter rewrite
                    && !rewrite.host().isEmpty()) {
                target.host(rewrite.host());
            }
        }
    }

    public void forEachRateLimit(Consumer<RateLimit> action) {
        for (RequestFilter each : filters) {
            RequestFilter filter = each instanceof ConditionalFilter conditional ? conditional.wrapped() : each;
            if (filter instanceof RateLimitFilter limiting) {
                action.accept(limiting.limit());
            }
        }
    }

    public int size() {
        return filters.length;
    }

    public RequestFilter get(int index) {
        return filters[index];
    }
}
