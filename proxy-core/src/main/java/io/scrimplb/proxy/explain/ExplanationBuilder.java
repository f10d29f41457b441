package io.scrimplb.proxy.explain;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.exchange.RequestPreview.PassedFilter;
import io.scrimplb.proxy.explain.Explanation.CertificateStep;
import io.scrimplb.proxy.explain.Explanation.Fate;
import io.scrimplb.proxy.explain.Explanation.FilterStep;
import io.scrimplb.proxy.explain.Explanation.ListenerStep;
import io.scrimplb.proxy.explain.Explanation.RouteStep;
import io.scrimplb.proxy.explain.Explanation.UpstreamStep;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable.ListedRoute;
import io.scrimplb.proxy.tls.ServerCertificate;
import io.scrimplb.proxy.upstream.Upstream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Builds a readable, step-by-step explanation of how the proxy would handle a hypothetical request. */
final class ExplanationBuilder {
    private static final int MAX_OTHER_ROUTES = 5;

    private static final String LOCATION = "Location";

    private final HypotheticalRequest request;
    private final UnaryOperator<String> labels;
    private Optional<ListenerStep> listener = Optional.empty();
    private Optional<CertificateStep> certificate = Optional.empty();
    private final List<FilterStep> filters = new ArrayList<>();
    private Optional<RouteStep> route = Optional.empty();
    private final List<RouteStep> otherRoutes = new ArrayList<>();
    private Optional<UpstreamStep> upstream = Optional.empty();
    private @Nullable Fate fate;
    private final List<String> advice = new ArrayList<>();

    ExplanationBuilder(HypotheticalRequest request, UnaryOperator<String> labels) {
        this.labels = labels;
        this.request = request;
    }

    void recordListener(OpenListeners.Open open) {
        listener = Optional.of(new ListenerStep(open.handle().name(), Endpoint.label(open.address()), open.protocol()));
    }

    void recordCertificate(ServerCertificate shown) {
        Instant expires = shown.leaf().getNotAfter().toInstant();
        boolean matches = shown.isFor(request.host());
        CertificateStep step = new CertificateStep(
                shown.name(), shown.names().stream().sorted().toList(), expires, matches);
        certificate = Optional.of(step);
        if (!matches) {
            advice.add("Clients refuse the connection, because no certificate is valid for " + request.host()
                    + ". Add a certificate for this name.");
        } else if (!step.isValid()) {
            advice.add("Clients refuse the connection, because the certificate expired on " + expires + ". Renew it.");
        }
    }

    /** Records that the TLS connection is relayed to the application without decryption. */
    void passedThrough() {
        filters.add(new FilterStep("passthrough", false, "relays the TLS connection without decrypting it", true));
    }

    void recordFilters(List<PassedFilter> passed) {
        for (PassedFilter passedFilter : passed) {
            LocalReply reply = passedFilter.reply();
            filters.add(new FilterStep(
                    passedFilter.name(),
                    passedFilter.route(),
                    effect(passedFilter),
                    reply == null && !passedFilter.suspends()));
            if (passedFilter.suspends()) {
                end(
                        Fate.Kind.WAITS,
                        "the filter " + passedFilter.name() + " holds the request until access is granted or denied");
            }
        }
    }

    private static String effect(PassedFilter filter) {
        LocalReply reply = filter.reply();
        List<String> effects = new ArrayList<>(filter.otherEffects());
        if (reply != null) {
            effects.add("answers " + text(reply));
        } else if (filter.suspends()) {
            effects.add("holds the request");
        } else {
            addEdits("request", filter.requestEdits(), effects);
            addEdits("response", filter.responseEdits(), effects);
        }
        return effects.isEmpty() ? "lets the request pass" : String.join("; ", effects);
    }

    private static void addEdits(String message, HeaderEdits edits, List<String> effects) {
        if (edits.count() > 0) {
            effects.add(IntStream.range(0, edits.count())
                    .mapToObj(i -> edits.get(i).name())
                    .distinct()
                    .collect(Collectors.joining(", ", "changes headers of the " + message + ": ", "")));
        }
    }

