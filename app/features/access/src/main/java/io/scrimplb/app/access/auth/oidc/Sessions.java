package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.RequestPath;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a request's session from its encrypted cookie. Recently decrypted cookies are cached, because decryption takes
 * longer than forwarding a request. The encryption keys are derived from the cluster secret, and are updated within a
 * second if it changes. Thread-safe and lock-free.
 */
public final class Sessions {

    /** Number of decrypted sessions to cache. A session typically takes 1 KB, and at most about 15 KB. */
    private static final int SLOTS = 256;

    /**
     * Length of the random nonce at the start of a session cookie. These characters are hashed to select the cookie's
     * cache slot.
     */
    private static final int NONCE_CHARS = 16;

    /**
     * Maximum number of session cookies examined per request. There is normally one, but a sibling domain can set more
     * cookies with the same name.
     */
    private static final int MAX_COOKIES = 3;

    /** An upper bound on the length of a valid session cookie. */
    private static final int MAX_COOKIE_CHARS = 4096;

    /**
     * @param id the cookie's nonce, which cannot be changed without invalidating the cookie
     * @param account a cryptographic hash of the login's name, its client secret and the user's subject. The secret
     *     keeps an attacker from choosing accounts that share a victim's bucket in {@link Logouts}
     * @param headers the header edits that pass the user's identity to the application
     */
    public record Known(String id, long account, Session session, List<HeaderEdit> headers) {}

    private record Entry(String cookie, String host, boolean secure, Known known) {}

    private record Generation(
            List<ClusterSecret> secrets, @Nullable SessionKeys keys, AtomicReferenceArray<@Nullable Entry> entries) {}

    private final LoginConfig login;
    private final LoginConfig.Oidc config;
    private final Supplier<List<ClusterSecret>> secrets;
    private final Predicate<Known> isLoggedOut;
    private final Clock clock;
    private final String cookieName;
    private final String cookieStart;
    private volatile Generation generation;
    private volatile long checkedSecond;

    /**
     * @param secrets supplies the cluster secrets from which the cookie keys are derived (see {@link SessionKeys#of});
     *     must not block
     */
    public Sessions(
            LoginConfig login,
            LoginConfig.Oidc config,
            Supplier<List<ClusterSecret>> secrets,
            Predicate<Known> isLoggedOut,
            Clock clock) {
        this.login = login;
        this.config = config;
        this.secrets = secrets;
        this.isLoggedOut = isLoggedOut;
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

    /** Returns the current time in seconds since the epoch. */
    public long now() {
        return clock.millis() / 1000;
    }

    /** Returns the current keys, or null if there is no secret to derive them from. */
    public @Nullable SessionKeys keys() {
        return present(now()).keys();
    }

    /** Returns the session cookie's name, without the {@code __Host-} prefix used over HTTPS. */
    public String cookieName() {
        return cookieName;
    }

    /** Returns the request's session, or null if it has no valid session for this site. */
    public @Nullable Known of(BrowserRequest request) {
        return of(request, Duration.ZERO);
    }

    /** @param age how long the request has been running. A session that has expired during that time still counts */
    public @Nullable Known of(BrowserRequest request, Duration age) {
        long now = now();
        Generation present = present(now);
        for (String cookie : request.cookies(cookieStart, MAX_COOKIES)) {
            Known known = cookie.length() > NONCE_CHARS && cookie.length() < MAX_COOKIE_CHARS
                    ? find(cookie, request, present)
                    : null;
            if (known != null
                    && now - age.toSeconds() - known.session().created()
                            < config.sessionTime().toSeconds()
                    && !isLoggedOut.test(known)) {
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
        // Each cookie may use either of two slots, so that colliding cookies do not keep evicting each other.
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
        byte[] identity = String.join(
                        "\n",
                        login.name(),
                        config.clientSecret().orElse(""),
                        session.user().subject())
                .getBytes(StandardCharsets.UTF_8);
        long account = ByteBuffer.wrap(Sha256.hash(identity)).getLong();
        Known known = new Known(cookie.substring(0, NONCE_CHARS), account, session, headers(session.user()));
        present.entries()
                .set(
                        slot ^ ThreadLocalRandom.current().nextInt(2),
                        new Entry(cookie, request.host(), request.secure(), known));
        return known;
    }

    /** Compares two strings in constant time. */
    private static boolean isSame(String first, String other) {
        return MessageDigest.isEqual(
                first.getBytes(StandardCharsets.ISO_8859_1), other.getBytes(StandardCharsets.ISO_8859_1));
    }

    private List<HeaderEdit> headers(User user) {
        List<HeaderEdit> edits = new ArrayList<>();
        for (String name : login.headers()) {
            String value = value(name.toLowerCase(Locale.ROOT), user);
            if (!value.isEmpty()) {
                edits.add(HeaderEdit.set(name, RequestPath.bytesOf(value)));
            }
        }
        if (user.isPrivate()) {
            edits.add(HeaderEdit.set(User.PRIVATE_HEADER, "true"));
        }
        return List.copyOf(edits);
    }

    /**
     * Returns the user attribute to send in a header, based on the suffix of the header's name. For example, {@code
     * remote-email} gets the email address.
     */
    private static String value(String header, User user) {
        if (header.endsWith("user") || header.endsWith("username")) {
            return user.id();
        }
        if (header.endsWith("groups")) {
            return String.join(",", user.listableGroups());
        }
        return header.endsWith("email") ? user.email() : header.endsWith("name") ? user.name() : "";
    }
}
