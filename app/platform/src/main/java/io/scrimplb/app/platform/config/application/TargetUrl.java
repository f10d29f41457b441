package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.io.IpLiteral;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An application's address that is written as a URL, such as {@code https://nas.lan:5001}. */
record TargetUrl(ApplicationProtocol protocol, HostPort address) {
    static final Pattern PATTERN = Pattern.compile("(?!unix:)([a-z0-9]+)://([^/]*?)(:[0-9]+)?(/.*)?");

    /** Returns empty if the text has no scheme. */
    static Optional<TargetUrl> parse(String text) throws BadValueException {
        Matcher url = PATTERN.matcher(text);
        if (!url.matches()) {
            return Optional.empty();
        }
        if (text.contains("@")) {
            throw new BadValueException("a target cannot have a user or a password; send them with a headers filter");
        }
        if (url.group(4) != null && !url.group(4).equals("/")) {
            throw new BadValueException("a target cannot have a path; leave out " + QuotedText.quote(url.group(4))
                    + ", and use 'scrimp edit' to add a rewrite filter that sends requests to that path");
        }
        String usualPort = Map.of("http", ":80", "https", ":443").getOrDefault(url.group(1), "");
        HostPort address =
                NetworkTypes.HOST_PORT.parse(url.group(2) + Objects.requireNonNullElse(url.group(3), usualPort));
        return Optional.of(new TargetUrl(ApplicationSchema.PROTOCOL_NAME.parse(url.group(1)), address));
    }

    /** Returns the name against which an HTTPS client would verify the certificate, unless the host is an address. */
    Optional<String> serverName() {
        return Optional.of(address.host().toLowerCase(Locale.ROOT))
                .filter(host -> protocol == ApplicationProtocol.HTTPS
                        && IpLiteral.parse(host).isEmpty());
    }

    @Override
    public String toString() {
        return protocol.label() + "://" + address;
    }
}
