package io.scrimplb.app.access.config;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.settings.AuthSchema;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The keys of {@code console}. */
public final class ConsoleSchema implements ConfigSection {
    private static final ScalarType<String> USER = new ScalarType<>("user name", text -> {
        if (text.matches("[\\p{L}\\p{N}][\\p{L}\\p{N}._@+-]{0,63}")) {
            return text;
        }
        throw new BadValueException("is not a user name; use up to 64 letters, digits and . _ @ + -");
    });

    private static final Key<String> DOMAIN = Key.of(
            "domain",
            NetworkTypes.EXACT_DOMAIN,
            "Serves the console and the API at this domain, over HTTPS and behind a login. Applications"
                    + " cannot use this domain.");

    private static final Key<String> LOGIN = Key.of(
            "login",
            ScalarTypes.NAME,
            "Name of the entry in 'logins' through which users log in to the console. Required if"
                    + " operators or viewers are listed by e-mail address or group. The entry's 'domains' must"
                    + " include console.domain.");

    private static final Key<Map<String, String>> USERS = Key.of(
                    "users",
                    new MapType<>("names and hashes", USER, AuthSchema.HASH),
                    "User names and their password hashes, as printed by 'scrimp hash-password' or htpasswd.")
            .masked();

    private static final Key<List<String>> EMAILS = Key.of(
            "emails",
            new ListType<>("addresses and domains", AuthSchema.EMAIL),
            "E-mail addresses of the users who have this role. @example.com matches every address in that"
                    + " domain, and * matches every authenticated user.");

    private static final Key<List<String>> GROUPS = Key.of(
            "groups",
            new ListType<>("groups", ScalarTypes.TEXT),
            "Groups whose members have this role. The members need not also be listed in 'emails'.");

    private static final ObjectType ROLE_MEMBERS = ObjectType.optional(USERS, EMAILS, GROUPS);

    private static final Key<Values> OPERATORS = Key.of(
            "operators",
            ROLE_MEMBERS,
            "Users who can change all settings, invite machines and add applications on this machine.");

    private static final Key<Values> VIEWERS = Key.of("viewers", ROLE_MEMBERS, "Users with read-only access.");

    private static final Key<Values> CONSOLE = Key.of(
            "console",
            ObjectType.optional(DOMAIN, LOGIN, OPERATORS, VIEWERS),
            "Serves the web console at a domain, in addition to the admin address, and defines who" + " can log in.");

    @Override
    public Key<Values> key() {
        return CONSOLE;
    }

    @Override
    public boolean describesCluster() {
        return true;
    }

    @Override
    public Place place() {
        return Place.LOGINS;
    }

    @Override
    public boolean isReloadable() {
        return true;
    }

    @Override
    public void check(Values console, Values root, ProblemList problems) {
        // The checks below build login and role objects, which is possible only if all values are valid.
        if (!problems.isEmpty()) {
            return;
        }
        List<LoginConfig> logins = LoginSchema.logins(root);
        List<ConsoleConfig.RoleMembers> roles = roles(console);
        Set<String> names = new HashSet<>();
        roles.stream()
                .flatMap(members -> members.users().keySet().stream())
                .filter(name -> !names.add(name))
                .forEach(name -> problems.add(
                        console, VIEWERS, name + " is also listed as an operator; remove one of the entries"));
        logins.stream()
                .filter(login -> console.is(DOMAIN, login.hosts()::contains))
                .forEach(login -> problems.add(
                        console, DOMAIN, "is already used by the login " + login.name() + "; choose another domain"));
        boolean hasRules = roles.stream()
                .anyMatch(members ->
                        !members.emails().isEmpty() || !members.groups().isEmpty());
        if (console.has(LOGIN)) {
            loginFault(console, login(console, logins), hasRules)
                    .ifPresent(fault -> problems.add(console, LOGIN, fault));
        } else if (hasRules) {
            problems.add(
                    console.origin(),
                    console.path(LOGIN),
                    "is required with 'emails' and 'groups'; set it to the name of an entry in 'logins'");
        }
    }

    private static Optional<String> loginFault(Values console, Optional<LoginConfig> login, boolean hasRules) {
        if (login.isEmpty()) {
            return Optional.of("is not defined in 'logins'; add it there, or correct the name. If another load balancer"
                    + " has the login, move 'console' to its file");
        }
        if (!console.is(DOMAIN, login.get()::covers)) {
            return Optional.of("this login can be used only if its 'domains' include the console's domain; set"
                    + " console.domain, and add that domain to the list");
        }
        if (login.get().kind() instanceof LoginConfig.Forward forward
                && forward.signIn().orElse("").startsWith("/")) {
            return Optional.of("this login has a relative sign-in path, but the console's domain serves only the"
                    + " console; set the login's 'sign-in' to a full URL on another domain");
        }
        return hasRules
                ? Optional.empty()
                : Optional.of("does not admit any user; add 'emails' or 'groups' to 'operators' or 'viewers'");
    }

    private static Optional<LoginConfig> login(Values console, List<LoginConfig> logins) {
        return logins.stream()
                .filter(login -> console.is(LOGIN, login.name()::equals))
                .findFirst();
    }

    private static List<ConsoleConfig.RoleMembers> roles(Values console) {
        List<ConsoleConfig.RoleMembers> roles = new ArrayList<>();
        for (Key<Values> role : List.of(OPERATORS, VIEWERS)) {
            console.find(role)
                    .ifPresent(members -> roles.add(new ConsoleConfig.RoleMembers(
                            role.equals(OPERATORS), members.need(USERS), members.need(EMAILS), members.need(GROUPS))));
        }
        return roles;
    }

    @Override
    public ConsoleConfig toConfig(Values console, Values root) {
        return ConsoleConfig.of(console.find(DOMAIN), login(console, LoginSchema.logins(root)), roles(console));
    }
}
