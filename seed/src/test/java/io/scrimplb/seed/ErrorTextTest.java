package io.scrimplb.seed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.JsonErrorText;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link IoErrorText} and {@link JsonErrorText} give users readable messages. */
class ErrorTextTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "{`a`: [1, 2 | nothing closes the bracket at 1:7",
                "{`a`: {`b`: 1] | expected '}' to close the bracket at 1:7, but found ']'",
                "{`a`: 1,} | remove the comma before '}'",
                "{`a`: 1 `b`: 2} | expected a comma before '`'",
                "{`a` 1} | expected a colon before '1'",
                "{'a': 1} | expected a key in double quotes, but found '''",
                "<html> | expected a value, but found '<'",
                "{`a`: secret} | found an unquoted word; put strings in double quotes",
                "{`a`: `b | a string has no closing quote",
                "{`a`: | the text ends too early",
                "{`a`: 1.} | unexpected '}' in a number",
                "{`a`: 007} | a number must not start with 0",
                "{`a`: NaN} | 'NaN' is not a valid number",
                "{`a`: `\\x`} | a string has an invalid escape; write \\\\ for a backslash",
                "// hello | comments are not allowed here",
                "} | there is no opening bracket for '}'",
            })
    void explainsJsonErrorsInPlainWords(String json, String message) {
        assertThat(jsonError(json.replace('`', '"'))).isEqualTo(message.replace('`', '"'));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"\t\"", "{\"a\": +1}", "\"\\u12\""})
    void aJsonErrorNamesNoOptionOfTheParser(String json) {
        assertThat(jsonError(json)).isNotBlank().doesNotContain("REDACTED", "Source", "`", "Stream", "JsonRead", "\n");
    }

    private static String jsonError(String json) {
        return JsonErrorText.text(
                catchThrowableOfType(JsonProcessingException.class, () -> new ObjectMapper().readTree(json)));
    }

    @Test
    void anUnknownHostNameIsReportedAsSuch() {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://nowhere.invalid/")).build();

        IOException fault = catchThrowableOfType(
                IOException.class,
                () -> HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.discarding()));

        assertThat(IoErrorText.text(fault)).isEqualTo("the host name is not known");
    }

    @Test
    void aFileErrorTellsTheReasonAndNotTheFileName(@TempDir Path directory) {
        IOException missing =
                catchThrowableOfType(IOException.class, () -> Files.readString(directory.resolve("missing")));

        assertThat(IoErrorText.text(missing)).isEqualTo("no such file or directory");
    }

    @Test
    void anExceptionWithoutAMessageIsExplainedByItsCauseOrType() {
        assertThat(IoErrorText.text(new ExecutionException(new ConnectException())))
                .isEqualTo("connection refused or unreachable");
        assertThat(IoErrorText.text(new IOException(null, new ClosedChannelException())))
                .isEqualTo("the connection was closed");
        assertThat(IoErrorText.text(new IOException("outer", new IOException("inner\nmore"))))
                .isEqualTo("inner");
        assertThat(IoErrorText.text(new IllegalStateException()))
                .isEqualTo("failed unexpectedly (IllegalStateException)");
    }
}
