package io.scrimplb.app.routing.api;

import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Implements {@code /api/v1/explain}, which reports how a request would be handled and why. Thread-safe. */
public final class ExplainResource {
    /**
     * Maximum number of redirects to follow when explaining a request. This covers the usual redirect to HTTPS plus one
     * more, and keeps us from following a loop forever.
     */
    private static final int MAX_REDIRECTS = 2;

    private final Function<HypotheticalRequest, Explanation> proxy;
    private final ExplainAdvice advice;
    private final UnaryOperator<String> labels;

    /**
     * @param proxy explains a request
     * @param status supplies the status of this load balancer
     * @param registry supplies its closed routes and inherited filters
     * @param labels maps an endpoint's address to its display name
     */
    public ExplainResource(
            Function<HypotheticalRequest, Explanation> proxy,
            Supplier<Status> status,
            Supplier<RegistryStatus> registry,
            UnaryOperator<String> labels) {
        this.proxy = proxy;
        this.advice = new ExplainAdvice(status, registry, InetAddress::getAllByName);
        this.labels = labels;
    }

    public Resource resource() {
        return new Resource("GET", "/api/v1/explain", Access.READ, this::answer);
    }

    private Reply answer(AdminRequest request) {
        Optional<String> url = request.parameter("url");
        if (url.isEmpty()) {
            return Reply.text(
                    400, "the 'url' parameter is required, as in /api/v1/explain?url=https://blog.example.com/");
        }
        List<Explanation> steps = new ArrayList<>();
        HypotheticalRequest asked;
        try {
            asked = HypotheticalRequest.of(
                    url.get(),
                    request.parameter("method").orElse("GET"),
                    request.query().getOrDefault("header", List.of()),
                    client(request.parameter("client")));
        } catch (IllegalArgumentException e) {
            return Reply.text(400, String.valueOf(e.getMessage()));
        }
        steps.add(explain(asked));
        HypotheticalRequest last = asked;
        for (int i = 0; i < MAX_REDIRECTS; i++) {
            Optional<String> location = steps.get(i).fate().location();
            if (location.isEmpty()) {
                break;
            }
            last = HypotheticalRequest.of(location.get(), asked.method(), asked.headers(), asked.client());
            steps.add(explain(last));
        }
        ExplainReport report = ExplainReport.of(steps, advice.about(last, steps.get(steps.size() - 1)), labels);
        return Reply.json(200, report);
    }

    /**
     * Works out how the proxy would handle a request. This can take tens of milliseconds of CPU time, so the method is
     * synchronized to keep concurrent calls from occupying more than one core.
     */
    private synchronized Explanation explain(HypotheticalRequest request) {
        return proxy.apply(request);
    }

    private static InetAddress client(Optional<String> address) {
        if (address.isEmpty()) {
            return InetAddress.getLoopbackAddress();
        }
        try {
            return NetworkTypes.ADDRESS.parse(address.get());
        } catch (BadValueException bad) {
            throw new IllegalArgumentException("client " + bad.reason(), bad);
        }
    }
}
