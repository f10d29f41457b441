package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.ConditionSchema;
import io.scrimplb.app.platform.config.settings.ErrorPageSchema;
import io.scrimplb.app.platform.config.settings.EverydaySchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.platform.config.settings.RolloutSchema;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.config.settings.TimeoutSchema;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks that the keys of an application are consistent with each other. Missing values are ignored. */
public final class ApplicationChecks {
    /** Maximum number of entries in a filter list. */
    private static final int MAX_FILTERS = 32;

    private static final int MAX_COMPATIBLE_WITH = 8;

    /** Maximum number of combinations of a domain and a path in one application. */
    private static final int MAX_ROUTES = 10_000;

    private static final String NOT_FOR_UDP = "does not work with protocol udp; remove it";

    private final ProblemList problems;
    private final boolean sharesKeys;

    public ApplicationChecks(ProblemList problems) {
        this(problems, false);
    }

    /** @param sharesKeys see {@link ApplicationLabels#read(String, Map, boolean)} */
    ApplicationChecks(ProblemList problems, boolean sharesKeys) {
        this.problems = problems;
        this.sharesKeys = sharesKeys;
    }

    /**
     * Checks a list of applications. Entries with the same name are treated as endpoints of a single application, so
     * they must be compatible with each other.
     */
    public void checkApplications(List<Values> applications) {
        checkApplications(applications, ApplicationSchema.APPLICATION_PORT);
    }

    /** @param usualTarget the key to ask for if an application has no target */
    public void checkApplications(List<Values> applications, Key<?> usualTarget) {
        for (Values application : applications) {
            checkTarget(application, usualTarget);
            checkApplication(application);
            SleepSchema.check(application, problems);
        }
        if (applications.size() > 1 && problems.isEmpty()) {
            Map<String, List<ApplicationDirectory.Located>> byName = new HashMap<>();
            applications.stream()
                    .flatMap(
                            values -> ApplicationDirectory.Located.of(values, AllowedDirs.ANY, Origin.UNKNOWN).stream())
                    .forEach(application -> application
                            .joinTo(byName)
                            .ifPresent(why -> problems.add(application.origin(), application.path(), why)));
        }
    }

    private void checkTarget(Values application, Key<?> usualTarget) {
        // An application needs a port, an address or a directory, unless a "respond" filter answers all its requests.
        // Skip this check if the filters could not be parsed.
        if (!application.has(ApplicationSchema.APPLICATION_PORT)
                && !LocalTargetSchema.isLocal(application)
                && application.find(SettingsSchema.OWN_FILTERS).isPresent()
                && !FilterSchema.alwaysResponds(application)) {
            problems.add(application.origin(), application.path(usualTarget), "is required");
        }
        LocalTargetSchema.check(application, problems);
    }

    /** Checks the keys that decide which requests an application gets. */
    void checkRoutes(Values application) {
        long routes = (long) Math.max(
                        1,
                        application
                                .find(ApplicationSchema.DOMAINS)
                                .map(List::size)
                                .orElse(1))
                * Math.max(
                        1,
                        application
                                .find(ApplicationSchema.PATHS)
                                .map(List::size)
                                .orElse(1));
        if (routes > MAX_ROUTES) {
            problems.add(
                    application,
                    ApplicationSchema.DOMAINS,
                    "and the paths make more than " + MAX_ROUTES + " combinations; use a wildcard or fewer paths");
        }
        ApplicationProtocol protocol = ApplicationSchema.protocol(application);
        boolean tls = protocol == ApplicationProtocol.TLS;
        if (protocol.takesWholePort() && !application.has(ApplicationSchema.LISTEN_PORT)) {
            problems.add(
                    application.origin(ApplicationSchema.PROTOCOL),
                    application.path(ApplicationSchema.LISTEN_PORT),
                    "is required with protocol " + protocol.label() + ", because " + protocol
                            + " applications are distinguished only by their port");
        }
        if (tls && application.is(ApplicationSchema.DOMAINS, List::isEmpty)) {
            problems.add(
                    application.origin(ApplicationSchema.PROTOCOL),
                    application.path(ApplicationSchema.DOMAINS),
                    "is required with protocol tls, because such applications are distinguished only by"
                            + " the requested host name");
        }
    }

