package io.scrimplb.app.access.auth;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.SuspendedRequest;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements HTTP Basic authentication (RFC 7617). By default, the application receives only the user name. */
final class PasswordFilter implements RequestFilter {

    private static final LocalReply TOO_MANY =
            new LocalReply(429, ErrorCause.RATE_LIMIT, "too many login attempts - please try again soon", 5);

    /**
     * A user who may log in.
     *
     * @param identity {@code name:hash} in UTF-8. It is part of the cache key for verified passwords
     */
    private record User(String name, String hash, byte[] identity, HeaderEdit header) {}

    private final AuthSpec rule;
    private final PasswordChecks checks;
    private final Map<String, User> users = new HashMap<>();
    private final List<String> hashes;
    private final LocalReply unauthorized;

    PasswordFilter(AuthSpec rule, PasswordChecks checks) {
        this.rule = rule;
        this.checks = checks;
        this.hashes = rule.users().values().stream().sorted().toList();
        String realm =
                RequestPath.bytesOf(rule.basic().realm()).replace("\\", "\\\\").replace("\"", "\\\"");
        this.unauthorized = new LocalReply(
                        401, ErrorCause.UNAUTHORIZED, "this page requires a user name and password", 0)
                .withHeader("WWW-Authenticate", "Basic realm=\"" + realm + "\", charset=\"UTF-8\"");
        rule.users().forEach((name, hash) -> {
            String encoded = RequestPath.bytesOf(name);
            users.put(
                    name, new User(encoded, hash, identity(name, hash), HeaderEdit.set(AuthSpec.USER_HEADER, encoded)));
        });
    }

    private static byte[] identity(String name, String hash) {
        return (name + ':' + hash).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        BasicCredentials sent = credentials(request);
        if (sent == null || users.isEmpty()) {
            return unauthorized;
        }
        User user = users.get(sent.user());
        PasswordChecks.Guess guess = guess(sent, request.client());
        if (user != null && checks.isKnown(guess.fingerprint())) {
            return pass(user, request);
        }
        new Waiting(guess, user, request).begin();
        return null;
    }

    PasswordChecks.Guess guess(BasicCredentials sent, InetAddress client) {
        User user = users.get(sent.user());
        PasswordChecks.Fingerprint fingerprint =
                checks.fingerprint(client, user == null ? identity(sent.user(), "") : user.identity, sent.password());
        String hash = user == null ? standIn(sent.user()) : user.hash;
        return new PasswordChecks.Guess(client, sent, hash, user != null, fingerprint);
    }

    /**
     * Returns a decoy password hash for an unknown user. Checking a decoy keeps the response time from revealing
     * whether a user exists.
     *
     * <p>Decoys are borrowed from real users. The same name always gets the same decoy, but an attacker cannot predict
     * which.
     */
    private String standIn(String name) {
        long choice = checks.fingerprint(InetAddress.getLoopbackAddress(), identity(name, ""), new byte[0])
                .low();
        return hashes.get(Math.floorMod(choice, hashes.size()));
    }

    private static @Nullable BasicCredentials credentials(FilteredRequest request) {
        List<String> values = request.head().values(BasicCredentials.HEADER);
        return values.size() == 1 ? BasicCredentials.parse(values.get(0)) : null;
    }

    private @Nullable LocalReply pass(User user, FilteredRequest request) {
        if (!rule.basic().forwardsPassword()) {
            request.editRequest(AuthGuard.NO_PASSWORD);
        }
        request.editRequest(user.header);
        request.setUser("Basic", user.name);
        request.addProof(user.hash);
        return null;
    }

    /** A request that is suspended until its password has been checked. */
    private final class Waiting implements Consumer<Passwords.Verdict> {
        private final PasswordChecks.Guess guess;
        private final @Nullable User user;
        private final SuspendedRequest suspended;

        Waiting(PasswordChecks.Guess guess, @Nullable User user, FilteredRequest request) {
            this.guess = guess;
            this.user = user;
            this.suspended = request.suspend(() -> checks.abandon(guess, this));
        }

        void begin() {
            checks.check(guess, this);
        }

        @Override
        public void accept(Passwords.Verdict verdict) {
            suspended.resume(request -> switch (verdict) {
                case RIGHT -> pass(Objects.requireNonNull(user), request);
                case WRONG -> unauthorized;
                case TOO_MANY -> TOO_MANY;
                case BUSY -> Login.UNAVAILABLE;
            });
        }
    }

    /**
     * Predicts what this filter would do with a request, assuming that any password in the request is correct.
     * Verifying the password would let an attacker use previews to test guesses.
     */
    @Override
    public @Nullable LocalReply preview(FilteredRequest request) {
        if (credentials(request) == null || users.isEmpty()) {
            return unauthorized;
        }
        request.explain(() -> "continues only if the password is correct (this preview assumes that it is)");
        return null;
    }

    /** Hashes nothing, so a request goes on only if its password is already known to match its user's present hash. */
    @Override
    public @Nullable LocalReply review(FilteredRequest request) {
        BasicCredentials sent = credentials(request);
        User user = sent == null ? null : users.get(sent.user());
        if (sent == null || user == null) {
            return unauthorized;
        }
        return request.hasProof(user.hash)
                        || checks.isKnown(guess(sent, request.client()).fingerprint())
                ? null
                : unauthorized;
    }

    @Override
    public Protection protection() {
        return Protection.ACCESS;
    }

    @Override
    public String name() {
        return rule.name();
    }
}
