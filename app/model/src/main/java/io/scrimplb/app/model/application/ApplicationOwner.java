package io.scrimplb.app.model.application;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.NetworkTypes;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The tenant for whom the operator has reserved an application name. The tenant is identified by a domain that it
 * serves, a port that it serves, or both. For example, {@code blog.example.com} means whichever tenant serves that
 * domain.
 */
public record ApplicationOwner(Optional<String> domain, Optional<Integer> port) {
    private static final Pattern TEXT = Pattern.compile("([^:]*)(?::([1-9][0-9]{0,4}))?");

    /** Parses {@code DOMAIN}, {@code DOMAIN:PORT} or {@code :PORT}. */
    public static ApplicationOwner parse(String text) throws BadValueException {
        Matcher parts = TEXT.matcher(text);
        if (text.isEmpty() || !parts.matches()) {
            throw new BadValueException(
                    "must be a domain, a port or both, such as blog.example.com, :5432 or blog.example.com:8443, not "
                            + QuotedText.quote(text));
        }
        // Treat ".example.com" as "*.example.com". Users see this spelling in application names such as
        // blog@.example.com.
        String domain = parts.group(1).startsWith(".") ? "*" + parts.group(1) : parts.group(1);
        return new ApplicationOwner(
                domain.isEmpty() ? Optional.empty() : Optional.of(NetworkTypes.DOMAIN_OR_ADDRESS.parse(domain)),
                parts.group(2) == null ? Optional.empty() : Optional.of(NetworkTypes.PORT.parse(parts.group(2))));
    }

    @Override
    public String toString() {
        return domain.orElse("") + port.map(number -> ":" + number).orElse("");
    }
}
