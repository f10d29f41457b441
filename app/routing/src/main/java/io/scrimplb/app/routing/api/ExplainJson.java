package io.scrimplb.app.routing.api;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.Explanation.CertificateStep;
import io.scrimplb.proxy.explain.Explanation.EndpointStep;
import io.scrimplb.proxy.explain.Explanation.Fate;
import io.scrimplb.proxy.explain.Explanation.FilterStep;
import io.scrimplb.proxy.explain.Explanation.ListenerStep;
import io.scrimplb.proxy.explain.Explanation.Objection;
import io.scrimplb.proxy.explain.Explanation.RouteStep;
import io.scrimplb.proxy.explain.Explanation.UpstreamStep;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;

/** Writes explanations as JSON. */
final class ExplainJson {
    private static final double THOUSAND = 1000;

    private ExplainJson() {}

    /**
     * @param steps the request, then those to which clients are redirected; at least one
     * @param advice in addition to that of the explanations
     * @param withPaths replaces addresses in a text by the directories and sockets that are served there
     */
    static byte[] write(List<Explanation> steps, List<String> advice, UnaryOperator<String> withPaths)
            throws IOException {
        ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        Explanation last = steps.get(steps.size() - 1);
        try (JsonGenerator out = new JsonFactory().createGenerator(buffer)) {
            out.writeStartObject();
            out.writeBooleanField("served", last.isServed());
            out.writeArrayFieldStart("requests");
            for (Explanation step : steps) {
                request(out, step, withPaths);
            }
            out.writeEndArray();
            out.writeArrayFieldStart("advice");
            for (Explanation step : steps) {
                for (String sentence : step.advice()) {
                    out.writeString(withPaths.apply(sentence));
                }
            }
            for (String sentence : advice) {
                out.writeString(sentence);
            }
            out.writeEndArray();
            out.writeEndObject();
        }
        return buffer.toByteArray();
    }

    private static void request(JsonGenerator out, Explanation explained, UnaryOperator<String> withPaths)
            throws IOException {
        out.writeStartObject();
        out.writeStringField("url", explained.url());
        fate(out, explained.fate(), withPaths);
        if (explained.listener().isPresent()) {
            ListenerStep listener = explained.listener().get();
            out.writeObjectFieldStart("listener");
            out.writeStringField("name", listener.name());
            out.writeStringField("address", listener.address());
            out.writeStringField("protocol", listener.protocol());
            out.writeEndObject();
        }
        if (explained.certificate().isPresent()) {
            certificate(out, explained.certificate().get());
        }
        out.writeArrayFieldStart("filters");
        for (FilterStep filter : explained.filters()) {
            out.writeStartObject();
            out.writeStringField("name", filter.name());
            out.writeStringField("of", filter.ofApplication() ? "application" : "listener");
            out.writeStringField("effect", filter.effect());
            out.writeBooleanField("passes", filter.passes());
            out.writeEndObject();
        }
        out.writeEndArray();
        if (explained.route().isPresent()) {
            out.writeFieldName("route");
            route(out, explained.route().get());
        }
        out.writeArrayFieldStart("other-routes");
        for (RouteStep other : explained.otherRoutes()) {
            route(out, other);
        }
        out.writeEndArray();
        if (explained.upstream().isPresent()) {
            application(out, explained.upstream().get(), withPaths);
        }
        out.writeEndObject();
    }

    private static void fate(JsonGenerator out, Fate fate, UnaryOperator<String> withPaths) throws IOException {
        out.writeObjectFieldStart("result");
        out.writeStringField("kind", fate.kind().name().toLowerCase(Locale.ROOT).replace('_', '-'));
        if (fate.status() != 0) {
            out.writeNumberField("status", fate.status());
        }
        out.writeStringField("message", withPaths.apply(fate.text()));
        if (fate.location().isPresent()) {
            out.writeStringField("location", fate.location().get());
        }
        out.writeEndObject();
    }

    private static void certificate(JsonGenerator out, CertificateStep certificate) throws IOException {
        out.writeObjectFieldStart("certificate");
        out.writeStringField("name", certificate.name());
        out.writeArrayFieldStart("hosts");
        for (String host : certificate.names()) {
            out.writeString(host);
        }
        out.writeEndArray();
        out.writeStringField("not-after", certificate.expires().toString());
        out.writeBooleanField("valid", certificate.isValid());
        out.writeEndObject();
    }

    private static void route(JsonGenerator out, RouteStep route) throws IOException {
        out.writeStartObject();
        out.writeStringField("host", route.host());
        out.writeStringField("path", route.path());
        out.writeStringField("application", route.application());
        out.writeBooleanField("matches", route.matches());
        out.writeEndObject();
    }

    private static void application(JsonGenerator out, UpstreamStep application, UnaryOperator<String> withPaths)
            throws IOException {
        out.writeObjectFieldStart("application");
        out.writeStringField("name", application.application());
        out.writeStringField("balance", application.policy());
        out.writeStringField("choice", application.choice());
        out.writeNumberField("waiting", application.waiting());
        out.writeArrayFieldStart("endpoints");
        for (EndpointStep endpoint : application.endpoints()) {
            endpoint(out, endpoint, withPaths.apply(endpoint.address()));
        }
        out.writeEndArray();
        out.writeEndObject();
    }

    private static void endpoint(JsonGenerator out, EndpointStep endpoint, String target) throws IOException {
        out.writeStartObject();
        out.writeStringField("address", endpoint.address());
        out.writeStringField("target", target);
        out.writeStringField("member", endpoint.member());
        out.writeNumberField("weight", endpoint.weight());
        out.writeNumberField("in-flight", endpoint.inFlight());
        if (endpoint.limit().isPresent()) {
            out.writeNumberField("max-in-flight", endpoint.limit().getAsInt());
        }
        if (endpoint.rating().isPresent()) {
            out.writeObjectFieldStart("rating");
            out.writeNumberField(
                    endpoint.rating().get().measure().label(),
                    rounded(endpoint.rating().get().value()));
            out.writeEndObject();
        }
        out.writeBooleanField("candidate", endpoint.candidate());
        if (endpoint.share().isPresent()) {
            out.writeNumberField("share", rounded(endpoint.share().getAsDouble()));
        }
        out.writeArrayFieldStart("objections");
        for (Objection objection : endpoint.objections()) {
            out.writeStartObject();
            out.writeStringField("condition", objection.fact());
            out.writeStringField("reason", objection.reason());
            if (objection.since().isPresent()) {
                out.writeStringField("since", objection.since().get().toString());
            }
            out.writeEndObject();
        }
        out.writeEndArray();
        out.writeEndObject();
    }

    private static double rounded(double value) {
        return Math.round(value * THOUSAND) / THOUSAND;
    }
}
