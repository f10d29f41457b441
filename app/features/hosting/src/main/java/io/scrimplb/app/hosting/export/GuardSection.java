package io.scrimplb.app.hosting.export;

import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.routing.ExportedGuards;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.planner.GuardTransfer;
import io.scrimplb.app.routing.planner.PortableGuard;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.spec.SpecValidator;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The section with the routes that are protected, or closed because they were. A new machine has no guards, so it would
 * serve a site that has lost its password, or whose protection comes from a former domain or from a container that is
 * not running yet.
 */
final class GuardSection implements Section {
    static final String NAME = "protected-routes";

    /** Sections that earlier exports have in place of this one. They say too little to restore a guard. */
    static final Set<String> PREDECESSORS = Set.of("inherited-protection", "closed-routes");

    /** Matches {@link Route#toString}. */
    private static final Pattern ROUTE =
            Pattern.compile("(?::(?<port>\\d{1,5}) )?(?:(?<whole>tcp|udp)|(?<host>[^/ ]+)(?:(?<path>/.*)| tls))");

    private static final Pattern HASH = Pattern.compile("\\p{XDigit}{1,128}");

    private final ExportedGuards guards;
    private final GuardTransfer present;
    private final Clock clock;

    GuardSection(ExportedGuards guards, Clock clock) throws StoreException {
        this.guards = guards;
        this.present = guards.present();
        this.clock = clock;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public void export(boolean withSecrets, ExportFile file, List<String> notes) {
        Map<String, PortableGuard> byRoute = new TreeMap<>();
        present.exported().forEach((route, guard) -> byRoute.put(route.toString(), guard));
        if (!byRoute.isEmpty()) {
            file.add(
                    NAME,
                    "Routes that answer 503 if they lack this protection. 'apply' removes none.",
                    Json.tree(byRoute));
        }
    }

    @Override
    public void propose(ConfigNode written, Proposal proposal, ProblemList problems) {
        Map<String, ConfigNode.Entry> entries = entriesIn(written, problems);
        if (entries.size() > Guard.MAX_ROUTES) {
            problems.add(written.origin(), NAME, "has more than " + Guard.MAX_ROUTES + " routes; delete unused ones");
            return;
        }
        List<GuardTransfer.Restored> changes = new ArrayList<>();
        entries.forEach((name, entry) -> {
            try {
                Route route = routeOf(name);
                PortableGuard guard = guardIn(entry.value());
                present.restoring(route, guard).ifPresent(change -> {
                    changes.add(change);
                    Optional<String> before =
                            Optional.of(name).filter(known -> !change.before().hasEnded());
                    proposal.addChange(
                            NAME + "/" + name,
                            before,
                            Optional.of(guard),
                            guard.protection().stream()
                                    .map(demand -> "needs " + Restriction.asSummary(demand.summary()))
                                    .toList());
                });
            } catch (BadValueException | IllegalArgumentException e) {
                problems.add(
                        entry.keyOrigin(),
                        NAME,
                        e.getMessage() + "; restore this entry as it was exported, or delete it");
            }
        });
        if (!changes.isEmpty()) {
            proposal.tables.add(new Proposal.TableEdit(
                    NAME,
                    changes.stream()
                            .map(change -> change.after().route().toString())
                            .toList(),
                    author -> guards.save(changes),
                    author -> guards.takeBack(changes, clock.instant())));
        }
    }

    private static Route routeOf(String text) throws BadValueException {
        Matcher parts = ROUTE.matcher(text);
        boolean isRoute = parts.matches()
                && (parts.group("host") == null
                        ? parts.group("port") != null
                        : SpecValidator.isHost(parts.group("host")));
        if (!isRoute) {
            throw new BadValueException(QuotedText.quote(text) + " is not a route such as example.com/admin");
        }
        int port = parts.group("port") == null ? Route.UNKNOWN_PORT : NetworkTypes.BIND_PORT.parse(parts.group("port"));
        if (parts.group("whole") != null) {
            return Route.wholePort(port, parts.group("whole").equals("udp"));
        }
        return parts.group("path") == null
                ? new Route(Route.Kind.PASSTHROUGH, port, parts.group("host"), "")
                : new Route(
                        Route.Kind.HTTP, port, parts.group("host"), ScalarTypes.PATH_PREFIX.parse(parts.group("path")));
    }

    /** Checks the names and paths too, because they become a part of the routing table. */
    private static PortableGuard guardIn(ConfigNode written) throws BadValueException {
        PortableGuard guard = Json.readExactly(ConfigJson.toJson(written), PortableGuard.class);
        var unused = ScalarTypes.NAME.parse(guard.application());
        List<String> paths = new ArrayList<>();
        for (Guard.Heir heir : guard.heirs()) {
            unused = ScalarTypes.NAME.parse(heir.application());
            paths.add(heir.path());
        }
        for (PortableGuard.Demand demand : guard.protection()) {
            if (!HASH.matcher(demand.hash()).matches()) {
                throw new BadValueException("hash: must be hexadecimal");
            }
            demand.only().map(Coverage::paths).ifPresent(paths::addAll);
        }
        for (String path : paths) {
            unused = ScalarTypes.PATH_PREFIX.parse(path);
        }
        return guard;
    }
}
