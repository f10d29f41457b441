package io.scrimplb.app.routing.control;

import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.config.SharedConfig.ApplicationOverride;
import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.model.application.ApplicationOwner;
import io.scrimplb.app.model.application.Effects;
import io.scrimplb.app.model.application.EndpointOverride;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.LoginMisfit;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.routing.registry.ApplicationNames;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.registry.RouteChanges;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.seed.io.IpLiteral;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes how an operator's change would affect the current applications, listing the most important effects first.
 */
public final class ChangeEffects {
    /** Maximum number of non-disruptive effects to list. Further effects are only counted. */
    static final int MAX_LINES = 20;

    /** Protocols of applications whose requests the load balancer does not see. */
    private static final List<String> NOT_HTTP =
            List.of(ApplicationProtocol.TCP.label(), ApplicationProtocol.TLS.label(), ApplicationProtocol.UDP.label());

    private final ApplicationDefaults fromFile;
    private final List<LoginConfig> logins;
    private final RegistryStatus known;
    private final Map<String, MemberStatus> members = new HashMap<>();
    private final List<String> outages = new ArrayList<>();
    private final List<String> changes = new ArrayList<>();
    private final List<String> doubts = new ArrayList<>();

    /** @param fromFile settings of the configuration file, for all applications */
    public ChangeEffects(ApplicationDefaults fromFile, List<LoginConfig> logins, RegistryStatus known) {
        this.fromFile = fromFile;
        this.logins = logins;
        this.known = known;
        known.members().forEach(member -> members.put(member.handle(), member));
    }

    /**
     * Returns errors for settings that do not fit an application's protocol, such as an HTTP filter on a TCP
     * application. Such a setting could take the application offline or leave it unprotected.
     */
    public static List<String> misfits(SharedConfig changed, RegistryStatus known) {
        Stream<String> ofUdp = known.applications().stream()
                .filter(ApplicationStatus::isUdp)
                .flatMap(one -> changed.application(one.name()).settings().notForUdp().stream()
                        .map(key -> "applications/" + one.name() + ": " + key
                                + " does not work with protocol udp; remove it"));
        Stream<String> ofHttp = known.applications().stream()
                .filter(one -> one.protocol() != null && NOT_HTTP.contains(one.protocol()))
                .filter(one -> changed.application(one.name())
                        .settings()
                        .needsHttp(ApplicationProtocol.TLS.label().equals(one.protocol())))
                .map(one -> "applications/" + one.name()
                        + ": has a filter, condition or limit that needs HTTP, but the protocol is " + one.protocol()
                        + "; use only the 'allow' and 'deny' filters, and only 'clients' conditions");
        return Stream.concat(ofHttp, ofUdp).toList();
    }

    /** Returns the effects of replacing {@code before} with {@code after}. May be called only once per instance. */
    public Effects of(SharedConfig before, SharedConfig after) {
        Set<String> names = new TreeSet<>(Difference.keys(before.applications(), after.applications()));
        boolean ofAll = !before.members().equals(after.members());
        known.applications().stream()
                .filter(application -> ofAll || names.contains(application.name()))
                .forEach(application -> endpoints(application, before, after));
        for (String name : names) {
            if (!before.application(name).equals(after.application(name))) {
                maintenance(
                        name,
                        before.application(name).maintenance(),
                        after.application(name).maintenance());
                owner(
                        name,
                        before.application(name).owner(),
                        after.application(name).owner());
                checkNames(name, after.application(name));
            }
        }
        settings(before, after, names);
        staticBackends(before, after);
        new TreeMap<>(after.members()).forEach((name, state) -> {
            if (state != before.members().get(name)) {
                checkMember(name, state);
            }
        });
        List<String> lines = new ArrayList<>(doubts);
        lines.addAll(changes);
        return new Effects(Effects.limited(outages, RouteChanges.MAX_LINES), Effects.limited(lines, MAX_LINES), false);
    }

