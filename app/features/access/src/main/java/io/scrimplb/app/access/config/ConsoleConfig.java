package io.scrimplb.app.access.config;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.store.credentials.ConsoleSessions;
import io.scrimplb.app.platform.store.credentials.ConsoleSessions.User;
import io.scrimplb.io.Sha256;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Settings for where the console is served and who may log in.
 *
 * <p>The operator and viewer roles each list user names, email addresses and groups. Every item in these lists is
 * called a rule. A session remembers which rule let its user in, so removing that rule ends the session.
 *
 * @param roles the people in each role, operators first
 * @param sessionTimes the session lifetime, keyed by rule ID
 */
public record ConsoleConfig(
        Optional<String> domain,
        Optional<LoginConfig> login,
        List<RoleMembers> roles,
        Map<String, Duration> sessionTimes)
        implements RoutingHints {
    /**
     * Lifetime of a session started through forward auth. OpenID Connect uses its {@code session-time} setting instead.
     */
    private static final Duration FORWARD_SESSION_TIME = Duration.ofHours(12);

    private static final int MAX_NAME_CHARS = 64;

    /**
     * The people who have one console role. A person qualifies by user name, email address or group.
     *
     * @param users maps each user name to its password hash
     * @param emails the allowed addresses, in the format used by {@link AuthSpec}
     */
    public record RoleMembers(boolean operators, Map<String, String> users, List<String> emails, List<String> groups) {}

    /** @param roles the people in each role, operators first */
    static ConsoleConfig of(Optional<String> domain, Optional<LoginConfig> login, List<RoleMembers> roles) {
        Duration ofLogin = login.isPresent() && login.get().kind() instanceof LoginConfig.Oidc oidc
                ? oidc.sessionTime()
                : FORWARD_SESSION_TIME;
        Map<String, Duration> times = new HashMap<>();
        for (RoleMembers members : roles) {
            members.users()
                    .keySet()
                    .forEach(name -> times.put(passwordRule(members, name), ConsoleSessions.SESSION_TIME));
            members.emails().forEach(email -> times.put(emailRule(login, members, email), ofLogin));
            members.groups().forEach(group -> times.put(loginRule(login, members, "group", group), ofLogin));
        }
        return new ConsoleConfig(domain, login, List.copyOf(roles), Map.copyOf(times));
    }

    @Override
    public Optional<String> consoleDomain() {
        return domain;
    }

    /** Returns the password hashes of all users, keyed by name. */
    public Map<String, String> hashes() {
        Map<String, String> hashes = new HashMap<>();
        roles.forEach(members -> hashes.putAll(members.users()));
        return Map.copyOf(hashes);
    }

    /**
     * Returns the console session lifetime for an access rule, or empty if the rule is no longer configured. An access
     * rule gives a role to a user name, email address or group.
     *
     * @param rule the ID of the rule that allowed the login
     */
    public Optional<Duration> sessionTime(String rule) {
        return Optional.ofNullable(sessionTimes.get(rule));
    }

    /** Returns the user with the given name. The caller must already have verified the password. */
    public Optional<User> withPassword(String name) {
        return roles.stream()
                .filter(members -> members.users().containsKey(name))
                .findFirst()
                .map(members -> new User(name, members.operators(), passwordRule(members, name)));
    }

    /**
     * Returns the console user for a person authenticated by forward auth or OpenID Connect, or empty if that person is
     * neither an operator nor a viewer.
     *
     * @param email the lower-case address; may be empty
     * @param isPrivate see {@link AuthSpec#coversEmail}
     */
    public Optional<User> fromLogin(String name, String email, boolean isPrivate, List<String> groups) {
        String allowed = name.replaceAll("^[^\\p{L}\\p{N}]+", "").replaceAll("[^\\p{L}\\p{N}._@+-]", "_");
        String shown = allowed.isEmpty() ? "user" : allowed.substring(0, Math.min(allowed.length(), MAX_NAME_CHARS));
        return roles.stream()
                .flatMap(members -> Stream.concat(
                                members.emails().stream()
                                        .filter(wanted -> AuthSpec.coversEmail(wanted, email, isPrivate))
                                        .map(wanted -> emailRule(login, members, wanted)),
                                members.groups().stream()
                                        .filter(groups::contains)
                                        .map(group -> loginRule(login, members, "group", group)))
                        .map(rule -> new User(shown, members.operators(), rule)))
                .findFirst();
    }

    /** Leaves out the password hashes. */
    @Override
    public String toString() {
        return "ConsoleConfig[domain=" + domain + "]";
    }

    /**
     * Returns the access rule ID for a user who logs in with a password. Sessions are tied to this ID. Changing the
     * password changes the ID, which logs the user out.
     */
    private static String passwordRule(RoleMembers members, String name) {
        return rule(members, "user " + name + " " + members.users().get(name));
    }

    /** A domain at Google excludes private accounts. Its rule has an ID of its own, which no session of theirs has. */
    private static String emailRule(Optional<LoginConfig> login, RoleMembers members, String entry) {
        boolean atGoogle = login.isPresent()
                && login.get().kind() instanceof LoginConfig.Oidc oidc
                && LoginConfig.Oidc.isGoogle(oidc.issuer());
        return loginRule(login, members, atGoogle && entry.startsWith("@") ? "managed domain" : "email", entry);
    }

    private static String loginRule(Optional<LoginConfig> login, RoleMembers members, String kind, String entry) {
        return rule(members, kind + " " + login.map(LoginConfig::name).orElse("") + " " + entry);
    }

    private static String rule(RoleMembers members, String entry) {
        byte[] text = (members.operators() + " " + entry).getBytes(StandardCharsets.UTF_8);
        return Sha256.hex(text).substring(0, 32);
    }
}
