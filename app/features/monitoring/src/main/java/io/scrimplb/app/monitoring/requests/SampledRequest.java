package io.scrimplb.app.monitoring.requests;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A finished request or raw connection as it is stored. Its texts are printable, and contain no query or credentials.
 *
 * @param endMillis when it ended, in milliseconds since the epoch
 * @param responseSeconds the time until the response began, or the total time if there was no response
 * @param weight the number of similar requests that this one stands for, including itself
 * @param texts a text for each {@link Field}, which is empty if there is no value
 */
public record SampledRequest(
        long endMillis, int totalMillis, float responseSeconds, Kind kind, int weight, List<String> texts) {
    /**
     * Requests of different kinds never stand for each other.
     *
     * @param listed false if {@code log-requests} excludes the request. It is then only counted, and has no texts other
     *     than its application, scheme and status
     */
    public record Kind(RequestSeverity severity, boolean listed) {
        /** Do not reorder the kinds, because a {@link Block} stores their positions. */
        static final List<Kind> ALL = Stream.of(
                        RequestSeverity.NONE, RequestSeverity.SLOW, RequestSeverity.FAILED, RequestSeverity.UNROUTED)
                .flatMap(severity -> Stream.of(new Kind(severity, true), new Kind(severity, false)))
                .toList();

        boolean isTrouble() {
            return severity == RequestSeverity.FAILED || severity == RequestSeverity.SLOW;
        }
    }

    private static final Set<Field> OF_UNLISTED = EnumSet.of(Field.APPLICATION, Field.SCHEME, Field.STATUS);
    private static final float NANOS_PER_SECOND = 1e9f;

    /** @param labels maps the address of an endpoint to its display name */
    static SampledRequest of(AccessRecord from, Kind kind, UnaryOperator<String> labels) {
        String[] texts = new String[Field.ALL.size()];
        for (Field field : Field.ALL) {
            String text = kind.listed || OF_UNLISTED.contains(field) ? text(field, from, labels) : null;
            texts[field.ordinal()] = text == null ? "" : StoredText.of(text);
        }
        long totalMillis = TimeUnit.NANOSECONDS.toMillis(from.totalNanos());
        return new SampledRequest(
                from.startMillis() + totalMillis,
                (int) Math.min(Integer.MAX_VALUE, totalMillis),
                (from.firstByteNanos() < 0 ? from.totalNanos() : from.firstByteNanos()) / NANOS_PER_SECOND,
                kind,
                1,
                List.of(texts));
    }

    private static @Nullable String text(Field field, AccessRecord from, UnaryOperator<String> labels) {
        String path = from.path();
        String host = from.host();
        String referrer = from.referer();
        InetSocketAddress endpoint = from.backend();
        boolean encrypted = from.tls() != null;
        return switch (field) {
            case APPLICATION -> from.application();
            case METHOD -> path == null ? from.protocol() : from.method();
            case SCHEME -> path == null ? null : encrypted ? "https://" : "http://";
            case HOST -> host == null ? null : host.toLowerCase(Locale.ROOT);
            case PORT -> path != null && from.port() == (encrypted ? 443 : 80) ? null : ":" + from.port();
            case PATH -> path == null ? null : StoredText.withoutParameters(path);
            case STATUS -> Integer.toString(from.status());
            case ERROR -> from.error() == null ? null : from.error().label();
            case CLIENT -> IpLiteral.toText(from.clientAddress());
            case USER -> from.user();
            case USER_AGENT -> Objects.requireNonNullElse(from.userAgent(), "-");
            case REFERRER ->
                referrer == null ? null : StoredText.withoutParameters(StoredText.withoutCredentials(referrer));
            case ENDPOINT -> endpoint == null ? null : AddressText.of(endpoint);
            case LABEL -> endpoint == null ? null : labels.apply(AddressText.of(endpoint));
            case REQUEST_ID -> from.requestId();
            case CACHE -> from.cache() == null ? null : from.cache().label();
        };
    }

    SampledRequest withWeight(long other) {
        int limited = (int) Math.min(Integer.MAX_VALUE, other);
        return new SampledRequest(endMillis, totalMillis, responseSeconds, kind, limited, texts);
    }

    public String text(Field field) {
        return texts.get(field.ordinal());
    }

    public Instant start() {
        return Instant.ofEpochMilli(endMillis - totalMillis);
    }

    public boolean isHttp() {
        return !text(Field.SCHEME).isEmpty();
    }

    public int status() {
        return Integer.parseInt(text(Field.STATUS));
    }

    /** Returns the URL without its query, or any host name and the port if this was not a valid HTTP request. */
    public String url() {
        return Field.URL.stream().map(this::text).collect(Collectors.joining());
    }
}
