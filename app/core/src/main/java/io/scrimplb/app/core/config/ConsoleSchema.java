package io.scrimplb.app.core.config;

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
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The keys of {@code console}. */
final class ConsoleSchema {
    private static final ScalarType<String> USER = new ScalarType<>("user name", text -> {
        if (text.matches("[\\p{L}\\p{N}][\\p{L}\\p{N}._@+-]{0,63}")) {
            return text;
        }
        throw new BadValueException("is not a user name; use up to 64 letters, digits and . _ @ + -");
    });

    static final Key<String> DOMAIN = Key.of(
            "domain",
            NetworkTypes.EXACT_DOMAIN,
            "Serves the console and the API at this domain, by HTTPS and behind a login. No application can have it.");

    static final Key<String> LOGIN = Key.of(
            "login",
            ScalarTypes.NAME,
            "Name of one of the logins, for emails and groups. Its domains must cover domain.");

    static final Key<Map<String, String>> USERS = Key.of(
                    "users",
                    new MapType<>("names and hashes", USER, AuthSchema.HASH),
                    "Users with the bcrypt hashes of their passwords, from 'scrimp hash-password'.")
            .masked();

    static final Key<List<String>> EMAILS = Key.of(
            "emails",
            new ListType<>("addresses and domains", AuthSchema.EMAIL),
            "Addresses of users of the login. @example.com stands for all of that domain, and * for everybody whom the login knows.");

    static final Key<List<String>> GROUPS = Key.of(
            "groups",
            new ListType<>("groups", ScalarTypes.TEXT),
            "Groups of users of the login. A user needs one of the emails, or one of the groups.");

    private static final ObjectType PEOPLE = ObjectType.optional(USERS, EMAILS, GROUPS);

    static final Key<Values> OPERATORS = Key.of(
            "operators", PEOPLE, "Who may change everything, invite machines and add applications of this machine.");

    static final Key<Values> VIEWERS = Key.of("viewers", PEOPLE, "Who may see everything, and change nothing.");

    static final Key<Values> CONSOLE = Key.of(
            "console",
            ObjectType.optional(DOMAIN, LOGIN, OPERATORS, VIEWERS),
            "Where the console is served besides the admin address, and who may log in. Should be the same on all load balancers.");

    private ConsoleSchema() {}

    /** @param console without problems, like the logins */
    static void check(Values console, List<LoginConfig> logins, ProblemList problems) {
        List<ConsoleConfig.People> roles = roles(console);
        Set<String> names = new HashSet<>();
        roles.stream()
                .flatMap(people -> people.users().keySet().stream())
                .filter(name -> !names.add(name))
                .forEach(name ->
                        problems.add(console, VIEWERS, name + " is among the operators too; remove one of the two"));
        logins.stream()
                .filter(login -> console.is(DOMAIN, login.hosts()::contains))
                .forEach(login -> problems.add(
                        console, DOMAIN, "is the host of the login " + login.name() + "; use another one"));
        boolean hasRules = roles.stream()
                .anyMatch(
                        people -> !people.emails().isEmpty() || !people.groups().isEmpty());
        if (console.has(LOGIN)) {
            loginFault(console, login(console, logins), hasRules)
                    .ifPresent(fault -> problems.add(console, LOGIN, fault));
        } else if (hasRules) {
            problems.add(
                    console.origin(),
                    console.path(LOGIN),
                    "is required with emails and groups; name one of the logins");
        }
    }

    private static Optional<String> loginFault(Values console, Optional<LoginConfig> login, boolean hasRules) {
        if (login.isEmpty()) {
            return Optional.of("is not among logins; add it there, or correct the name");
        }
        if (!console.is(DOMAIN, login.get()::covers)) {
            return Optional.of("needs a domain of the console that the domains of that login cover; set both");
        }
        if (login.get().kind() instanceof LoginConfig.Forward forward
                && forward.signIn().orElse("").startsWith("/")) {
            return Optional.of("signs in at a path of each domain, but no application can have a path of the console's;"
                    + " give its sign-in a whole URL on another domain");
        }
        return hasRules
                ? Optional.empty()
                : Optional.of("lets nobody in; add emails or groups to operators or viewers");
    }

    private static Optional<LoginConfig> login(Values console, List<LoginConfig> logins) {
        return logins.stream()
                .filter(one -> console.is(LOGIN, one.name()::equals))
                .findFirst();
    }

    private static List<ConsoleConfig.People> roles(Values console) {
        List<ConsoleConfig.People> roles = new ArrayList<>();
        for (Key<Values> role : List.of(OPERATORS, VIEWERS)) {
            console.find(role)
                    .ifPresent(people -> roles.add(new ConsoleConfig.People(
                            role.equals(OPERATORS), people.need(USERS), people.need(EMAILS), people.need(GROUPS))));
        }
        return roles;
    }

    static ConsoleConfig toConfig(Values console, List<LoginConfig> logins) {
        return new ConsoleConfig(console.find(DOMAIN), login(console, logins), roles(console));
    }
}
