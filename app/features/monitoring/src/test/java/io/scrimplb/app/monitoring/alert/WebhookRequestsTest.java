package io.scrimplb.app.monitoring.alert;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.config.AlertConfig.Format;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the requests against the rules that each service documents. Nothing is sent. */
final class WebhookRequestsTest {
    private static final String DISCORD = "https://discord.com/api/webhooks/1/secret";
    private static final String SLACK = "https://hooks.slack.com/services/T0/B0/secret";

    /** The value of a label can get into the text of a problem. */
    private static final String LABEL =
            "<!channel> <@U1> @everyone *a* [bank](https://evil.test) &lt; ```` a@here.test";

    private static String body(String url, Format format, String text) {
        Problem problem = TestProblems.inCondition(Subject.application("blog"), Problem.DOWN, "blog is down", text);
        var message = new AlertMessage(
                new TrackedProblem(IncidentKind.APPLICATION_LOST, "blog", problem), Instant.EPOCH, Optional.empty());
        HttpRequest request = WebhookRequests.of(
                new Webhook(URI.create(url), format, Optional.empty()), message, "lb-a", Patience.NEVER);
        var collector = BodySubscribers.ofString(UTF_8);
        request.bodyPublisher().orElseThrow().subscribe(new Flow.Subscriber<ByteBuffer>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                collector.onSubscribe(subscription);
            }

            @Override
            public void onNext(ByteBuffer bytes) {
                collector.onNext(List.of(bytes));
            }

            @Override
            public void onError(Throwable failure) {
                collector.onError(failure);
            }

            @Override
            public void onComplete() {
                collector.onComplete();
            }
        });
        return collector.getBody().toCompletableFuture().join();
    }

    private static String visible(String text) {
        return text.replace("\u200b", "");
    }

    /** Returns what Discord shows. It takes Markdown as text only in a code block, which ends at the next fence. */
    private static String shownByDiscord(String body) throws IOException {
        JsonNode json = Json.parse(body);
        String content = json.path("content").asText();
        assertThat(content).hasSizeBetween(1, 2_000).startsWith("```\n");
        assertThat(content.indexOf("```", 3)).isEqualTo(content.length() - 3);
        assertThat(json.at("/allowed_mentions/parse")).hasToString("[]");
        return visible(content);
    }

    /** Returns what Slack shows. Services that accept its format also react to a mention without brackets. */
    private static String shownBySlack(String body) throws IOException {
        JsonNode json = Json.parse(body);
        String text = json.path("text").asText();
        assertThat(text).doesNotContain("<", ">", "@everyone");
        assertThat(List.of("mrkdwn", "unfurl_links", "unfurl_media"))
                .allMatch(option -> !json.path(option).asBoolean(true));
        return visible(text).replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
    }

    @ParameterizedTest
    @ValueSource(strings = {DISCORD, "https://canary.discordapp.com/api/v10/webhooks/1/secret?thread_id=2"})
    void discordShowsTheTextAsItIs(String url) throws IOException {
        assertThat(shownByDiscord(body(url, Format.JSON, LABEL))).contains("blog is down", LABEL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "`", "😀"})
    void aLongAlertIsShortenedToWhatTheServiceAccepts(String character) throws IOException {
        String text = character.repeat(5_000);

        assertThat(shownByDiscord(body(DISCORD, Format.JSON, text))).contains("blog is down", "…");
        assertThat(body("https://ntfy.test/topic", Format.NTFY, text).getBytes(UTF_8).length)
                .as("ntfy makes an attachment of a longer message")
                .isBetween(4_000, 4_095);
    }

    @ParameterizedTest
    @ValueSource(strings = {SLACK, DISCORD + "/slack"})
    void slackShowsTheTextAsItIs(String url) throws IOException {
        String body = body(url, Format.JSON, LABEL);

        assertThat(shownBySlack(body)).contains("blog is down", LABEL);
        assertThat(body).as("an address can still be copied").contains("a@here.test");
    }

    @Test
    void aTopicAtNtfyGetsPlainTextUnlessItHasATemplate() {
        assertThat(body("https://ntfy.sh/topic", Format.JSON, "why")).startsWith("blog is down");
        assertThat(body("https://ntfy.sh/topic?tpl=yes", Format.JSON, "why")).startsWith("{");
    }

    @Test
    void otherReceiversGetTheFieldsUnchanged() throws IOException {
        for (String url : List.of("https://notdiscord.com/api/webhooks/1", "https://hooks.slack.com/triggers/T0/1")) {
            assertThat(Json.parse(body(url, Format.JSON, LABEL)).path("text").asText())
                    .contains(LABEL);
        }
    }
}