    /**
     * Records the route that the request takes, and the closest alternatives.
     *
     * @param ofHost the host's routes, best first
     * @param path the normalised path
     * @param taken the selected route, or null if there is none
     */
    void recordRoutes(List<ListedRoute> ofHost, String path, @Nullable Route taken) {
        List<ListedRoute> all = new ArrayList<>(ofHost);
        all.sort(Comparator.comparing((ListedRoute candidate) -> !candidate.matches(path))
                .thenComparing(candidate -> candidate.matches(path) ? 0 : -common(candidate.pathPrefix(), path)));
        for (ListedRoute candidate : all) {
            String application = candidate.route().upstream().name();
            RouteStep step =
                    new RouteStep(candidate.host(), candidate.pathPrefix(), application, candidate.matches(path));
            if (route.isEmpty() && candidate.route() == taken) {
                route = Optional.of(step);
            } else if (otherRoutes.size() < MAX_OTHER_ROUTES) {
                otherRoutes.add(step);
            }
        }
    }

    /** Returns the length of the common prefix of two strings. */
    private static int common(String path, String other) {
        int length = 0;
        while (length < Math.min(path.length(), other.length()) && path.charAt(length) == other.charAt(length)) {
            length++;
        }
        return length;
    }

    /**
     * Records how the application's endpoint would be chosen.
     *
     * @param reached false if a filter answers the request before it reaches the application
     */
    void recordUpstream(UpstreamPreview preview, Upstream to, boolean reached) {
        upstream = Optional.of(preview.step());
        if (!reached || fate != null) {
            return;
        }
        String name = to.name();
        List<Endpoint> chosen = preview.chosen();
        if (!preview.mustWait()) {
            String where = chosen.size() == 1
                    ? "to " + name + " at "
                            + labels.apply(Endpoint.label(chosen.get(0).address()))
                    : "to one of " + chosen.size() + " endpoints of " + name;
            boolean fit = chosen.stream().anyMatch(Endpoint::fit);
            end(
                    fit ? Fate.Kind.FORWARDED : Fate.Kind.TRIED,
                    where + (fit ? "" : " anyway, because none of its endpoints is healthy"));
            return;
        }
        LocalReply late = preview.isFull() ? LocalReply.OVERLOADED : LocalReply.NO_ENDPOINT;
        if (request.isUdp()) {
            end(Fate.Kind.NO_CONNECTION, "is dropped, because no endpoint of " + name + " is accepting new flows");
        } else if (!preview.mayWait()) {
            end(late);
        } else {
            end(
                    Fate.Kind.WAITS,
                    "waits up to " + to.limits().maxWait().toMillis() / 1000.0 + " s for an endpoint of " + name
                            + ", then gets " + text(late));
        }
    }

    void end(Fate.Kind kind, String text) {
        fate = new Fate(kind, 0, text, Optional.empty());
    }

    void endInCache(int status) {
        fate = new Fate(Fate.Kind.ANSWERED, status, status + " from its cache", Optional.empty());
    }

    /** Ends the explanation with a reply generated by the proxy. */
    void end(LocalReply reply) {
        Optional<String> location = HttpHeader.first(reply.headers(), LOCATION);
        fate = new Fate(Fate.Kind.ANSWERED, reply.status(), text(reply), location);
    }

    private static String text(LocalReply reply) {
        String detail = HttpHeader.first(reply.headers(), LOCATION)
                .map(url -> LOCATION + ": " + url)
                .orElse(reply.message().strip().lines().findFirst().orElse(""));
        return reply.status() + (detail.isEmpty() ? "" : ": " + detail);
    }

    void advise(List<String> sentences) {
        advice.addAll(sentences);
    }

    Explanation build() {
        Fate end = Objects.requireNonNull(fate, "the request is incomplete");
        return new Explanation(
                request.url(), listener, certificate, filters, route, otherRoutes, upstream, end, advice);
    }
}
