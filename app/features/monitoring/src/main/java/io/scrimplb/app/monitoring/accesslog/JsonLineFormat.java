package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.format.DateTimeFormatter;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Formats access log lines as JSON. Every line has all fields, with {@code null} for missing values, except that {@code
 * tls} is omitted for plaintext connections, and {@code cache} for requests that were not meant for a cache.
 * {@code ts} is the start of the request (RFC 3339, UTC, milliseconds), and
 * the {@code t_*} fields are seconds with six decimals. Non-ASCII characters are escaped, so that a client cannot send
 * control characters to a terminal.
 */
final class JsonLineFormat implements LineFormat {
    private static final int MILLI_DIGITS = 3;
    private static final int MICRO_DIGITS = 6;
    private static final long NANOS_PER_MICRO = 1_000;
    private static final long MICROS_PER_SECOND = 1_000_000;

    private static final char[] HEX = "0123456789ABCDEF".toCharArray();
    private static final boolean[] PLAIN = new boolean[0x80];

    static {
        for (char c = ' '; c < PLAIN.length; c++) {
            PLAIN[c] = c != '"' && c != '\\';
        }
    }

    private static final byte[] START = ascii("{\"ts\":\"");
    private static final byte[] APP = ascii("Z\",\"app\":");
    private static final byte[] HOST = ascii(",\"host\":");
    private static final byte[] METHOD = ascii(",\"method\":");
    private static final byte[] PATH = ascii(",\"path\":");
    private static final byte[] PROTO = ascii(",\"proto\":");
    private static final byte[] STATUS = ascii(",\"status\":");
    private static final byte[] BYTES_IN = ascii(",\"bytes_in\":");
    private static final byte[] BYTES_OUT = ascii(",\"bytes_out\":");
    private static final byte[] CLIENT_IP = ascii(",\"client_ip\":");
    private static final byte[] BACKEND = ascii(",\"backend\":");
    private static final byte[] CONNECT = ascii(",\"t_connect\":");
    private static final byte[] FIRST_BYTE = ascii(",\"t_first_byte\":");
    private static final byte[] TOTAL = ascii(",\"t_total\":");
    private static final byte[] RETRIES = ascii(",\"retries\":");
    private static final byte[] ERROR = ascii(",\"error\":");
    private static final byte[] REQUEST_ID = ascii(",\"request_id\":");
    private static final byte[] USER_AGENT = ascii(",\"user_agent\":");
    private static final byte[] TLS = ascii(",\"tls\":");
    private static final byte[] CACHE = ascii(",\"cache\":");
    private static final byte[] END = ascii("}\n");
    private static final byte[] NULL = ascii("null");

    private final TimestampFormat time = new TimestampFormat(DateTimeFormatter.ofPattern("uuuu-MM-dd'T'"));

    private final UnaryOperator<String> labels;

    /** @param labels maps an endpoint address to its display name */
    JsonLineFormat(UnaryOperator<String> labels) {
        this.labels = labels;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void write(AccessRecord accessRecord, LineBuffer line) {
        line.put(START);
        time.write(accessRecord.startMillis(), line);
        line.put('.');
        line.putDigits(Math.floorMod(accessRecord.startMillis(), 1_000), MILLI_DIGITS);
        writeText(APP, accessRecord.application(), line);
        writeText(HOST, accessRecord.host(), line);
        writeText(METHOD, accessRecord.method(), line);
        writeText(PATH, accessRecord.path(), line);
        writeText(PROTO, accessRecord.protocol(), line);
        writeNumber(STATUS, accessRecord.status(), line);
        writeNumber(BYTES_IN, accessRecord.bytesIn(), line);
        writeNumber(BYTES_OUT, accessRecord.bytesOut(), line);
        writeText(CLIENT_IP, IpLiteral.toText(accessRecord.clientAddress()), line);
        String backend = address(accessRecord.backend());
        writeText(BACKEND, backend == null ? null : labels.apply(backend), line);
        writeSeconds(CONNECT, accessRecord.connectNanos(), line);
        writeSeconds(FIRST_BYTE, accessRecord.firstByteNanos(), line);
        writeSeconds(TOTAL, accessRecord.totalNanos(), line);
        writeNumber(RETRIES, accessRecord.retries(), line);
        ErrorCause error = accessRecord.error();
        writeText(ERROR, error == null ? null : error.label(), line);
        writeText(REQUEST_ID, accessRecord.requestId(), line);
        writeText(USER_AGENT, accessRecord.userAgent(), line);
        if (accessRecord.tls() != null) {
            writeText(TLS, accessRecord.tls(), line);
        }
        CacheOutcome cache = accessRecord.cache();
        if (cache != null) {
            writeText(CACHE, cache.label(), line);
        }
        line.put(END);
    }

    private static void writeNumber(byte[] name, long value, LineBuffer line) {
        line.put(name);
        line.putNumber(value);
    }

    private static void writeSeconds(byte[] name, long nanos, LineBuffer line) {
        line.put(name);
        if (nanos < 0) {
            line.put(NULL);
            return;
        }
        long micros = nanos / NANOS_PER_MICRO;
        line.putNumber(micros / MICROS_PER_SECOND);
        line.put('.');
        line.putDigits(micros % MICROS_PER_SECOND, MICRO_DIGITS);
    }

    private static void writeText(byte[] name, @Nullable String value, LineBuffer line) {
        line.put(name);
        if (value == null) {
            line.put(NULL);
            return;
        }
        line.put('"');
        for (int i = line.putPlain(value, 0, PLAIN); i < value.length(); i = line.putPlain(value, i + 1, PLAIN)) {
            escape(value.charAt(i), line);
        }
        line.put('"');
    }

    /** Writes the JSON escape sequence for a character (RFC 8259, 7). */
    private static void escape(char c, LineBuffer line) {
        line.put('\\');
        switch (c) {
            case '"', '\\' -> line.put(c);
            case '\b' -> line.put('b');
            case '\t' -> line.put('t');
            case '\n' -> line.put('n');
            case '\f' -> line.put('f');
            case '\r' -> line.put('r');
            default -> {
                line.put('u');
                for (int shift = 12; shift >= 0; shift -= 4) {
                    line.put(HEX[c >> shift & 0xf]);
                }
            }
        }
    }

    static @Nullable String address(@Nullable InetSocketAddress address) {
        return address == null ? null : AddressText.of(address);
    }
}
