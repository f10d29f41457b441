package io.scrimplb.app.core.config;

import io.scrimplb.app.core.certificates.JdkCrypto;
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
 * Where the console is served, and who may log in. A session names the rule that has let its user in, and ends with that rule. Immutable.
 */
public final class ConsoleConfig {
    /** The name of the console's own route, in place of an application's. No application has a colon at this place of its name. */
    public static final String UPSTREAM = "scrimp:console";

    /** How long a session lasts that began with a link or a password. */
    public static final Duration SESSION_TIME = Duration.ofDays(7);

    /** The same for forward auth. OpenID Connect has its {@code session-time}. */
    private static final Duration FORWARD_SESSION_TIME = Duration.ofHours(12);

    private static final int MAX_NAME_CHARS = 64;

    /**
     * Those who have one role. One entry of any list is enough.
     *
     * @param users bcrypt hashes by name
     * @param emails as in {@link AuthSpec}
     */
    record People(boolean operators, Map<String, String> users, List<String> emails, List<String> groups) {}

    /**
     * Somebody who may have a session.
     *
     * @param rule stands for the entry of the file that allows it; empty for the link of {@code scrimp console}
     */
    public record User(String name, boolean isOperator, String rule) {}

    private final Optional<String> domain;
    private final Optional<LoginConfig> login;
    private final List<People> roles;
    private final Map<String, String> hashes = new HashMap<>();
    private final Map<String, Duration> rules = new HashMap<>();

    /** @param roles the operators first */
    ConsoleConfig(Optional<String> domain, Optional<LoginConfig> login, List<People> roles) {
        this.domain = domain;
        this.login = login;
        this.roles = List.copyOf(roles);
        Duration ofLogin = login.isPresent() && login.get().kind() instanceof LoginConfig.Oidc oidc
                ? oidc.sessionTime()
                : FORWARD_SESSION_TIME;
        for (People people : roles) {
            hashes.putAll(people.users());
            people.users().keySet().forEach(name -> rules.put(passwordRule(people, name), SESSION_TIME));
            people.emails().forEach(email -> rules.put(loginRule(people, "email", email), ofLogin));
            people.groups().forEach(group -> rules.put(loginRule(people, "group", group), ofLogin));
        }
    }

    public Optional<String> domain() {
        return domain;
    }

    public Optional<LoginConfig> login() {
        return login;
    }

    /** The bcrypt hashes of all users, by name. */
    public Map<String, String> hashes() {
        return Map.copyOf(hashes);
    }

    /** How long the sessions of a rule last; empty if the file does not have it any more. */
    public Optional<Duration> sessionTime(String rule) {
        return Optional.ofNullable(rules.get(rule));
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
                                        .map(wanted -> loginRule(people, "email", wanted)),
                                people.groups().stream()
                                        .filter(groups::contains)
                                        .map(group -> loginRule(people, "group", group)))
                        .map(rule -> new User(shown, people.operators(), rule)))
                .findFirst();
    }

    /** Another password is another rule. */
    private static String passwordRule(People people, String name) {
        return rule(people, "user " + name + " " + people.users().get(name));
    }

    private String loginRule(People people, String kind, String entry) {
        return rule(people, kind + " " + login.map(LoginConfig::name).orElse("") + " " + entry);
    }

    private static String rule(People people, String entry) {
        byte[] text = (people.operators() + " " + entry).getBytes(StandardCharsets.UTF_8);
        return JdkCrypto.hex(JdkCrypto.sha256(text)).substring(0, 32);
    }
}
