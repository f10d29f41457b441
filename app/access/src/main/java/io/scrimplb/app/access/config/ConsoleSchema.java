package io.scrimplb.app.access.config;

import io.scrimplb.app.core.config.AuthSchema;
import io.scrimplb.app.core.config.ConfigSection;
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
            "Serves the console and the API at this domain, by HTTPS and behind a login. No application can have it.");

    private static final Key<String> LOGIN = Key.of(
            "login",
            ScalarTypes.NAME,
            "Name of one of the logins, for emails and groups. Its domains must cover domain.");

    private static final Key<Map<String, String>> USERS = Key.of(
                    "users",
                    new MapType<>("names and hashes", USER, AuthSchema.HASH),
                    "Users with the bcrypt hashes of their passwords, from 'scrimp hash-password'.")
            .masked();

    private static final Key<List<String>> EMAILS = Key.of(
            "emails",
            new ListType<>("addresses and domains", AuthSchema.EMAIL),
            "Addresses of users of the login. @example.com stands for all of that domain, and * for everybody whom the login knows.");

    private static final Key<List<String>> GROUPS = Key.of(
            "groups",
            new ListType<>("groups", ScalarTypes.TEXT),
            "Groups of users of the login. A user needs one of the emails, or one of the groups.");

    private static final ObjectType PEOPLE = ObjectType.optional(USERS, EMAILS, GROUPS);

    private static final Key<Values> OPERATORS = Key.of(
            "operators", PEOPLE, "Who may change everything, invite machines and add applications of this machine.");

    private static final Key<Values> VIEWERS = Key.of("viewers", PEOPLE, "Who may see everything, and change nothing.");

    private static final Key<Values> CONSOLE = Key.of(
            "console",
            ObjectType.optional(DOMAIN, LOGIN, OPERATORS, VIEWERS),
            "Where the console is served besides the admin address, and who may log in. Should be the same on all load balancers.");

    @Override
    public Key<Values> key() {
        return CONSOLE;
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
        // These checks convert the logins and the roles, which needs valid values.
        if (!problems.isEmpty()) {
            return;
        }
        List<LoginConfig> logins = LoginSchema.logins(root);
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
                .filter(login -> console.is(LOGIN, login.name()::equals))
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

    @Override
    public ConsoleConfig toConfig(Values console, Values root) {
        return ConsoleConfig.of(console.find(DOMAIN), login(console, LoginSchema.logins(root)), roles(console));
    }
}