    private void endpoints(ApplicationStatus application, SharedConfig before, SharedConfig after) {
        int left = 0;
        boolean lost = false;
        for (EndpointStatus endpoint : application.endpoints()) {
            AdminState old = state(application, endpoint, before);
            AdminState now = state(application, endpoint, after);
            String object = application.name() + ": " + endpoint.label();
            left += now == AdminState.ENABLED ? 1 : 0;
            lost |= old == AdminState.ENABLED && now != AdminState.ENABLED;
            if (old != now) {
                changes.add(object
                        + switch (now) {
                            case ENABLED -> " gets requests again";
                            case DRAINING -> " gets no new requests";
                            case DISABLED -> " gets no new requests and no health checks";
                        });
            }
            Optional<Integer> oldWeight =
                    decision(application, endpoint, before).weight();
            Optional<Integer> weight = decision(application, endpoint, after).weight();
            if (!weight.equals(oldWeight)) {
                changes.add(object
                        + weight.map(chosen -> " gets the weight " + chosen + " instead of " + endpoint.weight())
                                .orElse(" returns to its configured weight"));
            }
        }
        if (lost && left == 0) {
            outages.add(application.name() + " has no endpoint left, so its clients get 503");
        }
    }

    private AdminState state(ApplicationStatus application, EndpointStatus endpoint, SharedConfig config) {
        MemberStatus member = members.get(endpoint.member());
        AdminState ofMember = member == null ? AdminState.ENABLED : config.member(member.host(), member.handle());
        return decision(application, endpoint, config).state().or(ofMember);
    }

    private static EndpointOverride decision(
            ApplicationStatus application, EndpointStatus endpoint, SharedConfig config) {
        return config.application(application.name()).endpoint(endpoint.address());
    }

    private void maintenance(String name, Optional<MaintenanceSpec> before, Optional<MaintenanceSpec> after) {
        if (after.equals(before)) {
            return;
        }
        if (after.isEmpty()) {
            changes.add(name + " is open again");
        } else {
            outages.add(name + " is closed"
                    + after.get().until().map(end -> " until " + end).orElse(" until maintenance is turned off")
                    + (after.get().allowed().isEmpty()
                            ? ""
                            : ", except for " + String.join(", ", after.get().allowed())));
        }
    }

    private void owner(String name, Optional<ApplicationOwner> before, Optional<ApplicationOwner> after) {
        if (!after.equals(before)) {
            before.ifPresent(
                    owner -> outages.add("the tenant at " + owner + " loses the name " + name + " and its settings"));
            after.ifPresent(
                    owner -> outages.add("the tenant at " + owner + " gets the name " + name + " and its settings"));
        }
    }

    private void checkNames(String name, ApplicationOverride decision) {
        Optional<ApplicationStatus> application = known.applications().stream()
                .filter(one -> one.name().equals(name))
                .findFirst();
        if (application.isEmpty()) {
            if (decision.owner().isEmpty()) {
                doubts.add("there is currently no application named " + name + "; "
                        + known.applications().stream()
                                .map(ApplicationStatus::name)
                                .filter(other -> UpstreamSpec.localName(other).equals(name))
                                .findFirst()
                                .map(other ->
                                        other + " belongs to a tenant, so this change does not apply to it unless you "
                                                + ApplicationNames.howToGive(other))
                                .orElse("the change will apply once the application appears"));
            }
            return;
        }
        Set<String> present = application.get().endpoints().stream()
                .map(EndpointStatus::address)
                .collect(Collectors.toSet());
        new TreeSet<>(decision.endpoints().keySet())
                .stream()
                        .filter(address -> !present.contains(address))
                        .forEach(address -> doubts.add(name + " currently has no endpoint " + label(address)
                                + "; the change will apply once that endpoint appears"));
    }

    /**
     * Returns the display form of an endpoint address from a configuration document. The synthetic IP address of a
     * tunnel is replaced by a word, as in {@code tunnel:3000}.
     */
    private static String label(String written) {
        int colon = Math.max(0, written.lastIndexOf(':'));
        boolean inTunnel =
                TunnelAddress.is(IpLiteral.parse(written.substring(0, colon)).orElse(null));
        return inTunnel ? "tunnel" + written.substring(colon) : written;
    }

    private void checkMember(String name, AdminState state) {
        MemberStatus run = members.get(name);
        if (run != null) {
            doubts.add(name + " is a temporary id that changes when the backend restarts, so this setting will then"
                    + " stop applying; use members/" + run.host() + " for a permanent setting");
        } else if (members.values().stream()
                .anyMatch(member ->
                        member.role() == Role.LOAD_BALANCER && member.host().equals(name))) {
            if (state != AdminState.ENABLED) {
                changes.add("no alert will be sent if the load balancer " + name + " is lost");
            }
        } else if (members.values().stream()
                .noneMatch(
                        member -> member.role() == Role.BACKEND && member.host().equals(name))) {
            doubts.add("there is currently no backend named " + name
                    + "; the change will apply once that backend appears");
        }
    }

