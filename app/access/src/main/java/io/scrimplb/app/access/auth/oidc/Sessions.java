package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.proxy.http.HeaderEdit;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the session of a request. Remembers the last cookies that it has decrypted, because decrypting takes longer than forwarding a
 * request. Follows the cluster's secret within a second. Thread-safe, and takes no lock.
 */
public final class Sessions {

    /** A usual session takes 1 KB, the largest about 15 KB. */
    private static final int SLOTS = 256;

    /** A cookie begins with its random nonce, which selects the slot. */
    private static final int NONCE_CHARS = 16;

    /** Bounds the work for a request. A browser has more than one only if a sister domain has set them. */
    private static final int MAX_COOKIES = 3;

    /** No session is longer. */
    private static final int MAX_COOKIE_CHARS = 4096;

    /** @param headers tell the application who the user is */
    public record Known(Session session, List<HeaderEdit> headers) {}

    private record Entry(String cookie, String host, boolean secure, Known known) {}

    private record Generation(
            List<ClusterSecret> secrets, @Nullable SessionKeys keys, AtomicReferenceArray<@Nullable Entry> entries) {}

    private final LoginConfig login;
    private final LoginConfig.Oidc config;
    private final Supplier<List<ClusterSecret>> secrets;
    private final Clock clock;
    private final String cookieName;
    private final String cookieStart;
    private volatile Generation generation;
    private volatile long checkedSecond;

    /** @param secrets as for {@link SessionKeys#of}; must not block */
    public Sessions(LoginConfig login, LoginConfig.Oidc config, Supplier<List<ClusterSecret>> secrets, Clock clock) {
        this.login = login;
        this.config = config;
        this.secrets = secrets;
        this.clock = clock;
        this.cookieName = LoginConfig.OWN_COOKIE + "." + login.name();
        this.cookieStart = cookieName + "=";
        this.generation = generation(secrets.get());
    }

    private Generation generation(List<ClusterSecret> present) {
        return new Generation(
                present, SessionKeys.of(login.name(), config, present), new AtomicReferenceArray<>(SLOTS));
    }

    private Generation present(long now) {
        if (now != checkedSecond) {
            checkedSecond = now;
            List<ClusterSecret> present = secrets.get();
            if (!present.equals(generation.secrets())) {
                generation = generation(present);
            }
        }
        return generation;
    }

    /** Seconds since 1970. */
    public long now() {
        return clock.millis() / 1000;
    }

    /** Null if there is no secret to make them from. */
    public @Nullable SessionKeys keys() {
        return present(now()).keys();
    }

    /** Without the prefix for HTTPS. */
    public String cookieName() {
        return cookieName;
    }

    /** Returns null if the request has no session that is valid here and now. */
    public @Nullable Known of(BrowserRequest request) {
        long now = now();
        Generation present = present(now);
        for (String cookie : request.cookies(cookieStart, MAX_COOKIES)) {
            Known known = cookie.length() > NONCE_CHARS && cookie.length() < MAX_COOKIE_CHARS
                    ? find(cookie, request, present)
                    : null;
            if (known != null
                    && now - known.session().created() < config.sessionTime().toSeconds()) {
                return known;
            }
        }
        return null;
    }

    private @Nullable Known find(String cookie, BrowserRequest request, Generation present) {
        int hash = 0;
        for (int i = 0; i < NONCE_CHARS; i++) {
            hash = 31 * hash + cookie.charAt(i);
        }
        // Two cookies with the same slot would push each other out, so each has a choice of two.
        int slot = hash & (SLOTS - 1);
        for (int i = 0; i < 2; i++) {
            Entry entry = present.entries().get(slot ^ i);
            if (entry != null
                    && isSame(entry.cookie(), cookie)
                    && entry.secure() == request.secure()
                    && entry.host().equals(request.host())) {
                return entry.known();
            }
        }
        Session session = present.keys() == null ? null : present.keys().session(cookie, request.site());
        if (session == null) {
            return null;
        }
        Known known = new Known(session, headers(session.user()));
        present.entries()
                .set(
                        slot ^ ThreadLocalRandom.current().nextInt(2),
                        new Entry(cookie, request.host(), request.secure(), known));
        return known;
    }

    /** Takes the same time wherever the texts differ. */
    private static boolean isSame(String one, String other) {
        return MessageDigest.isEqual(
                one.getBytes(StandardCharsets.ISO_8859_1), other.getBytes(StandardCharsets.ISO_8859_1));
    }

    private List<HeaderEdit> headers(User user) {
        List<HeaderEdit> edits = new ArrayList<>();
        for (String name : login.headers()) {
            String value = value(name.toLowerCase(Locale.ROOT), user);
            if (!value.isEmpty()) {
                edits.add(HeaderEdit.set(
                        name, new String(value.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1)));
            }
        }
        return List.copyOf(edits);
    }

    /** The end of a header's name says what it gets. */
    private static String value(String header, User user) {
        if (header.endsWith("user") || header.endsWith("username")) {
            return user.id();
        }
        if (header.endsWith("groups")) {
            // An application would read other groups into a name with a comma, or with spaces at its ends.
            return user.groups().stream()
                    .filter(group -> !group.contains(",") && group.equals(group.strip()))
                    .collect(Collectors.joining(","));
        }
        return header.endsWith("email") ? user.email() : header.endsWith("name") ? user.name() : "";
    }
}
