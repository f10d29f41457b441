package io.scrimplb.app.access.config;

import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.app.core.config.RoutingHints;
import io.scrimplb.app.core.store.credentials.ConsoleSessions;
import io.scrimplb.app.core.store.credentials.ConsoleSessions.User;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Where the console is served, and who may log in. A session names the rule that has let its user in, and ends with that rule.
 *
 * @param roles the operators first
 * @param sessionTimes how long the sessions of each rule last
 */
public record ConsoleConfig(
        Optional<String> domain, Optional<LoginConfig> login, List<People> roles, Map<String, Duration> sessionTimes)
        implements RoutingHints {
    /** How long a session lasts that began with forward auth. OpenID Connect has its {@code session-time}. */
    private static final Duration FORWARD_SESSION_TIME = Duration.ofHours(12);

    private static final int MAX_NAME_CHARS = 64;

    /**
     * The people who have one role. It is enough to match one entry of any list.
     *
     * @param users bcrypt hashes by name
     * @param emails as in {@link AuthSpec}
     */
    public record People(boolean operators, Map<String, String> users, List<String> emails, List<String> groups) {}

    /** @param roles the operators first */
    static ConsoleConfig of(Optional<String> domain, Optional<LoginConfig> login, List<People> roles) {
        Duration ofLogin = login.isPresent() && login.get().kind() instanceof LoginConfig.Oidc oidc
                ? oidc.sessionTime()
                : FORWARD_SESSION_TIME;
        Map<String, Duration> times = new HashMap<>();
        for (People people : roles) {
            people.users()
                    .keySet()
                    .forEach(name -> times.put(passwordRule(people, name), ConsoleSessions.SESSION_TIME));
            people.emails().forEach(email -> times.put(loginRule(login, people, "email", email), ofLogin));
            people.groups().forEach(group -> times.put(loginRule(login, people, "group", group), ofLogin));
        }
        return new ConsoleConfig(domain, login, List.copyOf(roles), Map.copyOf(times));
    }

    @Override
    public Optional<String> consoleDomain() {
        return domain;
    }

    /** The bcrypt hashes of all users, by name. */
    public Map<String, String> hashes() {
        Map<String, String> hashes = new HashMap<>();
        roles.forEach(people -> hashes.putAll(people.users()));
        return Map.copyOf(hashes);
    }

    /** How long the sessions of a rule last; empty if the file does not have it any more. */
    public Optional<Duration> sessionTime(String rule) {
        return Optional.ofNullable(sessionTimes.get(rule));
    }

    /** The user of a name, whose password has been checked. */
    public Optional<User> withPassword(String name) {
        return roles.stream()
                .filter(people -> people.users().containsKey(name))
                .findFirst()
                .map(people -> new User(name, people.operators(), passwordRule(people, name)));
    }

    /**
     * The user whom the login has identified; empty if no role has them.
     *
     * @param email in lower case; may be empty
     */
    public Optional<User> fromLogin(String name, String email, List<String> groups) {
        String allowed = name.replaceAll("^[^\\p{L}\\p{N}]+", "").replaceAll("[^\\p{L}\\p{N}._@+-]", "_");
        String shown = allowed.isEmpty() ? "user" : allowed.substring(0, Math.min(allowed.length(), MAX_NAME_CHARS));
        return roles.stream()
                .flatMap(people -> Stream.concat(
                                people.emails().stream()
                                        .filter(wanted -> AuthSpec.coversEmail(wanted, email))
                                        .map(wanted -> loginRule(login, people, "email", wanted)),
                                people.groups().stream()
                                        .filter(groups::contains)
                                        .map(group -> loginRule(login, people, "group", group)))
                        .map(rule -> new User(shown, people.operators(), rule)))
                .findFirst();
    }

    /** Leaves out the password hashes. */
    @Override
    public String toString() {
        return "ConsoleConfig[domain=" + domain + "]";
    }

    /** The rule contains the hash, so changing a password ends its sessions. */
    private static String passwordRule(People people, String name) {
        return rule(people, "user " + name + " " + people.users().get(name));
    }

    private static String loginRule(Optional<LoginConfig> login, People people, String kind, String entry) {
        return rule(people, kind + " " + login.map(LoginConfig::name).orElse("") + " " + entry);
    }

    private static String rule(People people, String entry) {
        byte[] text = (people.operators() + " " + entry).getBytes(StandardCharsets.UTF_8);
        return JdkCrypto.hex(JdkCrypto.sha256(text)).substring(0, 32);
    }
}
