package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.membership.wire.SettingsSize;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.StatusRange;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The key {@code error-pages}. Its values are the pages themselves, so no announcement and no request to the admin API can name a file.
 * In configuration files, {@link InlinedFiles} has replaced the names of files before.
 */
final class ErrorPageSchema {

    private static final Pattern STATUSES = Pattern.compile("[45][0-9]{2}(-[45][0-9]{2})?");

    private static final ScalarType<String> STATUS = new ScalarType<>("status code or range", text -> {
        if (isStatus(text)) {
            return text;
        }
        throw new BadValueException("must be the status of an error, such as 502, or a range such as 500-599, not "
                + QuotedText.quote(text));
    });

    private static final ScalarType<String> PAGE = new ScalarType<>("HTML page", text -> {
        if (!isPage(text)) {
            throw new BadValueException("must be the page itself, in HTML that begins with <, not "
                    + QuotedText.quote(text) + "; only a configuration file can name a file");
        }
        if (text.chars().anyMatch(c -> c < ' ' && c != '\n' && c != '\r' && c != '\t')) {
            throw new BadValueException("has control characters; check that it is HTML in UTF-8");
        }
        return text;
    });

    static final Key<Map<String, String>> ERROR_PAGES = Key.of(
            SettingsSize.PAGES,
            new MapType<>("statuses and pages", STATUS, PAGE),
            "Pages for the load balancer's own errors, by a status such as 502 or a range such as 500-599. Each is an HTML"
                    + " file on the same machine as this setting, or the HTML itself. Together at most 60 kB.");

    static final Key<Map<String, String>> OWN_ERROR_PAGES = ERROR_PAGES.inherited();

    private ErrorPageSchema() {}

    /** Whether a text is the status of an error, or a range of them. */
    static boolean isStatus(String text) {
        return STATUSES.matcher(text).matches()
                && range(text).from() <= range(text).to();
    }

    /** Whether a text is a page, and not the name of a file. */
    static boolean isPage(String text) {
        return text.stripLeading().startsWith("<");
    }

    /** What is wrong with the size of the pages, as they are written for the key; empty if nothing is. */
    static Optional<String> sizeFault(ConfigNode written) {
        long bytes = 0;
        if (written instanceof Mapping pages) {
            for (ConfigNode.Entry entry : pages.entries().values()) {
                bytes += entry.value() instanceof Scalar page ? page.text().getBytes(StandardCharsets.UTF_8).length : 0;
            }
        }
        return bytes <= WireLimits.PAGE_BYTES
                ? Optional.empty()
                : Optional.of("has " + bytes + " bytes of pages, but only " + WireLimits.PAGE_BYTES
                        + " are allowed; shorten them, or use one page for a range such as 500-599");
    }

    static List<FilterSpec> filters(Map<String, String> pages) {
        return pages.isEmpty()
                ? List.of()
                : List.of(new ErrorPagesFilter(pages.entrySet().stream()
                        .map(page -> new ErrorPagesFilter.Page(range(page.getKey()), page.getValue()))
                        .toList()));
    }

    private static StatusRange range(String valid) {
        return new StatusRange(
                Integer.parseInt(valid.substring(0, 3)), Integer.parseInt(valid.substring(valid.length() - 3)));
    }
}
