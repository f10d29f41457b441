package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import org.jspecify.annotations.Nullable;

/**
 * A {@link SampledRequest} as the API lists it. Only operators get {@code client} and {@code user}.
 *
 * @param time when it began; always includes milliseconds, so that timestamps can be sorted as strings
 * @param ended when it ended, in the same format
 * @param status 0 if there was no response
 * @param label the endpoint's display name
 * @param omitted the number of further requests that this one stands for
 * @param cache the label of what the cache did; null if the request was not meant for a cache
 * @param cacheDescription the same in words
 * @param loadBalancer the load balancer that handled the request; empty before the entries are merged
 */
public record RequestEntry(
        String time,
        String ended,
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
        long serial,
        long omitted,
        @Nullable String client,
        @Nullable String user,
        @Nullable String userAgent,
        @Nullable String referrer,
        @Nullable String cache,
        @Nullable String cacheDescription,
        @JsonInclude(Include.NON_DEFAULT) String loadBalancer) {}