    private void settings(SharedConfig before, SharedConfig after, Set<String> decided) {
        ApplicationDefaults old = fromFile.with(before);
        ApplicationDefaults now = fromFile.with(after);
        if (!before.defaults().equals(after.defaults())) {
            compare("applications that use the defaults", "", old, now);
        }
        Set<String> names = new TreeSet<>(decided);
        names.removeIf(name -> before.application(name)
                .settings()
                .equals(after.application(name).settings()));
        names.forEach(name -> compare(name, name, old, now));
    }

    private Map<String, String> values(ApplicationDefaults defaults, String application) {
        Map<String, String> values = new LinkedHashMap<>();
        for (EffectiveValue value : defaults.values(application, own(application), ValueOrigin.DEFAULT)) {
            // Skip keys that have no value. Otherwise, adding a filter would list all of its keys as changed, even
            // those that were left unset.
            if (!value.text().equals(EffectiveValue.NOT_SET)) {
                values.put(value.path(), value.text());
            }
        }
        return values;
    }

    private @Nullable String own(String application) {
        RegistryStatus.OwnSettings own = known.ownSettings().get(application);
        return own == null ? null : own.text();
    }

    private static List<FilterSpec> filters(ApplicationDefaults defaults, String application, @Nullable String own) {
        return defaults.of(application, own, refusal -> {})
                .map(ApplicationSettings::filters)
                .orElse(List.of());
    }

    private void checkLogins(String object, List<FilterSpec> filters, List<String> hosts) {
        LoginMisfit.among(filters, hosts, logins).forEach(line -> outages.add(object + ": " + line));
    }

    private void compare(String object, String application, ApplicationDefaults before, ApplicationDefaults after) {
        Map<String, String> old = values(before, application);
        Map<String, String> now = values(after, application);
        List<FilterSpec> filters = filters(after, application, own(application));
        List<FilterSpec> oldFilters = filters(before, application, own(application));
        if (!filters.equals(oldFilters)) {
            // Warn if an application loses its protection, such as a password. Only applications without active routes
            // are checked here; DocumentPreview checks the others.
            if (!application.isEmpty()
                    && known.applications().stream()
                            .noneMatch(one -> one.name().equals(application)
                                    && !one.routes().isEmpty())) {
                outages.addAll(RouteChanges.lostProtection(application, oldFilters, filters));
            }
            checkLogins(object, filters, List.of());
            if (old.equals(now)) {
                changes.add(object + ": changes a filter value that is masked here, such as a password or a header");
            }
        }
        Set<String> paths = new TreeSet<>(old.keySet());
        paths.addAll(now.keySet());
        for (String path : paths) {
            String from = old.getOrDefault(path, EffectiveValue.NOT_SET);
            String to = now.getOrDefault(path, EffectiveValue.NOT_SET);
            if (!from.equals(to)) {
                changes.add(object + ": " + path + " is " + to
                        + (from.equals(EffectiveValue.NOT_SET) ? "" : " instead of " + from));
            }
        }
    }

    private void staticBackends(SharedConfig before, SharedConfig after) {
        Difference<ApplicationDefinition> changed = after.staticBackendsSince(before);
        Map<String, ApplicationDefinition> old = byName(changed.removed());
        Map<String, ApplicationDefinition> now = byName(changed.added());
        now.forEach((name, backend) -> {
            if (!backend.equals(old.get(name))) {
                checkLogins(
                        name,
                        filters(
                                fromFile.with(after),
                                name,
                                backend.application().options().settings()),
                        backend.application().domains());
                changes.add(name
                        + (backend.addresses().isEmpty()
                                ? " is answered by the load balancers"
                                : " is served from " + addresses(backend)));
            }
        });
        old.forEach((name, backend) -> {
            if (!now.containsKey(name)) {
                changes.add(name + " is no longer served"
                        + (backend.addresses().isEmpty() ? "" : " from " + addresses(backend)));
            }
        });
    }

    private static String addresses(ApplicationDefinition backend) {
        return backend.addresses().stream().map(HostPort::toString).collect(Collectors.joining(", "));
    }

    private static Map<String, ApplicationDefinition> byName(List<ApplicationDefinition> backends) {
        Map<String, ApplicationDefinition> byName = new TreeMap<>();
        backends.forEach(backend -> byName.put(backend.name(), backend));
        return byName;
    }
}
