package io.scrimplb.app.monitoring.alert;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import java.util.regex.Pattern;

/**
 * Builds the bodies that make a chat service show a text as it is. An alert can quote a container's label or a backend's
 * report, which must not notify a whole channel, disguise a link or make the service fetch one. Stateless.
 */
final class ChatMessages {
    /** Has no width, and keeps its neighbours from being read as one word or sign. */
    private static final String SEPARATOR = "\u200b";

    private static final String FENCE = "```";
    private static final Pattern BETWEEN_BACKTICKS = Pattern.compile("(?<=`)(?=`)");

    /** Discord refuses more than 2,000 characters, which include the two fences with their line breaks. */
    private static final int MAX_DISCORD_CHARS = 2_000 - 2 * (FENCE.length() + 1);

    /** Discord's flag that turns off the previews of links. */
    private static final int SUPPRESS_EMBEDS = 1 << 2;

    /** Slack needs brackets for a mention, but Mattermost, Rocket.Chat and Discord accept its format and do not. */
    private static final Pattern MENTION_OF_ALL =
            Pattern.compile("@(?=(all|channel|everyone|here)\\b(?!\\.\\w))", Pattern.CASE_INSENSITIVE);

    private ChatMessages() {}

    /** Discord has no switch for Markdown, but ignores it in a code block. */
    static JsonNode forDiscord(String text) {
        String inert = BETWEEN_BACKTICKS.matcher(text).replaceAll(SEPARATOR);
        ObjectNode body = Json.object()
                .put("content", FENCE + "\n" + UntrustedText.shorten(inert, MAX_DISCORD_CHARS) + "\n" + FENCE)
                .put("flags", SUPPRESS_EMBEDS);
        body.putObject("allowed_mentions").putArray("parse");
        return body;
    }

    /** See https://docs.slack.dev/messaging/formatting-message-text/. */
    static JsonNode forSlack(String text) {
        String escaped = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
        return Json.object()
                .put("text", MENTION_OF_ALL.matcher(escaped).replaceAll("@" + SEPARATOR))
                .put("mrkdwn", false)
                .put("unfurl_links", false)
                .put("unfurl_media", false);
    }
}
