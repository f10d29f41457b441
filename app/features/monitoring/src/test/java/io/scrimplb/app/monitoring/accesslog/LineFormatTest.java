package io.scrimplb.app.monitoring.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LineFormatTest {
    private static final List<String> HOSTILE =
            List.of("\n", "\r\n", "\"", "\\", "\u001b[31m", "\u0085", "\u2028", "é");

    private static String line(LineFormat format, AccessRecord accessRecord) {
        LineBuffer line = new LineBuffer();
        format.write(accessRecord, line);
        return new String(line.bytes(), 0, line.length(), StandardCharsets.UTF_8);
    }

    @Test
    void aJsonLineHasTheDocumentedFieldsInOrder() {
        assertThat(line(new JsonLineFormat(address -> address), Records.full("/a?b=c", "curl/8")))
                .isEqualTo("{\"ts\":\"2026-11-21T01:02:03.456Z\",\"app\":\"blog\",\"host\":\"blog.example.com\","
                        + "\"method\":\"GET\",\"path\":\"/a?b=c\",\"proto\":\"HTTP/1.1\",\"status\":200,"
                        + "\"bytes_in\":120,\"bytes_out\":4567,\"client_ip\":\"127.0.0.1\","
                        + "\"backend\":\"10.0.0.3:3000\",\"t_connect\":0.000000,\"t_first_byte\":0.001234,"
                        + "\"t_total\":12.345678,\"retries\":1,\"error\":null,\"request_id\":\"req-1\","
                        + "\"user_agent\":\"curl/8\"}\n");
    }

    @Test
    void everyFieldIsDocumentedInThatOrder() throws IOException {
        JsonNode json = new ObjectMapper()
                .readTree(line(new JsonLineFormat(address -> address), Records.cached(CacheOutcome.LAST_COPY)));
        List<String> rows = new ArrayList<>();
        json.fieldNames().forEachRemaining(field -> rows.add("| `" + field + "` |"));

        assertThat(json.path("cache").asText()).isEqualTo("last-copy");
        assertThat(json.path("tls").asText()).isEqualTo("TLSv1.3");
        assertThat(Files.readString(Path.of("docs/reference/access-log.md"))).containsSubsequence(rows);
    }

    @Test
    void fieldsWithoutAValueAreNull() throws IOException {
        JsonNode json = new ObjectMapper().readTree(line(new JsonLineFormat(address -> address), Records.incomplete()));
        for (String field : List.of("app", "host", "method", "path", "backend", "t_connect", "t_first_byte")) {
            assertThat(json.get(field).isNull()).as(field).isTrue();
        }
        assertThat(json.get("error").asText()).isEqualTo("bad-request");
        assertThat(json.get("t_total").decimalValue()).isEqualByComparingTo("0");
    }

    @Test
    void aCombinedLineHasTheUsualFormat() {
        assertThat(line(new CombinedLineFormat(), Records.full("/a?b=c", "curl/8")))
                .isEqualTo(
                        "127.0.0.1 - - [21/Nov/2026:01:02:03 +0000] \"GET /a?b=c HTTP/1.1\" 200 4567 \"https://example.org/\""
                                + " \"curl/8\"\n");
        assertThat(line(new CombinedLineFormat(), Records.incomplete()))
                .isEqualTo("127.0.0.1 - - [21/Nov/2026:01:02:03 +0000] \"-\" 400 0 \"-\" \"-\"\n");
    }

    @Test
    void everyCharacterCanBeReadBack() throws IOException {
        StringBuilder all = new StringBuilder();
        for (char c = 0; c < Character.MAX_VALUE; c++) {
            all.append(c);
        }
        String line = line(new JsonLineFormat(address -> address), Records.full("/", all.toString()));

        assertThat(line).matches("[\\x20-\\x7f]*\n");
        assertThat(new ObjectMapper().readTree(line).get("user_agent").asText()).isEqualTo(all.toString());
    }

    @Test
    void requestsFromBothSidesOfMidnightHaveTheirOwnDate() {
        TimestampFormat time = new TimestampFormat(DateTimeFormatter.ofPattern("uuuu-MM-dd'T'"));
        LineBuffer line = new LineBuffer();
        for (String text :
                List.of("2028-02-28T23:59:59", "2028-02-29T00:00:00", "2028-02-28T23:59:58", "1969-12-31T01:02:03")) {
            line.clear();
            time.write(Instant.parse(text + "Z").toEpochMilli(), line);
            assertThat(new String(line.bytes(), 0, line.length(), StandardCharsets.US_ASCII))
                    .isEqualTo(text);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void clientsCannotForgeLinesOrControlATerminal(boolean json) throws IOException {
        LineFormat format = json ? new JsonLineFormat(address -> address) : new CombinedLineFormat();
        for (String hostile : HOSTILE) {
            String line = line(format, Records.full("/" + hostile, "ua" + hostile + "end"));
            assertThat(line.substring(0, line.length() - 1)).matches("[\\x20-\\x7e]*");
            assertThat(line).endsWith("\n");
            if (json) {
                assertThat(new ObjectMapper().readTree(line).get("user_agent").asText())
                        .isEqualTo("ua" + hostile + "end");
            } else {
                assertThat(line.chars().filter(c -> c == '"').count()).isEqualTo(6);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"2001:db8::7", "::1", "2001:db8:0:1:1:1:1:1", "2001:db8::1:0:0:1", "2001:0:0:1::1"})
    void anIpv6AddressIsSpelledAsInRfc5952(String address) throws IOException {
        AccessRecord request = Records.from(InetAddress.getByName(address), "/");

        assertThat(line(new CombinedLineFormat(), request)).startsWith(address + " ");
        assertThat(line(new JsonLineFormat(endpoint -> endpoint), request)).contains('"' + address + '"');
    }
}