    /** Checks everything about an application except its target. */
    void checkApplication(Values application) {
        checkRoutes(application);
        ApplicationProtocol protocol = ApplicationSchema.protocol(application);
        boolean tls = protocol == ApplicationProtocol.TLS;
        if (application.has(ApplicationSchema.BACKEND_TLS)
                && application.find(ApplicationSchema.PROTOCOL).isPresent()
                && protocol != ApplicationProtocol.HTTPS) {
            problems.add(
                    application,
                    ApplicationSchema.BACKEND_TLS,
                    "works only with protocol https; set 'protocol' to 'https', or remove this key");
        }
        if (!protocol.usesTcp()) {
            checkUdp(application);
        }
        if (!protocol.isHttp()) {
            String needsHttp = "works only with HTTP, not with protocol " + (protocol.usesTcp() ? "tcp or tls" : "udp")
                    + "; remove it";
            ApplicationSchema.HTTP_ONLY.stream()
                    .filter(key -> application.has(key) && !key.equals(SettingsSchema.OWN_FILTERS))
                    .forEach(key -> problems.add(application, key, needsHttp));
            for (Values entry : application.find(SettingsSchema.OWN_FILTERS).orElse(List.of())) {
                FilterSchema.HTTP_KINDS.stream()
                        .filter(entry::has)
                        .forEach(kind -> problems.add(entry, kind, needsHttp));
                ConditionSchema.beyondConnections(entry, tls)
                        .forEach(key -> problems.add(
                                entry.origin(), entry.path(), "a condition on " + key.name() + " " + needsHttp));
            }
        }
        if (application.is(RolloutSchema.COMPATIBLE_WITH, ranges -> ranges.size() > MAX_COMPATIBLE_WITH)) {
            problems.add(
                    application,
                    RolloutSchema.COMPATIBLE_WITH,
                    "has more than " + MAX_COMPATIBLE_WITH + " entries; use ranges such as 2.x");
        }
        checkSettings(application, SettingsSchema.OWN_FILTERS);
        ProtectedPaths.checkWithoutDomain(
                application, application.find(ApplicationSchema.DOMAINS).orElse(List.of()), problems);
        if (application.has(ProtectedPaths.KEY) && !sharesKeys && problems.isEmpty()) {
            ProtectedPaths.unreachable(application.need(ApplicationSchema.PATHS), SettingsSchema.toLayer(application))
                    .ifPresent(fault -> problems.add(application, ProtectedPaths.KEY, fault));
        }
        application.find(ApplicationSchema.BACKEND_TLS).ifPresent(options -> {
            if (options.has(ApplicationSchema.CA) && options.is(ApplicationSchema.INSECURE, Boolean::booleanValue)) {
                problems.add(
                        options, ApplicationSchema.INSECURE, "cannot be true if 'ca' is set; remove one of the two");
            }
        });
    }

    private void checkUdp(Values application) {
        List<Key<?>> misfits = new ArrayList<>(ApplicationSchema.NOT_FOR_UDP);
        if (application.is(ApplicationSchema.DOMAINS, domains -> !domains.isEmpty())) {
            misfits.add(ApplicationSchema.DOMAINS);
        }
        if (application.is(ApplicationSchema.PATHS, paths -> !List.of("/").containsAll(paths))) {
            misfits.add(ApplicationSchema.PATHS);
        }
        misfits.stream().filter(application::has).forEach(key -> problems.add(application, key, NOT_FOR_UDP));
        application
                .find(TimeoutSchema.OWN_TIMEOUTS)
                .filter(own -> own.has(TimeoutSchema.OWN_FIRST_BYTE))
                .ifPresent(own -> problems.add(own, TimeoutSchema.OWN_FIRST_BYTE, NOT_FOR_UDP));
    }

    /**
     * Checks the settings of one application, or the defaults for all applications.
     *
     * @param filters the key of the filter list
     */
    public void checkSettings(Values values, Key<List<Values>> filters) {
        values.find(RolloutSchema.ROLLOUT)
                .or(() -> values.find(RolloutSchema.OWN_ROLLOUT))
                .flatMap(rollout -> rollout.find(RolloutSchema.AUTOMATIC))
                .ifPresent(automatic -> automatic
                        .find(RolloutSchema.STEPS)
                        .flatMap(RolloutSchema::fault)
                        .ifPresent(fault -> problems.add(automatic, RolloutSchema.STEPS, fault)));
        values.written(List.of(ErrorPageSchema.ERROR_PAGES, ErrorPageSchema.OWN_ERROR_PAGES))
                .entries()
                .forEach((name, pages) -> ErrorPageSchema.sizeFault(pages.value())
                        .ifPresent(fault -> problems.add(pages.keyOrigin(), Values.join(values.path(), name), fault)));
        EverydaySchema.check(values, problems);
        checkFilters(values, filters);
    }

    /**
     * Checks a filter list whose individual values are already valid.
     *
     * @param key the key of the filter list
     */
    private void checkFilters(Values values, Key<List<Values>> key) {
        List<Values> entries = EverydaySchema.filterEntries(values);
        if (!problems.isEmpty() || entries.isEmpty()) {
            return;
        }
        if (entries.size() > MAX_FILTERS) {
            problems.add(
                    values,
                    key,
                    "has more than " + MAX_FILTERS
                            + " entries; combine some entries (one entry can list many networks and headers)");
            return;
        }
        for (Values entry : entries) {
            for (FilterSpec filter : FilterSchema.filters(entry)) {
                String fault = FilterChain.fault(filter);
                if (fault != null) {
                    problems.add(entry.origin(), entry.path(), UntrustedText.printable(fault));
                }
            }
        }
        String together = problems.isEmpty()
                ? FilterChain.fault(entries.stream()
                        .flatMap(entry -> FilterSchema.filters(entry).stream())
                        .toArray(FilterSpec[]::new))
                : null;
        if (together != null) {
            problems.add(values, key, together);
        }
    }
}
