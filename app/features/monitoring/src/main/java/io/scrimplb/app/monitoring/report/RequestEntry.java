package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.scrimplb.app.monitoring.accesslog.SampledRequest;
import org.jspecify.annotations.Nullable;

/**
 * A {@link SampledRequest} as the API lists it. Only {@code /api/v1/log} includes {@code serial}, {@code omitted} and
 * {@code client}.
 *
 * @param time always includes milliseconds, so that timestamps can be sorted as strings
 * @param status 0 if there was no response
 * @param label the endpoint's display name
 * @param loadBalancer the load balancer that handled the request; empty before the entries are merged
 */
public record RequestEntry(
        String time,
        @Nullable String application,
        String method,
        String url,
        int status,
        double durationSeconds,
        @Nullable String endpoint,
        @Nullable String label,
        @Nullable String member,
        @Nullable String error,
        @Nullable String requestId,
        boolean slow,
        @Nullable Long serial,
        @Nullable Long omitted,
        @Nullable String client,
        @JsonInclude(Include.NON_DEFAULT) String loadBalancer) {}
